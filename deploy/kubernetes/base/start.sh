# start.sh: starts the node of a pod (sh).
#
# The map `castle` says which ids the pods have, in their order. A pod that lost its volume gets a new one there: a node
# that has forgotten what it acknowledged must not come back under its old id. So each id has a directory of its own,
# too. A pod called `reader` is none of them: it draws its own id, and is forgotten when it has gone.
set -eu

place=${POD##*-}
ids=$(cat /etc/castle/ids)
founders="1 2 3"
state=existing
[ "$ids" != "$founders" ] || state=new
id='' peers='' number=0
for one in $ids; do
  [ "$number" != "$place" ] || id=$one
  peers=$peers${peers:+,}$one=castle-$number.castle-nodes:9081
  number=$((number + 1))
done
if [ "$POD" = reader ]; then
  set -- --data-dir /var/lib/castle/reader --cluster-state reader --peer-listen "$ADDRESS:9081"
elif [ -n "$id" ]; then
  set -- --id "$id" --data-dir "/var/lib/castle/node$id" --cluster-state "$state" --peer-listen 0.0.0.0:9081
else
  echo "the ConfigMap castle has no node id for pod $place (ids: '$ids'); add one" >&2
  exit 1
fi

# Files of a Secret are readable by a group, which exnode refuses; these copies are in memory.
umask 077
for file in cluster.secret admin.token; do
  cat "/etc/castle-secrets/$file" >"/run/castle/$file"
done

exec exnode --config /etc/castle/castle.conf "$@" --peers "$peers" --genesis /etc/castle-secrets/genesis.json \
  --cluster-secret-file /run/castle/cluster.secret --admin-token-file /run/castle/admin.token \
  --client-listen 0.0.0.0:8081 --admin-listen 0.0.0.0:7081
