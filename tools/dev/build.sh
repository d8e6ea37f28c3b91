# shellcheck shell=bash disable=SC2154
# Building, with a progress display: ninja's own line on a terminal, a line per tenth elsewhere.

# The same compile in another clone is a hit in the compiler cache.
export CCACHE_BASEDIR="$root" CCACHE_NOHASHDIR=1

# The commit of the last release, from which a cluster is upgraded node by node.
previous_release="$(sed -n 's/^VERSION, COMMIT = .*"\(.*\)"$/\1/p' "$root/tests/upgrade/previous.py")"
# What stands before a long command: nothing, or idle.py in the steps of ./dev test that run beside others.
priority=()
# The files that are compiled alone and not in their large units, divided by semicolons (cmake/Units.cmake).
edited_files=""

# For the commands of daily editing. A further edit of a file that differs from the last commit then costs seconds.
keep_edited_files_apart() {
  edited_files="$({ git diff --name-only HEAD -- '*.cpp' && git ls-files -o --exclude-standard -- '*.cpp'; } 2>/dev/null |
    paste -sd ';')" || true
  # After a wide change the large units are faster.
  (($(tr -cd ';' <<<"$edited_files" | wc -c) < 20)) || edited_files=""
}

# configure_preset PRESET
configure_preset() {
  local preset="$1" log="build/$1/configure.txt" tests=OFF
  installed libgtest-dev && installed libgmock-dev && tests=ON
  [[ "$preset" =~ ^(arm64|fuzz|training) || "$PWD" != "$root" ]] && tests=OFF
  [[ ! -f web/fetch.js ]] || node web/fetch.js || exit
  mkdir -p "build/$preset"
  if ! cmake --preset "$preset" -DKITH_TESTS="$tests" -DKITH_EDITED="$edited_files" >"$log" 2>&1; then
    cat "$log" >&2
    command -v apt-get >/dev/null ||
      say "the build needs these libraries with their headers, by Debian's names: ${library_packages[*]}" >&2
    die "cmake could not configure the preset $preset"
  fi
  # When a folder's compiler changes, CMake starts afresh, and without the preset's variables.
  if grep -q "require your cache to be deleted" "$log"; then
    rm "build/$preset/CMakeCache.txt"
    configure_preset "$preset"
  fi
}

