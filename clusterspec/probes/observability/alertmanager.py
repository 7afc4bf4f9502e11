"""Check Alertmanager's routes, alerts, silences and replicas through its v2 API.

In every function, `server` is an HTTP client for Alertmanager and `prometheus` is one for Prometheus.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.observability import routing, rules
from clusterspec.probes.observability.prometheus import CONFIGURATION_REJECTED
from clusterspec.probes.observability.routing import Matcher
from clusterspec.probes.observability.rules import NO_RULE
from clusterspec.probes.observability.servers import (
    Server,
    format_duration,
    parse_unix_time,
    parse_yaml_config,
    sum_samples,
)

NOT_FIRING = Rule(
    "NotFiring",
    summary="An alert does not fire although its condition is met.",
    remediation="Check that the rule's expression returns data: the metric must exist with the expected labels.",
    failing="The rule for crashing pods reads a metric that nobody exports.",
    harmless="The alert fires, and a silence mutes it.",
)
NOT_SENT = Rule(
    "NotSent",
    summary="An alert fires in Prometheus but does not reach Alertmanager.",
    remediation="Correct `alerting` in the Prometheus configuration.",
    failing="Prometheus sends its alerts to a Service that has been renamed.",
    harmless="Alertmanager receives the alert but notifies no receiver.",
)
SILENCED = Rule(
    "Silenced",
    summary="A silence mutes a required alert, is not limited to an alert or object, or lasts too long.",
    remediation="Expire the silence.",
    failing="A silence mutes `severity=critical` for a year.",
    harmless="A silence mutes one alert of one node for two hours.",
)
INHIBITED = Rule(
    "Inhibited",
    summary="A firing alert suppresses other alerts through an inhibit rule.",
    remediation="Narrow the inhibit rule, or resolve the alert that triggers the rule.",
    failing="Watchdog, which always fires, inhibits every critical alert.",
    harmless="A critical alert inhibits the warning about the same object.",
)
ALERT_NOT_ROUTED = Rule(
    "AlertNotRouted",
    summary="An alert would not be routed to its intended receiver, or would be routed to another receiver.",
    remediation="Route the alerts to a receiver that reaches a person.",
    failing="Critical alerts are routed to the `null` receiver.",
    harmless="Only Watchdog is routed to the `null` receiver.",
    former_reasons=("NoRoute",),
)
RESOLVED_NOT_SENT = Rule(
    "ResolvedNotSent",
    summary="A receiver would not be notified when an alert resolves.",
    remediation="Set send_resolved: true.",
    failing="The receiver of the scenario's alert has `send_resolved: false`.",
    harmless="Only an unrelated receiver has `send_resolved: false`.",
)
CLUSTER_SPLIT = Rule(
    "ClusterSplit",
    summary="An Alertmanager replica is not connected to all its peers.",
    remediation="Read the Alertmanager log, and check that TCP and UDP port 9094 is open between its pods.",
    failing="A NetworkPolicy blocks port 9094 between two replicas.",
    harmless="There is one replica, and it has no peers.",
)


_GENERIC_LABELS = frozenset({"severity", "cluster", "prometheus", "prometheus_replica", "env", "environment"})
"""Labels that name neither an alert nor its object."""
_ARBITRARY_LABEL_VALUE = "Zq7 any_value-0.9"


def get_config(server: Server) -> JsonObject:
    """Return the active configuration, in which Alertmanager redacts secrets."""
    return parse_yaml_config(get_mapping(server.json("/api/v2/status"), "config").get("original", ""))


def list_alerts(server: Server, labels: Mapping[str, str]) -> list[JsonObject]:
    """Return the alerts with these labels, including suppressed alerts."""
    all_alerts: list[JsonObject] = server.json("/api/v2/alerts")
    return [alert for alert in all_alerts if labels.items() <= alert["labels"].items()]


def check_firing(prometheus: Server, name: str, labels: Mapping[str, str]) -> Iterator[Finding]:
    """Yield a finding if no alert of this name fires with these labels."""
    if any(
        alert.name == name and labels.items() <= alert.labels.items()
        for alert in rules.list_firing_alerts(prometheus)
    ):
        return
    if any(
        rule["name"] == name
        for group in rules.list_rule_groups(prometheus)
        for rule in get_list(group, "rules")
    ):
        yield Finding.of(
            NOT_FIRING, Ref("Alert", "", name), f"the alert does not fire{_format_labels(labels)}"
        )
    else:
        yield _report_missing_rule(name)


def check_active(
    prometheus: Server, server: Server, name: str, labels: Mapping[str, str]
) -> Iterator[Finding]:
    """Yield findings that explain why a firing alert is not active in Alertmanager."""
    matching = list_alerts(server, {"alertname": name, **labels})
    # Alertmanager keeps an alert for minutes after it last heard of it.
    alertmanagers = get_list(prometheus.json("/api/v1/alertmanagers"), "data", "activeAlertmanagers")
    if not matching or not alertmanagers:
        urls = ", ".join(endpoint["url"] for endpoint in alertmanagers) or "no Alertmanager"
        message = f"{name} fires, and does not reach {server.object}; alerts are sent to {urls}"
        yield Finding.of(NOT_SENT, prometheus.object, message)
    for status in (alert["status"] for alert in matching):
        for silence in status.get("silencedBy") or ():
            yield Finding.of(
                SILENCED,
                Ref("Silence", "", silence),
                f"the silence mutes {name}{_format_labels(labels)}",
                remediation=_format_expire_advice(silence),
            )
        if status.get("inhibitedBy"):
            yield Finding.of(INHIBITED, Ref("Alert", "", name), "another alert mutes it")


def check_alert_path(prometheus: Server, server: Server, name: str) -> Iterable[Finding]:
    """Return where an alert gets stuck between its rule and Alertmanager."""
    return tuple(check_firing(prometheus, name, {})) or check_active(prometheus, server, name, {})


def find_unrouted(prometheus: Server, server: Server) -> Iterator[Finding]:
    """Yield a finding for each receiver that gets critical alerts but has no integration."""
    routes, alerts_by_receiver = get_config(server), dict[str, set[str]]()
    critical = rules.list_by_severity(prometheus, rules.CRITICAL)
    if not critical:
        yield rules.report_no_critical_rule(prometheus)
    for rule in critical:
        receivers = routing.resolve_receivers(routes, rule.labels)
        if not any(receiver.integrations for receiver in receivers):
            alerts_by_receiver.setdefault(receivers[0].name, set()).add(rule.name)
    for name, names in sorted(alerts_by_receiver.items()):
        message = (
            f"the receiver has no integration but gets {len(names)} critical alerts: "
            f"{', '.join(sorted(names)[:5])}"
        )
        yield Finding.of(ALERT_NOT_ROUTED, Ref("Receiver", "", name), message)


def check_route(
    prometheus: Server, server: Server, name: str, labels: Mapping[str, str], receiver: str
) -> Iterator[Finding]:
    """Yield findings if a pod's alert would miss the receiver or page someone else."""
    routes, alerting_rules = get_config(server), rules.list_alerting_rules(prometheus)
    if not any(rule.name == name for rule in alerting_rules):
        yield _report_missing_rule(name)
    advice = (
        f"Add a first Alertmanager route with the receiver {receiver} "
        'and the matcher namespace =~ "clusterspec-[0-9a-f]{8}-.*".'
    )
    # A failing pod also fires the other alerts about pods.
    for rule in (rule for rule in alerting_rules if rule.name == name or "kube_pod_" in rule.expression):
        possible = routing.possible_receivers(routes, _possible_labels(rule, labels))
        receivers = [candidate for candidate in possible if candidate.integrations]
        others = [candidate for candidate in receivers if candidate.name != receiver]
        if others or (rule.name == name and not receivers):
            names = ", ".join(other.name for other in others) or "nobody"
            unknown = ", ".join(sorted({label for other in others for label in possible[other]}))
            reaches = (
                f"may reach {names}, depending on its label {unknown}" if unknown else f"would reach {names}"
            )
            message = f"the test pod's alert {rule.name} {reaches}, so no pod was started"
            yield Finding.of(ALERT_NOT_ROUTED, Ref("Receiver", "", receiver), message, remediation=advice)
            return
        if rule.name == name and not receivers[0].resolves:
            message = "the receiver would not be notified when an alert resolves"
            yield Finding.of(RESOLVED_NOT_SENT, Ref("Receiver", "", receiver), message)


