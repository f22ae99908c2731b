#!/usr/bin/env bash
# install.sh: puts programs, their Swift library, the manual and its tools, manual pages, completions, the
# demonstration, the FIX data dictionaries, the licence notices and the systemd units below PREFIX (/usr/local); DESTDIR
# goes in front of it (make install). CASTLE_BUILD names a folder with programs that were built before.
#
# What is there afterwards needs no Swift, and may be moved as a whole: programs look for their libraries beside them.
# CASTLE_ALONE=yes adds all other libraries but the C library, so that no package is needed, either.
# Otherwise, CASTLE_BUNDLE is a regular expression for the paths of further libraries to add.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh

prefix=${PREFIX:-/usr/local}
[[ $prefix == /* ]] || die "PREFIX must be an absolute path, got '$prefix'"
prefix=${prefix%/}
root=${DESTDIR:-}$prefix

# Files of mode $1 into folder $2, which is made.
put() {
  local mode=$1 folder=$2
  shift 2
  install -d -m 755 "$folder"
  install -m "$mode" -t "$folder" "$@"
}

# The libraries that go beside the programs, by their paths.
libraries() {
  local swift
  swift=$(realpath "$(dirname "$(realpath "$(command -v swiftc)")")/../lib/swift/linux")
  ldd "${products[@]/#/$bin/}" | awk '$2 == "=>" { print $3 }' | sort -u |
    if [[ -n ${CASTLE_ALONE:-} ]]; then
      grep -vE '/(libc|libm|libpthread|libdl|librt)\.so\.[0-9]+$'
    else
      grep -E "^$swift/${CASTLE_BUNDLE:+|$CASTLE_BUNDLE}"
    fi
}

install_programs() {
  local found file
  mapfile -t found < <(libraries)
  ((${#found[@]} > 0)) || die "the binaries in $bin were not built with the current Swift toolchain; rebuild them"
  put 755 "$root/bin" "${products[@]/#/$bin/}"
  rm -f "$root"/lib/castle/*.so*
  put 644 "$root/lib/castle" "${found[@]}"
  # The symbols resolve the backtrace in a crash report.
  for file in "${products[@]}"; do objcopy --only-keep-debug "$bin/$file" "$root/lib/castle/$file.debug"; done
  chmod 644 "$root"/lib/castle/*.debug
  strip --strip-all --remove-section=.comment "${products[@]/#/$root/bin/}"
  strip --strip-unneeded --remove-section=.comment "$root"/lib/castle/*.so*
  for file in "${products[@]}"; do patchelf --set-rpath "\$ORIGIN/../lib/castle" "$root/bin/$file"; done
  for file in "$root"/lib/castle/*.so*; do patchelf --set-rpath "\$ORIGIN" "$file"; done
}

# Manual pages and completions are the programs' own words, so they fit the version.
install_help() {
  local program version share=$root/share zsh=site-functions
  [[ $prefix != /usr ]] || zsh=vendor-completions # as Debian has it for packages
  version=$("$root/bin/exctl" --version)
  install -d "$share"/{man/man1,bash-completion/completions,zsh/$zsh,fish/vendor_completions.d}
  for program in "${products[@]}"; do
    python3 scripts/manual.py "$root/bin/$program" "$version" | gzip -9n >"$share/man/man1/$program.1.gz"
    "$root/bin/$program" --generate-completion-script bash | sed '1{/^#!/d}' \
      >"$share/bash-completion/completions/$program"
    "$root/bin/$program" --generate-completion-script zsh >"$share/zsh/$zsh/_$program"
    "$root/bin/$program" --generate-completion-script fish >"$share/fish/vendor_completions.d/$program.fish"
  done
}

install_demo() {
  put 755 "$root/lib/castle" demo/demo.sh demo/wallet.py demo/kyc.py demo/fix_order.py demo/environment.sh
  put 644 "$root/lib/castle" scripts/common.sh demo/introduce.sh demo/regtest.sh demo/ethereum.sh
  put 644 "$root/lib/castle/rehearsal" demo/rehearsal/*.{py,sh,txt}
  put 644 "$root/lib/castle/hummingbot" demo/hummingbot/*.{py,txt,yml}
  put 644 "$root/lib/castle/ethereum" demo/ethereum/*.{py,txt,vy}
  put 755 "$root/lib/castle/ethereum" demo/ethereum/testchain.sh
  scripts/web-assets.sh .build/web-vendor
  put 644 "$root/share/castle/web" .build/web-vendor/{lightweight-charts.js,LICENSE,NOTICE}
}

need_packages binutils patchelf python3
python3 -m pip --version >/dev/null 2>&1 || need_packages python3-pip
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
bin=${CASTLE_BUILD:-.build/release}
umask 022
install_programs
install_help
install_demo
put 644 "$root/share/doc/castle" deploy/deb/copyright
manual=$(realpath "$root/share/doc/castle")/manual
(cd docs && find . -type f -exec install -D -m 644 {} "$manual/{}" \;)
put 644 "$root/share/castle/fix" deploy/fix/*.xml
install -d "$root/lib/systemd/system"
for unit in castle.service castle-{backup,custody@,export@,identity}.service; do
  sed "s|/usr/bin/|$prefix/bin/|" "deploy/deb/$unit" >"$root/lib/systemd/system/$unit"
done
