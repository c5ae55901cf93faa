name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: "20.19"
      - uses: actions/setup-go@v6
        with:
          go-version-file: dev/tools/upstream/3.7.1/go.mod
          cache: false
      # With it, .ci/run installs Node 26 and other programs from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/cache@v4
        with:
          path: .upstream
          key: upstream-${{ runner.arch }}-${{ hashFiles('dev/tools/upstream/*/go.*', '.ci/run') }}
      # Some tests mount file systems and create namespaces, which needs root.
      - run: |
          sudo git config --global --add safe.directory "$PWD"
          sudo env "PATH=$PATH" .ci/run ${{ contains(fromJSON('["schedule", "workflow_dispatch"]'), github.event_name) && '--full' || '' }}
