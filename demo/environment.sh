#!/usr/bin/env bash
# environment.sh NAME: prints the path of a Python that has the packages of NAME/requirements.txt, and installs them
# first if necessary. A source tree keeps them in .build/python, and an installed Castle in the user's cache.
set -euo pipefail
here=$(dirname "$(realpath -- "${BASH_SOURCE[0]}")")
if [[ -f $here/../Package.swift ]]; then
  . "$here/../scripts/common.sh"
  folder=$(dirname "$here")/.build/python/$1
  need_packages python3-venv >&2
else
  # shellcheck source=common.sh
  . "$here/common.sh"
  folder=${XDG_CACHE_HOME:-$HOME/.cache}/castle/$1
  python3 -c 'import ensurepip' 2>/dev/null || die "Python's venv module is missing; run: sudo apt install python3-venv"
fi
need_venv "$folder" "$here/$1/requirements.txt" >&2
echo "$folder/bin/python3"
