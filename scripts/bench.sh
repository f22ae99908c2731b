#!/usr/bin/env bash
# bench.sh: the numbers of docs/internals/benchmarks.md on this machine, one JSON object a line (make bench).
#
# PARTS selects some of the parts below. The default, all but rest, light, match and replay, takes about 40 minutes.
# match needs ORDERS, a workload of flash1-dev/matching-engine-benchmark, and PEERS, libraries with its C interface.
# replay needs RECORDINGS, files of Binance market data.
#
# The parts pipelined, rest, light, wide, mixed, queries and fix measure sustained load (bench-sustained.py). They take
# DURATION, the seconds of each load; ROUNDS; and NODES, directories with an exnode to measure in alternating rounds.
# CASTLE_BUILD names a directory of prebuilt binaries.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh

standard=(load rate batch failover stop pipelined wide mixed queries fix sockets streams tls logins repair history
  engine raft size steady)
parts=${PARTS:-${standard[*]}}
dir=${BENCH_DIR:-data/bench}
exbench=${CASTLE_BUILD:-.build/release}/exbench

part() {
  local store=$dir/size
  case $1 in
    load) "$exbench" load --spawn --data-dir "$dir" --rounds 3 ;;
    # In a short round, a single stall of the disk would determine the p99.
    rate) "$exbench" load --spawn --data-dir "$dir" --rounds 3 --rate 500 --seconds 60 ;;
    batch) "$exbench" load --spawn --data-dir "$dir" --rounds 3 --batch 20 ;;
    sockets) "$exbench" sockets --data-dir "$dir" ;;
    streams) "$exbench" streams --data-dir "$dir" ;;
    tls) "$exbench" tls --data-dir "$dir" ;;
    logins) python3 -B scripts/bench-logins.py ;;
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
    steady) "$exbench" steady --commands 10000000 ;;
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
    replay)
      [[ -n ${RECORDINGS:-} ]] || die "RECORDINGS is not set; set it to the files for the replay benchmark"
      # shellcheck disable=SC2086 # RECORDINGS are several.
      "$exbench" replay --spawn --data-dir "$dir" --kill-leader-every 30s $RECORDINGS
      ;;
  esac
}

known="${standard[*]} rest light match replay"
for name in $parts; do
  [[ " $known " == *" $name "* ]] || die "unknown benchmark '$name'; expected one of: $known"
done
need_build_packages python3
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh >&2
mkdir -p "$dir"
for name in $parts; do
  echo "== $name ($(minutes "$SECONDS"))" >&2
  part "$name"
done
