#!/usr/bin/env bash
# bench.sh: the numbers of docs/internals/benchmarks.md on this machine, one JSON object a line (make bench).
#
# PARTS chooses: load, rate, sockets, streams, failover, stop, raft, engine, size (these without being asked; some ten
# minutes); tls; history; steady and repair (a quarter of an hour each); match, which wants ORDERS, a workload that the
# public referee's generator wrote, and PEERS, libraries with its C interface.
#
# The parts pipelined (ten minutes), rest, light, wide, mixed, queries and fix measure sustained load
# (bench-sustained.py). They take DURATION, the seconds of each load; ROUNDS; and NODES, directories with an exnode to
# measure in alternating rounds. CASTLE_BUILD names a directory of prebuilt binaries.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh

parts=${PARTS:-load rate sockets streams failover stop raft engine size}
dir=${BENCH_DIR:-data/bench}
exbench=${CASTLE_BUILD:-.build/release}/exbench

part() {
  local store=$dir/size
  case $1 in
    load) "$exbench" load --spawn --data-dir "$dir" ;;
    rate) "$exbench" load --spawn --data-dir "$dir" --rate 500 ;;
    sockets) "$exbench" sockets --data-dir "$dir" ;;
    streams) "$exbench" streams --data-dir "$dir" ;;
    tls) "$exbench" tls --data-dir "$dir" ;;
    failover) "$exbench" failover --spawn --data-dir "$dir" --kills 30 ;;
    stop) "$exbench" failover --spawn --data-dir "$dir" --kills 30 --signal term ;;
    raft) "$exbench" raft ;;
    # The first round also pays for memory that the machine has not handed out before.
    engine) "$exbench" engine --rounds 3 ;;
    size)
      rm -rf "$store"
      "$exbench" size --dir "$store"
      "$exbench" size --dir "$store" --start
      rm -rf "$store"
      ;;
    history)
      rm -rf "$store"
      "$exbench" history --dir "$store"
      rm -rf "$store"
      ;;
    steady) "$exbench" steady ;;
    repair) "$exbench" repair --spawn --data-dir "$dir" ;;
    pipelined | rest | light | wide | mixed | queries | fix)
      # shellcheck disable=SC2086 # NODES are several.
      python3 -B scripts/bench-sustained.py "$1" --data-dir "$dir" --rounds "${ROUNDS:-1}" \
        ${DURATION:+--seconds "$DURATION"} ${NODES:+--nodes $NODES}
      ;;
    match)
      [[ -n ${ORDERS:-} ]] || die "ORDERS is not set; set it to the workload file for the match benchmark"
      scripts/build.sh Match >&2
      # shellcheck disable=SC2086 # PEERS are several.
      "$exbench" match --orders "$ORDERS" .build/release/libcastle-match.so ${PEERS:-}
      ;;
    *) die "unknown benchmark '$1'; expected load, rate, sockets, streams, tls, failover, stop, raft, engine, size," \
      "history, steady, repair, match, pipelined, rest, light, wide, mixed, queries or fix" ;;
  esac
}

need_build_packages python3
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh >&2
mkdir -p "$dir"
for name in $parts; do
  echo "== $name" >&2
  part "$name"
done
