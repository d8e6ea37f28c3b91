# shellcheck shell=bash
# What no compiler warns about. Prints each finding; exit status 1 when there is one.
set -euo pipefail

# g++ 12 breaks the frame of a coroutine that compares or negates the result of co_await in a condition
# (src/core/runtime/task.h).
if grep -rnE --include='*.h' --include='*.cpp' '(if|while) \(.*(!|==|!=|&&|\|\|) *co_await|co_await .*\) (==|!=|&&|\|\|) ' \
  src sim tests examples bench | grep -vE ':[0-9]+: *//'; then
  echo "bind the result of co_await to a variable first" >&2
  exit 1
fi

# The fuzzers' Clang 14 cannot compile a subrange or a view of libstdc++ 12, and no build of CI uses that compiler.
if grep -rnE --include='*.h' --include='*.cpp' \
  'ranges::(equal_range|remove|remove_if|unique|rotate|(stable_)?partition|search(_n)?|find_end|subrange)\b|std::views::' \
  src fuzz; then
  echo "use the algorithm that takes iterators, which Clang 14 compiles" >&2
  exit 1
fi
