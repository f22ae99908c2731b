# progress.sh: runs a long step with its output in a log file, and reports how far it is. Sourced by bash scripts.

# The seconds between two reports.
progress_interval=20

# Prints a number of seconds as M:SS.
minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# Prints the newest count in a log of SwiftPM, pytest, exsim or Swift Testing, or else the log's last line.
progress_in() {
  local count tests
  count=$(grep -aoE '^\[[0-9]+/[0-9]+\] [[:alnum:] -]{0,40}|\[ *[0-9]+/[0-9]+\]|^[0-9]+ of [0-9]+ seeds' "$1" |
    tail -n 1) || true
  if [[ -n $count ]]; then
    echo "$count"
  elif tests=$(grep -acE ' Test .* started\.$' "$1"); then
    echo "$tests tests started"
  else
    tail -n 1 "$1" | cut -c 1-60
  fi
}

# Runs a command with its output in LOG, and returns its status. Until it ends, prints the name of the step, the elapsed
# time and the count in the log.
with_progress() { # with_progress NAME LOG COMMAND ...
  local name=$1 log=$2 reporter status=0
  shift 2
  mkdir -p "${log%/*}"
  : >"$log"
  report_progress "$name" "$log" "$BASHPID" &
  reporter=$!
  # The command stays in the foreground, so that Ctrl-C reaches it.
  "$@" >>"$log" 2>&1 || status=$?
  kill "$reporter" 2>/dev/null || true
  return "$status"
}

report_progress() { # report_progress NAME LOG PARENT
  local start=$SECONDS
  # The sleep must not hold the output open after this process is killed.
  while sleep "$progress_interval" >/dev/null 2>&1 && kill -0 "$3" 2>/dev/null; do
    printf '  %-14s %5s  %s\n' "$1" "$(minutes $((SECONDS - start)))" "$(progress_in "$2")"
  done
}
