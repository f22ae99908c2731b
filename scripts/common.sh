# common.sh: what the scripts share. Sourced by bash scripts; what builds wants them in the repository's root.

# One line on standard error, then the end.
die() {
  echo "castle: $*" >&2
  exit 1
}

# Installs the Debian packages that are missing among those named, and checks that Swift is there.
need_packages() {
  local missing=() package as_root=()
  for package in "$@"; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q "install ok installed" || missing+=("$package")
  done
  if ((${#missing[@]} > 0)); then
    command -v apt-get >/dev/null || die "missing packages: ${missing[*]} (no apt-get; install them manually)"
    if ((EUID != 0)); then
      command -v sudo >/dev/null || die "missing packages: ${missing[*]}; run as root: apt-get install ${missing[*]}"
      as_root=(sudo)
    fi
    echo "Installing ${missing[*]}"
    "${as_root[@]}" apt-get update -qq || die "apt-get update failed"
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "${missing[@]}" >/dev/null ||
      die "apt-get install ${missing[*]} failed"
  fi
  command -v swift >/dev/null ||
    die "swift not found; install a Swift 6.3 toolchain (https://www.swift.org/install/linux)"
}

# Installs the libraries that the build needs, and any further packages named.
need_build_packages() {
  need_packages librocksdb-dev liblz4-dev libssl-dev libargon2-dev libqrencode-dev libcurl4-openssl-dev "$@"
}

# The programs that are built and installed.
products=(exnode exctl exbench excustody)

# The time of this file is the start of the last build that made all products.
built_mark=.build/castle-built

# True if the products are there and no source is newer than their build.
is_built() {
  local product
  for product in "${products[@]}"; do [[ -x .build/release/$product ]] || return 1; done
  [[ -f $built_mark && -z $(find Package.swift Sources web -newer "$built_mark" -print -quit) ]]
}

# Builds the products in release, unless they are up to date.
build_products() {
  is_built && return
  echo "Building in release mode (the first build takes several minutes)"
  local product
  mkdir -p .build
  touch "$built_mark.new"
  for product in "${products[@]}"; do
    swift build -c release --quiet --product "$product" || die "failed to build $product"
  done
  mv "$built_mark.new" "$built_mark"
}
