#!/usr/bin/env bash
# build.sh [--debug | --demo] [TARGET ...]: builds targets of Package.swift in one invocation, and shows the progress.
#
# The default targets are the four programs. "all" is every target, including the tests. The optimised build goes to
# .build/release. --debug builds incrementally and without optimisation into .build/unit/debug.
# --demo saves minutes by not optimising exctl, exbench and excustody, until a build without this option has done so.
# DEBUG_INFO=dwarf adds line numbers and variables for a debugger. Changing it rebuilds everything.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh

folder=.build
configuration=release
optimised=.build/release-is-optimised
first_build="10 to 25 minutes"
case ${1:-} in
  --debug)
    folder=.build/unit configuration=debug
    shift
    ;;
  --demo)
    [[ -f $optimised ]] || export CASTLE_UNOPTIMISED_TOOLS=1
    first_build="7 to 20 minutes"
    shift
    ;;
  *) mkdir -p .build && touch "$optimised" ;;
esac
targets=${*:-${products[*]}}
log=$folder/build.log
# SwiftPM would otherwise reuse the plan that it made for other targets.
flags=(--configuration "$configuration" --scratch-path "$folder" --disable-build-manifest-caching
  -debug-info-format "${DEBUG_INFO:-none}")
[[ $targets != all && $targets != *Tests* ]] || flags+=(--build-tests)
[[ $configuration == release ]] || flags+=(-Xswiftc -index-ignore-system-modules)

# Precompiles the C++ standard headers, which otherwise take 40 % of the time to compile BoringSSL. The flags must
# match those that SwiftPM passes.
precompile_headers() {
  local resources optimisation=-O2
  resources=$(swiftc -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p')
  [[ $configuration == release ]] || optimisation=-O0
  "${CC:-$resources/../../bin/clang}" -x c++-header -std=c++17 "$optimisation" -fblocks -fPIC \
    -fpch-instantiate-templates scripts/precompiled.h -o "$header"
}

# The compiler is faster with mimalloc and huge pages. The programs that it builds do not use them.
fast_malloc=(LD_PRELOAD=libmimalloc.so MIMALLOC_LARGE_OS_PAGES=1)

build() {
  with_progress build "$log" env "${fast_malloc[@]}" CASTLE_TARGETS="${targets#all}" swift build "${flags[@]}" "$@"
}

fail() {
  grep -avE '^\[[0-9]+/[0-9]+\] ' "$log" >&2 || true
  die "the build failed; see above, or $log"
}

need_build_packages
if [[ -d $folder/$configuration || $configuration == debug ]]; then
  echo "Building $targets ($configuration)"
else
  echo "Building $targets (release). The first build takes $first_build on two cores."
fi
mkdir -p "$folder"
header=$PWD/$folder/precompiled.pch
# The headers only save time. Any change of flags recompiles BoringSSL, so a build that gives them up records that.
unusable=$folder/precompiled.unusable
for remedy in "regenerating them" "building without them until $unusable is deleted"; do
  [[ ! -f $unusable ]] || break
  if precompile_headers 2>"$log"; then
    build -Xcxx -include-pch -Xcxx "$header" && exit
    # A system header was upgraded during the build, or the toolchain expects other flags.
    reason=$(grep -m 1 -aiE 'error:.*(precompiled|PCH|AST file)' "$log") || fail
  else
    reason=$(head -n 1 "$log")
  fi
  echo "The precompiled headers failed ($reason); $remedy"
done
build || fail
touch "$unusable"
