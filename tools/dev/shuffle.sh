# shellcheck shell=bash disable=SC2154
# ./dev shuffle: the process tests in random orders on a busy machine, where races show.

cmd_shuffle() {
  local rounds=3 load=1 seed=$((SRANDOM % 1000000)) chosen=() round compilers=() started=$SECONDS
  while (($#)); do
    case "$1" in
      --rounds | --load | --seed)
        [[ "${2:-}" =~ ^(0|[1-9][0-9]{0,8})$ ]] || die "$1 needs a whole number"
        printf -v "${1#--}" %s "$2" && shift
        ;;
      -h | --help) usage && return ;;
      -k)
        (($# > 1)) || die "-k needs a word"
        chosen+=(-k "$2") && shift
        ;;
      *) [[ -e "${1%%::*}" ]] || die "no option of ./dev shuffle, and no file or folder: $1" && chosen+=("$1") ;;
    esac
    shift
  done
  ((rounds)) || die "--rounds needs at least 1"
  prepare_results shuffle
  need_slow_peers
  need_linters
  build_preset quick "${process_programs[@]}"
  while ((${#compilers[@]} < load)); do
    compile_while $$ &
    compilers+=($!)
  done
  for ((round = 1; round <= rounds; ++round, ++seed)); do
    say "round $round of $rounds; this order again: ./dev shuffle --rounds 1 --seed $seed --load $load ${chosen[*]@Q}"
    run_step_as "round$round" run_processes quick "not heavy and not previous" --shuffle "$seed" "${chosen[@]}" || true
  done
  ((load == 0)) || kill "${compilers[@]}"
  python3 tools/dev/summary.py "$results" "$((SECONDS - started))" 0
}

# compile_while PID: keeps one core busy. Each compile takes a few seconds.
compile_while() {
  while kill -0 "$1" 2>/dev/null; do
    g++ -std=c++20 -O2 -x c++ -S -o /dev/null - <<<'#include <regex>
      bool matches(const char* text) { return std::regex_match(text, std::regex("a+")); }'
  done
}
