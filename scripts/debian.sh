# debian.sh: a new Debian in the folder $root, in which nothing else is. Sourced after common.sh, by root, with
# debootstrap and iproute2 at hand. Whoever calls new_system removes $root at the end.

# The folder that it names is in this system only.
unset TMPDIR
root=$PWD/.build/debian-$$

# Runs a command with $root as its system; "alone": without any network but loopback.
inside() {
  local network=()
  if [[ $1 == alone ]]; then
    network=(--net)
    shift
  fi
  unshare --mount --pid --fork "${network[@]}" bash -c '
    mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && mount -t tmpfs tmpfs "$0/tmp" || exit
    [[ $1 == share ]] || ip link set lo up
    shift
    exec "$@"' "$root" "${network[0]:-share}" "$@"
}

system() { inside chroot "$root" "$@"; }

# Makes $root anew, as a copy of the smallest system, which is fetched once. $1: its codename (bookworm).
new_system() {
  local mirror suite=${1:-bookworm}
  local base=$PWD/.build/debian-$suite
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Codename: bookworm' | head -n 1)
  if [[ ! -f $base/done ]]; then
    rm -rf "$base"
    debootstrap --variant=minbase "$suite" "$base" "${mirror:-http://deb.debian.org/debian}" >/dev/null ||
      die "debootstrap failed"
    echo force-unsafe-io >"$base/etc/dpkg/dpkg.cfg.d/fast"
    touch "$base/done"
  fi
  rm -rf "$root"
  cp -a "$base" "$root"
  cp /etc/resolv.conf "$root/etc/resolv.conf"
  system apt-get update -qq
}

# Installs packages in $root.
add() {
  system env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$@" >"$root/apt.txt" 2>&1 ||
    die "apt-get install $*: $(tail -n 5 "$root/apt.txt")"
}
