# Runs every part of `make test-all` on each push. The first job builds and runs the parts that need the build directory.
# The other parts run in parallel against its binaries.
name: test

on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    container: swift:6.3-bookworm
    timeout-minutes: 120
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git make
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - run: scripts/test.sh swift sim packages
      # Artifacts lose file modes, so the binaries travel in an archive.
      - run: tar -czf binaries.tar.gz -C .build/release exnode exctl exbench excustody
      - uses: actions/upload-artifact@v4
        with:
          name: binaries
          path: binaries.tar.gz
          retention-days: 1

  test:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        part: [lint, cluster, web, releases, compat, deploy]
    runs-on: ubuntu-24.04
    container: swift:6.3-bookworm
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git make
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/download-artifact@v5
        with:
          name: binaries
      - run: mkdir -p .build/release && tar -xzf binaries.tar.gz -C .build/release
      - run: CASTLE_BUILD=$PWD/.build/release scripts/test.sh ${{ matrix.part }}
        env:
          # These checks create network namespaces, which an unprivileged container cannot do.
          CASTLE_LEAVE_OUT: aws kubernetes
