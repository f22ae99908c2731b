#!/usr/bin/env bash
# members.sh: tells this machine which nodes and which backup schedule the module has now (every minute).
#
# User data names the nodes of its day. Once one was replaced, exctl would wait for it for ever and never ask its
# successor, so that no upgrade could begin.
set -euo pipefail
cd /etc/castle
. ./node.env
export AWS_DEFAULT_REGION
members=$(aws s3 cp --only-show-errors "$FILES/members.json" -)

peers=$(jq -er .peers <<<"$members")
# This machine's own URL stays the first, and the others get its scheme.
urls=$(jq -Rr --arg own "${CASTLE_ADMIN_URLS%%,*}" --arg scheme "${CASTLE_ADMIN_URLS%%:*}" \
  '[$own] + ([scan("=([^:]+)") | "\($scheme)://\(.[0]):7081"] - [$own]) | join(",")' <<<"$peers")
[[ $urls == "$CASTLE_ADMIN_URLS" ]] ||
  sed -i "s|CASTLE_ADMIN_URLS=.*|CASTLE_ADMIN_URLS=$urls|" /etc/profile.d/castle.sh node.env

# The node reads these at its next start. Founders keep the list that they all began with until their exchange lives.
grep -qxF -e "cluster-state = new" -e "peers = $peers" castle.conf || sed -i "s|^peers = .*|peers = $peers|" castle.conf

schedule=$(jq -er '.backup | "EVERY=\(.every)\nKEEP=\(.keep)"' <<<"$members")
if [[ ! -e backup.env || $(<backup.env) != "$schedule" ]]; then
  echo "$schedule" >backup.env.new
  mv backup.env.new backup.env
  systemctl try-restart castle-backup
fi
