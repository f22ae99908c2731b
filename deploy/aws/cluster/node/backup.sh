#!/usr/bin/env bash
# backup.sh: archives the log in the locked bucket every ten seconds, and saves snapshots (on each node).
#
# Whichever node comes first does it. Until members.sh has fetched the schedule, nothing expires.
set -euo pipefail
. /etc/castle/node.env
[[ ! -e /etc/castle/backup.env ]] || . /etc/castle/backup.env
export AWS_DEFAULT_REGION CASTLE_ADMIN_URLS CASTLE_ADMIN_TOKEN_FILE CASTLE_CA
exctl backup run --to "$BACKUPS" --every "${EVERY:-1d}" --keep "${KEEP:-36500d}" --log-every 10s -o json |
  jq --unbuffered -r .directory |
  while read -r saved; do
    aws cloudwatch put-metric-data --namespace Castle --metric-name Backups --dimensions "Exchange=$NAME" --value 1 ||
      echo "cannot report the snapshot to CloudWatch" >&2
    echo "$saved"
  done
