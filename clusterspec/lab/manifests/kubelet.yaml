apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: {{ host.address }}
authentication:
  anonymous:
    enabled: false
  webhook:
    enabled: true
  x509:
    clientCAFile: /etc/kubernetes/pki/ca.crt
authorization:
  mode: Webhook
tlsCertFile: /etc/kubernetes/pki/kubelet.crt
tlsPrivateKeyFile: /etc/kubernetes/pki/kubelet.key
healthzBindAddress: 127.0.0.1
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
clusterDomain: cluster.local
clusterDNS: [{{ cluster_dns | default(lab.cluster_dns) }}]
resolvConf: /etc/resolv.conf
allowedUnsafeSysctls: {{ inventory.node.unsafe_sysctls | list | tojson }}
# The machine is a set of namespaces, without a cgroup tree of its own for quality of service.
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
# Without a cgroup for each pod, a resize crashes the kubelet (kubernetes/kubernetes#137993), and the node's pods are
# not ready for a moment. It also resizes unasked, when it has lost its record of a new container.
featureGates: {InPlacePodVerticalScaling: false}
failSwapOn: false
# All nodes share one disk, whose free space says nothing about a single node.
evictionHard:
  memory.available: 100Mi
  nodefs.available: 1%
  imagefs.available: 1%
imageGCHighThresholdPercent: 100
# Scenarios must detect a dead node before they time out.
nodeLeaseDurationSeconds: 12
nodeStatusUpdateFrequency: 4s
# The default, which the line above would replace: an unchanged status would reach every watcher of nodes every 4 s.
nodeStatusReportFrequency: 5m
serializeImagePulls: false
maxPods: {{ 60 if lab.nodes | length > 1 else 250 }}
logging:
  verbosity: 1
