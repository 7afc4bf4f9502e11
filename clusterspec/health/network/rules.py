"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

SELECTOR_TOO_WIDE = Rule(
    "SelectorTooWide",
    summary="A Service also selects a workload without its port: a problem if it is used, or the workload has another.",
    remediation="Narrow its selector.",
    failing="The Service of a website selects the website's cache too.",
    harmless="It selects two workloads that both have the port.",
    check="services",
    needs=("Service", "Pod"),
)
