"""Read and check Prometheus' rules and firing alerts.

Critical alerts in the temporary namespaces of scenarios are ignored.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.observability import prometheus
from clusterspec.probes.observability.prometheus import NOT_LOADED
from clusterspec.probes.observability.servers import (
    TEST_NAMESPACE_PATTERN,
    Server,
    format_duration,
    list_custom_resources,
    parse_unix_time,
)
lazy from clusterspec.probes.cluster.kubeapi import Api

ALERT_FIRING = Rule(
    "AlertFiring",
    summary="An alert is firing. The finding is named after the alert.",
    remediation="Follow the alert's runbook.",
    failing="`KubePersistentVolumeFillingUp` fires for a PVC.",
    harmless="`Watchdog` fires, as it always does.",
)
NO_RULE = Rule(
    "NoRule",
    summary="Prometheus has no rules, no critical rule, or lacks a rule named in the inventory.",
    remediation="Check the Prometheus rule files or ruleSelector.",
    failing="No alerting rule has the severity `critical`.",
    harmless="There are critical rules, and none fires.",
)
RULE_FAILED = Rule(
    "RuleFailed",
    summary="Prometheus cannot evaluate a rule.",
    remediation="Correct the rule's expression.",
    failing="A join finds two series where it expects one.",
    harmless="The expression has no result.",
)
NOT_EVALUATED = Rule(
    "NotEvaluated",
    summary="A Prometheus rule group has not been evaluated for more than three evaluation intervals.",
    remediation="Look for slow queries in the rule group.",
    failing="A group with a 30-second interval was evaluated ten minutes ago.",
    harmless="A group with a one-hour interval was evaluated ten minutes ago.",
)


CRITICAL, WARNING = "critical", "warning"
_CONSTANT_EXPRESSION = re.compile(r"[\s(]*vector\([\d.]+\)[\s)]*(?:[=!<>]+\s*[\d.]+\s*)?")
_NAMESPACED_KIND_BY_LABEL = {
    "persistentvolumeclaim": "PersistentVolumeClaim",
    "deployment": "Deployment",
    "statefulset": "StatefulSet",
    "daemonset": "DaemonSet",
    "cronjob": "CronJob",
    "job_name": "Job",
    "horizontalpodautoscaler": "HorizontalPodAutoscaler",
    "pod": "Pod",
}
_OTHER_KIND_BY_LABEL = {"node": "Node", "namespace": "Namespace", "instance": "Instance", "job": "ScrapeJob"}
"""The labels that name the object of an alert, the most specific first."""


@dataclass(frozen=True, slots=True)
class Alert:
    """A firing alert. `says` is its description or summary annotation."""

    labels: Mapping[str, str]
    says: str = ""

    @property
    def name(self) -> str:
        """The name of the alerting rule."""
        return self.labels.get("alertname", "")

    @property
    def object(self) -> Ref:
        """The object that the alert's labels identify."""
        namespace = self.labels.get("namespace")
        for label, kind in _NAMESPACED_KIND_BY_LABEL.items():
            if namespace and label in self.labels:
                return Ref(kind, namespace, self.labels[label])
        for label, kind in _OTHER_KIND_BY_LABEL.items():
            if label in self.labels:
                return Ref(kind, "", self.labels[label])
        return Ref("Alert", "", self.name)


@dataclass(frozen=True, slots=True)
class AlertingRule:
    """A Prometheus alerting rule.

    Attributes:
        labels: The labels that all its alerts have when they leave Prometheus.
        external: The names of the labels that come from `external_labels`. A series' own labels override these.

    """

    labels: Mapping[str, str]
    expression: str
    external: frozenset[str] = frozenset()

    @property
    def name(self) -> str:
        """The name of the alerts that this rule fires."""
        return self.labels["alertname"]


def list_rule_groups(server: Server) -> list[JsonObject]:
    """Return the groups of rules."""
    return get_list(server.json("/api/v1/rules"), "data", "groups")


def list_alerting_rules(server: Server) -> tuple[AlertingRule, ...]:
    """Return the alerting rules."""
    external = get_mapping(prometheus.get_config(server), "global", "external_labels")
    return tuple(
        AlertingRule(
            {**external, **get_mapping(rule, "labels"), "alertname": rule["name"]},
            rule["query"],
            frozenset(external.keys() - get_mapping(rule, "labels").keys()),
        )
        for group in list_rule_groups(server)
        for rule in get_list(group, "rules")
        if rule["type"] == "alerting"
    )


