#compdef kith
# Zsh completion for kith. Commands and options come from `kith ... --help`, so they match the installed program.

local word help="$($words[1] --help 2>/dev/null)"
local list='/^S[a-zA-Z]*:$/,/^$/s/^  \([a-z][a-z-]*\) *\(.*\)/\1:\2/p'
local -a chosen choices
choices=(${(f)"$(sed -n $list <<<$help)"})
for word in $words[2,CURRENT-1]; do
  if (( ${choices[(I)${(b)word}:*]} )); then
    chosen+=($word)
    help="$($words[1] $chosen --help 2>/dev/null)"
    choices=(${(f)"$(sed -n $list <<<$help)"})
  fi
done

if [[ $words[CURRENT-1] == (-c|--config|--socket|--out) ]]; then
  _files
elif [[ $PREFIX == -* ]]; then
  compadd -- ${(fu)"$(grep -oE -- '--[a-z][a-zA-Z-]*' <<<$help)"}
else
  _describe command choices || _files
fi
