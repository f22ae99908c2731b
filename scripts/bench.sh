#!/usr/bin/env bash
# bench.sh: the numbers of docs/internals/benchmarks.md on this machine, one JSON object a line (make bench).
#
# That page describes the parts and the variables that control them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/last-release.sh

standard=(load rate batch failover stop freeze pipelined background wide mixed depth queries fix sockets streams tls
  logins crash repair history engine raft size steady instructions)
with_nodes=(pipelined background rest light wide mixed depth queries fix instructions)
parts=${PARTS:-${standard[*]}}
root=${BENCH_DIR:-data/bench}
exbench=${CASTLE_BUILD:-.build/release}/exbench

load() { "$exbench" load --spawn --data-dir "$dir" --rounds "${ROUNDS:-3}" "$@"; }

part() {
  local store=$dir/size
  case $1 in
    load) load --seconds "${DURATION:-10}" ;;
    # In a short round, a single stall of the disk would determine the p99.
    rate) load --seconds "${DURATION:-60}" --rate 500 ;;
    batch) load --seconds "${DURATION:-10}" --batch 20 ;;
    sockets) "$exbench" sockets --data-dir "$dir" ;;
    streams) "$exbench" streams --data-dir "$dir" ;;
    tls) "$exbench" tls --data-dir "$dir" ;;
    logins) python3 -B scripts/bench-logins.py ;;
    crash)
      python3 -B scripts/bench-crash.py --data-dir "$dir"
      python3 -B scripts/bench-costly.py --data-dir "$dir"
      ;;
    failover) "$exbench" failover --spawn --data-dir "$dir" --kills 30 ;;
    stop) "$exbench" failover --spawn --data-dir "$dir" --kills 30 --signal term ;;
    freeze) "$exbench" failover --spawn --data-dir "$dir" --kills 30 --signal stop ;;
    compare)
      need_last_release >&2
      python3 -B scripts/bench-compare.py "$CASTLE_RELEASE" --data-dir "$dir" --rounds "${ROUNDS:-3}" \
        ${DURATION:+--long-seconds "$DURATION"}
      ;;
    instructions)
      need_packages valgrind >&2
      # shellcheck disable=SC2086 # NODES are several.
      python3 -B scripts/instructions.py --data-dir "$dir" ${NODES:+--nodes $NODES}
      ;;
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
    *)
      # One of the sustained parts.
      # shellcheck disable=SC2086 # NODES are several.
      python3 -B scripts/bench-sustained.py "$1" --data-dir "$dir" --rounds "${ROUNDS:-1}" \
        ${DURATION:+--seconds "$DURATION"} ${NODES:+--nodes $NODES}
      ;;
  esac
}

(($# == 0)) || die "unexpected argument '$1'; the options are variables, see docs/internals/benchmarks.md"
known="${standard[*]} rest light match replay compare"
for name in $parts; do
  [[ " $known " == *" $name "* ]] || die "unknown benchmark '$name'; expected one of: $known"
  [[ -z ${NODES:-} || " ${with_nodes[*]} " == *" $name "* ]] ||
    die "benchmark '$name' does not support NODES; set PARTS to some of: ${with_nodes[*]}"
done
for name in DURATION ROUNDS; do
  [[ ${!name:-1} =~ ^[1-9][0-9]*$ ]] || die "$name is '${!name}'; set it to a positive whole number"
done
[[ " $parts " != *" background "* ]] || ((${DURATION:-30} >= 30)) ||
  die "DURATION is $DURATION, which is too short for a merge in the part 'background'; set it to at least 30"
need_build_packages python3
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh >&2
mkdir -p "$root"
dir=$(mktemp -d "$root/run-XXXXXX")
number=0
for name in $parts; do
  number=$((number + 1))
  echo "== [$number/$(wc -w <<<"$parts")] $name ($(minutes "$SECONDS"))" >&2
  report_progress "$name" /dev/null $$ >&2 &
  part "$name"
  kill $!
done
# Not after each part, because deleting large files stalls the disk for the next one.
rm -rf "$dir"
