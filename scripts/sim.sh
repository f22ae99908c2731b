#!/usr/bin/env bash
# sim.sh: the simulator: run (make sim), mutants (make mutants), or ci: a fixed set of seeds
# and some that differ from commit to commit. "ci quick" runs the first 100 of them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/suites.sh

part=${1:-run}
commit=$(git rev-parse --short=8 HEAD 2>/dev/null || echo unknown)
exsim=.build/release/exsim
[[ $part == ci && -x $exsim ]] || scripts/build.sh exsim
case $part in
  run) exec "$exsim" run --seeds "${SEEDS:-1000}" --jobs "${JOBS:-2}" --commit "$commit" ;;
  mutants)
    "$exsim" mutants --seeds "${SEEDS:-300}" --jobs "${JOBS:-2}" --commit "$commit" || failed=1
    scripts/build.sh all
    # Every bug of every room, by a directed test; each of these fails if its bug survives or never runs.
    log=$suite_logs/mutants.log
    with_progress mutants "$log" swift_tests .build/release 'MutantTests|RaftTests.ScenarioTests' || failed=1
    grep -aE ' caught by ' "$log" | grep -avE '^[^a-z]' | cut -c1-160 | sort -u || true
    ((${failed:-0} == 0)) || { grep -aE '✘|survived|no transcript' "$log" || true; die "an injected bug was not detected, or a test failed; see above and $log"; }
    ;;
  ci)
    [[ ${2:-all} != quick ]] || exec "$exsim" run --seeds 0..99 --jobs "${JOBS:-2}" --commit "$commit"
    "$exsim" run --seeds "${CASTLE_SIM_SEEDS:-0..299}" --jobs "${JOBS:-2}" --commit "$commit"
    # Others with every commit.
    first=$((16#$(printf '%s' "$commit" | tr -cd '0-9a-f' | head -c 7)0 + 1000000))
    exec "$exsim" run --seeds "$first..$((first + 99))" --jobs "${JOBS:-2}" --commit "$commit"
    ;;
  *) die "unknown part '$part'; expected run, mutants or ci" ;;
esac
