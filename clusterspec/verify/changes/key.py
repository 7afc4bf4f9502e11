"""The HMAC key for fingerprint digests. It is never saved, so digests cannot be brute-forced.

Nightly pods and CI jobs have no persistent private storage. The default key is therefore the UID of an object that
lives as long as the cluster and is in no snapshot: 122 random bits that only cluster users can read.
"""

import hashlib
import hmac
import os
from contextlib import suppress
from dataclasses import dataclass, field

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes import sent
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve

KEY_ENV_VAR = "CLUSTERSPEC_FINGERPRINT_KEY"
MIN_KEY_LENGTH = 32
_DIGEST_CHARACTERS = 10
_KEY_OBJECT_PATHS = (
    "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager",
    "/api/v1/namespaces/default/endpoints/kubernetes",  # a control plane of one node may elect no leader
)


@dataclass(frozen=True, slots=True)
class HmacKey:
    """An HMAC key. An empty key produces no digests."""

    secret: bytes = field(default=b"", repr=False)

    @property
    def name(self) -> str:
        """An identifier that does not reveal the key; "" for an empty key."""
        return self.digest("the name of the key")

    def digest(self, *words: str) -> str:
        """Return the truncated HMAC of the strings; "" for an empty key."""
        if not self.secret:
            return ""
        message = "\0".join(words).encode(errors="backslashreplace")
        return hmac.digest(self.secret, message, hashlib.sha256).hex()[:_DIGEST_CHARACTERS]


def load_key(api: Api) -> HmacKey:
    """Return the key from the environment variable if it is long enough, otherwise from the cluster."""
    secret = os.environ.get(KEY_ENV_VAR, "").strip()
    if len(secret) < MIN_KEY_LENGTH:
        secret = _read_cluster_key(api.unrecorded())
    if secret:
        sent.announce_secret("the key of the fingerprint", secret)
    return HmacKey(secret.encode(errors="backslashreplace"))


def _read_cluster_key(api: Api) -> str:
    for path in _KEY_OBJECT_PATHS:
        with suppress(CannotObserve):
            holder = api.get("the key of the fingerprint", path, optional=True)
            if uid := get_mapping(holder or {}, "metadata").get("uid"):
                return str(uid)
    return ""
