# shellcheck shell=bash disable=SC2154
# Building, with a progress display: ninja's own line on a terminal, a line per tenth elsewhere.

# The same compile in another clone is a hit in the compiler cache.
export CCACHE_BASEDIR="$root" CCACHE_NOHASHDIR=1

# What stands before a long command: nothing, or idle.py in the parts of ./dev test that run beside others.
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
# and new counts compile everything again, so a profile lasts until the program or the workload changes.
build_tuned() {
  local profile=build/training/kith.profdata
  need_packages "to tune the program" "${tuning_packages[@]}"
  KITH_COMMIT=training build_preset training kith || return
  if [[ build/training/kith -nt "$profile" || tools/package/training.py -nt "$profile" ]]; then
    say "training"
    rm -rf build/training/counts
    PYTHONPATH=tools python3 -m harness.loopback python3 -m package.training build/training/kith || return
    # Without --sparse, code that the workload misses would be optimized for size.
    llvm-profdata-19 merge --sparse -o "$profile" build/training/counts || return
  fi
  build_ordered tuned "$@"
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

# build_released COMMIT: the program of that commit, as build/released/COMMIT/build/quick/kith. Its own sources and
# CMake files, built in the way of today's preset `quick`.
build_released() {
  local commit="$1" folder="$root/build/released/$1"
  [[ -x "$folder/build/quick/kith" ]] && return
  git cat-file -e "$commit^{commit}" 2>/dev/null ||
    die "this clone lacks the commit $commit: run git fetch --unshallow, or name its program (tests/upgrade/README.md)"
  rm -rf "$folder"
  mkdir -p "$folder"
  git archive "$commit" | tar -x -C "$folder" --exclude=fuzz/corpus || return
  cp CMakePresets.json "$folder" || return
  [[ -f "$folder/cmake/Precompile.cmake" ]] || echo "include(\"$root/cmake/Precompile.cmake\")" >>"$folder/CMakeLists.txt"
  say "the release at $commit"
  (cd "$folder" && CCACHE_BASEDIR="$folder" KITH_COMMIT="$commit" CXXFLAGS=-w build_preset quick kith)
}