def list_by_severity(server: Server, severity: str) -> list[AlertingRule]:
    """Return the alerting rules of a severity."""
    return [rule for rule in list_alerting_rules(server) if rule.labels.get("severity") == severity]


def is_constant(expression: str) -> bool:
    """Return whether an expression belongs to an always-firing heartbeat alert, such as Watchdog."""
    return _CONSTANT_EXPRESSION.fullmatch(expression) is not None


def list_firing_alerts(server: Server) -> tuple[Alert, ...]:
    """Return the alerts that fire."""
    return tuple(
        Alert(
            alert["labels"],
            next(filter(None, map(get_mapping(alert, "annotations").get, ("description", "summary"))), ""),
        )
        for alert in get_list(server.json("/api/v1/alerts"), "data", "alerts")
        if alert["state"] == "firing"
    )


def check_critical_alerts(server: Server) -> Iterator[Finding]:
    """Yield a finding for each firing critical alert, or if there is no critical rule."""
    for alert in list_firing_alerts(server):
        is_critical = alert.labels.get("severity") == CRITICAL
        if is_critical and not TEST_NAMESPACE_PATTERN.fullmatch(alert.labels.get("namespace", "")):
            yield Finding.of(
                ALERT_FIRING, alert.object, alert.says or "this critical alert fires", reason=alert.name
            )
    if not list_by_severity(server, CRITICAL):
        yield report_no_critical_rule(server)


def report_no_critical_rule(server: Server) -> Finding:
    """Return the finding for a Prometheus in which no critical alert can fire."""
    advice = "Load the alerting rules, and add the label severity=critical to alerts that require action."
    return Finding.of(
        NO_RULE, server.object, "no alerting rule has the severity critical", remediation=advice
    )


def list_prometheus_rules(api: Api) -> list[JsonObject]:
    """Return the PrometheusRules that have a rule."""
    resources = list_custom_resources(api, prometheus.OPERATOR_API_VERSION, "prometheusrules")
    return [
        resource
        for resource in resources
        if any(get_list(group, "rules") for group in get_list(resource, "spec", "groups"))
    ]


def find_failing_rules(server: Server, objects: Iterable[JsonObject]) -> Iterator[Finding]:
    """Yield findings for failing rules, overdue rule groups and PrometheusRules that are not loaded."""
    rule_groups, now = list_rule_groups(server), prometheus.query(server, "vector(time())")[0].value
    if not rule_groups:
        yield Finding.of(NO_RULE, server.object, "Prometheus has no rules")
    for group in rule_groups:
        yield from _check_group(group, now)
    files = {PurePosixPath(group["file"]).stem for group in rule_groups}
    for metadata in (resource["metadata"] for resource in objects):
        # Older operators leave out the UID.
        stem = f"{metadata['namespace']}-{metadata['name']}"
        if files.isdisjoint({stem, f"{stem}-{metadata['uid']}"}):
            yield Finding.of(
                NOT_LOADED,
                Ref("PrometheusRule", metadata["namespace"], metadata["name"]),
                f"{server.object} has not loaded any rule from this PrometheusRule",
                remediation=(
                    "Label the PrometheusRule to match the Prometheus ruleSelector; "
                    "check the operator's log for validation errors."
                ),
            )


def _check_group(group: JsonObject, now: float) -> Iterator[Finding]:
    for rule in get_list(group, "rules"):
        if rule["health"] == "err":
            advice = f"Correct the rule's expression in {group['file']}."
            yield Finding.of(
                RULE_FAILED,
                Ref("Rule", "", f"{group['name']}/{rule['name']}"),
                rule.get("lastError", ""),
                remediation=advice,
            )
    # A group that was never evaluated has the year 1, also in the first interval after a start.
    last = max(parse_unix_time(group["lastEvaluation"]), 0) if group["lastEvaluation"] > "1970" else 0
    if now - last > prometheus.stale_after_seconds(group["interval"]):
        state = f"was last evaluated {format_duration(now - last)} ago" if last else "has not been evaluated"
        message = f"the group {state}; its interval is {format_duration(group['interval'])}"
        yield Finding.of(NOT_EVALUATED, Ref("RuleGroup", "", group["name"]), message)
