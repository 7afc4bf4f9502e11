"""``talos_health.CHECKS``, which had the reason and the remediation of each check."""

from __future__ import annotations

from clusterspec.probes.nodes.talos_health import ADVICE, RULES

CHECKS = {check: (rule.reason, ADVICE.get(rule, rule.remediation)) for check, rule in RULES.items()}
