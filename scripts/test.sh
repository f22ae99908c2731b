#!/usr/bin/env bash
# test.sh [--quick] [PART ...]: builds and runs the tests, from a clean clone on (make test-all).
#
# The parts are lint, swift, sim, cluster, web, releases, packages, compat and deploy; the default is all of them.
# --quick (make test) runs lint, swift, some of sim and the files in Tests/quick.txt, with unoptimised tools.
# ALL=1 adds the trading bots to compat, which take minutes to install.
# If CASTLE_BUILD names a directory of prebuilt binaries, only the parts swift, sim and packages need a build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/python.sh
. scripts/suites.sh
. scripts/tools.sh

all_parts=(lint swift sim cluster web releases packages compat deploy)
selection=all
build=(scripts/build.sh)
if [[ ${1:-} == --quick ]]; then
  selection=quick all_parts=(lint swift sim cluster web releases compat) build+=(--demo)
  shift
fi
parts=("$@")
((${#parts[@]} > 0)) || parts=("${all_parts[@]}")
for part in "${parts[@]}"; do
  [[ " ${all_parts[*]} " == *" $part "* ]] || die "unknown part '$part'; expected one of: ${all_parts[*]}"
done

has() { [[ " ${parts[*]} " == *" $1 "* ]]; }

# Installs the tools of the selected parts. No suite installs any later, because suites run side by side.
install_tools() {
  for part in "${parts[@]}"; do
    case $part in
      lint) need_linters ;;
      swift) [[ $selection == quick ]] || need_packages valgrind ;;
      cluster) need_python && need_minio && need_postfix && need_nginx && need_lemonldap && need_packages litecoind ;;
      web) need_python && need_browser && scripts/web-assets.sh ;;
      releases) need_python && need_packages litecoind ;;
      packages) need_python && need_packages binutils patchelf ;;
      compat) need_python && need_packages g++ libquickfix-dev && { [[ -z ${ALL:-} ]] || need_bots; } ;;
      deploy) need_python && need_packages iproute2 jq openssl shellcheck ;;
    esac || return
  done
}

# Runs pytest on the selected files of a directory of Tests. Each worker takes whole modules, which share a cluster.
python_tests() { # python_tests DIRECTORY WORKERS
  local files=("Tests/$1") workers=()
  [[ $selection != quick ]] || mapfile -t files < <(sed -n "s|^$1/|Tests/&|p" Tests/quick.txt)
  (($2 == 1)) || workers=(-n "$2" --dist loadscope)
  .venv/bin/python3 -m pytest "${pytest_options[@]}" "${workers[@]}" "${files[@]}"
}

# The recorded counts are those of x86-64.
count_instructions() {
  [[ $(uname -m) == x86_64 ]] || { echo "skipped because the processor is not x86-64" && return; }
  python3 -B scripts/instructions.py --check --data-dir .build
}

# Runs a command that has no timeouts, in the time that the other suites leave idle. Their nodes and clients poll, so
# slowing them down costs CPU time. A nice value would not do, because Swift's worker threads reset it.
in_idle_time() (
  chrt --idle --pid 0 "$BASHPID"
  "$@"
)

run_suite() {
  local pair
  case $1 in
    EngineTests) suite "$1" in_idle_time swift_tests .build/release "^$1\\." ;;
    *Tests) suite "$1" swift_tests .build/release "^$1\\." ;;
    allocations | lint | site) suite "$1" "scripts/$1.sh" ;;
    instructions) suite instructions count_instructions ;;
    javascript) suite javascript scripts/web.sh modules ;;
    sim) suite sim in_idle_time scripts/sim.sh ci "$selection" ;;
    # These tests mostly wait, so there are more workers than cores.
    cluster) suite cluster python_tests Cluster "${CASTLE_TEST_WORKERS:-3}" ;;
    web) suite web python_tests Web 2 ;;
    releases) suite releases python_tests Releases 1 ;;
    packages) CASTLE_BUILD=$PWD/.build/release suite packages python_tests Packages 1 ;;
    compat)
      suite compat python_tests Compat 2
      # Each trading bot's test runs in the Python environment that contains the bot.
      for pair in ${ALL:+freqtrade:bots hummingbot:bots fall:bots nautilus1:nautilus1 nautilus2:nautilus2}; do
        suite "${pair%:*}" ".build/python/${pair#*:}/bin/python3" -m pytest "${pytest_options[@]}" \
          "Tests/Compat/test_${pair%:*}.py"
      done
      [[ -z ${ALL:-} ]] || suite liquidity .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Compat/test_liquidity.py
      ;;
    deploy) for pair in monitoring aws chart kubernetes; do suite "$pair" scripts/deploy-check.sh "$pair"; done ;;
  esac
}

