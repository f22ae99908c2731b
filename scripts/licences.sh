#!/usr/bin/env bash
# licences.sh FOLDER [deb]: prints the archive's file LICENCES, for the libraries of this system that were copied to
# FOLDER. With deb, it prints the package's copyright file, which omits the texts that every Debian system has.
set -euo pipefail
folder=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/.."

heading() { printf '\n\n======== %s ========\n\n' "$1"; }

# The Swift libraries belong to no package. deploy/deb/copyright covers them.
packages() {
  local library
  for library in "$folder"/*.so*; do
    dpkg -S "*/lib/$(uname -m)-linux-gnu/${library##*/}" 2>/dev/null || true
  done | sed 's/: .*//' | LC_ALL=C sort -u
}

cat deploy/deb/copyright
heading "System libraries"
cat <<END
The other libraries in lib/castle come from the packages below. Only their symbol tables and their library search
path have been changed. The programs load them dynamically, so you can replace them with your own builds.
END
[[ ${2:-} == deb ]] || echo "The texts that the notices cite as /usr/share/common-licenses are at the end of this file."
for package in $(packages); do
  read -r source version < <(dpkg-query -W -f '${source:Package} ${source:Version}\n' "$package")
  heading "${package%:*}"
  echo "Source code: apt-get source $source=$version"
  # Debian's mirrors drop a version once it is superseded.
  ! grep -qx ID=debian /etc/os-release || echo "Permanent copy: https://snapshot.debian.org/package/$source/$version/"
  echo
  cat "/usr/share/doc/${package%:*}/copyright"
done
[[ ${2:-} != deb ]] || exit 0
# All texts, because the notices cite them in many spellings, and some licences include others.
find /usr/share/common-licenses -type f | LC_ALL=C sort | while read -r licence; do
  heading "$licence"
  cat "$licence"
done
