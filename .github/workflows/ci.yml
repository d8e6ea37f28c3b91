# Runs .ci/run on Debian 12: for each pull request, for the main branch, and for the workflow of a release.
name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests make network namespaces and use io_uring. Without an init, nobody reaps the nodes that they orphan.
      options: --privileged --init
    timeout-minutes: 90
    env:
      CACHES: |
        ~/.cache/ccache
        ~/.cache/kith
        ~/.npm
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git zstd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the history says which files have changed since clang-tidy last passed
          persist-credentials: false
      - uses: actions/cache/restore@v4
        with:
          path: ${{ env.CACHES }}
          key: ci-${{ github.sha }}
          restore-keys: ci-
      - name: Run the checks
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
      # Every run can read the main branch's cache. Those of pull requests would only push it out of the quota.
      - if: ${{ !cancelled() && github.ref == 'refs/heads/main' }}
        uses: actions/cache/save@v4
        with:
          path: ${{ env.CACHES }}
          key: ci-${{ github.sha }}
