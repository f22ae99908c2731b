#!/usr/bin/env bash
# contract.sh: adds what is offered anew to Tests/Releases/contract.txt, where it counts as promised. Nothing takes a
# line away.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh

need_build_packages python3 python3-venv
need_python
swift build -c release --build-tests --quiet || die "the build failed"
CASTLE_CONTRACT=write swift test -c release --skip-build --quiet --filter '^GatewayTests\.ContractTests' ||
  die "the contract tests failed; keep every name in Tests/Releases/contract.txt available"
.venv/bin/python3 Tests/Releases/contract.py
