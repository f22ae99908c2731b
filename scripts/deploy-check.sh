#!/usr/bin/env bash
# deploy-check.sh: what deploy/ holds, checked without a cloud, a cluster or an account (make deploy-check). With
# arguments: only these parts (docs/internals/deployment.md says what they do). The parts moto and root take minutes,
# and run only by name.
#
# A part whose tool cannot be had is left out, and says so in a line. Where CI is set nobody reads that: there it
# fails, unless CASTLE_LEAVE_OUT names the part.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/python.sh
. scripts/tools.sh

parts=("$@")
((${#parts[@]} > 0)) || parts=(monitoring aws chart kubernetes package)
test=(.venv/bin/python3 -m pytest "${pytest_options[@]}" -rs)

leave_out() {
  [[ -z ${CI:-} || " ${CASTLE_LEAVE_OUT:-} " == *" $part "* ]] || die "$part: $1 (set CASTLE_LEAVE_OUT=$part to skip this check)"
  echo "$part: skipped because $1"
}

has_prometheus() {
  export PATH=$tools/prometheus/usr/bin:$PATH
  command -v promtool >/dev/null && command -v prometheus >/dev/null && return
  unpack prometheus prometheus
}

# Terraform and a folder with AWS's provider, from conda-forge or else from Terraform's registry. Afterwards nothing is
# asked of a network.
has_terraform() {
  local mirror=$tools/aws/plugins wanted=(terraform-provider-aws=6.46.0)
  export CHECKPOINT_DISABLE=1 TF_CLI_CONFIG_FILE=$tools/terraform.rc PATH=$PATH:$tools/aws/bin
  printf 'provider_installation {\n  filesystem_mirror {\n    path = "%s"\n  }\n}\n' "$mirror" >"$TF_CLI_CONFIG_FILE"
  command -v terraform >/dev/null || wanted+=("terraform>=1.11")
  [[ -d $mirror ]] || forge aws "${wanted[@]}" || true
  command -v terraform >/dev/null || return
  [[ -d $mirror ]] ||
    TF_CLI_CONFIG_FILE=/dev/null terraform -chdir=deploy/aws/secrets providers mirror "$mirror" >"$tools/aws.log" 2>&1
}

# Debian's awscli is too old to be led elsewhere by AWS_ENDPOINT_URL.
has_aws() {
  export PATH=$tools/awscli/bin:$PATH
  [[ $(aws --version 2>&1) =~ aws-cli/(1\.(29|[3-9][0-9])|2\.(1[3-9]|[2-9][0-9]))\. ]] && return
  (python3 -m venv "$tools/awscli" && "$tools/awscli/bin/pip" install --quiet awscli==1.46.3) >"$tools/aws.log" 2>&1
}

has_kubectl() {
  export PATH=$PATH:$tools/kubernetes/bin
  command -v kubectl >/dev/null || forge kubernetes kubernetes-client
}

# Runs a command on a host that has loopback only: no setting, however wrong, reaches a real account from there.
alone() { unshare --net -- sh -c 'ip link set lo up && exec "$@"' sh "$@"; }

# The same with processes, mounts and a /run of its own: however the command ends, no machine of it runs on.
apart() {
  alone unshare --pid --fork --kill-child --mount-proc -- sh -c 'mount -t tmpfs tmpfs /run && "$@"' sh "$@"
}

# Makes the package anew, once a run, as one that lies in dist may be of other sources. CASTLE_DEB names one instead.
need_deb() {
  [[ -n ${CASTLE_DEB:-} ]] || scripts/package.sh >/dev/null
  CASTLE_DEB=$(realpath -e "${CASTLE_DEB:-$(echo dist/castle_*.deb)}")
  export CASTLE_DEB
}

# Terraform mostly computes, on one core. Collecting garbage less often saves it a fifth of the time.
check_aws() { GOGC=400 alone "${test[@]}" -n 2 Tests/Deploy/test_aws.py; }

check_moto() { alone "${test[@]}" Tests/Deploy/test_moto.py; }

check_package() {
  need_packages lintian systemd
  need_deb
  "${test[@]}" Tests/Deploy/test_package.py
}

# The machines have no way out, so what they may install is fetched first, into a repository on their own disk.
check_root() (
  . scripts/debian.sh
  need_packages debootstrap systemd-container dpkg-dev
  need_deb
  trap 'rm -rf "$root"' EXIT
  export CASTLE_SYSTEM=$root
  new_system
  # Debian's image for AWS comes with awscli, too.
  add --no-install-recommends systemd systemd-sysv dbus awscli
  system apt-get clean
  cp "$CASTLE_DEB" "$root/srv/castle.deb"
  add --download-only /srv/castle.deb curl jq rsyslog
  mkdir "$root/srv/debian"
  mv "$root"/var/cache/apt/archives/*.deb "$root/srv/debian"
  (cd "$root/srv/debian" && dpkg-scanpackages . >Packages 2>/dev/null)
  echo "deb [trusted=yes] file:/srv/debian ./" >"$root/etc/apt/sources.list"
  : >"$root/etc/resolv.conf"
  system apt-get update -qq
  apart "${test[@]}" Tests/Deploy/test_units.py
  apart "${test[@]}" Tests/Deploy/test_boot.py
)

need_build_packages python3 python3-venv \
  iproute2 jq openssl shellcheck
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
if [[ " ${parts[*]} " =~ \ (package|moto|root)\  ]]; then need_python Tests/Deploy/tools.txt; else need_python; fi
mkdir -p "$tools"
for part in "${parts[@]}"; do
  case $part in
    monitoring)
      if has_prometheus; then "${test[@]}" Tests/Deploy/test_monitoring.py; else leave_out "promtool is not available"; fi
      ;;
    aws | moto | root)
      if ! has_terraform || ! has_aws; then
        leave_out "Terraform, its AWS provider or awscli is not available"
      elif ! alone true 2>/dev/null; then
        leave_out "creating a network namespace requires root and, in a container, extra privileges"
      else
        "check_$part"
      fi
      ;;
    chart)
      if has_kubectl && has_helm; then
        "${test[@]}" Tests/Deploy/test_{chart,kustomize}.py
      else
        leave_out "kubectl or helm is not available"
      fi
      ;;
    kubernetes)
      if ! has_kubectl; then
        leave_out "kubectl is not available"
      elif ! alone true 2>/dev/null; then
        leave_out "creating a network namespace requires root and, in a container, extra privileges"
      else
        "${test[@]}" Tests/Deploy/test_pods.py
      fi
      ;;
    package) check_package ;;
    *) die "unknown part '$part'; expected monitoring, aws, chart, kubernetes, package, moto or root" ;;
  esac
done
