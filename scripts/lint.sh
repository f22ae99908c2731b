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

need_linters
tools=.build/python/lint/bin
files() { find "${@:2}" -maxdepth 1 -type f -name "*.$1" | sort; }
mapfile -t python < <(files py scripts demo demo/{ethereum,hummingbot,rehearsal} web deploy/helm/castle/files)
failed=()
echo "[1/4] swift-format"
swift format lint --strict --parallel --recursive Package.swift Sources Tests || {
  echo "To correct the formatting, run: swift format --in-place --recursive Package.swift Sources Tests"
  failed+=(swift-format)
}
echo "[2/4] ruff"
"$tools"/ruff check --quiet scripts demo web deploy Tests || failed+=(ruff)
echo "[3/4] mypy"
# A script may use the helpers of the tests, which have no types.
MYPYPATH=Tests/Cluster "$tools"/mypy --strict --config-file scripts/mypy.ini --no-error-summary \
  --cache-dir .build/mypy --follow-imports silent \
  --untyped-calls-exclude castle --untyped-calls-exclude browser "${python[@]}" || failed+=(mypy)
echo "[4/4] shellcheck"
for script in $(files sh scripts demo demo/ethereum demo/rehearsal); do
  "$tools"/shellcheck --shell bash --severity info --external-sources --source-path scripts \
    --exclude "$meant,${meant_in[${script##*/}]:-}" "$script" || failed+=("shellcheck($script)")
done
((${#failed[@]} == 0)) || die "these linters reported problems: ${failed[*]}"
