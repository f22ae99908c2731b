# suites.sh: runs test suites, alone or side by side, and reports one line for each. Sourced after progress.sh.

suite_logs=.build/test-logs
# The failed suites are listed in a file, because those that run side by side are in other processes.
suite_failures=$suite_logs/failed.$$
mkdir -p "$suite_logs"
rm -f "$suite_failures"

# Runs a command as a suite. Its output goes to a log, which `finish_suites` prints if it fails.
suite() { # suite NAME COMMAND ...
  local name=$1 log=$suite_logs/$1.log start=$SECONDS
  shift
  if with_progress "$name" "$log" "$@"; then
    printf '%-16s %5s  ok      %s\n' "$name" "$(minutes $((SECONDS - start)))" "$(summary "$log")"
  else
    printf '%-16s %5s  FAILED\n' "$name" "$(minutes $((SECONDS - start)))"
    echo "$name" >>"$suite_failures"
  fi
}

# Prints the number of tests in a log, or the reason why they were skipped.
summary() {
  grep -aoE 'Test run with [0-9]+ tests?|[0-9]+ passed[^=]* in [0-9.]+s|[0-9]+ seeds, [0-9]+ failed|skipped because .*' "$1" |
    tail -n 1 | sed 's/Test run with //; s/ in [0-9.]*s$//' || true
}

# Prints the logs of the failed suites without the tests that passed, and exits if there are any.
finish_suites() {
  local name names=()
  [[ ! -f $suite_failures ]] || mapfile -t names <"$suite_failures"
  rm -f "$suite_failures"
  for name in "${names[@]}"; do
    printf '\n======== %s ========\n' "$suite_logs/$name.log"
    # The arguments of a Swift test case can span lines.
    sed '/^◇ /{:more; / started\.$/d; N; b more}' "$suite_logs/$name.log" |
      grep -avE '^✔ | PASSED |^Tests/[^ ]*::.* $|^$' || true
  done
  ((${#names[@]} == 0)) || die "these suites failed: ${names[*]}"
}

# Makes Ctrl-C and failures end the suites that run in the background.
stop_jobs_on_exit() {
  trap 'exit 130' INT TERM
  trap 'stop_trees $(jobs -p)' EXIT
}

# Terminates processes and their descendants.
stop_trees() {
  local process children
  for process; do
    read -ra children < <(cat /proc/"$process"/task/*/children 2>/dev/null) || true
    kill -TERM "$process" 2>/dev/null || true
    stop_trees "${children[@]}"
  done
}

# Prints the names of the Swift test targets.
swift_targets() { (cd Tests && printf '%s\n' *Tests); }

# Runs the Swift tests that match a filter. A filter that matches no test is a failure.
swift_tests() { # swift_tests BUILD_FOLDER FILTER
  NO_COLOR=1 "$1/castlePackageTests.xctest" --testing-library swift-testing --filter "$2" 2>&1 | FILTER=$2 awk '
    { print; fflush() }
    /Test run started/ { started = 1 }
    /Test run with 0 / { empty = 1 }
    /Test run with [1-9]/ { ran = 1 }
    /Fatal error|Precondition failed/ && !cause { cause = $0 }
    END {
      if (ran) exit
      if (empty) print "no test matches the filter " ENVIRON["FILTER"]
      else if (started || cause) print "the tests crashed" (cause ? ": " cause : "")
      else print "the tests did not start with the filter " ENVIRON["FILTER"]
      exit 1
    }'
}
