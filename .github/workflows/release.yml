# A tag such as 0.2.0 publishes the package, archive, image and Helm chart of that version, with their checksums.
name: release

on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  package:
    runs-on: ubuntu-24.04
    container: swift:6.3-bookworm
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git make
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - run: make deb
      - name: Check that the version matches the tag
        run: ls "dist/castle_${GITHUB_REF_NAME}_amd64.deb"
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist
          if-no-files-found: error

  publish:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist
      - name: Image
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:$GITHUB_REF_NAME"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker build --tag "$image" --file deploy/docker/Dockerfile dist
          docker push "$image"
          docker inspect --format '{{index .RepoDigests 0}}' "$image" >dist/IMAGE
      - name: Chart
        run: |
          repository="ghcr.io/${GITHUB_REPOSITORY,,}"
          scripts/package-chart.sh "$repository" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs" dist
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "dist/castle-$GITHUB_REF_NAME.tgz" "oci://$repository/charts"
          echo "oci://$repository/charts/castle --version $GITHUB_REF_NAME" >dist/CHART
          (cd dist && sha256sum "castle-$GITHUB_REF_NAME.tgz" >>SHA256SUMS)
      - name: Release
        run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --title "Castle $GITHUB_REF_NAME" --notes "$(cat dist/IMAGE dist/CHART)"
