#!/usr/bin/env bash
# chain.sh: runs the connector's tests with a kill after every step of a payment (make test-chain).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/python.sh
. scripts/suites.sh

need_build_packages litecoind python3-venv
need_python
CASTLE_CHAIN_MATRIX=full suite chain .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Cluster/test_chain.py
finish_suites
