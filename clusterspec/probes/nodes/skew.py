"""Kubernetes' version skew policy, between the API server and a kubelet."""

from __future__ import annotations

import re

_OLDER_MINORS = 3
_VERSION = re.compile(r"v?(\d+)\.(\d+)")


def supports(server: str, kubelet: str) -> bool:
    """Return whether a kubelet is no newer than the server, and at most three minor versions older."""
    ours, its = _VERSION.match(server), _VERSION.match(kubelet)
    if ours is None or its is None:
        return False
    return ours[1] == its[1] and 0 <= int(ours[2]) - int(its[2]) <= _OLDER_MINORS
