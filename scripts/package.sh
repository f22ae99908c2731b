#!/usr/bin/env bash
# package.sh: makes a Debian package, an archive that runs without any package, and their checksums, in dist (make deb).
# CASTLE_BUILD names a folder with programs that were built before.
#
# The same commit and programs give the same bytes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh

need_packages binutils patchelf python3 dpkg-dev xz-utils
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
maintainer="${DEBFULLNAME:-$(git log -1 --format=%an)} <${DEBEMAIL:-$(git log -1 --format=%ae)}>"
architecture=$(dpkg --print-architecture)

# What Debian wants in /usr/share, below $1.
write_documents() {
  local folder=$1/usr/share/doc/castle
  install -d "$folder/examples"
  install -m 644 -t "$folder/examples" deploy/deb/{castle,backup,custody,custody-ethereum,export,identity}.conf
  install -D -m 644 deploy/deb/lintian-overrides "$1/usr/share/lintian/overrides/castle"
  # Minimal images drop every other file in this directory.
  scripts/licences.sh "$1/usr/lib/castle" deb >"$folder/copyright"
  gzip -9nc CHANGELOG.md >"$folder/CHANGELOG.md.gz"
  gzip -9n >"$folder/changelog.gz" <<END
castle ($version) bookworm; urgency=medium

  * See CHANGELOG.md.gz for the changes in this release.

 -- $maintainer  $(LC_ALL=C date -Ru -d "@$SOURCE_DATE_EPOCH")
END
}

# The control file; $1: the tree of the package.
write_control() {
  local depends scratch=$tree/shlibdeps
  mkdir -p "$scratch/debian"
  touch "$scratch/debian/control"
  depends=$(cd "$scratch" && dpkg-shlibdeps -O -l"$1/usr/lib/castle" --ignore-missing-info \
    "$1"/usr/bin/* "$1"/usr/lib/castle/*.so* 2>/dev/null)
  # Only the bundled RocksDB needs libsnappy.
  [[ $depends == *libsnappy* && $depends == *libcurl* ]] ||
    die "dpkg-shlibdeps did not report both libsnappy and libcurl: '$depends'"
  cat <<END
Package: castle
Version: $version
Architecture: $architecture
Maintainer: $maintainer
Installed-Size: $(du -sk --apparent-size "$1" | cut -f1)
Depends: ${depends#shlibs:Depends=}, adduser, openssl
Recommends: ca-certificates, curl, python3
Suggests: g++, jq, librdkafka1, litecoind, python3-dev, python3-venv
Section: net
Priority: optional
Description: replicated spot exchange with a Binance-compatible API
 The exnode server contains the matching engine, ledger, API, market data and
 history. Three nodes replicate every order and survive the loss of one node.
 .
 exctl administers a cluster, and exbench benchmarks it. "exctl demo" starts a
 complete exchange on the local machine. excustody connects a Bitcoin-family
 chain or Ethereum for deposits and withdrawals.
 .
 The manual starts at /usr/share/doc/castle/manual/README.md.
END
}

make_deb() {
  local root=$tree/deb
  # Debian 13 has incompatible versions of these two. The system supplies the others, and their security updates.
  CASTLE_BUNDLE='/lib(rocksdb|secp256k1)\.so' DESTDIR=$root PREFIX=/usr scripts/install.sh
  mkdir -p "$root/DEBIAN" "$root/lib"
  mv "$root/usr/lib/systemd" "$root/lib/systemd"
  version=$("$root/usr/bin/exctl" --version)
  write_documents "$root"
  write_control "$root" >"$root/DEBIAN/control"
  install -m 755 -t "$root/DEBIAN" deploy/deb/{postinst,prerm,postrm}
  (cd "$root" && find usr lib -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum) >"$root/DEBIAN/md5sums"
  dpkg-deb --root-owner-group -Zxz -z3 --build "$root" dist >/dev/null
}

make_archive() {
  local name=castle-$version-linux-$architecture
  CASTLE_ALONE=yes DESTDIR=$tree PREFIX=/$name scripts/install.sh
  rm -r "$tree/$name/lib/systemd"
  scripts/licences.sh "$tree/$name/lib/castle" >"$tree/$name/LICENCES"
  tar --create --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -C "$tree" "$name" |
    xz -3 -T0 >"dist/$name.tar.xz"
}

mkdir -p dist
rm -f dist/castle[-_]* dist/SHA256SUMS
make_deb
make_archive
(cd dist && sha256sum castle[-_]* >SHA256SUMS)
ls -l dist
