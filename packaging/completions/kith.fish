# Fish completion for kith. Commands and options come from `kith ... --help`, so they match the installed program.

function __kith_commands
    $argv --help 2>/dev/null | sed -n '/^S[a-zA-Z]*:$/,/^$/s/^  \([a-z][a-z-]*\) *\(.*\)/\1\t\2/p'
end

function __kith_complete
    set -l words (commandline -opc)
    set -l chosen $words[1]
    for word in $words[2..]
        contains -- $word (__kith_commands $chosen | cut -f1); and set -a chosen $word
    end
    if string match -q -- '-*' (commandline -ct)
        $chosen --help 2>/dev/null | grep -oE -- '--[a-z][a-zA-Z-]*'
    else
        __kith_commands $chosen
    end
end

complete -c kith -f -a '(__kith_complete)'
complete -c kith -s c -l config -r -F -d 'The configuration file'
complete -c kith -n '__fish_seen_subcommand_from init' -a '(__fish_complete_directories)'
