"""./dev lint: the formatter, the linter and the type checker of each language, on the files that are not exempt.

  files      which files those are
  compiling  the compiler's flags for each C++ file
  tidy       clang-tidy in batches, and the clean results that it remembers
  prose      the style of the manual
  dashboard_types  ./dev types: what the dashboard's type check knows of the admin API
"""
