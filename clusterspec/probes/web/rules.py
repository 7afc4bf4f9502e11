"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

UNANSWERED = Rule(
    "NoAnswer",
    summary="A server gives no answer to a request, or fails with an error of its own.",
    remediation="Read its log, and that of the proxy.",
    failing="Prometheus' pod is ready, and its port refuses the connection.",
    harmless="The server answers that the request is not allowed.",
)
