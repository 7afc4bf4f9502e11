"""Kubernetes' version skew policy, between the API server and a kubelet."""

import re

_OLDER_MINORS = 3
_VERSION = re.compile(r"v?(\d+)\.(\d+)")


def is_supported(server: str, kubelet: str) -> bool:
    """Return whether a kubelet is no newer than the server, and at most three minor versions older."""
    server_version, kubelet_version = _VERSION.match(server), _VERSION.match(kubelet)
    if server_version is None or kubelet_version is None:
        return False
    return (
        server_version[1] == kubelet_version[1]
        and 0 <= int(server_version[2]) - int(kubelet_version[2]) <= _OLDER_MINORS
    )
