"""Recognize the containers that restart while a cluster forms, whatever it deploys."""

_CONTAINERS = frozenset({"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"})


def is_control_plane(namespace: str, container: str) -> bool:
    """Return whether a container belongs to the control plane."""
    return namespace == "kube-system" and container in _CONTAINERS
