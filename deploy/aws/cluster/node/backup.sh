#!/usr/bin/env bash
# backup.sh: carries the log into the locked bucket and, once a day, a snapshot (every ten minutes, on each node).
#
# Whichever node comes first does it. The bucket's lifecycle rule, not --keep, removes expired backups.
set -euo pipefail
. /etc/castle/node.env
export AWS_DEFAULT_REGION CASTLE_ADMIN_URLS CASTLE_ADMIN_TOKEN_FILE CASTLE_CA
saved=$(exctl backup once --to "$BACKUPS" --keep 36500d -o json)
saved=$(jq -r '.directory // empty' <<<"$saved")
[[ -n $saved ]] || exit 0
aws cloudwatch put-metric-data --namespace Castle --metric-name Backups --dimensions "Exchange=$NAME" --value 1
echo "$saved"
