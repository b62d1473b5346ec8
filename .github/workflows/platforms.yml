# What depends on the system or the processor, on real machines. The other tests need Debian, and are in tests.yml.
name: platforms

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  CGO_ENABLED: "0"
  PUPIL_S3_CREDENTIALS: env

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, macos-15-intel, windows-2025, ubuntu-24.04-arm, ubuntu-24.04]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - name: Build
        run: go build -o bin/ ./deploy/pupil ./coordinator ./worker
      - name: Check the kernels' bits and speed
        run: bin/worker bench | sed 's/^/    /' | tee -a "$GITHUB_STEP_SUMMARY"
      - name: Train, sort, update and export
        run: .ci/smoke bin | tee student.txt
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: student.txt
      - name: Test
        if: ${{ !cancelled() }}
        run: go test ./internal/base/system ./internal/base/disk ./storage/dir ./allreduce/meshlink ./internal/kernel ./worker/optim ./loss

  same-student:
    needs: test
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v8
      - name: Compare the hashes
        run: |
          grep . ./*/student.txt
          test "$(sort -u ./*/student.txt | wc -l)" = 1
