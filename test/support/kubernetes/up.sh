#!/bin/bash
# Starts a single-node Kubernetes cluster in the current folder, whose `bin` has the programs. cluster.ts calls this.
# The cluster has its own network, mounts, processes and control groups. It has no route out, and changes no setting of
# the machine.
set -euo pipefail
. "$(dirname "$0")/configure.sh"

fail() {
  echo "$*" >&2
  exit 1
}

# Repeats a command until it succeeds, for at most three minutes.
wait_for() {
  local what=$1 deadline=$((SECONDS + 180))
  shift
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || fail "$what did not start: $(tail -n 2 log/*.log)"
    sleep 0.5
  done
}

has_unified_groups() { [[ -e /sys/fs/cgroup/cgroup.controllers ]]; }

# In version 2, a group with processes passes no controllers on, so the new group lies below the machine's root.
enter_unified_group() {
  local group=/sys/fs/cgroup/$1
  mkdir "$group"
  echo "unified $group" >groups
  echo 0 >"$group/cgroup.procs"
}

# Shows the cluster's groups as the roots of their hierarchies.
mount_control_groups() {
  local controller
  if [[ $(<groups) == unified* ]]; then
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    # The kubelet can pass controllers on to the pods only if the root has no process.
    mkdir /sys/fs/cgroup/system
    echo 0 >/sys/fs/cgroup/system/cgroup.procs
    return
  fi
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r controller _; do
    mkdir "/sys/fs/cgroup/${controller#name=}"
    mount -t cgroup -o "$controller" cgroup "/sys/fs/cgroup/${controller#name=}"
  done <groups
}

# Moves this process into a new control group below its present one, in each hierarchy. The limits of the caller thus
# still apply, and the kubelet will take the new group for the root.
enter_control_groups() {
  local controller path parent group
  while IFS=: read -r _ controller path; do
    parent=/sys/fs/cgroup/${controller#name=}${path%/}
    [[ -n $controller && -d $parent ]] || continue
    group=$parent/$1
    mkdir "$group"
    echo "$controller $group" >>groups
    if [[ $controller == cpuset ]]; then
      cat "$parent/cpuset.cpus" >"$group/cpuset.cpus"
      cat "$parent/cpuset.mems" >"$group/cpuset.mems"
    fi
    # On a busy machine, the whole group would otherwise get as much time as one process. This is the weight of six.
    [[ $controller != cpu ]] || echo 6144 >"$group/cpu.shares"
    echo $$ >"$group/cgroup.procs"
  done <<<"$(</proc/self/cgroup)"
}

isolate_files() {
  local setting
  mount -t tmpfs tmpfs /run
  mount --bind lib /var/lib
  mount --bind log /var/log
  mount -t sysfs -o ro sysfs /sys
  mount_control_groups

  # Only the settings of the cluster's own network can be written.
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  # The kubelet insists on these values, which would hold for the whole machine. It gets files that contain them.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" >"/run/$(basename "${setting%=*}")"
    mount --bind "/run/$(basename "${setting%=*}")" "/proc/sys/${setting%=*}"
  done
  # The kubelet shares mounts with containers. They do not reach the machine, since unshare has cut that link.
  mount --make-rshared /
}

# There is no default route, so a packet for any other address is refused at once.
make_network() {
  hostname node
  ip link set lo up
  # Without a fixed hardware address, a bridge takes that of a pod, and changes it when the pod ends.
  ip link add pods address 02:00:00:00:00:01 type bridge
  ip address add "$node_address/${pod_range#*/}" dev pods
  ip link set pods up
  ip route add "$service_range" dev pods
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
}

start() { "$@" >"log/$1.log" 2>&1 & }

# Gives each claim a new folder as its volume. Like a new disk, the folder belongs to root and contains lost+found.
provide_volumes() {
  local uid namespace name size
  local columns='{.metadata.uid} {.metadata.namespace} {.metadata.name} {.spec.resources.requests.storage}{"\n"}'
  while sleep 1; do
    kubectl get pvc --all-namespaces --watch --output jsonpath="$columns" | while read -r uid namespace name size; do
      [[ ! -d volumes/$uid ]] || continue
      mkdir -p "volumes/$uid/lost+found"
      kubectl create --filename - <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: { name: pvc-$uid }
spec:
  capacity: { storage: $size }
  accessModes: [ReadWriteOnce]
  claimRef: { namespace: $namespace, name: $name, uid: $uid }
  local: { path: $cluster/volumes/$uid }
  nodeAffinity:
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }] }
YAML
    done || true
  done
}

# Runs as the first process of the new namespaces. When it ends, the kernel ends all others and drops their mounts.
run_cluster() {
  isolate_files
  make_network
  start containerd --config containerd.toml
  start etcd --data-dir etcd --unsafe-no-fsync --log-level warn \
    --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
  # This etcd is too old to keep the API's cache current, so the cache is off.
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --watch-cache=false \
    --advertise-address $node_address --feature-gates PodTopologyLabelsAdmission=true \
    --enable-admission-plugins OwnerReferencesPermissionEnforcement \
    --service-cluster-ip-range $service_range --authorization-mode RBAC --client-ca-file ca.pem \
    --tls-cert-file admin.pem --tls-private-key-file admin.key \
    --kubelet-client-certificate admin.pem --kubelet-client-key admin.key --kubelet-preferred-address-types InternalIP \
    --service-account-issuer https://kubernetes.default.svc \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key
  wait_for containerd ctr version
  wait_for 'the API' kubectl get --raw /readyz

  local client=(--kubeconfig kubeconfig --leader-elect=false --secure-port 0)
  start kube-controller-manager "${client[@]}" --root-ca-file ca.pem --service-account-private-key-file accounts.key \
    --flex-volume-plugin-dir /var/lib/kubelet/volume-plugins
  start kube-scheduler "${client[@]}"
  start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip $node_address
  start kube-proxy --config kube-proxy.yaml
  start coredns -conf Corefile
  start provide_volumes
  wait_for 'the node' kubectl wait node/node --for condition=Ready --timeout 5s
  kubectl label node/node topology.{kubernetes,k8s}.io/{region=europe-west1,zone=europe-west1-b}
  wait_for 'the controllers' kubectl get serviceaccount default
  wait_for 'the services' iptables -t nat -S KUBE-SERVICES
  touch ready
  wait
}

is_ready_or_gone() { [[ -e ready ]] || ! kill -0 "$(<pid)"; }

# The script calls itself twice inside the namespaces: to enter the control groups, and then to run the cluster.
case ${1-} in
  '')
    mkdir lib log volumes
    make_keys 2>log/openssl.log
    write_settings
    env -i KUBECONFIG="$cluster/kubeconfig" HOME="$cluster" PATH="$cluster/bin:/usr/sbin:/usr/bin" \
      setsid unshare --net --mount --pid --uts --ipc --mount-proc --kill-child "$0" --isolate "kube-$$" \
      </dev/null >log/up.log 2>&1 &
    echo $! >pid
    wait_for Kubernetes is_ready_or_gone
    [[ -e ready ]] || fail "Kubernetes has ended: $(tail -n 20 log/up.log)"
    ;;
  --isolate)
    if has_unified_groups; then enter_unified_group "$2"; else enter_control_groups "$2"; fi
    exec unshare --cgroup "$0" --run
    ;;
  --run)
    (($$ == 1)) || fail 'takes no arguments'
    run_cluster
    ;;
  *) fail 'takes no arguments' ;;
esac
