#!/usr/bin/env bash
# restore.sh BACKUP [OPTION ...]: restores a backup to this new node, and adds the other new nodes to its cluster.
#
# Run it as root on the node with the lowest id, while the variable restore_from names the bucket. The options are
# those of `exctl snapshot restore`.
set -euo pipefail
die() { echo "restore: $*" >&2 && exit 1; }
(($# > 0)) || die "usage: restore.sh s3://BUCKET [OPTION ...]"
set -a && . /etc/castle/node.env && set +a
data=/var/lib/castle/node$ID
partial=/var/lib/castle/restoring
mapfile -t ids < <(sed -n 's/^peers *= *//p' /etc/castle/castle.conf | tr , '\n' | cut -d= -f1 | sort -n)

[[ $ID == "${ids[0]}" ]] || die "run this on node ${ids[0]}, because a cluster can add only higher ids"
exec 9>/run/castle-restore.lock
flock --nonblock 9 || die "another restore is running on this node"

# A node with data could be the beginning of a second exchange.
require_empty_nodes() {
  exctl status -o json | jq -e --argjson count "${#ids[@]}" 'map(select(.members == [])) | length == $count' >/dev/null ||
    die "not all of the nodes ${ids[*]} are running and empty; see 'exctl status' and docs/operating/aws.md"
}

require_empty_nodes
rm -rf "$partial"
runuser -u castle -- exctl snapshot restore "$@" --data-dir "$partial" --id "$ID"
require_empty_nodes
systemctl stop castle
rm -rf "$data"
mv "$partial" "$data"
sync /var/lib/castle
systemctl start castle

echo "restored; if the next steps fail, run 'exctl member add ID' for the remaining nodes"
exctl health --nodes 1 --wait 3600 --admin-urls "${CASTLE_ADMIN_URLS%%,*}"
for id in "${ids[@]:1}"; do exctl member add "$id" --wait 86400; done
exctl health --wait 600
