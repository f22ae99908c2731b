#!/usr/bin/env bash
# drill.sh: restores a backup into a fresh cluster of three nodes, trades on it, and says how long each step took
# (make drill).
#
# Without more it makes an exchange first, trades, backs it up and kills all of it. PLACE names the place of a real
# one's backups (a folder or s3://) and SECRET the file with its cluster secret; that exchange notices nothing, since
# the nodes here are told of nobody but each other. All listens on loopback, from CASTLE_DRILL_PORT (17080) on, and
# stands in CASTLE_DRILL_DIR (data/drill), which is removed at the end. CASTLE_BUILD names a folder with programs that
# were built before, TO more options for `exctl snapshot restore`, such as "--to-time 2030-12-31T18:00".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh

port=${CASTLE_DRILL_PORT:-17080}
folder=${CASTLE_DRILL_DIR:-data/drill}
place=${PLACE:-}
secret=${SECRET:-}
pids=()

# Kills what was started; bash itself says nothing of it.
end_all() {
  {
    ((${#pids[@]} == 0)) || kill -KILL "${pids[@]}" || true
    wait || true
  } 2>/dev/null
  pids=()
}

end() {
  local code=$?
  trap '' INT TERM
  end_all
  if ((code == 0)); then rm -rf "$folder"; else echo "The drill failed; its files are in $folder" >&2; fi
  exit "$code"
}

# Runs a command, and says how long it took: step WORDS COMMAND...
step() {
  local words=$1 start=${EPOCHREALTIME/./} took
  shift
  "$@"
  took=$((${EPOCHREALTIME/./} - start))
  printf '%6d.%d s  %s\n' $((took / 1000000)) $((took / 100000 % 10)) "$words"
}

# Starts node $1, whose ports follow the first by $2, with the peers $3.
start() {
  "$bin/exnode" --id "$1" --data-dir "$folder/node$1" --client-listen "127.0.0.1:$((port + $2))" \
    --peer-listen "127.0.0.1:$((port + 10 + $2))" --admin-listen "127.0.0.1:$((port + 20 + $2))" --peers "$3" \
    --admin-token-file "$folder/admin.token" --cluster-secret-file "$secret" >>"$folder/node$1.log" 2>&1 &
  pids+=($!)
}

# The URLs of the nodes whose ports follow the first by these numbers.
urls() {
  local base=$1 text=
  shift
  for i in "$@"; do text+=,http://127.0.0.1:$((base + i)); done
  echo "${text:1}"
}

use() {
  CASTLE_URLS=$(urls "$port" "$@")
  CASTLE_ADMIN_URLS=$(urls $((port + 20)) "$@")
  export CASTLE_URLS CASTLE_ADMIN_URLS
}

peer() { echo "$1=127.0.0.1:$((port + 10 + $2))"; }

trade() { "$bin/exbench" load --rate 200 --connections 8 --seconds "$1" >"$folder/load.json"; }

compare() { "$bin/exctl" verify -o json >"$folder/verify.json"; }

# Member $1 of the JSON on standard input.
member() { sed -n "s/.*\"$1\": *\"\{0,1\}\([^\",]*\).*/\1/p" | head -n 1; }

restored() {
  "$bin/exctl" snapshot restore "$place" --data-dir "$folder/node11" --id 11 --closed "$@" -o json >"$folder/restored.json"
}

# An exchange that trades, is backed up, and dies. `index` and `hash` are what it was in the end.
make_exchange() {
  local peers
  peers=$(peer 1 1),$(peer 2 2),$(peer 3 3)
  for node in 1 2 3; do start "$node" "$node" "$peers"; done
  use 1 2 3
  "$bin/exctl" health --wait 60 >/dev/null
  trade 3
  "$bin/exctl" backup run --to "$place" --every 1h >"$folder/backup.log" 2>&1 &
  pids+=($!)
  trade 5
  compare
  index=$(member index <"$folder/verify.json")
  hash=$(member stateHash <"$folder/verify.json")
  # Until that, too, has left the nodes.
  for _ in {1..300}; do
    if restored --to-index "$index" 2>"$folder/restore.txt"; then break; fi
    rm -rf "$folder/node11"
    sleep 0.2
  done
  rm -rf "$folder/node11"
  end_all
}

add_nodes() {
  local first
  first=$(peer 11 4)
  start 12 5 "$first,$(peer 12 5)"
  start 13 6 "$first,$(peer 13 6)"
  "$bin/exctl" member add 12 >/dev/null
  "$bin/exctl" member add 13 >/dev/null
  use 4 5 6
  "$bin/exctl" health --wait 120 >/dev/null
}

open_restored() {
  "$bin/exctl" restore confirm access >/dev/null
  "$bin/exctl" restore open >/dev/null
}

start_restored() {
  start 11 4 "$(peer 11 4)"
  use 4
  "$bin/exctl" health --nodes 1 --wait 120 >/dev/null
}

[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
bin=$(realpath -- "${CASTLE_BUILD:-.build/release}")
[[ -z $place || -n $secret ]] ||
  die "SECRET is not set; set it to the cluster secret file of the exchange that wrote the backup"
[[ ! -e $folder ]] || die "$folder already exists; remove it or choose another directory with CASTLE_DRILL_DIR"
for i in {1..6} {11..16} {21..26}; do
  if (exec 3<>"/dev/tcp/127.0.0.1/$((port + i))") 2>/dev/null; then
    die "port $((port + i)) is in use; choose other ports with CASTLE_DRILL_PORT"
  fi
done
mkdir -p "$folder"
folder=$(realpath -- "$folder")
trap end EXIT
trap 'exit 130' INT TERM
(umask 077 && openssl rand -hex 32 >"$folder/admin.token")
export CASTLE_ADMIN_TOKEN_FILE=$folder/admin.token
index='' hash=''
read -ra options <<<"${TO:-}"
if [[ -z $place ]]; then
  place=$folder/backups secret=$folder/cluster.secret
  (umask 077 && openssl rand -hex 32 >"$secret")
  step "started a test cluster, traded, backed it up and killed it" make_exchange
  options=(--to-index "$index")
fi
began=${EPOCHREALTIME/./}
step "restored the backup" restored "${options[@]}"
found=$(member stateHash <"$folder/restored.json")
[[ -z $hash || $found == "$hash" ]] || die "the restored state hash is $found; expected $hash"
step "started the first node" start_restored
step "added two more nodes" add_nodes
step "verified that all nodes have the same state" compare
step "opened the exchange" open_restored
step "traded and found every order on every node" trade 3
echo "Index $(member index <"$folder/restored.json"), state hash $found: restored and trading in" \
  "$(((${EPOCHREALTIME/./} - began) / 1000000)) s"
