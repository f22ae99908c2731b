#!/usr/bin/env bash
# soak.sh: installs and builds what the soak test needs, and runs it (make soak). Arguments go to soak.py.
#
# MINUTES sets the duration (30). CASTLE_BUILD names a directory of prebuilt binaries.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh
. scripts/tools.sh

need_build_packages litecoind python3 python3-venv
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
need_python
need_minio >/dev/null
exec .venv/bin/python3 -B scripts/soak.py --minutes "${MINUTES:-30}" "$@"
