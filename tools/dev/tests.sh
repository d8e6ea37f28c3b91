# shellcheck shell=bash disable=SC2154
# ./dev test: a run is a row of steps. Each step leaves its tests' results in build/test/WORD, and summary.py adds them
# up. A step's exit status tells only of what its results do not, such as a build that has failed.

# The hashes of the tree and of the test programs that last passed the whole of ./dev test.
last_pass="$root/build/quick/last-pass.json"
process_folders=(tests/integration tests/e2e tests/upgrade)
process_programs=(kith kith-toy kith-demo-app kith-bench-state)
# ./dev test runs the other scenarios, with one seed. The rotation runs all, with more.
long_scenarios='MembershipLarge.*:Sizes/*/32Nodes:Sizes/*/16To16:Rotating.TenTimes*:*InsiderThatLies*:DiscoverySeeds.*'
# For the C++ tests.
sanitizer_options=(UBSAN_OPTIONS=print_stacktrace=1 TSAN_OPTIONS=halt_on_error=1
  "ASAN_OPTIONS=detect_stack_use_after_return=1:handle_sigill=1:malloc_context_size=3${ASAN_OPTIONS:+:$ASAN_OPTIONS}")
# With any of these set, a run has other tests or seeds than its name says.
narrowing_variables=(GTEST_FILTER PYTEST_ADDOPTS KITH_SIM_SEEDS KITH_SIM_SEED KITH_SIM_SHARDS KITH_SIM_SHARD
  KITH_SIM_FULL KITH_SOAK KITH_E2E_FULL)
# What ./dev test runs: an expression for `ctest -R`, folders or files, and an expression of pytest's marks.
chosen_ctests=.
chosen_processes=("${process_folders[@]}")
unmarked="not slow and not heavy and not previous"
chosen_marks="$unmarked"
gate_minutes=25

cmd_test() {
  local chosen="${1:-}"
  (($# <= 1)) || die "./dev test takes one room, one part or one path"
  [[ "$chosen" != -h && "$chosen" != --help ]] || { usage && return; }
  need_packages "to test" python3=python3 git=git
  [[ ! "$chosen" =~ ^(\./)?(src|tests/unit)/[^/]+/([^/]+) ]] || chosen="${BASH_REMATCH[3]}" # a path within a room
  case "$chosen" in
    "") run_tests main 0 tests_main ;;
    gate) run_tests gate "$gate_minutes" tests_gate ;;
    changed | unit | processes) run_tests "$chosen" 0 "tests_$chosen" ;;
    parts) rotation show ;;
    */*)
      [[ -e "${chosen%%::*}" ]] || die "no such file or folder in $root: $chosen"
      run_tests path 0 run_step path
      ;;
    *)
      if [[ -n "$(compgen -G "src/*/$chosen/CMakeLists.txt")" || "$chosen" == sim ]]; then
        run_tests "$chosen" 2 run_step room
      else
        run_rotation "$chosen"
      fi
      ;;
  esac
}

# run_tests WORD BUDGET_MINUTES COMMAND...: the command runs steps. Then a few failed tests get their two further runs.
run_tests() {
  local budget_minutes="$2" started=$SECONDS
  prepare_results "$1"
  "${@:3}" || true
  PYTHONPATH=tools python3 tools/dev/retry.py "$results"
  python3 tools/dev/summary.py "$results" "$((SECONDS - started))" "$budget_minutes" || return
  [[ ! -f "$results/record.txt" ]] || is_narrowed || mv "$results/record.txt" "$last_pass"
}

# prepare_results WORD: the results of other commands stay.
prepare_results() {
  results="$root/build/test/$1"
  rm -rf "$results"
  mkdir -p "$results"
  need_packages "to build" "${build_packages[@]}"
  need_packages "to test" "${unit_packages[@]}" "${runner_packages[@]}"
}

is_narrowed() {
  local name
  for name in "${narrowing_variables[@]}"; do [[ -z "${!name:-}" ]] || return 0; done
  return 1
}

changes() { PYTHONPATH=tools python3 tools/dev/changed.py "$@"; }

# ---- The runs

