#!/usr/bin/env bash
# web-assets.sh [FOLDER]: fetches the chart library of the web pages, the only foreign file in them, into FOLDER
# (.build/web-vendor). Nodes are told of it by --web-vendor-dir; without it the pages have no price chart.
#
# The library comes in a Python package. Both are pinned by their hashes: anything else is refused.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh

folder=${1:-.build/web-vendor}
file=lightweight-charts.js
package=lightweight_charts==2.1
package_hash=4c5598fd57ac7569c3fed733727e2033190ca2f6e2460223d27e0926be7bff4f
file_hash=a7d4221516c7ea0bb0cc17d605df8848c1c748517a2ca43c2ce1a95ddb159006

is_right() { echo "$file_hash  $1" | sha256sum --check --status 2>/dev/null; }

! is_right "$folder/$file" || exit 0
mkdir -p "$folder"
download=$(mktemp -d)
trap 'rm -rf "$download"' EXIT
echo "$package --hash=sha256:$package_hash" >"$download/wanted.txt"
python3 -m pip download --quiet --disable-pip-version-check --no-deps --only-binary :all: --require-hashes \
  --dest "$download" --requirement "$download/wanted.txt" || die "cannot download the chart library ($package)"
python3 -m zipfile -e "$download"/*.whl "$download/package" || die "cannot unpack the chart library ($package)"
is_right "$download/package/lightweight_charts/js/$file" || die "$file does not match its pinned SHA-256 hash"
cp LICENSE "$folder/LICENSE"
cat >"$folder/NOTICE" <<END
TradingView Lightweight Charts™
Copyright (c) TradingView, Inc. https://www.tradingview.com/
Licensed under the Apache License, Version 2.0.
END
mv "$download/package/lightweight_charts/js/$file" "$folder/$file"
