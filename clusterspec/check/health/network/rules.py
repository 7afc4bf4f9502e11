"""Network rules shared by several analyzers."""

from clusterspec.core.findings.rule import Rule

SELECTOR_TOO_WIDE = Rule(
    "SelectorTooWide",
    summary="A Service also selects a workload that lacks its target port. This is a warning unless the port "
    "is in use or the workload has its own Service.",
    remediation="Narrow its selector.",
    failing="The Service of a website selects the website's cache too.",
    harmless="The Service selects two workloads that both have the port.",
    check="services",
    needs=("Service", "Pod"),
)
