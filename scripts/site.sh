#!/usr/bin/env bash
# site.sh: builds the manual in docs as a website with search, in .build/site (make site).
#
# SOURCE_URL is the address under which the repository's files can be browsed. See site_hooks.py for the default.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh

need_packages python3 python3-venv
need_linters
.build/python/lint/bin/python3 -B -m mkdocs build --strict --config-file scripts/mkdocs.yml ||
  die "MkDocs could not build the manual; see above"
echo "The manual is in .build/site. To read it, run: python3 -m http.server --bind 127.0.0.1 --directory .build/site"
