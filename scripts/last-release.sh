# last-release.sh: builds the last release from git, once. Source it after common.sh and progress.sh.

# The commit of the last release.
release=c8ce7929

# Sets CASTLE_RELEASE to the folder with its exnode and any further programs named, unless it is set already.
need_last_release() {
  [[ -z ${CASTLE_RELEASE:-} ]] || return 0
  local folder=$PWD/.build-$release product
  CASTLE_RELEASE=$folder/build/release
  for product in exnode "$@"; do
    [[ ! -f $folder/$product.built ]] || continue
    if [[ $product == exnode ]]; then
      echo "Building the last release, $release (10 to 25 minutes on two cores)"
      rm -rf "$folder/source"
      mkdir -p "$folder/source"
      git archive "$release" | tar -x -C "$folder/source" ||
        die "commit $release is not in this clone; run git fetch --unshallow"
    fi
    with_progress build "$folder/build.log" swift build -c release -debug-info-format none \
      --package-path "$folder/source" --scratch-path "$folder/build" --product "$product" ||
      die "the build of the last release failed; see $folder/build.log"
    touch "$folder/$product.built"
  done
}
