"""The key of a fingerprint's digests. Without it nobody can try guesses against them, so no run keeps it.

A night in a pod and a job of a CI have no private file that lasts. So the key is the UID of an object that lives as
long as the cluster, and that no snapshot contains: 122 random bits, which only a user of the cluster can read.
"""

from __future__ import annotations

import hashlib
import hmac
import os
from contextlib import suppress
from dataclasses import dataclass, field

from clusterspec.jsonobjects import part
from clusterspec.probes import sent
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve

VARIABLE = "CLUSTERSPEC_FINGERPRINT_KEY"
SHORTEST_CHARACTERS = 32
_DIGEST_CHARACTERS = 10
_HOLDERS = (
    "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager",
    "/api/v1/namespaces/default/endpoints/kubernetes",  # a control plane of one node may elect no leader
)


@dataclass(frozen=True, slots=True)
class Key:
    """An empty one makes no digests."""

    secret: bytes = field(default=b"", repr=False)

    @property
    def name(self) -> str:
        """Equal for equal keys; "" for the empty one."""
        return self.digest("the name of the key")

    def digest(self, *words: str) -> str:
        """Return the beginning of their HMAC; "" without a key."""
        if not self.secret:
            return ""
        message = "\0".join(words).encode(errors="backslashreplace")
        return hmac.digest(self.secret, message, hashlib.sha256).hex()[:_DIGEST_CHARACTERS]


def of(api: Api) -> Key:
    """Return the key of the environment, unless it is short enough to be guessed, or else that of the cluster."""
    secret = os.environ.get(VARIABLE, "").strip()
    if len(secret) < SHORTEST_CHARACTERS:
        secret = _of_cluster(api.unrecorded())
    if secret:
        sent.announce("the key of the fingerprint", secret)
    return Key(secret.encode(errors="backslashreplace"))


def _of_cluster(api: Api) -> str:
    for path in _HOLDERS:
        with suppress(CannotObserve):
            holder = api.get("the key of the fingerprint", path, optional=True)
            if uid := part(holder or {}, "metadata").get("uid"):
                return str(uid)
    return ""
