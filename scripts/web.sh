#!/usr/bin/env bash
# web.sh [modules]: lints, unit-tests and type-checks the web pages, and tests them in a browser against three nodes.
#
# "modules" leaves the browser out. CASTLE_WEB_ROUNDS is the number of times that nodes are killed and frozen, and
# CASTLE_WEB_SECONDS the duration of the test at 1,000 updates a second. CASTLE_WEB_ROUNDS also adds Firefox, every
# combination of change, login and fault, and the screenshots in .build/web-pictures.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/python.sh
. scripts/suites.sh
. scripts/tools.sh

need_browser
# A node that is not Debian's does not look where Debian's modules lie.
NODE_PATH=/usr/share/nodejs /usr/bin/eslint --no-eslintrc --config Tests/Web/eslint.yaml --ext .js,.mjs --format unix \
  web Tests/Web/unit || die "ESLint reported problems"
node --test Tests/Web/unit || die "the JavaScript unit tests failed"
tsc -p Tests/Web/jsconfig.json || die "the JavaScript type check failed"
[[ ${1:-} != modules ]] || exit 0
need_python
[[ -z ${CASTLE_WEB_ROUNDS:-} ]] || need_packages firefox-esr
scripts/web-assets.sh
suite web .venv/bin/python3 -m pytest "${pytest_options[@]}" Tests/Web
finish_suites
