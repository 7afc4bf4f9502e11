"""The ways in which the scenarios about metrics, alerts and logs fail without a finding of a probe."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

USAGE_NOT_REPORTED = Rule(
    "UsageNotReported",
    summary="The Metrics API does not have the processor and memory use of every node or pod in time.",
    remediation="Read the log of metrics-server: it names the kubelets that it cannot scrape.",
)
