#!/usr/bin/env bash
# kubernetes.sh: a Kubernetes cluster with three workers, inside namespaces with no route out. test-kubernetes.sh
# prepares its programs and images.
#
#   kubernetes.sh up              start the cluster, and wait until its workers are ready
#   kubernetes.sh run COMMAND...  run a command in the cluster's network, with kubectl and helm configured
#   kubernetes.sh down            stop every process, and remove the cgroups and the workers' disks
#
# Invariants: the host's mounts, routes, firewall and kernel settings do not change. A kubelet sees only its own
# processes and its own cgroup subtree, and no process gets a lower OOM score than the caller.
set -euo pipefail
self=$(realpath "${BASH_SOURCE[0]}")
build=${self%/scripts/*}/.build
state=$build/kubernetes/state
runtime=$build/tools/runtime
export KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/cache HELM_CACHE_HOME=$state/cache
export PATH=/run/bin:$build/tools/cluster/bin:$runtime/usr/bin:$runtime/usr/sbin:$PATH:$build/tools/helm/bin
control=10.77.0.1
# Pods reach the servers that the tests run on loopback at this address.
servers=10.78.0.1
workers=(1 2 3)

die() { echo "castle: $*" >&2 && exit 1; }

wait_for() { # wait_for SECONDS COMMAND...
  local end=$((SECONDS + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || die "timed out waiting for '$*'; see the logs in $state"
    sleep 1
  done
}

# -- cgroups and mounts

# Prints the directory of this process's cgroup in each mounted hierarchy.
own_cgroups() {
  local names path
  while IFS=: read -r _ names path; do
    names=${names#name=}
    [[ ! -d /sys/fs/cgroup/${names:-unified} ]] || echo "/sys/fs/cgroup/${names:-unified}${path%/}"
  done </proc/self/cgroup
}

# Moves this shell to a new child of each of its cgroups, so that the caller's limits still apply.
enter_cgroups() { # enter_cgroups NAME
  local parent file
  for parent in $(own_cgroups); do
    mkdir -p "$parent/$1"
    for file in cpuset.cpus cpuset.mems; do
      [[ $parent != */cgroup/cpuset* ]] || cat "$parent/$file" >"$parent/$1/$file"
    done
    echo "$BASHPID" >"$parent/$1/cgroup.procs"
    echo "$parent/$1"
  done
}

# In new mount and cgroup namespaces: a private /run, a read-only /sys, and cgroup mounts that show only the subtree.
private_mounts() {
  local names
  mount -t tmpfs tmpfs /run
  umount --recursive /sys
  mount -t sysfs sysfs /sys
  mount -o remount,bind,ro /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while IFS=: read -r _ names _; do
    [[ -n $names ]] || continue
    mkdir "/sys/fs/cgroup/${names#name=}"
    mount -t cgroup -o "${names/#name=/none,name=}" cgroup "/sys/fs/cgroup/${names#name=}"
  done </proc/self/cgroup
  # Only the tunables of this network namespace stay writable.
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  # A pull of a missing image must fail on loopback, without a query to the host's name server.
  echo 'nameserver 127.0.0.1' >/run/resolv.conf
  mount --bind /run/resolv.conf /etc/resolv.conf
  mkdir /run/bin
  for names in iptables{,-save,-restore} ip6tables{,-save,-restore}; do
    ln -s /usr/sbin/xtables-legacy-multi "/run/bin/$names"
  done
  ip link set lo up
  echo 1 >/proc/sys/net/ipv4/ip_forward
}

isolated=(unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc)

# -- a worker

worker() {
  local number=$1 home=$state/worker$1 tunable file
  private_mounts
  hostname "worker$number"
  mkdir -p "$home"/{lib,log,cni}
  mount --bind "$home/lib" /var/lib
  mount --bind "$home/log" /var/log
  mount --bind /dev/null /dev/kmsg
  # With protectKernelDefaults, the kubelet only reads these. It gets private files with the values that it expects.
  for tunable in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p /run) && echo "${tunable#*=}" >"$file"
    mount --bind -o ro "$file" "/proc/sys/${tunable%=*}"
  done
  mount --make-rshared /

  wait_for 60 ip link show eth0
  ip address add "10.77.0.1$number/24" dev eth0
  ip link set eth0 up
  ip route add default via "$control"

  cat >"$home/cni/pods.conflist" <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipMasq": false,
  "ipam": {"type": "host-local", "subnet": "10.244.$number.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
  cat >"$home/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "pause:local"
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "$runtime/usr/lib/cni"
    conf_dir = "$home/cni"
END
  cat >"$home/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {x509: {clientCAFile: $state/tls.pem}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
protectKernelDefaults: true
oomScoreAdj: $(</proc/self/oom_score_adj)
maxOpenFiles: $(ulimit -Hn)
evictionHard: {memory.available: "0%", nodefs.available: "0%", nodefs.inodesFree: "0%", imagefs.available: "0%"}
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
failSwapOn: false
volumePluginDir: /var/lib/kubelet/volume-plugins
clusterDNS: [$control]
clusterDomain: cluster.local
resolvConf: ""
END
  containerd --config "$home/containerd.toml" &>"$home/containerd.log" &
  wait_for 120 ctr version
  ctr --namespace k8s.io images import "$build/kubernetes/images.tar"
  kubelet --config "$home/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "10.77.0.1$number" \
    --node-labels "topology.kubernetes.io/zone=zone$number" &>"$home/kubelet.log" &
  wait
}

