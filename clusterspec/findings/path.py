"""The dependency path from a user's request to the object of a finding."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from clusterspec.findings.ref import Ref

Symptom = Literal["", "tls", "http", "timeout", "dns"]
"""How a request failed: a TLS error, an HTTP error, a timeout or a DNS error. "" means unknown."""
OK = "ok"
BROKEN = "broken"
AFFECTED = "affected"
"""The link fails because a later link is broken."""
UNKNOWN = "unknown"
WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
"""The kinds whose links count their ready pods."""


@dataclass(frozen=True, slots=True)
class Link:
    """One link of a path: a network hop or an object.

    ``note`` is the reason of the object's finding, or the hop's response. ``ready`` is a workload's number of ready
    pods.
    """

    subject: Ref
    state: str
    note: str = ""
    ready: int | None = None
