"""The variant `cilium`: Cilium instead of flannel and kube-proxy."""
