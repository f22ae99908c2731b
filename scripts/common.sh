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
  need_packages librocksdb-dev liblz4-dev libssl-dev libargon2-dev libqrencode-dev libcurl4-openssl-dev \
    libsecp256k1-dev libpcre2-dev libexpat1-dev libcsv-dev libmimalloc-dev "$@"
}

# Creates or completes a Python environment with the packages of the named files.
need_venv() { # need_venv FOLDER REQUIREMENTS ...
  local folder=$1 wanted
  shift
  wanted=$(sha256sum "$@")
  [[ -f $folder/requirements.done && $(cat "$folder/requirements.done") == "$wanted" ]] && return
  echo "Preparing $folder"
  [[ -x $folder/bin/python3 ]] || python3 -m venv "$folder" || die "python3 -m venv failed"
  # Compiling every module takes longer than installing it, and the tests import few of them.
  "$folder/bin/pip" install --quiet --disable-pip-version-check --no-compile "${@/#/--requirement=}" ||
    die "pip install failed"
  echo "$wanted" >"$folder/requirements.done"
}

# The programs that are built and installed.
# shellcheck disable=SC2034 # used by the scripts that source this one
products=(exnode exctl exbench excustody)
