#!/usr/bin/env bash
# lint.sh: linters for Swift, Python and shell, and the type checker for the Python that is no test. Builds nothing.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh

# What shellcheck does not tell. Of all scripts: a dollar in single quotes, arguments that may be left out, functions
# that are called by a trap or by their name in a variable. Then of single ones.
meant=SC2016,SC2119,SC2329
declare -A meant_in=(
  [contract.sh]=SC2209
  [demo.sh]="SC1007,SC2015,SC2034"
  [fuzz.sh]="SC2046,SC2054,SC2059"
  [tracebook.sh]=SC2046
)

need_python
failed=()
swift format lint --strict --parallel --recursive Package.swift Sources Tests || failed+=(swift-format)
.venv/bin/ruff check --quiet scripts demo web Tests || failed+=(ruff)
# A script may use the helpers of the tests, which have no types.
MYPYPATH=Tests/Cluster .venv/bin/mypy --strict --no-error-summary --cache-dir .build/mypy --follow-imports silent \
  --untyped-calls-exclude castle --untyped-calls-exclude browser scripts/*.py demo/*.py web/*.py || failed+=(mypy)
for script in scripts/*.sh demo/*.sh; do
  .venv/bin/shellcheck --shell bash --severity info --external-sources --source-path scripts \
    --exclude "$meant,${meant_in[${script##*/}]:-}" "$script" || failed+=("shellcheck($script)")
done
((${#failed[@]} == 0)) || die "these linters reported problems: ${failed[*]}"
