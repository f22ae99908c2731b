#!/usr/bin/env bash
# contract.sh: rewrites Tests/Releases/contract.txt, the snapshot of this release's user interface. The changelog must
# give the upgrade step for each line that goes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh

need_build_packages python3 python3-venv
need_python
scripts/build.sh
CASTLE_CONTRACT=write scripts/unit.sh Gateway ContractTests ||
  die "the contract tests of the Binance API failed; see above"
.venv/bin/python3 Tests/Releases/contract.py
