# shellcheck shell=bash disable=SC2154
# ./dev docs: the manual as a site, in build/docs. The code is in tools/docs.

docs_packages=(python3=python3 mkdocs-material)

cmd_docs() {
  need_packages "to build the manual" "${docs_packages[@]}"
  say "building the manual's site"
  PYTHONPATH=tools "${priority[@]}" python3 -m docs "$@"
}
