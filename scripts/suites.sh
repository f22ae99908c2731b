# suites.sh: runs test suites, alone or side by side, and reports one line for each. Sourced after progress.sh.

suite_logs=.build/test-logs
# The failed suites are listed in a file, because those that run side by side are in other processes.
suite_failures=$suite_logs/failed.$$
clock_ticks=$(getconf CLK_TCK)
mkdir -p "$suite_logs"
rm -f "$suite_failures"

# Runs a command as a suite. Its output goes to a log, which `finish_suites` prints if it fails.
suite() { # suite NAME COMMAND ...
  local name=$1 log=$suite_logs/$1.log start=$SECONDS result
  shift
  measure_cpu
  local cpu_start=$cpu_seconds
  if with_progress "$name" "$log" "$@"; then
    result="ok      $(summary "$log")"
  else
    result=FAILED
    echo "$name" >>"$suite_failures"
  fi
  print_times "$name" "$start" "$cpu_start" "$result"
}

# Sets cpu_seconds to the CPU time of the processes that this shell has waited for, including their descendants.
measure_cpu() {
  local fields
  read -ra fields <"/proc/$BASHPID/stat"
  cpu_seconds=$(((fields[15] + fields[16]) / clock_ticks))
}

print_times() { # print_times NAME START CPU_START RESULT
  measure_cpu
  printf '%-16s %5s wall %5s CPU  %s\n' "$1" "$(minutes $((SECONDS - $2)))" "$(minutes $((cpu_seconds - $3)))" "$4"
}

# Prints the seconds for which the machine's cores have been idle, summed over the cores.
idle_seconds() { awk -v ticks="$clock_ticks" '$1 == "cpu" { print int(($5 + $6) / ticks) }' /proc/stat; }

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