# drop_stale_headers PRESET: apt dates an upgraded header by its package, which ninja may take for unchanged. Clang then
# refuses the precompiled headers that hold it.
drop_stale_headers() {
  local header
  for header in "build/$1"/CMakeFiles/headers_*.dir/*.[pg]ch; do
    [[ -f "$header" ]] || continue
    # shellcheck disable=SC2016 # the inner shell expands it
    [[ -z "$(ninja -C "build/$1" -t deps "${header#build/"$1"/}" | sed -n 's|^ *\(/usr/\)|\1|p' |
      xargs -r sh -c 'find "$@" -cnewer "$0"' "$header" 2>&1)" ]] || rm "$header"
  done
}

# build_preset PRESET TARGET...
build_preset() {
  local preset="$1" started=$SECONDS
  shift
  local build=("${priority[@]}" cmake --build "build/$preset" --target "$@" --parallel "$(nproc)")
  say "building ${*} ($preset)"
  configure_preset "$preset"
  drop_stale_headers "$preset"
  # `|| return`: the caller may have switched off `set -e` by testing our result.
  if [[ -t 1 ]]; then
    NINJA_STATUS="    [%f/%t] " "${build[@]}" || return
  else
    NINJA_STATUS="[%f/%t] " "${build[@]}" 2>&1 | condense || return
  fi
  say "built in $((SECONDS - started)) s"
}

# build_tuned TARGET...: as the packages are built (docs/decisions/0044-builds.md). No two training runs count alike,
# and new counts compile everything again, so a profile lasts until the program or the workload changes. With
# KITH_KEEP_PROFILE set, the machine's last profile serves however old it is.
build_tuned() {
  local kept="${XDG_CACHE_HOME:-$HOME/.cache}/kith/profile"
  need_packages "to tune the program" "${tuning_packages[@]}"
  mkdir -p build/training "$kept"
  if [[ -z "${KITH_KEEP_PROFILE:-}" || ! -f "$kept/kith.profdata" ]]; then
    train build/training/kith.profdata && copy_profile build/training "$kept" || return
  elif [[ ! -f build/training/kith.profdata ]]; then
    copy_profile "$kept" build/training || return
  fi
  build_ordered tuned "$@"
}

# copy_profile FROM TO: order.py reads the counts of idle nodes beside the profile, which comes last and stands for all.
copy_profile() { cp -p "$1"/idle-*.profraw "$1/kith.profdata" "$2"; }

# train PROFILE
train() {
  KITH_COMMIT=training build_preset training kith || return
  [[ build/training/kith -nt "$1" || tools/package/training.py -nt "$1" ]] || return 0
  say "training"
  rm -rf build/training/counts
  PYTHONPATH=tools python3 -m harness.loopback python3 -m package.training build/training/kith || return
  # Without --sparse, code that the workload misses would be optimized for size.
  llvm-profdata-19 merge --sparse -o "$1" build/training/counts
}

# build_ordered PRESET TARGET...: the first link shows which functions there are, and the second puts them in order.
build_ordered() {
  build_preset "$1" kith || return
  python3 tools/package/order.py build/training/kith.profdata "build/$1/kith" "build/$1/order.txt" || return
  build_preset "$@"
}

# After build_tuned. Clang counts before it generates code, so one profile serves both architectures.
build_arm64() {
  say "unpacking Debian's libraries for arm64"
  PYTHONPATH=tools python3 -m package.debian_root arm64 build/arm64-root \
    libstdc++-12-dev liblzma-dev "${library_packages[@]}" || return
  build_ordered arm64 kith
}

# Passes on ninja's status lines only at each tenth of the way, and everything else whole.
# Not awk: Debian's default, mawk, holds a pipe's lines back for minutes.
condense() {
  local line tenth last=0
  while IFS= read -r line; do
    if [[ "$line" =~ ^\[([0-9]+)/([0-9]+)\]\  ]]; then
      tenth=$((10 * BASH_REMATCH[1] / BASH_REMATCH[2]))
      ((tenth == last)) || printf '    %3d %%  %d of %d\n' "$((10 * tenth))" "${BASH_REMATCH[@]:1}"
      last=$tenth
    else
      printf '%s\n' "$line"
    fi
  done
}

# Exports KITH_PREVIOUS_BIN, the program of the last release. Unless the variable names one, it is built from that
# commit's sources by their preset `quick`.
need_previous() {
  local folder="$root/build/released/$previous_release"
  local program="${KITH_PREVIOUS_BIN:-$folder/build/quick/kith}"
  if [[ -z "${KITH_PREVIOUS_BIN:-}" && ! -x "$program" ]]; then
    git cat-file -e "$previous_release^{commit}" 2>/dev/null ||
      die "this clone lacks the commit $previous_release: run git fetch --unshallow, or set KITH_PREVIOUS_BIN"
    need_packages "to build" "${build_packages[@]}"
    rm -rf "$folder"
    mkdir -p "$folder"
    git archive "$previous_release" | tar -x -C "$folder" --exclude=fuzz/corpus --exclude=tests || return
    say "the release at $previous_release"
    (cd "$folder" && CCACHE_BASEDIR="$folder" KITH_COMMIT="$previous_release" build_preset quick kith) || return
  fi
  [[ -f "$program" && -x "$program" ]] || die "KITH_PREVIOUS_BIN is not a program: $program"
  KITH_PREVIOUS_BIN="$(realpath "$program")"
  export KITH_PREVIOUS_BIN
}
