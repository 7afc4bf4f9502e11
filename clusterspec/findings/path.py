"""The way from a user to the object of a finding."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from clusterspec.findings.ref import Ref

Symptom = Literal["", "tls", "http", "timeout", "dns"]
"""How a host failed: its certificate, an answer with an error, no answer, or its name. "": not known."""
OK = "ok"
BROKEN = "broken"
AFFECTED = "affected"
"""It fails because a later link is broken."""
UNKNOWN = "unknown"
WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
"""The kinds whose links count their ready pods."""


@dataclass(frozen=True, slots=True)
class Link:
    """One link of a path: a hop of the network, or an object.

    note: the reason of the object's finding, or what the hop answered. ready: the number of ready pods of a workload.
    """

    subject: Ref
    state: str
    note: str = ""
    ready: int | None = None
