#!/usr/bin/env bash
# test-packages.sh [PART ...]: tries everything that others install, each in a new Debian 12 outside the sources (make
# test-packages): package, archive, image, venue, library. The first two also run in Debian 13. Needs root, for
# debootstrap.
#
# The first three start the demonstration and run the commands of the README that kill the leader. They do so in a
# network of their own, so their ports are free. venue follows the manual from the tutorial to the market maker.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/debian.sh
. scripts/python.sh
. scripts/tools.sh

((EUID == 0)) || die "these tests run debootstrap, which requires root"
parts=("$@")
((${#parts[@]} > 0)) || parts=(package archive image venue library)

try_package() {
  local source
  cp dist/castle_*.deb "$root/check/castle.deb"
  add /check/castle.deb
  system sh -c '! command -v swift && exctl --version && getent passwd castle && test -d /var/lib/castle' >/dev/null
  # The demonstration does not run excustody, which alone needs libsecp256k1.
  system excustody mnemonic generate /check/mnemonic >/dev/null
  for source in rocksdb libsecp256k1; do
    grep -q "apt-get source $source=" "$root/usr/share/doc/castle/copyright" ||
      die "the package lacks the licence of $source"
  done
  install -d -m 777 "$root/try"
  inside alone chroot --userspec=nobody:nogroup "$root" \
    env -C /try HOME=/try /check/trade.sh /check/README.md exctl demo
  system apt-get remove -y -qq castle >/dev/null 2>&1
  system sh -c '! command -v exnode && test -d /var/lib/castle' || die "removing the package left exnode installed or deleted /var/lib/castle"
}

try_archive() {
  add curl openssl
  mkdir "$root/try"
  tar -xJf dist/castle-*.tar.xz -C "$root/try" --strip-components 1
  inside alone chroot "$root" env -C /try /check/trade.sh /check/README.md bin/exctl demo
}

try_image() {
  inside python3 Tests/Packages/image.py deploy/docker/Dockerfile dist "$root" \
    /check/trade.sh /check/README.md -- demo >"$root/image.txt" 2>&1 || die "the image test failed: $(tail -n 30 "$root/image.txt")"
  system ldconfig -p | grep librdkafka.so.1 >/dev/null || die "the image lacks librdkafka, which Kafka export needs"
}

try_venue() {
  need_python
  need_browser
  cp dist/castle_*.deb "$root/check/castle.deb"
  add --no-install-recommends /check/castle.deb
  install -d -m 777 "$root/try"
  CASTLE_SYSTEM=$root .venv/bin/python3 -m pytest -q --tb=short -p no:cacheprovider Tests/Web/test_go_live.py -k package
}

# Somebody's package depends on a clone beside it, as in the README, and is built in debug and release.
try_library() {
  local swift mode
  swift=$(realpath "$(dirname "$(realpath "$(command -v swiftc)")")/..")
  add git libssl-dev pkg-config g++ binutils-gold libcurl4 libxml2 libedit2 libncurses6 \
    libsqlite3-0 tzdata ca-certificates
  # A local clone could borrow objects from outside the new system.
  git clone -q --no-local . "$root/castle"
  git -C "$root/castle" checkout -q -B main
  install -D -t "$root/try" Tests/Packages/Match/Package.swift
  mkdir -p "$root/try/Sources/match"
  readme_lines >"$root/try/Sources/match/main.swift"
  mkdir -p "$root$swift"
  for mode in debug release; do
    inside bash -c 'mount --bind "$1" "$0$1" && shift && exec chroot "$0" "$@"' "$root" "$swift" \
      env -C /try HOME=/root "$swift/bin/swift" run -c "$mode" --quiet >"$root/$mode.txt" ||
      die "the library example failed in $mode mode: $(tail "$root/$mode.txt")"
    grep -qx "3 at 20001 from order 1" "$root/$mode.txt" || die "the library example printed unexpected output in $mode mode: $(cat "$root/$mode.txt")"
  done
}

# The Swift program of the README.
readme_lines() { sed -n '/^import CastleEngine/,/^```/p' README.md | grep -v '^```'; }

need_packages debootstrap iproute2 python3
[[ -n $(compgen -G "dist/castle_*.deb") ]] || scripts/package.sh
trap 'rm -rf "$root"' EXIT
for part in "${parts[@]}"; do
  [[ $(type -t "try_$part") == function ]] || die "unknown part '$part'; expected package, archive, image, venue or library"
  suites=(bookworm)
  [[ $part != package && $part != archive ]] || suites+=(trixie)
  for suite in "${suites[@]}"; do
    start=$SECONDS
    new_system "$suite"
    install -D -t "$root/check" Tests/Packages/trade.sh README.md
    "try_$part"
    printf '%-10s %-10s ok  %4d s\n' "$part" "$suite" $((SECONDS - start))
  done
done