def _possible_labels(rule: rules.AlertingRule, pod_labels: Mapping[str, str]) -> dict[str, set[str]]:
    """Return the label values known before the alert fires. Alerts also inherit series labels like `job`."""
    # An expression may aggregate away every label except the namespace; "" stands for a missing label.
    values = {label: {value} if label == "namespace" else {value, ""} for label, value in pod_labels.items()}
    for label, value in rule.labels.items():
        if "{{" in value:  # a template
            values.pop(label, None)
        else:
            values.setdefault(label, set()).add(value)
    return values


def check_silences(server: Server, longest: float) -> Iterator[Finding]:
    """Yield findings for silences that are too broad or last more than `longest` seconds."""
    for silence in server.json("/api/v2/silences"):
        if silence["status"]["state"] == "expired":
            continue
        matchers = matchers_of(silence)
        duration = parse_unix_time(silence["endsAt"]) - parse_unix_time(silence["startsAt"])
        ref, advice = Ref("Silence", "", silence["id"]), _format_expire_advice(silence["id"])
        evidence = f"by {silence['createdBy']}: {silence['comment']}"
        message = (
            f"the silence mutes {', '.join(map(str, matchers))} for {format_duration(duration)}, until "
            f"{silence['endsAt']}"
        )
        if not any(map(_is_specific, matchers)):
            message += "; that names no alert and no object"
            yield Finding.of(SILENCED, ref, message, evidence, remediation=advice)
        elif duration > longest:
            message += f"; the limit is {format_duration(longest)}"
            yield Finding.of(SILENCED, ref, message, evidence, remediation=advice)


