# shellcheck shell=bash
# Bash completion for kith. Commands and options come from `kith ... --help`, so they match the installed program.

_kith_commands() { sed -n '/^S[a-zA-Z]*:$/,/^$/s/^  \([a-z][a-z-]*\).*/\1/p' <<<"$1"; }

_kith() {
  local current="${COMP_WORDS[COMP_CWORD]}" word help path=()
  help="$("$1" --help 2>/dev/null)"
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if _kith_commands "$help" | grep -qxF -- "$word"; then
      path+=("$word")
      help="$("$1" "${path[@]}" --help 2>/dev/null)"
    fi
  done
  local choices
  case "${COMP_WORDS[COMP_CWORD - 1]}" in
    -c | --config | --socket | --out) return ;; # a file
  esac
  if [[ "$current" == -* ]]; then
    choices="$(grep -oE -- '--[a-z][a-zA-Z-]*' <<<"$help" | sort -u)"
  else
    choices="$(_kith_commands "$help")"
  fi
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$current")
}

complete -o default -F _kith kith
