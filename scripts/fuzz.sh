#!/usr/bin/env bash
# fuzz.sh [parsers|sockets|engine|sequences|requests] [SECONDS]: runs a fuzzer.
#
# parsers, sockets and engine are libFuzzer targets (Tests/Fuzz), whose findings and corpus stay in .build/fuzz.
# SANITIZE=fuzzer omits the address sanitizer, which is several times as fast.
# sequences runs Tests/Cluster/test_sequences.py with fresh seeds, on the binaries in CASTLE_BUILD if that is set.
# requests (make fuzz) gives half of the time to sequences and half to parsers.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh

target=${1:-parsers}
seconds=${2:-60}
out=.build/fuzz/$target
# Hooks of comparisons would take half of the time, and the seeds have every word that counts.
watched=(-sanitize="${SANITIZE:-fuzzer,address}" -sanitize-coverage=edge,inline-8bit-counters,pc-table)
flags=(-O -swift-version 6 -package-name castle -parse-as-library
  -enable-testing -I "$out" -I Sources/CLinux/include -I Sources/COpenSSL -I Sources/CArgon2 -I Sources/CQR
  -I Sources/CPCRE2)
objects=()
longest=8192

# Compiles a room of the house, with further flags. libFuzzer looks at all counters after each run: only rooms that
# read bytes of strangers have some.
room() {
  local name=$1
  shift
  echo "Compiling $name"
  swiftc "${flags[@]}" "$@" -wmo -module-name "$name" -emit-module -emit-module-path "$out/$name.swiftmodule" \
    -emit-object -o "$out/$name.o" $(find "Sources/$name" -name '*.swift' | sort)
  objects+=("$out/$name.o")
}

# Links the rooms with the sources that are given.
link() {
  swiftc "${flags[@]}" "${watched[@]}" -wmo -module-name Fuzz "$@" "${objects[@]}" -lcrypto -largon2 -lqrencode -lz \
    -lpcre2-8 -o "$out/fuzz"
}

# Links the files of Node that look at sockets with everything that the release build made for it.
link_sockets() {
  local node=Sources/Node release=.build/release map
  for map in "$release"/*.build/module.modulemap \
    Sources/{CLinux/include,COpenSSL,CArgon2,CQR,CPCRE2,CRocksDB,CExpat,CCSV}/module.modulemap \
    .build/checkouts/{swift-atomics/Sources/_AtomicsShims,swift-nio/Sources/CNIOWindows}/include/module.modulemap; do
    flags+=(-Xcc "-fmodule-map-file=$map")
  done
  flags+=(-I "$release/Modules")
  mapfile -t objects < <(tr -d "'" <"$release/exnode.product/Objects.LinkFileList" | grep -v /exnode.build/)
  link Tests/Fuzz/SocketFuzz.swift "$node"/Server/HTTP/{HTTPHeadCheck,RequestDecoder}.swift \
    "$node"/Server/Peers/{PeerFrames,PeerHandshake,PeerIntroduction}.swift -lrocksdb -llz4 -lexpat -lcsv
}

# The runs of the kept log of the engine's tests, so that it knows every kind of command: a file for every 12.
engine_seeds() {
  local number=0 stamp hex file
  while read -r stamp hex; do
    case $stamp in '#' | '=') continue ;; esac
    file=$out/corpus/log-$((number / 12))
    ((number % 12 > 0)) || : >"$file"
    printf "$(sed 's/../\\x&/g' <<<"$hex")" >>"$file"
    number=$((number + 1))
  done <Tests/EngineTests/Scenarios/replay.log
}

run_sequences() {
  [[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
  need_build_packages python3 python3-venv
  need_python
  mkdir -p .build
  CASTLE_SEQUENCE_SECONDS=$seconds .venv/bin/python3 -m pytest "${pytest_options[@]}" -s Tests/Cluster/test_sequences.py
}

[[ $seconds =~ ^[1-9][0-9]*$ ]] || die "invalid duration '$seconds'; expected a positive number of seconds"
case $target in
  sequences)
    run_sequences
    exit
    ;;
  requests)
    seconds=$(((seconds + 1) / 2))
    run_sequences
    exec scripts/fuzz.sh parsers "$seconds"
    ;;
esac

need_packages libssl-dev libargon2-dev libqrencode-dev libpcre2-dev zlib1g-dev
mkdir -p "$out/corpus"
for file in CLinux/ccrash CLinux/cmemory CLinux/cwire CGzip/cgzip; do
  cc -O2 -c "-ISources/${file%/*}/include" "Sources/$file.c" -o "$out/${file#*/}.o"
  objects+=("$out/${file#*/}.o")
done
case $target in
  parsers)
    longest=1024
    # CGzip has no module map of its own, because SwiftPM generates one.
    echo "module CGzip { header \"$PWD/Sources/CGzip/include/cgzip.h\" }" >"$out/module.modulemap"
    for name in Wire Support Schema Raft; do room $name "${watched[@]}"; done
    for name in Engine Market Reserves; do room $name; done
    for name in Replica Gateway BinanceAPI FIX; do room $name "${watched[@]}"; done
    link Tests/GatewayTests/Parser{Fuzz,Fuzz+FIX,Seeds}.swift Tests/GatewayTests/Fixtures/SigningKey.swift \
      Tests/GatewayTests/Reference{Form,WebSocketRequest}.swift Tests/Fuzz/ParserTarget.swift
    export CASTLE_SEEDS=$out/corpus
    ;;
  sockets)
    scripts/build.sh
    link_sockets
    ;;
  engine)
    for name in Wire Schema Engine; do room $name "${watched[@]}"; done
    link Tests/Fuzz/EngineFuzz.swift
    engine_seeds
    ;;
  *) die "unknown target '$target'; expected parsers, sockets, engine, sequences or requests" ;;
esac
exec "$out/fuzz" -max_total_time="$seconds" -max_len="$longest" -artifact_prefix="$out/" "$out/corpus"