# tests_main ["STEP..." "STEP..."]: with further steps for each row of run_beside.
tests_main() {
  need_peers
  if rotation tools-have-passed; then
    chosen_marks+=" and not tools"
  else
    say "the tools have changed since ./dev test tools last passed, so their tests run too"
    need_linters
  fi
  changes files "$results/tree.txt" # before the build, so that what is edited meanwhile does not count as tested
  run_step build || return
  changes record "$results/tree.txt" build/quick >"$results/record.txt"
  run_beside "unit processes ${1:-}" "scenarios ${2:-}"
}

# Which tests run depends on the commit alone. Only clang-tidy spares what it knows to have passed.
tests_gate() {
  unset "${narrowing_variables[@]}"
  need_slow_peers
  need_linters
  tests_main browser "lint docs"
}

tests_changed() {
  local first=() beside=() files edited_tests
  keep_edited_files_apart
  if [[ ! -f "$last_pass" ]]; then
    say "./dev test has not passed in this clone yet, so everything runs"
    tests_main
    return
  fi
  need_peers
  run_step build || return
  chosen_ctests="$(changes ctest "$last_pass" build/quick)" || die "cannot tell what has changed"
  files="$(changes processes "$last_pass")" || die "cannot tell what has changed"
  mapfile -t chosen_processes < <(printf %s "$files")
  say "the changes since $(date -r "$last_pass" '+%F %R') reach ${#chosen_processes[@]} files of process tests"
  if [[ "$files" == *tests/integration/dev/* ]]; then need_linters; fi
  if has_ctests -LE scenario; then first+=(unit); fi
  if has_ctests -L scenario; then beside=(scenarios); fi
  if ((${#chosen_processes[@]})); then first+=(processes); fi
  # Whoever edits a test expects it to run, also if it is slow.
  mapfile -t edited_tests < <(changes edited "$last_pass" | grep .)
  if has_slow_tests "${edited_tests[@]}"; then
    need_slow_peers
    first+=(edited)
  fi
  run_beside "${first[*]}" "${beside[*]}"
}

tests_unit() { run_step build && run_beside unit scenarios; }

tests_processes() { need_peers && need_linters && run_step programs && run_step processes; }

has_slow_tests() { (($#)) && "$python" -m pytest --collect-only -m slow "$@" >/dev/null; }

has_ctests() {
  [[ -n "$chosen_ctests" && "$(ctest --test-dir build/quick -N -R "$chosen_ctests" "$@")" != *"Total Tests: 0"* ]]
}

# ---- The steps, all on the demo's build

step_build() { build_preset quick all "${process_programs[@]}"; }

step_programs() { build_preset quick "${process_programs[@]}"; }

step_unit() { run_ctest unit quick -R "$chosen_ctests" -LE scenario; }

step_scenarios() {
  GTEST_FILTER="${GTEST_FILTER:--$long_scenarios}" KITH_SIM_SEEDS="${KITH_SIM_SEEDS:-1}" \
    run_ctest scenarios quick -R "$chosen_ctests" -L scenario
}

step_processes() {
  # What has changed may reach only tests of the rotation.
  local allow=()
  [[ "$chosen" != changed ]] || allow=(if_any)
  "${allow[@]}" run_processes quick "$chosen_marks" "${chosen_processes[@]}"
}

step_edited() { run_processes quick slow "${edited_tests[@]}"; }

step_browser() {
  local tests
  mapfile -t tests < <(sed -n 's|^[^#]|tests/e2e/&|p' tests/e2e/gate.txt)
  run_processes quick "not heavy" "${tests[@]}"
}

step_lint() { cmd_lint --results "$results/$step.checks.json"; }

step_docs() { cmd_docs; }

step_path() {
  keep_edited_files_apart
  need_slow_peers
  need_linters
  step_programs || return
  run_processes quick "not heavy" "$chosen" ||
    die "not all tests have run. If none has, $chosen names no process test, or only heavy ones (docs/contributing/checks.md)"
}

step_room() {
  local name="$chosen" targets=("${process_programs[@]}") status=0
  [[ -d "src/modes/$chosen" ]] && name="mode_$chosen"
  keep_edited_files_apart
  need_slow_peers
  configure_preset quick
  ninja -C build/quick -t query "tests_of_$name" >/dev/null 2>&1 && targets+=("tests_of_$name")
  build_preset quick "${targets[@]}" || return
  if [[ "${targets[-1]}" == "tests_of_$name" ]]; then run_ctest unit quick -L "^room\\.$name\$" || status=1; fi
  if_any run_processes quick "not heavy" --room "$chosen" || status=1
  return "$status"
}

# ---- How steps and tests run

# run_beside "STEP..." "STEP...": the second row runs on the CPU time that the first leaves, and prints at the end. It is
# for steps that do not look at a clock. As a pipeline, so that Ctrl-C reaches both.
run_beside() {
  local name status=0
  # shellcheck disable=SC2086,SC2260 # each is a list of words, and nothing goes through the pipe
  run_steps_idly $2 >"$results/beside.txt" 2>&1 </dev/null | run_steps $1 || status=$?
  cat "$results/beside.txt"
  # shellcheck disable=SC2048,SC2086
  for name in $*; do # a step whose shell was killed has left no line
    grep -qs "^$name " "$results/steps.txt" || echo "$name 0 1" >>"$results/steps.txt"
  done
  return "$status"
}

run_steps_idly() {
  local priority=(python3 tools/dev/idle.py)
  run_steps "$@"
}

run_steps() {
  local name status=0
  for name in "$@"; do run_step "$name" || status=1; done
  return "$status"
}

run_step() { run_step_as "$1" "step_$1"; }

# run_step_as STEP COMMAND...: in a shell of its own, so that neither its variables nor its exit reach the next step.
# `set -e` does not hold there.
run_step_as() {
  local step="$1" started=$SECONDS status=0
  ("${@:2}") || status=$?
  echo "$step $((SECONDS - started)) $status" >>"$results/steps.txt"
  say "$step took $((SECONDS - started)) s"
  return "$status"
}

# run_ctest NAME PRESET [OPTION of ctest]...: each case of GoogleTest is counted. NAME tells a step's runs apart.
run_ctest() {
  local out="$results/$step.$1" preset="$2"
  shift 2
  mkdir -p "$out.gtest"
  say "running the tests of build/$preset"
  local -x KITH_SIM_SEEDS="${KITH_SIM_SEEDS:-10}" PYTHONPATH=tools "${sanitizer_options[@]}"
  GTEST_OUTPUT="xml:$out.gtest/" "${priority[@]}" python3 -m harness.loopback \
    ctest --test-dir "build/$preset" --output-on-failure --output-junit "$out.xml" \
    --parallel "$(nproc)" "$@" >"$out.txt" 2>&1 || true
  grep -m 1 '^    note: ' "$out.txt" || true
  python3 tools/dev/count_gtest.py "build/$preset" "$out.xml" "$out.gtest" "$out.json" || cat "$out.txt"
  [[ -f "$out.json" ]]
}

# run_processes PRESET MARKS [ARGUMENT of pytest]...: they wait for much of their time, so several run on each core.
# Returns 5 if no test has these marks.
run_processes() {
  local preset="$1" marks="$2" jobs=$((4 * $(nproc))) status=0 out
  [[ "$preset" != debug && "$preset" != sanitized ]] || jobs=$((jobs / 2))
  shift 2
  jobs="${KITH_JOBS:-$((jobs < 16 ? jobs : 16))}"
  [[ "$marks" != heavy && "$jobs" != 1 ]] || jobs=0
  out="$results/$step.${marks// /-}.json"
  # pytest handles Ctrl-C and exits, after which bash would go on with the next step or round.
  trap 'trap - INT && kill -INT "$BASHPID"' INT
  say "real processes and real sockets, with build/$preset/kith ($marks)"
  "$python" -m pytest -q --no-summary --bin="build/$preset" -m "$marks" -n "$jobs" --results="$out" "$@" || status=$?
  if ((status == 1)) && grep -qs '"verdict": "FAILED"' "$out"; then return 0; fi
  return "$status"
}

# if_any COMMAND...: run_processes, where it is no failure that no test is chosen.
if_any() { "$@" || (($? == 5)); }

need_peers() {
  need_packages "for the integration tests" "${integration_packages[@]}"
  need_npm tests/integration
}

need_slow_peers() {
  need_peers
  need_packages "for the slow tests" "${e2e_packages[@]}" "${docs_packages[@]}"
  need_unpacked "${e2e_unpacked[@]}"
  need_drill_packages # its fixed stories are skipped without them
  need_npm tests/e2e web
}

need_linters() {
  need_packages "to lint" "${lint_packages[@]}"
  need_npm tools/lint
}