start_worker() {
  local parent child
  (enter_cgroups "worker$1" >/dev/null && exec "${isolated[@]}" "$self" worker "$1") &>"$state/worker$1.log" &
  parent=$!
  wait_for 30 pgrep -P "$parent" -f "worker $1"
  child=$(pgrep -P "$parent" -f "worker $1")
  ip link add "worker$1" type veth peer name eth0 netns "$child"
  ip link set "worker$1" master workers up
  ip route replace "10.244.$1.0/24" via "10.77.0.1$1"
  # Services are translated here, so traffic to a pod on the client's own worker must pass here in both directions.
  ip link set "worker$1" type bridge_slave hairpin on
  iptables -t nat -A POSTROUTING -s "10.244.$1.0/24" -d "10.244.$1.0/24" -j MASQUERADE
}

# -- the control plane, DNS, and the service proxy for clients

control_plane() {
  local number
  private_mounts
  cd "$state"
  ip link add workers type bridge
  ip address add "$control/24" dev workers
  ip link set workers up
  ip route add 10.96.0.0/16 dev workers
  echo 0 | tee /proc/sys/net/ipv4/conf/{all,workers}/send_redirects >/dev/null
  echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
  iptables -t nat -A PREROUTING -d "$servers" -j DNAT --to-destination 127.0.0.1
  iptables -t nat -A OUTPUT -d "$servers" -j DNAT --to-destination 127.0.0.1
  ip route add "$servers" dev workers

  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /O=system:masters/CN=admin \
    -addext "subjectAltName=IP:$control,IP:10.96.0.1" -keyout tls.key -out tls.pem 2>/dev/null
  kubectl config set-cluster test --server "https://$control:6443" --certificate-authority tls.pem
  kubectl config set-credentials admin --token "$(openssl rand -hex 16 | tee token)"
  kubectl config set-context test --cluster test --user admin
  kubectl config use-context test
  echo "$(<token),admin,admin,system:masters" >tokens.csv

  etcd --data-dir /run/etcd &>etcd.log &
  kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$control" --token-auth-file tokens.csv \
    --tls-cert-file tls.pem --tls-private-key-file tls.key --authorization-mode RBAC \
    --kubelet-client-certificate tls.pem --kubelet-client-key tls.key --kubelet-preferred-address-types InternalIP \
    --service-account-issuer "https://$control:6443" --service-account-key-file tls.key \
    --service-account-signing-key-file tls.key --service-cluster-ip-range 10.96.0.0/16 &>apiserver.log &
  wait_for 300 kubectl get --raw /readyz
  kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file tls.pem \
    --service-account-private-key-file tls.key --flex-volume-plugin-dir /run/flex &>controllers.log &
  kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0 &>scheduler.log &
  cat >Corefile <<END
.:53 {
  bind $control
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
  cache 30
}
END
  coredns -conf Corefile &>dns.log &
  for number in "${workers[@]}"; do start_worker "$number"; done
  wait_for 600 kubectl get node worker1
  # The zeros keep kube-proxy away from the connection tracking limits, which are global.
  kube-proxy --kubeconfig kubeconfig --hostname-override worker1 --proxy-mode iptables \
    --oom-score-adj "$(</proc/self/oom_score_adj)" --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 \
    --conntrack-tcp-timeout-close-wait 0 &>proxy.log &
  wait
}

# -- commands

run() {
  [[ -s $state/pid ]] || die "the cluster is not running"
  nsenter --target "$(pgrep -P "$(<"$state/pid")")" --net --mount --pid --cgroup --wd="$PWD" \
    env -u http_proxy -u https_proxy -u HTTP_PROXY -u HTTPS_PROXY "$@"
}

up() {
  local number
  [[ ! -e $state/pid ]] || die "the cluster is running; run 'down' first"
  rm -rf "$state" && mkdir -p "$state"
  (
    enter_cgroups "castle-kubernetes-$$" >"$state/cgroups"
    exec setsid env -u http_proxy -u https_proxy -u HTTP_PROXY -u HTTPS_PROXY "${isolated[@]}" "$self" control
  ) </dev/null &>"$state/control.log" &
  echo $! >"$state/pid"
  for number in "${workers[@]}"; do
    wait_for 600 "$self" run kubectl wait --for condition=Ready --timeout 10s "node/worker$number"
  done
}

# The end of the outer PID namespace's first process ends every other process, and with them all mounts and links.
down() {
  local first group
  [[ -e $state/pid ]] || return 0
  if first=$(pgrep -P "$(<"$state/pid")" -f "$self control"); then
    kill -KILL "$first"
    wait_for 60 test ! -e "/proc/$first"
  fi
  while read -r group; do
    [[ ! -d $group ]] || wait_for 30 find "$group" -depth -type d -delete
  done <"$state/cgroups"
  rm -rf "$state"/{pid,volumes} "$state"/worker?/lib
}

case ${1:-} in
  up | run | down | worker) "$@" ;;
  control) control_plane ;;
  *) die "usage: kubernetes.sh up | run COMMAND... | down" ;;
esac
