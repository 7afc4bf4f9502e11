apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
bindAddress: 0.0.0.0
healthzBindAddress: 127.0.0.1:10256
metricsBindAddress: 127.0.0.1:10249
clientConnection:
  kubeconfig: /etc/kubernetes/kube-proxy.conf
clusterCIDR: {{ inventory.cluster.pod_network }}
mode: iptables
# The limits of connection tracking belong to the machine on which the lab runs.
conntrack:
  maxPerCore: 0
  min: 0
  tcpCloseWaitTimeout: 0s
  tcpEstablishedTimeout: 0s
