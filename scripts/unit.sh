#!/usr/bin/env bash
# unit.sh MODULE [FILTER]: builds and runs the Swift tests of one module (make unit).
#
# The build is incremental and unoptimised, and contains only the modules that these tests need. FILTER is a regular
# expression for the names of suites and tests, and ignores case.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/suites.sh

# The modules whose tests are in another module's target.
declare -A tested_in=(
  [admin]=Gateway [binanceapi]=Gateway [customerapi]=Gateway [fix]=Gateway [reserves]=Gateway
  [castleengine]=Engine [exctl]=Ctl [excustody]=Custody [exnode]=Node [exsim]=Simulator
)

module=${1:-}
name=${module,,}
name=${tested_in[${name:-none}]:-$name}
target=
for candidate in $(swift_targets); do
  [[ ${candidate,,} != "${name,,}tests" && ${candidate,,} != "${name,,}" ]] || target=$candidate
done
if [[ -z $target ]]; then
  problem="module '$module' has no Swift tests"
  [[ -n $module ]] || problem="MODULE is not set"
  die "$problem; run make unit MODULE=NAME with one of: $(swift_targets | sed 's/Tests$//' | xargs)"
fi

scripts/build.sh --debug "$target"
suite "$target" swift_tests .build/unit/debug "^$target\\..*(?i:${2:-.})"
finish_suites
