#!/usr/bin/env bash
# upgrade.sh: replaces the last release by today's program node by node, under load, and back (make test-upgrade).
#
# The last release is built from git, once. CASTLE_RELEASE names a folder with its programs instead.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/last-release.sh
. scripts/python.sh
. scripts/suites.sh

need_build_packages python3 python3-venv litecoind
need_last_release exctl excustody
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
need_python
export CASTLE_RELEASE
suite upgrade .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Upgrade
finish_suites
