#!/usr/bin/env bash
# test.sh: every test, from a clean clone on (make test). With arguments: only these parts (lint, swift,
# sim, cluster, web, releases, packages, compat, deploy). ALL=1 adds the clients of compat that take minutes to install.
#
# Products and tests are built once, in release, in one folder. Each suite prints one line; a failing one prints all.
# If CASTLE_BUILD names a directory of prebuilt binaries, only the parts swift, sim and packages need that build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh
. scripts/tools.sh

parts=("$@")
((${#parts[@]} > 0)) || parts=(lint swift sim cluster web releases packages compat deploy)
failed=()

# Runs the rest of the arguments as suite $1, with its output in a file that is shown if it fails.
suite() {
  local name=$1 log=.build/test-logs/$1.log start=$SECONDS
  shift
  if "$@" >"$log" 2>&1; then
    printf '%-14s ok      %4d s  %s\n' "$name" $((SECONDS - start)) "$(summary "$log")"
  else
    printf '%-14s FAILED  %4d s\n' "$name" $((SECONDS - start))
    cat "$log"
    failed+=("$name")
  fi
}

# Runs the Swift tests of one target. A filter that finds no test is a failure, not a success.
swift_suite() {
  swift test -c release --skip-build --quiet --filter "^$1\\." 2>&1 |
    tee ".build/test-logs/$1.raw" || return 1
  grep -qaE 'Test run with [1-9]' ".build/test-logs/$1.raw" || { echo "no tests ran" && return 1; }
}

# How many tests a log speaks of.
summary() {
  grep -aoE 'Test run with [0-9]+ tests?|[0-9]+ passed.* in [0-9.]+s|[0-9]+ seeds, [0-9]+ failed|skipped because .*' "$1" | tail -n 1 | sed 's/Test run with //' || true
}

build() {
  echo "Building products and tests in release mode (the first build takes several minutes)"
  mkdir -p .build
  touch "$built_mark.new"
  swift build -c release --build-tests --quiet || die "the build failed"
  mv "$built_mark.new" "$built_mark"
}

# Installs the slowest dependencies of the selected parts.
install_tools() {
  for part in "${parts[@]}"; do
    case $part in
      cluster) need_python && need_minio && need_packages litecoind ;;
      web) need_browser ;;
      compat) need_packages g++ libquickfix-dev && { [[ -z ${ALL:-} ]] || need_bots; } ;;
    esac
  done
}

# Runs each trading bot's test in the Python environment that contains the bot.
test_bots() {
  local pair
  for pair in freqtrade:bots hummingbot:bots nautilus1:nautilus1 nautilus2:nautilus2; do
    suite "${pair%:*}" ".build/python/${pair#*:}/bin/python3" -m pytest -q --tb=short "Tests/Compat/test_${pair%:*}.py"
  done
}

need_build_packages librdkafka1 python3 python3-venv
mkdir -p .build/test-logs
# The build often uses only one core, so the installation runs beside it.
install_tools &
installer=$!
if [[ -z ${CASTLE_BUILD:-} || " ${parts[*]} " =~ \ (swift|sim|packages)\  ]]; then build; fi
wait "$installer" || die "the test tools could not be installed"
for part in "${parts[@]}"; do
  case $part in
    lint) suite lint scripts/lint.sh ;;
    swift)
      for folder in Tests/*Tests; do
        suite "${folder#Tests/}" swift_suite "${folder#Tests/}"
      done
      suite allocations scripts/allocations.sh
      ;;
    sim) suite sim scripts/sim.sh ci ;;
    web) suite web scripts/web.sh ;;
    deploy) for name in monitoring aws kubernetes; do suite "$name" scripts/deploy-check.sh "$name"; done ;;
    cluster | releases | packages | compat)
      need_python
      # Tests of real clusters mostly wait: two at a time take little more than half as long.
      [[ $part == cluster ]] && side_by_side=(-n 2 --dist loadscope) || side_by_side=()
      suite "$part" .venv/bin/python3 -m pytest -q -x --tb=short "${side_by_side[@]}" "Tests/${part^}"
      [[ $part != compat || -z ${ALL:-} ]] || test_bots
      ;;
    *) die "unknown part '$part'; expected lint, swift, sim, cluster, web, releases, packages, compat or deploy" ;;
  esac
done
((${#failed[@]} == 0)) || die "these suites failed: ${failed[*]}"
echo "All tests passed in $SECONDS s"
