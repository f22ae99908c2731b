#!/usr/bin/env bash
# package-chart.sh IMAGE MANUAL FOLDER: packages the Helm chart for a release as FOLDER/castle-VERSION.tgz.
#
# IMAGE is the repository of the published image, and MANUAL the URL of the release's docs directory. Both become the
# chart's defaults.
set -euo pipefail
(($# == 3)) || { echo "usage: package-chart.sh IMAGE MANUAL FOLDER" >&2 && exit 64; }
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cp -r "$(dirname "${BASH_SOURCE[0]}")/../deploy/helm/castle" "$work"
sed -i "s|^  repository: castle$|  repository: $1|; s|runbookUrl: \"\"|runbookUrl: \"$2/operating/alerts.md\"|" \
  "$work"/castle/{values.yaml,files/defaults.yaml}
helm package "$work/castle" --destination "$3"
