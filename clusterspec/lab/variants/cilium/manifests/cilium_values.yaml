# The owner's settings.
kubeProxyReplacement: "true"
k8sServiceHost: "{{ inventory.vips.api }}"
k8sServicePort: 6443
routingMode: native
autoDirectNodeRoutes: true
ipv4NativeRoutingCIDR: "{{ inventory.cluster.pod_network }}"
enableIPv4Masquerade: true
endpointRoutes: {enabled: true}
socketLB: {enabled: true}
l2announcements: {enabled: true}
nodePort: {bindProtection: true}
loadBalancer: {algorithm: random}
ipam:
  mode: cluster-pool
  operator: {clusterPoolIPv4PodCIDRList: ["{{ pool }}"]}
bpf:
  hostLegacyRouting: true
  # The default is a share of total memory, and every lab machine sees all of the host's memory.
  ctTcpMax: 16384
  ctAnyMax: 16384
  natMax: 16384
  neighMax: 16384
  lbMapMax: 4096
  policyMapMax: 1024

# Settings specific to the lab.
image: {override: "{{ images['cilium'] }}"}
operator:
  image: {override: "{{ images['cilium-operator'] }}"}
  replicas: 1
  # On busy CPUs the operator would lose its Lease and exit.
  extraArgs: [--leader-election-lease-duration=60s, --leader-election-renew-deadline=45s, --leader-election-retry-period=5s]
cni: {iptablesRemoveAWSRules: false}
envoy: {enabled: false}
l7Proxy: false
hubble: {enabled: false}
sysctlfix: {enabled: false}
cgroup:
  autoMount: {enabled: false}
  hostRoot: "{{ cgroup_root }}"
securityContext:
  # Without SYS_MODULE, as on Talos, and without SYS_RESOURCE, which a host may lack.
  capabilities:
    ciliumAgent: [CHOWN, KILL, NET_ADMIN, NET_RAW, IPC_LOCK, SYS_ADMIN, DAC_OVERRIDE, FOWNER, SETGID, SETUID, SYSLOG]
    cleanCiliumState: [NET_ADMIN, SYS_ADMIN]
