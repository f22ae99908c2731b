#!/usr/bin/env bash
# web.sh: the tests of the web page: the linter, its modules by themselves, their types, and the page in a browser
# against three nodes. CASTLE_WEB_ROUNDS says how often nodes are killed and frozen under it, CASTLE_WEB_SECONDS for how
# long it shows 1,000 updates a second; pictures go to .build/web-pictures.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh
. scripts/tools.sh

need_browser
python3 -m pip --version >/dev/null 2>&1 || need_packages python3-pip
need_python
scripts/web-assets.sh
# A node that is not Debian's does not look where Debian's modules lie.
NODE_PATH=/usr/share/nodejs /usr/bin/eslint --no-eslintrc --config Tests/Web/eslint.yaml --ext .js,.mjs --format unix \
  web Tests/Web/unit || die "ESLint reported problems"
node --test Tests/Web/unit || die "the JavaScript unit tests failed"
tsc -p Tests/Web/jsconfig.json || die "the JavaScript type check failed"
.venv/bin/python3 -m pytest -q -x --tb=short Tests/Web
