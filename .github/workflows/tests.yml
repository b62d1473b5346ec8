# Each change gets the checks of .ci/run and the suites that it reaches, and each night gets every suite. All run side by side.
name: tests

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  PUPIL_S3_CREDENTIALS: env

jobs:
  choose:
    runs-on: ubuntu-24.04
    outputs:
      targets: ${{ steps.list.outputs.targets }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - id: list
        shell: bash
        env:
          LIST: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 'reached' || 'suites' }}
          BASE: ${{ github.ref == 'refs/heads/main' && github.event.before || 'origin/main' }}
        run: make "$LIST" | jq -Rnr '"targets=\(["check", inputs])"' >>"$GITHUB_OUTPUT"

  test:
    needs: choose
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.choose.outputs.targets) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: # The tests install their own tools, so they run as root on Debian.
      image: python:3.14-bookworm
      options: --init --privileged # to reap orphaned processes, and to make network namespaces
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
          cache: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Install the latest Python beside the image's
        run: pip install uv && UV_PYTHON_BIN_DIR=/usr/local/bin uv python install 3.15
      - name: Install GCC 16, which knows C23
        if: matrix.target == 'test-exports'
        uses: mamba-org/setup-micromamba@v3
        with:
          environment-name: gcc
          create-args: gcc=16 gxx=16
      - if: matrix.target == 'test-exports'
        run: echo "$MAMBA_ROOT_PREFIX/envs/gcc/bin" >>"$GITHUB_PATH"
      - uses: actions/cache@v6
        with:
          path: |
            ~/go/pkg/mod
            ~/.cache/go-build
            ~/.cache/pupil/tools
          key: go-${{ hashFiles('go.sum', 'Makefile') }}
          restore-keys: go-
      - run: make "$TARGET"
        env:
          TARGET: ${{ matrix.target }}
