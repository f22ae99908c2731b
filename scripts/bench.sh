#!/usr/bin/env bash
# bench.sh: the numbers of docs/internals/benchmarks.md on this machine, one JSON object a line (make bench).
#
# PARTS chooses: load, rate, sockets, streams, failover, stop, raft, engine, size (these without being asked; some ten
# minutes); tls; history; steady and repair (a quarter of an hour each); match, which wants ORDERS, a workload that the
# public referee's generator wrote, and PEERS, libraries with its C interface.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh

parts=${PARTS:-load rate sockets streams failover stop raft engine size}
dir=${BENCH_DIR:-data/bench}

part() {
  local store=$dir/size
  case $1 in
    load) .build/release/exbench load --spawn --data-dir "$dir" ;;
    rate) .build/release/exbench load --spawn --data-dir "$dir" --rate 500 ;;
    sockets) .build/release/exbench sockets --data-dir "$dir" ;;
    streams) .build/release/exbench streams --data-dir "$dir" ;;
    tls) .build/release/exbench tls --data-dir "$dir" ;;
    failover) .build/release/exbench failover --spawn --data-dir "$dir" --kills 30 ;;
    stop) .build/release/exbench failover --spawn --data-dir "$dir" --kills 30 --signal term ;;
    raft) .build/release/exbench raft ;;
    # The first round also pays for memory that the machine has not handed out before.
    engine) .build/release/exbench engine --rounds 3 ;;
    size)
      rm -rf "$store"
      .build/release/exbench size --dir "$store"
      .build/release/exbench size --dir "$store" --start
      rm -rf "$store"
      ;;
    history)
      rm -rf "$store"
      .build/release/exbench history --dir "$store"
      rm -rf "$store"
      ;;
    steady) .build/release/exbench steady ;;
    repair) .build/release/exbench repair --spawn --data-dir "$dir" ;;
    match)
      [[ -n ${ORDERS:-} ]] || die "ORDERS is not set; set it to the workload file for the match benchmark"
      swift build -c release --quiet --product castle-match || die "the build failed"
      # shellcheck disable=SC2086 # PEERS are several.
      .build/release/exbench match --orders "$ORDERS" .build/release/libcastle-match.so ${PEERS:-}
      ;;
    *) die "unknown benchmark '$1'; expected load, rate, sockets, streams, tls, failover, stop, raft, engine, size," \
      "history, steady, repair or match" ;;
  esac
}

need_build_packages
build_products
mkdir -p "$dir"
for name in $parts; do
  echo "== $name" >&2
  part "$name"
done
