#!/usr/bin/env bash
# test-kubernetes.sh [PART ...]: follows docs/operating/kubernetes.md on a real cluster, under load
# (make test-kubernetes). The parts are the modules of Tests/Kubernetes, such as bootstrap.
# PYTEST_ADDOPTS='-k last_release' selects only the upgrades, which are in the parts operations and kustomize.
#
# Only the preparation uses the network. The cluster and the tests run in namespaces with no route out.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/debian.sh
. scripts/last-release.sh
. scripts/progress.sh
. scripts/python.sh
. scripts/tools.sh

work=$PWD/.build/kubernetes
cluster=scripts/kubernetes.sh

check_machine() {
  ((EUID == 0)) || die "the test cluster needs root, to create namespaces and containers"
  [[ -d /sys/fs/cgroup/memory ]] || die "the test cluster needs cgroup v1, but /sys/fs/cgroup/memory does not exist"
  [[ -w /sys/fs/cgroup/memory ]] || die "the test cluster needs a writable /sys/fs/cgroup; in a container, use --privileged"
  unshare --net --mount --pid --cgroup --fork true 2>/dev/null ||
    die "this machine does not permit new namespaces; in a container, use --privileged"
  grep -qw overlay /proc/filesystems || die "containerd needs the overlay file system; run modprobe overlay"
}

need_programs() {
  need_build_packages debootstrap iproute2 iptables libseccomp2 litecoind openssl patchelf procps python3 python3-venv
  [[ -x $tools/cluster/bin/kubelet ]] || forge cluster kubernetes-{server,node,client}=1.34.3 etcd coredns ||
    die "cannot install Kubernetes, which requires micromamba and conda-forge; see $tools/cluster.log"
  [[ -x $tools/runtime/usr/bin/catatonit ]] || unpack runtime containerd runc containernetworking-plugins catatonit ||
    die "cannot download containerd; see $tools/runtime.log"
  # Debian's Prometheus cannot discover pods.
  [[ -x $tools/servers/bin/traefik ]] || forge servers traefik prometheus ||
    die "cannot install Traefik and Prometheus; see $tools/servers.log"
  has_helm || die "cannot install Helm; see $tools/helm.log"
  need_minio
  [[ -x $tools/minio/bin/minio ]] || die "the restore test needs MinIO"
  need_python
}

# Packs a folder as a layer in $work/image, and prints the layer's hash.
layer() { # layer FOLDER
  local hash
  hash=$(tar --create --numeric-owner --exclude='./dev/*' -C "$1" . | tee "$work/image/new" | sha256sum | cut -d' ' -f1)
  mv "$work/image/new" "$work/image/$hash.tar"
  echo "$hash"
}

# Writes the configuration of an image, and prints its entry for a manifest in the format of "docker save".
image() { # image NAME:TAG CONFIG LAYER ...
  local layers=("${@:3}") hashes files
  hashes=$(printf ',"sha256:%s"' "${layers[@]}")
  files=$(printf ',"%s.tar"' "${layers[@]}")
  printf '{"architecture":"%s","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":[%s]}}' \
    "$(dpkg --print-architecture)" "$2" "${hashes#,}" >"$work/image/${1/:/-}.json"
  printf '{"Config":"%s.json","RepoTags":["%s"],"Layers":[%s]}' "${1/:/-}" "$1" "${files#,}"
}

# Builds Castle's image with the steps of the Dockerfile. The old release is that image with the old programs.
build_images() {
  local config current old=$work/old pause=$work/pause program
  rm -rf "$work"/{image,old,pause}
  mkdir -p "$work/image" "$old/usr/bin" "$pause"
  scripts/package.sh >/dev/null
  new_system
  inside python3 Tests/Packages/image.py deploy/docker/Dockerfile dist "$root" >"$work/image.log" 2>&1 ||
    die "the steps of the Dockerfile failed: $(tail "$work/image.log")"
  config=$(tail -n 1 "$work/image.log")
  system apt-get clean
  current=$(layer "$root")
  for program in exnode exctl; do
    strip -o "$old/usr/bin/$program" "$CASTLE_RELEASE/$program"
    patchelf --set-rpath /usr/lib/castle "$old/usr/bin/$program"
  done
  cp -L "$tools/runtime/usr/bin/catatonit" "$pause/pause"
  echo "[$(image "castle:$(dpkg-deb --field dist/castle_*.deb Version)" "$config" "$current"),
    $(image "$("$CASTLE_RELEASE/exnode" --version | sed 's/.* /castle:/')" "$config" "$current" "$(layer "$old")"),
    $(image pause:local '{"User":"65535:65535","Entrypoint":["/pause","-P"]}' "$(layer "$pause")")]" \
    >"$work/image/manifest.json"
  (cd "$work/image" && tar --create -f ../images.tar -- *)
  rm -rf "$root" "$work"/{image,old,pause}
}

# The upgrades start from the last release's own chart and manifests.
unpack_last_release() {
  rm -rf "$work/release"
  mkdir -p "$work/release"
  git archive "$release:deploy" helm kubernetes | tar -x -C "$work/release" ||
    die "commit $release is not in this clone; run git fetch --unshallow"
}

all=(bootstrap gitops ingress operations features kustomize regions)
parts=("$@")
((${#parts[@]} > 0)) || parts=("${all[@]}")
modules=()
for part in "${parts[@]}"; do
  modules+=("Tests/Kubernetes/test_$part.py")
  [[ -f ${modules[-1]} ]] || die "unknown part '$part'; expected one of: ${all[*]}"
done
check_machine
need_programs
unpack_last_release
need_last_release exctl
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
trap '"$cluster" down; rm -rf "$root"' EXIT
echo "Building the images"
build_images
echo "Starting Kubernetes; its logs are in $work/state"
"$cluster" down
"$cluster" up
"$cluster" run .venv/bin/python3 -m pytest "${pytest_options[@]}" --durations 0 -rP "${modules[@]}"
