#!/usr/bin/env bash
# chain.sh: runs all tests of the connectors, on litecoind, the Ethereum test chain and any bitcoind (make test-chain).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/python.sh
. scripts/suites.sh

need_build_packages litecoind python3-venv
need_python
export CASTLE_CHAIN_MATRIX=full
suite chain .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Cluster/test_chain*.py
suite ethereum .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Cluster/test_ethereum*.py
# The gas tests always use this schedule.
CASTLE_GAS=amsterdam suite amsterdam .venv/bin/python3 -m pytest "${pytest_options[@]}" \
  --deselect Cluster/test_ethereum_gas.py Tests/Cluster/test_ethereum*.py
suite restores .venv/bin/python3 -m pytest "${pytest_options[@]}" \
  Tests/Cluster/test_{restore_holds,successor,venue_model}.py
if command -v bitcoind >/dev/null; then
  CASTLE_CHAIN_NODE=bitcoind suite bitcoin .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Cluster/test_chain*.py
else
  echo "bitcoind is not on the path, so only Litecoin Core was tested"
fi
finish_suites
