"""Backward compatibility: the removed constant ``talos_health.CHECKS``.

It maps each Talos health check to the rule name (reason) and the remediation advice that a failure reports.
"""

from clusterspec.probes.nodes.talos_health import ADVICE_BY_RULE, RULE_BY_CHECK

CHECKS = {
    check: (rule.reason, ADVICE_BY_RULE.get(rule, rule.remediation)) for check, rule in RULE_BY_CHECK.items()
}
