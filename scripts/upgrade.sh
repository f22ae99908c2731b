#!/usr/bin/env bash
# upgrade.sh: replaces the last release by today's program node by node, under load, and back (make test-upgrade).
#
# The last release is built from git, once. CASTLE_RELEASE names a folder with its programs instead.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/python.sh
. scripts/suites.sh

# The commit of the last release.
release=12c14f2

build_release() {
  local folder=$PWD/.build-$release
  CASTLE_RELEASE=$folder/build/release
  [[ ! -f $folder/built ]] || return 0
  echo "Building the last release, $release (about ten minutes on two cores)"
  rm -rf "$folder/source"
  mkdir -p "$folder/source"
  git archive "$release" | tar -x -C "$folder/source" ||
    die "commit $release is not in this clone; run git fetch --unshallow"
  with_progress build "$folder/build.log" swift build -c release -debug-info-format none \
    --package-path "$folder/source" --scratch-path "$folder/build" --product exnode ||
    die "the build of the last release failed; see $folder/build.log"
  touch "$folder/built"
}

need_build_packages python3 python3-venv
[[ -n ${CASTLE_RELEASE:-} ]] || build_release
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
need_python
export CASTLE_RELEASE
suite upgrade .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Upgrade
finish_suites
