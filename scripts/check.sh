#!/usr/bin/env bash
# check.sh: runs the linters and the tidy tests, without building the product (make check).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/suites.sh

need_build_packages python3 python3-venv
stop_jobs_on_exit
scripts/unit.sh Tidy &
tidy=$!
suite lint scripts/lint.sh
wait "$tidy" || tidy=failed
finish_suites
[[ $tidy != failed ]] || exit 1
echo "All checks passed"
