# shellcheck shell=bash disable=SC2154
# The rotation: the checks that the gate leaves out, in parts of at most 30 minutes. rotation.py lists them.
# The part NAME-K is the function part_NAME, with $share set to K/N.

part_minutes=30

rotation() { PYTHONPATH=tools python3 tools/dev/rotation.py "$@"; }

# run_rotation WORD: `next`, `all`, one part, or all parts of one name.
run_rotation() {
  local chosen_parts name share failed_parts=()
  chosen_parts="$(rotation choose "$1")" || exit
  mapfile -t chosen_parts <<<"$chosen_parts"
  for name in "${chosen_parts[@]}"; do
    share="${name#* }" name="${name% *}"
    say "the part $name"
    run_part "$name" || failed_parts+=("$name")
  done
  ((${#chosen_parts[@]} == 1)) || say "of ${#chosen_parts[@]} parts, these have not passed: ${failed_parts[*]:-none}"
  ((${#failed_parts[@]} == 0))
}

run_part() {
  local subject began=$SECONDS
  subject="$(rotation begin "$1")" || return # now, since the tree may change meanwhile
  run_tests "$1" "$part_minutes" run_step_as "$1" "part_${1%-[0-9]*}" || return
  if has_only_skipped; then
    say "$1 has not passed, since each of its tests was skipped"
    return 1
  fi
  if is_narrowed; then
    say "variables have narrowed this run, so it is not recorded"
  else
    rotation passed "$1" "$subject" "$(((SECONDS - began + 59) / 60))"
  fi
}

has_only_skipped() { grep -qs '"verdict": "skip"' "$results"/*.json && ! grep -qs '"verdict": "ok"' "$results"/*.json; }

# A new profile compiles everything again, which takes longer than a part may. A former one tunes the same hot paths.
build_packaged() { KITH_KEEP_PROFILE=1 build_tuned "$@"; }

# run_share PRESET: the process tests of the gate, `slow` and `browsers`, on another build.
run_share() { need_linters && run_processes "$1" "not heavy and not previous and not tools" --share "$share"; }

# run_one_by_one [ARGUMENT of pytest]...: on the packages' program, whatever their marks.
run_one_by_one() { KITH_JOBS=1 run_processes tuned "heavy or not heavy" "$@"; }

# ---- On the demo's build

part_tools() { need_peers && need_linters && step_programs && run_processes quick tools tests/integration/dev; }

part_slow() {
  need_slow_peers && step_programs && run_processes quick slow --share "$share" tests/integration tests/upgrade
}

part_browsers() { need_slow_peers && need_linters && step_programs && run_processes quick slow tests/e2e; }

part_upgrade() {
  need_peers && need_previous && step_programs || return
  run_processes quick "not heavy" tests/upgrade && if_any run_processes quick heavy tests/upgrade
}

# Each known fault has to show in its story still, and random stories have to find no other.
part_drill() {
  local status=0
  cmd_drill --known || status=1
  cmd_drill --minutes 10 || status=1
  return "$status"
}

# ---- Sanitizers, the other compiler, and analyses

part_sanitizers() { build_preset debug all && run_ctest unit debug; }

part_sanitized() { need_slow_peers && build_preset debug "${process_programs[@]}" && run_share debug; }

part_tsan() {
  local programs=(runtime_tests platform_tests state_tests net_tests http_tests cluster_tests redis_tests gateway_tests
    conformance_tests)
  build_preset tsan "${programs[@]}" || return
  run_ctest unit tsan -R "^unit\\.($(IFS='|' && echo "${programs[*]}"))\$"
}

# Packagers may take g++, whose coroutines have faults that Clang's have not (src/core/runtime/task.h). Some of its
# warnings come from its optimizer, and the preset makes each an error.
part_gcc() {
  need_peers && build_preset gcc "${process_programs[@]}" && run_processes gcc "$unmarked and not tools"
}

part_gcc-sanitizers() { build_preset sanitized all && run_ctest unit sanitized; }

part_gcc-sanitized() { need_slow_peers && build_preset sanitized "${process_programs[@]}" && run_share sanitized; }

part_tidy() { cmd_lint --all --results "$results/$step.checks.json"; }

part_analyzer() { cmd_lint --analyzer --share "$share" --results "$results/$step.checks.json"; }

# A thousand simulated clusters of each kind, at the speed of a release: members, stores, and whole sites in each of the
# ten ways to fail.
part_seeds() {
  local -A seeds_of=([membership_scenarios]=1000 [scenario_tests]=150 [failure_scenarios]=100
    [revocation_scenarios]=200 [protocol_scenarios]=200 [copy_scenarios]=200)
  local -x KITH_SIM_SHARD=$((${share%/*} - 1)) KITH_SIM_SHARDS="${share#*/}"
  local program status=0
  build_preset release "${!seeds_of[@]}" || return
  for program in "${!seeds_of[@]}"; do
    KITH_SIM_SEEDS="${seeds_of[$program]}" run_ctest "$program" release -R "$program" || status=1
  done
  return "$status"
}

# ---- On the packages' program

part_optimized() { need_slow_peers && build_packaged "${process_programs[@]}" && run_share tuned; }

part_heavy() {
  need_slow_peers && build_packaged "${process_programs[@]}" || return
  run_processes tuned heavy --share "$share" tests/integration tests/e2e
}

# Each node gets a network of its own.
need_networks() {
  local why
  need_packages "for the network tests" "${netns_packages[@]}"
  why="$(PYTHONPATH=tools python3 -c 'from harness import netns; netns.sweep(); print(netns.why_not())')" || return
  [[ -z "$why" ]] || die "this machine cannot run the network tests: $why"
}

part_netns() { need_networks && build_packaged "${process_programs[@]}" && run_one_by_one --share "$share" tests/netns; }

part_packages() {
  need_packages "to package" "${package_packages[@]}"
  need_packages "to test the packages" "${release_test_packages[@]}"
  KITH_KEEP_PROFILE=1 ./dev package && KITH_KEEP_PROFILE=1 ./dev release && run_one_by_one tests/packages
}

# Docker, systemd and Kubernetes, each in a test host.
part_engines() {
  need_packages "for the engines' test hosts" "${engine_packages[@]}"
  need_previous && KITH_KEEP_PROFILE=1 ./dev release && run_one_by_one --share "$share" tests/engines
}

# The long forms of tests that the other parts run briefly.
part_soak() {
  local -x KITH_E2E_FULL=1 KITH_SOAK=1
  local tests=()
  case "${share%/*}" in
    1) tests=(tests/e2e/test_crowd.py tests/integration/test_{reload,restart}.py) ;;
    2) tests=(tests/integration/test_{slow_clients,strangers,rotation,once}.py) ;;
    3) tests=(-k killed_at_once tests/integration/test_{kills,journal}.py) ;;
    4 | 5) tests=(-k acknowledged_is_lost tests/integration/test_kills.py) ;; # a thousand random kills each
    6) need_networks && tests=(tests/netns/test_codes.py) ;;
  esac
  ((${#tests[@]})) || die "the soak has no share $share"
  need_slow_peers && build_packaged "${process_programs[@]}" && run_one_by_one --timeout 3600 "${tests[@]}"
}
