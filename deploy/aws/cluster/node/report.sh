#!/usr/bin/env bash
# report.sh: tells CloudWatch how this node is (every minute). A node that does not answer says nothing.
# The first of the admin URLs is this node's.
set -euo pipefail
. /etc/castle/node.env
export AWS_DEFAULT_REGION
ask() { # ask PATH: of this node's admin port; the token stays out of the list of processes
  printf 'Authorization: Bearer %s\n' "$(<"$CASTLE_ADMIN_TOKEN_FILE")" |
    curl --fail --silent --show-error --max-time 20 ${CASTLE_CA:+--cacert "$CASTLE_CA"} --header @- \
      "${CASTLE_ADMIN_URLS%%,*}$1"
}

# What needs an operator, in one number: faults, a state that must not be used, writes refused for want of space.
numbers=$(ask /metrics | awk -v now="$(date +%s)" '
  $1 == "castle_is_leader" { print "Leader", $2 }
  $1 == "castle_free_bytes" { print "FreeBytes", $2 }
  $1 == "castle_restorable_time_seconds" && $2 > 0 { printf "RestorableAge %d\n", now - $2 }
  $1 ~ /^castle_(faults|fenced|hash_mismatches|low_space)$/ { trouble += $2 }
  $1 == "castle_backup_damaged" { print "BackupDamaged", $2 }
  $1 == "castle_backup_due_time_seconds" { due = $2 }
  $1 == "castle_start_time_seconds" { start = $2 }
  END {
    print "Trouble", trouble + 0
    # The alarm takes the minimum, so a node that has only just started must not hide an overdue snapshot.
    if (due > 0) printf "SnapshotOverdue %d\n", now - due
    else if (now - start > 7200) printf "SnapshotOverdue %d\n", now - start
  }')
# The slowest 99 of 100, of the last five seconds that the members told each other.
numbers+=$'\n'$(ask /admin/v1/figures | jq -r '.figures[-1] // empty |
  "CommitSeconds \(.commitTime / 1e6)", "SyncSeconds \(.syncTime / 1e6)"')

jq -n --arg numbers "$numbers" --arg exchange "$NAME" '[$numbers | split("\n")[] | select(. != "") | split(" ") |
  {MetricName: .[0], Value: (.[1] | tonumber), Dimensions: [{Name: "Exchange", Value: $exchange}]}]' |
  aws cloudwatch put-metric-data --namespace Castle --metric-data file:///dev/stdin
