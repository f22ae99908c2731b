#!/usr/bin/env bash
# upgrade.sh: replaces the last release by today's program node by node, under load, and back (make test-upgrade).
#
# The last release is built from git, once. CASTLE_RELEASE names a folder with its programs instead.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh

# The commit of the last release.
release=fe94dda

build_release() {
  local folder=$PWD/.build-$release
  CASTLE_RELEASE=$folder/build/release
  [[ ! -f $folder/built ]] || return 0
  echo "Building the last release, $release (the first build takes several minutes)"
  rm -rf "$folder/source"
  mkdir -p "$folder/source"
  git archive "$release" | tar -x -C "$folder/source" ||
    die "commit $release is not in this clone; run git fetch --unshallow"
  swift build -c release --quiet --package-path "$folder/source" --scratch-path "$folder/build" --product exnode ||
    die "the build of the last release failed"
  touch "$folder/built"
}

need_build_packages python3 python3-venv
[[ -n ${CASTLE_RELEASE:-} ]] || build_release
[[ -n ${CASTLE_BUILD:-} ]] || build_products
need_python
export CASTLE_RELEASE
exec .venv/bin/python3 -m pytest -q --tb=short Tests/Upgrade
