#!/usr/bin/env bash
# testchain.sh: runs testchain.py, and first installs its Python packages unless the tests' environment has them.
set -euo pipefail
here=$(dirname "$(realpath -- "${BASH_SOURCE[0]}")")
python=$here/../../.venv/bin/python3
[[ -x ${python%/*}/vyper ]] || python=$("$here/../environment.sh" ethereum)
exec "$python" -B "$here/testchain.py" "$@"
