"""The dependency path from a user's request to the object of a finding."""

from dataclasses import dataclass
from typing import Literal

from clusterspec.core.findings.ref import Ref

Symptom = Literal["", "tls", "http", "timeout", "dns"]
"""How a request failed: a TLS error, an HTTP error, a timeout or a DNS error. "" means unknown."""
OK = "ok"
BROKEN = "broken"
AFFECTED = "affected"
"""The link fails because a later link is broken."""
UNKNOWN = "unknown"
WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
"""The Kubernetes kinds for which `Link.ready` holds the number of ready pods."""


@dataclass(frozen=True, slots=True)
class Link:
    """One element of a dependency path: a Kubernetes object, or a network endpoint that the request passes.

    Attributes:
        state: One of `OK`, `BROKEN`, `AFFECTED` and `UNKNOWN`.
        note: The reason of the object's finding, or the response that the endpoint gave.
        ready: The number of ready pods, if the subject is a workload.

    """

    subject: Ref
    state: str
    note: str = ""
    ready: int | None = None
