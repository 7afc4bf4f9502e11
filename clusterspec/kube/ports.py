"""The ports at which the programs of Kubernetes listen by default."""

API_PORT = 6443
KUBELET_PORT = 10250
