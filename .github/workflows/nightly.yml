# Each night, runs all parts of the rotation side by side on Debian 12 (docs/contributing/checks.md).
name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    outputs:
      matrix: ${{ steps.list.outputs.matrix }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        run: |
          matrix="$(PYTHONPATH=tools python3 tools/dev/rotation.py matrix)"
          echo "matrix=$matrix" >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.parts.outputs.matrix) }}
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests make network namespaces and use io_uring. Without an init, nobody reaps the nodes that they orphan.
      options: --privileged --init
    timeout-minutes: 180 # with empty caches, the builds of the packages take most of it
    env:
      CACHES: |
        ~/.cache/ccache
        ~/.cache/kith/*
        !~/.cache/kith/conda
        !~/.cache/kith/roots
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git zstd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the last release is built from the history
          persist-credentials: false
      # The tests whose peers come from conda-forge are skipped without it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The parts that have the same build share a cache, which the first of them to end saves.
      - uses: actions/cache/restore@v4
        with:
          path: ${{ env.CACHES }}
          key: nightly-${{ matrix.build }}-${{ github.sha }}
          restore-keys: nightly-${{ matrix.build }}-
      - name: Run the part
        env:
          PART: ${{ matrix.part }}
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          ./dev test "$PART" </dev/null
      - if: ${{ !cancelled() }}
        uses: actions/cache/save@v4
        with:
          path: ${{ env.CACHES }}
          key: nightly-${{ matrix.build }}-${{ github.sha }}
