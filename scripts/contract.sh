#!/usr/bin/env bash
# contract.sh: adds what is offered anew to Tests/Releases/contract.txt, where it counts as promised. Nothing takes a
# line away.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh

need_build_packages python3 python3-venv
need_python
scripts/build.sh
CASTLE_CONTRACT=write scripts/unit.sh Gateway ContractTests ||
  die "the contract tests failed; keep every name in Tests/Releases/contract.txt available"
.venv/bin/python3 Tests/Releases/contract.py
