#!/usr/bin/env bash
# reserves.sh: downloads the published proof of liabilities, or deletes a withdrawn one (at boot, then every minute).
set -euo pipefail
. /etc/castle/node.env
export AWS_DEFAULT_REGION
folder=/var/lib/castle/reserves
grep -q "^reserves-file *= *$folder/" /etc/castle/castle.conf || exit 0

# The file lists every balance. The download gets its final name only when it is complete.
umask 077
mkdir -p "$folder"
aws s3 sync --only-show-errors --delete --exact-timestamps "$FILES/reserves/" "$folder/"
