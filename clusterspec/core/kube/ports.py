"""The default ports of Kubernetes components."""

API_PORT = 6443
KUBELET_PORT = 10250
