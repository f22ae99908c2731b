#!/usr/bin/env bash
# branding.sh: downloads the branding, which the node reads at its next start (at boot, then every minute).
set -euo pipefail
. /etc/castle/node.env
export AWS_DEFAULT_REGION
folder=/etc/castle/branding
grep -q "^branding-dir *= *$folder *$" /etc/castle/castle.conf || exit 0

mkdir -p "$folder"
aws s3 sync --only-show-errors --delete --exact-timestamps "$FILES/branding/" "$folder/"