def check_replicas(servers: Sequence[Server]) -> Iterator[Finding]:
    """Yield a finding for each replica that rejected its configuration or is missing peers."""
    for server in servers:
        if sum_samples(server.metrics().get("alertmanager_config_last_reload_successful")) != 1:
            message = "Alertmanager still runs an earlier configuration and would fail to restart"
            yield Finding.of(CONFIGURATION_REJECTED, server.object, message)
        members = max(len(get_list(server.json("/api/v2/status"), "cluster", "peers")), 1)
        if members < len(servers):
            message = (
                f"a replica sees {members} of {len(servers)} cluster members, so notifications are "
                "duplicated and silences differ"
            )
            yield Finding.of(CLUSTER_SPLIT, server.object, message)


def matchers_of(silence: JsonObject) -> list[Matcher]:
    """Return a silence's matchers."""
    return [_parse_matcher(item) for item in silence["matchers"]]


def _parse_matcher(item: JsonObject) -> Matcher:
    equal, not_equal = ("=~", "!~") if item.get("isRegex") else ("=", "!=")
    return Matcher(item["name"], equal if item.get("isEqual", True) else not_equal, item["value"])


def _is_specific(matcher: Matcher) -> bool:
    """Return whether a matcher limits a silence to particular alerts or objects."""
    return (
        matcher.label not in _GENERIC_LABELS
        and not matcher.accepts("")
        and not matcher.accepts(_ARBITRARY_LABEL_VALUE)
    )


def _report_missing_rule(name: str) -> Finding:
    advice = "Load the alerting rule into Prometheus, or correct its name in [alerts] of the inventory."
    return Finding.of(NO_RULE, Ref("Alert", "", name), "Prometheus has no such rule", remediation=advice)


def _format_expire_advice(silence: str) -> str:
    return f"Expire the silence: amtool silence expire {silence}"


def _format_labels(labels: Mapping[str, str]) -> str:
    return "".join(f" for the {key} {value}" for key, value in labels.items())
