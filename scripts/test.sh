#!/usr/bin/env bash
# test.sh [--quick | --rest] [PART ...]: builds and runs the tests, from a clean clone on (make test-all).
#
# The parts are lint, swift, sim, cluster, web, releases, packages, compat and deploy; the default is all of them.
# --quick (make test) runs lint, swift, some of sim and the files in Tests/quick.txt. --rest runs everything else.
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
case ${1:-} in
  --quick) selection=quick all_parts=(lint swift sim cluster web releases compat) && shift ;;
  --rest) selection=rest all_parts=(sim cluster web releases packages compat deploy) && shift ;;
esac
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
      cluster) need_python && need_minio && need_packages litecoind ;;
      web) need_python && need_browser && scripts/web-assets.sh ;;
      releases) need_python && need_packages litecoind ;;
      packages) need_python && need_packages binutils patchelf ;;
      compat) need_python && need_packages g++ libquickfix-dev && { [[ -z ${ALL:-} ]] || need_bots; } ;;
      deploy) need_python && need_packages iproute2 jq openssl shellcheck ;;
    esac || return
  done
}

# Runs pytest on the selected files of a directory of Tests.
python_tests() { # python_tests DIRECTORY [OPTION ...]
  local quick files=("Tests/$1")
  mapfile -t quick < <(sed -n "s|^$1/|Tests/&|p" Tests/quick.txt)
  [[ $selection != quick ]] || files=("${quick[@]}")
  [[ $selection != rest ]] || files+=("${quick[@]/#/--ignore=}")
  .venv/bin/python3 -m pytest "${pytest_options[@]}" "${@:2}" "${files[@]}"
}

run_suite() {
  local pair
  case $1 in
    *Tests) suite "$1" swift_tests .build/release "^$1\\." ;;
    allocations | lint) suite "$1" "scripts/$1.sh" ;;
    sim) suite sim scripts/sim.sh ci "$selection" ;;
    cluster) suite cluster python_tests Cluster -n "$cluster_workers" --dist loadscope ;;
    web)
      [[ $selection == rest ]] || suite javascript scripts/web.sh modules
      suite web python_tests Web
      ;;
    releases | packages) suite "$1" python_tests "${1^}" ;;
    compat)
      suite compat python_tests Compat
      # Each trading bot's test runs in the Python environment that contains the bot.
      for pair in ${ALL:+freqtrade:bots hummingbot:bots nautilus1:nautilus1 nautilus2:nautilus2}; do
        suite "${pair%:*}" ".build/python/${pair#*:}/bin/python3" -m pytest "${pytest_options[@]}" \
          "Tests/Compat/test_${pair%:*}.py"
      done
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

# The cluster tests mostly wait, so there are more workers than cores.
cluster_workers=${CASTLE_TEST_WORKERS:-3}

need_build_packages librdkafka1 python3 python3-venv
stop_jobs_on_exit
suite tools install_tools &
if has swift; then
  scripts/build.sh all
elif [[ -z ${CASTLE_BUILD:-} ]] || has sim || has packages; then
  scripts/build.sh "${products[@]}" CastleEngine exsim
fi
wait
! grep -qsx tools "$suite_failures" || finish_suites
export CASTLE_BUILD=${CASTLE_BUILD:-$PWD/.build/release}

# The long suites that only compute have the lowest priority, so they use the time in which the others wait.
background=() foreground=()
for part in lint sim; do ! has "$part" || background+=("$part"); done
if has swift; then
  background+=(EngineTests)
  mapfile -t foreground < <(swift_targets | grep -vx EngineTests && echo allocations)
fi
# The longest come first.
for part in cluster web deploy releases compat packages; do ! has "$part" || foreground+=("$part"); done
(
  renice 19 "$BASHPID" >/dev/null
  side_by_side 2 "${background[@]}"
) &
runners=("$!")
side_by_side 2 "${foreground[@]}" &
runners+=("$!")
# A plain wait would report success for a runner that failed before it started its suites.
for runner in "${runners[@]}"; do wait "$runner" || die "some suites could not be started; see above"; done
finish_suites
echo "All tests passed in $(minutes "$SECONDS")"
