# shellcheck shell=bash
# The addresses, keys and settings of the Kubernetes that up.sh starts in the current folder.
cluster=$PWD
node_address=10.244.0.1
pod_range=10.244.0.0/24
service_range=10.96.0.0/24
api_service_address=10.96.0.1
cni_plugins=/usr/lib/cni

# One certificate serves the API and admits the administrator. All parts of Kubernetes act as that administrator.
make_keys() {
  local new_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30)
  openssl req -x509 "${new_key[@]}" -keyout ca.key -out ca.pem -subj /CN=authority
  openssl req -x509 "${new_key[@]}" -keyout admin.key -out admin.pem -subj /O=system:masters/CN=admin \
    -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE \
    -addext "subjectAltName=IP:$node_address,IP:$api_service_address,DNS:kubernetes.default.svc"
  openssl genrsa -out accounts.key 2048
}

write_settings() {
  cat >kubeconfig <<YAML
apiVersion: v1
kind: Config
clusters: [{ name: test, cluster: { server: 'https://$node_address:6443', certificate-authority: $cluster/ca.pem } }]
users: [{ name: admin, user: { client-certificate: $cluster/admin.pem, client-key: $cluster/admin.key } }]
contexts: [{ name: test, context: { cluster: test, user: admin } }]
current-context: test
YAML

  cat >containerd.toml <<TOML
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
# Without CAP_SYS_RESOURCE, no process may lower its score for the out-of-memory killer.
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "$cni_plugins", conf_dir = "$cluster/cni" }
TOML

  mkdir cni
  cat >cni/pods.conflist <<JSON
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "pods", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": { "type": "host-local", "subnet": "$pod_range", "gateway": "$node_address" } }] }
JSON

  cat >kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { x509: { clientCAFile: $cluster/ca.pem } }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
clusterDNS: [$node_address]
clusterDomain: cluster.local
resolvConf: ''
volumePluginDir: /var/lib/kubelet/volume-plugins
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
# The disk is shared with the machine, and a deleted image could not be pulled again.
evictionHard: { memory.available: 100Mi }
imageGCHighThresholdPercent: 100
YAML

  # The size of the table of connections belongs to the whole machine, so kube-proxy must leave it alone.
  cat >kube-proxy.yaml <<YAML
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: { kubeconfig: $cluster/kubeconfig }
clusterCIDR: $pod_range
mode: iptables
oomScoreAdj: 0
conntrack: { maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s }
YAML

  # Many clusters cache their own names for 30 seconds, which is the harder case for a pod that moves.
  cat >Corefile <<CONF
cluster.local {
  bind $node_address
  errors
  kubernetes {
    kubeconfig $cluster/kubeconfig
    ttl 30
  }
  cache 30
}
# No other name exists.
. {
  bind $node_address
  template ANY ANY {
    rcode NXDOMAIN
  }
}
CONF
}
