"""Metrics, alerts, logs, traces and dashboards.

The probes declare their own rules.
"""

from clusterspec.core.findings.rule import Rule

USAGE_NOT_REPORTED = Rule(
    "UsageNotReported",
    summary="The Metrics API does not report the CPU and memory usage of every node or pod in time.",
    remediation="Read the log of metrics-server: it names the kubelets that it cannot scrape.",
)