# Runs the named suites in order, up to $1 at a time.
side_by_side() {
  local width=$1 name
  shift
  for name in "$@"; do
    while (($(jobs -rp | wc -l) >= width)); do wait -n || true; done
    # Without the trap, a part would start its next suite after Ctrl-C has ended the current one.
    (trap 'exit 130' INT && run_suite "$name") &
  done
  wait
}

# Prints those of the named parts that are selected.
selected() { for part; do ! has "$part" || echo "$part"; done; }

# Runs a command at a lower priority, so that it uses the time in which the other suites wait. At the lowest priority,
# it would hardly advance on a busy machine.
at_low_priority() (
  renice --priority "$(($(nice) + 5))" "$BASHPID" >/dev/null
  "$@"
)

# The suites that need no build.
check_sources() {
  ! has lint || run_suite lint
  ! has lint || [[ $selection == quick ]] || run_suite site
  ! has web || run_suite javascript
}

build_programs() {
  local start=$SECONDS
  "${build[@]}" "${products[@]}" CastleEngine exsim
  print_times build "$start" 0 ok
}

# The suites that need the build directory.
test_modules() {
  local names
  mapfile -t names < <(selected sim)
  if has swift; then
    suite build-tests in_idle_time "${build[@]}" all
    ! grep -qsx build-tests "$suite_failures" || return 0
    mapfile -t -O "${#names[@]}" names < <(swift_targets)
    [[ $selection == quick ]] || names+=(instructions)
  fi
  ! has packages || run_suite packages
  # Several of these use only one core.
  side_by_side 2 "${names[@]}"
  ! has swift || run_suite allocations
}

# The suites that start the programs and load them. The cluster suite has enough workers to run alone.
test_programs() {
  local others
  mapfile -t others < <(selected web deploy compat)
  ! has cluster || run_suite cluster
  side_by_side 2 "${others[@]}"
}

idle_at_start=$(idle_seconds)
need_build_packages librdkafka1 python3 python3-venv
stop_jobs_on_exit
suite tools install_tools &
installer=$!
if [[ -z ${CASTLE_BUILD:-} || -n $(selected swift sim packages) ]]; then
  (build_programs) &
  builder=$!
fi
wait "$installer"
! grep -qsx tools "$suite_failures" || finish_suites
at_low_priority check_sources &
runners=("$!")
[[ -z ${builder:-} ]] || wait "$builder"
if [[ -z ${CASTLE_BUILD:-} ]]; then
  # The Python suites use a copy, because building the Swift tests may link the programs again.
  export CASTLE_BUILD=$PWD/.build/programs
  rm -rf "$CASTLE_BUILD"
  install -D -t "$CASTLE_BUILD" "${products[@]/#/.build/release/}"
fi

at_low_priority test_modules &
runners+=("$!")
test_programs &
runners+=("$!")
# This suite waits for three quarters of its time, so it would leave the cores idle if it came last.
{ ! has releases || run_suite releases; } &
runners+=("$!")
# A plain wait would report success for a runner that failed before it started its suites.
for runner in "${runners[@]}"; do wait "$runner" || die "some suites could not be started; see above"; done
print_times total 0 0 "cores idle for $(minutes $(($(idle_seconds) - idle_at_start)))"
finish_suites
echo "All tests passed in $(minutes "$SECONDS")"
