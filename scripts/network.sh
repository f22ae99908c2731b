#!/usr/bin/env bash
# network.sh [PYTEST ARGUMENT ...]: tests real nodes on a bad network and in three regions (make test-network).
#
# Only the preparation uses the machine's network. The tests run in namespaces with no route out, and every process ends
# with them. RATE sets the orders per second, for a machine that cannot sustain 500.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/common.sh
. scripts/progress.sh
. scripts/python.sh

((EUID == 0)) || die "the network tests need root, to create namespaces"
unshare --net --mount --pid --fork true 2>/dev/null ||
  die "this machine does not permit new namespaces; in a container, use --privileged"
[[ -c /dev/net/tun ]] || die "the network tests need /dev/net/tun to delay packets; run modprobe tun"
need_build_packages ethtool gcc haproxy iproute2 nftables openssl procps python3 python3-venv
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh
need_python
exec unshare --net --mount --pid --fork --kill-child --mount-proc \
  .venv/bin/python3 -m pytest "${pytest_options[@]}" -rP Tests/Network "$@"
