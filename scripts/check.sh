#!/usr/bin/env bash
# check.sh: formatting, linters and the house rules (make check).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh

need_build_packages python3 python3-venv
scripts/lint.sh
swift build -c release --build-tests --quiet || die "the build failed"
swift test -c release --skip-build --quiet --filter '^TidyTests\.' || die "the tidy tests failed"
echo "All checks passed"
