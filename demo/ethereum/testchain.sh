#!/usr/bin/env bash
# testchain.sh: runs testchain.py, and first installs its Python packages unless the tests' environment has them.
set -euo pipefail
root=$(realpath -- "$(dirname "${BASH_SOURCE[0]}")/../..")
environment=$root/.venv
if [[ ! -x $environment/bin/vyper ]]; then
  environment=$root/.build/python/ethereum
  (
    cd "$root"
    . scripts/common.sh
    . scripts/python.sh
    need_packages python3-venv
    need_venv .build/python/ethereum demo/ethereum/requirements.txt
  ) >&2
fi
exec "$environment/bin/python3" "$root/demo/ethereum/testchain.py" "$@"
