# shellcheck shell=bash disable=SC2154
# ./dev test: a tier is a row of parts. Each part leaves its tests' results in build/test, and summary.py adds them up.

results="$root/build/test"
default_parts=(build lint ctest processes)
further_parts=(analyzer files sanitized tsan worlds integration netns e2e upgrade packages)
tsan_programs=(runtime_tests platform_tests state_tests net_tests http_tests cluster_tests redis_tests gateway_tests
  conformance_tests)
process_folders=(tests/integration tests/e2e tests/upgrade)
process_programs=(kith kith-toy kith-demo-app kith-bench-state)
# Kith 0.1.0: the oldest release that today's nodes have to form a cluster with.
released_commit=4699c553

cmd_test() {
  local chosen="${1:-}" parts part room="" budget_minutes=0
  (($# <= 1)) || die "./dev test takes one room or one part"
  if [[ "$chosen" == -h || "$chosen" == --help ]]; then
    usage
    return
  elif [[ -z "$chosen" ]]; then
    parts=("${default_parts[@]}") budget_minutes=20
  elif [[ "$chosen" == all ]]; then
    parts=("${default_parts[@]}" "${further_parts[@]}") budget_minutes=90
  elif [[ "$chosen" == unit ]]; then
    parts=(build lint ctest)
  elif [[ "$chosen" == processes || " ${further_parts[*]} " == *" $chosen "* ]]; then
    parts=("$chosen")
  elif [[ -f "src/$chosen/CMakeLists.txt" || -f "src/modes/$chosen/CMakeLists.txt" || "$chosen" == sim ]]; then
    room="$(basename "$chosen")" parts=(room) budget_minutes=2
  else
    die "$chosen is no room of src/ or src/modes/, and no part (all unit processes ${further_parts[*]})"
  fi
  rm -rf "$results"
  mkdir -p "$results"
  need_packages "to build" "${build_packages[@]}"
  need_packages "to test" "${unit_packages[@]}"
  for part in "${parts[@]}"; do
    run_part "$part" || [[ "$part" != build ]] || break
  done
  python3 tools/dev/summary.py "$results" "$budget_minutes"
}

# In a shell of its own, so that neither its variables nor its exit reach the next part. `set -e` does not hold there.
run_part() {
  local part="$1" started=$SECONDS status=0
  ("part_$part") || status=$?
  echo "$part $((SECONDS - started)) $status" >>"$results/parts.txt"
  say "$part took $((SECONDS - started)) s"
  return "$status"
}

# run_ctest NAME PRESET [OPTION of ctest]...: each case of GoogleTest is counted. NAME tells a part's runs apart.
run_ctest() {
  local out="$results/$part.$1" preset="$2"
  shift 2
  mkdir -p "$out.gtest"
  say "running the tests of build/$preset"
  export UBSAN_OPTIONS=print_stacktrace=1 ASAN_OPTIONS=detect_stack_use_after_return=1 TSAN_OPTIONS=halt_on_error=1
  export KITH_SIM_SEEDS="${KITH_SIM_SEEDS:-10}" # sanitizers make them slow: part_worlds runs more
  GTEST_OUTPUT="xml:$out.gtest/" ctest --test-dir "build/$preset" --output-on-failure --output-junit "$out.xml" \
    --parallel "$(nproc)" "$@" >"$out.txt" 2>&1 || true
  unset UBSAN_OPTIONS ASAN_OPTIONS TSAN_OPTIONS
  python3 tools/dev/count_gtest.py "$out.xml" "$out.gtest" "$out.json" || {
    cat "$out.txt"
    return 1
  }
}

# run_processes PRESET [ARGUMENT of tests/run.py]...: they wait for much of their time, so two run on each core. With
# more, sanitized nodes starve until their peers take them for hung.
run_processes() {
  local preset="$1" jobs=$((2 * $(nproc)))
  shift
  say "real processes and real sockets, with build/$preset/kith"
  python3 tests/run.py --bin "build/$preset" --jobs "${KITH_JOBS:-$((jobs < 12 ? jobs : 12))}" \
    --results "$results/$part.processes.json" "$@"
}

need_peers() {
  need_packages "for the integration tests" "${integration_packages[@]}" "${lint_packages[@]}"
  need_packages "for the end-to-end tests" "${e2e_packages[@]}"
}

# ---- One room

part_room() {
  local name="$room" targets=("${process_programs[@]}") status=0
  [[ -d "src/modes/$room" ]] && name="mode_$room"
  need_peers
  configure_preset debug
  ninja -C build/debug -t query "tests_of_$name" >/dev/null 2>&1 && targets+=("tests_of_$name")
  build_preset debug "${targets[@]}" || return
  if [[ "${targets[-1]}" == "tests_of_$name" ]]; then run_ctest unit debug -L "^room\\.$name\$" || status=1; fi
  run_processes debug --tier default --room "$room" "${process_folders[@]}" || status=1
  return "$status"
}

# ---- The default tier: one build, with the address and undefined-behaviour sanitizers

part_build() { build_preset debug all "${process_programs[@]}"; }

part_lint() { cmd_lint; }

part_ctest() { run_ctest unit debug; }

part_processes() {
  need_peers
  build_preset debug "${process_programs[@]}" || return
  unset KITH_OLD_BIN
  run_processes debug --tier default "${process_folders[@]}"
}

# ---- What ./dev test all adds

part_analyzer() { cmd_lint --analyzer; }

# In a batch a file also sees what its neighbours include.
part_files() {
  need_packages "to check each file" clang++=clang
  configure_preset files
  say "the syntax of each file alone"
  PYTHONPATH=tools python3 -m lint.syntax build/files
}

# Inline code of the rooms is compiled with the tests, and is checked only here. The rooms come from the compiler cache.
part_sanitized() {
  build_preset sanitized all || return
  run_ctest unit sanitized
}

part_tsan() {
  build_preset tsan "${tsan_programs[@]}" || return
  run_ctest unit tsan -R "^unit\\.($(IFS='|' && echo "${tsan_programs[*]}"))\$"
}

# A thousand simulated clusters of each kind, at the speed of a release: members, stores, and whole sites in
# each of the ten ways to fail.
part_worlds() {
  local status=0
  build_preset release membership_scenarios scenario_tests failure_scenarios || return
  KITH_SIM_SEEDS=1000 run_ctest members release -R membership_scenarios || status=1
  KITH_SIM_SEEDS=150 run_ctest stores release -R scenario_tests || status=1
  KITH_SIM_SEEDS=100 run_ctest sites release -R failure_scenarios || status=1
  return "$status"
}

part_integration() {
  need_packages "for the integration tests" "${integration_packages[@]}" "${lint_packages[@]}"
  build_preset release "${process_programs[@]}" || return
  run_processes release tests/integration
}

# Root's alone: each node gets a network of its own. Elsewhere it is skipped, and says so.
part_netns() {
  local why
  if ((EUID == 0)); then need_packages "for the network tests" "${netns_packages[@]}"; fi
  why="$(PYTHONPATH=tools python3 -c 'from harness import netns; netns.sweep(); print(netns.why_not())')" || return
  if [[ -n "$why" ]]; then
    say "netns is skipped: $why"
    echo '[{"name": "netns", "verdict": "skip", "seconds": 0}]' >"$results/$part.processes.json"
    return
  fi
  build_preset release "${process_programs[@]}" || return
  KITH_JOBS=1 run_processes release tests/netns
}

part_e2e() {
  need_packages "for the end-to-end tests" "${e2e_packages[@]}"
  build_preset release "${process_programs[@]}" || return
  run_processes release tests/e2e
}

part_packages() {
  need_packages "to package" "${package_packages[@]}"
  need_packages "to test the packages" lintian=lintian debootstrap ip=iproute2
  build_preset release kith || return
  PYTHONPATH=tools python3 -m package || return
  KITH_JOBS=1 run_processes release tests/packages
}

part_upgrade() {
  need_packages "for the integration tests" "${integration_packages[@]}"
  if [[ -z "${KITH_OLD_BIN:-}" ]]; then
    build_released "$released_commit" || return
    KITH_OLD_BIN="build/released/$released_commit/build/release/kith"
  fi
  [[ -f "$KITH_OLD_BIN" && -x "$KITH_OLD_BIN" ]] || die "KITH_OLD_BIN is not a program: $KITH_OLD_BIN"
  KITH_OLD_BIN="$(realpath "$KITH_OLD_BIN")"
  export KITH_OLD_BIN
  build_preset release "${process_programs[@]}" || return
  run_processes release tests/upgrade
}
