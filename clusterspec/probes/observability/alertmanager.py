"""Alertmanager's routes, alerts and silences, by its API v2."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.probes.observability import routing, rules
from clusterspec.probes.observability.prometheus import CONFIGURATION_REJECTED
from clusterspec.probes.observability.routing import Matcher
from clusterspec.probes.observability.rules import NO_RULE
from clusterspec.probes.observability.servers import Server, loaded, span, total, unix

NOT_FIRING = Rule(
    "NotFiring",
    summary="An alert does not fire although its condition is met.",
    remediation="Check that the rule's expression returns data: the metric must exist with the expected labels.",
    failing="The rule for crashing pods reads a metric that nobody exports.",
    harmless="The alert fires, and a silence mutes it.",
)
NOT_SENT = Rule(
    "NotSent",
    summary="An alert fires in Prometheus, and does not reach Alertmanager.",
    remediation="Correct `alerting` in the Prometheus configuration.",
    failing="Prometheus sends its alerts to a Service that has been renamed.",
    harmless="Alertmanager has the alert, and routes it to nobody.",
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
    summary="An alert that fires mutes others by an inhibit rule.",
    remediation="Narrow the inhibit rule, or resolve the alert that inhibits it.",
    failing="Watchdog, which always fires, inhibits every critical alert.",
    harmless="A critical alert inhibits the warning about the same object.",
)
ALERT_NOT_ROUTED = Rule(
    "AlertNotRouted",
    summary="An alert would not reach the receiver that is meant for it, or would reach another.",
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
    harmless="Another receiver has that setting.",
)
CLUSTER_SPLIT = Rule(
    "ClusterSplit",
    summary="An Alertmanager replica is not connected to all its peers.",
    remediation="Read the Alertmanager log, and check that TCP and UDP port 9094 is open between its pods.",
    failing="A NetworkPolicy blocks port 9094 between two replicas.",
    harmless="There is one replica, and it has no peers.",
)


_OF_ALL = frozenset({"severity", "cluster", "prometheus", "prometheus_replica", "env", "environment"})
"""Labels that name neither an alert nor its object."""
_ANYTHING = "Zq7 any_value-0.9"


def configuration(server: Server) -> JsonObject:
    """Return the active configuration, in which Alertmanager redacts secrets."""
    return loaded(part(server.json("/api/v2/status"), "config").get("original", ""))


def alerts(server: Server, labels: Mapping[str, str]) -> list[JsonObject]:
    """Return the alerts with these labels, including suppressed alerts."""
    found: list[JsonObject] = server.json("/api/v2/alerts")
    return [one for one in found if labels.items() <= one["labels"].items()]


def not_firing(prometheus: Server, name: str, labels: Mapping[str, str]) -> Iterator[Finding]:
    """Yield a finding if no alert of this name fires with these labels."""
    if any(one.name == name and labels.items() <= one.labels.items() for one in rules.firing(prometheus)):
        return
    if any(one["name"] == name for group in rules.groups(prometheus) for one in parts(group, "rules")):
        yield Finding.of(NOT_FIRING, Ref("Alert", "", name), f"it does not fire{_for(labels)}")
    else:
        yield _without_rule(name)


def not_active(prometheus: Server, server: Server, name: str, labels: Mapping[str, str]) -> Iterator[Finding]:
    """Yield why an alert that fires is not active in Alertmanager."""
    found = alerts(server, {"alertname": name, **labels})
    # Alertmanager keeps an alert for minutes after it last heard of it.
    known = parts(prometheus.json("/api/v1/alertmanagers"), "data", "activeAlertmanagers")
    if not found or not known:
        sent = ", ".join(one["url"] for one in known) or "no Alertmanager"
        message = f"{name} fires, and does not reach {server.object}; alerts are sent to {sent}"
        yield Finding.of(NOT_SENT, prometheus.object, message)
    for status in (one["status"] for one in found):
        for silence in status.get("silencedBy") or ():
            yield Finding.of(
                SILENCED,
                Ref("Silence", "", silence),
                f"it mutes {name}{_for(labels)}",
                remediation=_expire(silence),
            )
        if status.get("inhibitedBy"):
            yield Finding.of(INHIBITED, Ref("Alert", "", name), "another alert mutes it")


def inactive(prometheus: Server, server: Server, name: str) -> Iterable[Finding]:
    """Return where an alert gets stuck between its rule and Alertmanager."""
    return tuple(not_firing(prometheus, name, {})) or not_active(prometheus, server, name, {})


def unrouted(prometheus: Server, server: Server) -> Iterator[Finding]:
    """Yield a finding for each receiver that gets critical alerts but has no integration."""
    routes, lost = configuration(server), dict[str, set[str]]()
    critical = [one for one in rules.alerting(prometheus) if one.labels.get("severity") == rules.CRITICAL]
    if not critical:
        yield rules.without_critical_rule(prometheus)
    for rule in critical:
        chosen = routing.receivers(routes, rule.labels)
        if not any(one.integrations for one in chosen):
            lost.setdefault(chosen[0].name, set()).add(rule.name)
    for name, names in sorted(lost.items()):
        said = f"the receiver has no integration but gets {len(names)} critical alerts: {', '.join(sorted(names)[:5])}"
        yield Finding.of(ALERT_NOT_ROUTED, Ref("Receiver", "", name), said)


def misrouted(
    prometheus: Server, server: Server, name: str, labels: Mapping[str, str], receiver: str
) -> Iterator[Finding]:
    """Yield why the alert for a pod with these labels would not reach this receiver, or would page someone else."""
    routes, found = configuration(server), rules.alerting(prometheus)
    if not any(one.name == name for one in found):
        yield _without_rule(name)
    advice = f'Make the first route one to {receiver} for namespace =~ "clusterspec-[0-9a-f]{{8}}-.*".'
    # A failing pod also fires the other alerts about pods.
    for rule in (rule for rule in found if rule.name == name or "kube_pod_" in rule.expression):
        possible = routing.possible_receivers(routes, _possible_labels(rule, labels))
        chosen = [candidate for candidate in possible if candidate.integrations]
        others = [candidate for candidate in chosen if candidate.name != receiver]
        if others or (rule.name == name and not chosen):
            names = ", ".join(other.name for other in others) or "nobody"
            unknown = ", ".join(sorted({label for other in others for label in possible[other]}))
            reaches = (
                f"may reach {names}, depending on its label {unknown}" if unknown else f"would reach {names}"
            )
            said = f"{rule.name} of the scenario's pod {reaches}, so no pod was started"
            yield Finding.of(ALERT_NOT_ROUTED, Ref("Receiver", "", receiver), said, remediation=advice)
            return
        if rule.name == name and not chosen[0].resolves:
            said = "the receiver would not be notified when an alert resolves"
            yield Finding.of(RESOLVED_NOT_SENT, Ref("Receiver", "", receiver), said)


def _possible_labels(rule: rules.AlertingRule, of_pod: Mapping[str, str]) -> dict[str, set[str]]:
    """Return the values that are known before the alert fires. It also keeps labels of its series, such as `job`."""
    # An expression may sum over all but the namespace.
    values = {label: {value} if label == "namespace" else {value, ""} for label, value in of_pod.items()}
    for label, value in rule.labels.items():
        if "{{" in value:  # a template
            values.pop(label, None)
        else:
            values.setdefault(label, set()).add(value)
    return values


def silences(server: Server, longest: float) -> Iterator[Finding]:
    """Yield findings for silences that are too broad or last more than `longest` seconds."""
    for one in server.json("/api/v2/silences"):
        if one["status"]["state"] == "expired":
            continue
        matchers, lasts = (
            matchers_of(one),
            unix(one["endsAt"]) - unix(one["startsAt"]),
        )
        name, by = Ref("Silence", "", one["id"]), (f"by {one['createdBy']}: {one['comment']}",)
        said = f"it mutes {', '.join(map(str, matchers))} for {span(lasts)}, until {one['endsAt']}"
        if not any(map(_narrows, matchers)):
            yield Finding.of(
                SILENCED,
                name,
                f"{said}; that names no alert and no object",
                *by,
                remediation=_expire(one["id"]),
            )
        elif lasts > longest:
            yield Finding.of(
                SILENCED, name, f"{said}; the limit is {span(longest)}", *by, remediation=_expire(one["id"])
            )


def not_reloaded(servers: Sequence[Server]) -> Iterator[Finding]:
    """Yield a finding for each replica that rejected its configuration or is missing peers."""
    for server in servers:
        if total(server.metrics().get("alertmanager_config_last_reload_successful")) != 1:
            said = "Alertmanager still runs an earlier configuration and would fail to restart"
            yield Finding.of(CONFIGURATION_REJECTED, server.object, said)
        members = max(len(parts(server.json("/api/v2/status"), "cluster", "peers")), 1)
        if members < len(servers):
            said = f"a replica sees {members} of {len(servers)} cluster members, so notifications are duplicated and silences differ"
            yield Finding.of(CLUSTER_SPLIT, server.object, said)


def matchers_of(silence: JsonObject) -> list[Matcher]:
    """Return the conditions of a silence."""
    return [_matcher(item) for item in silence["matchers"]]


def _matcher(item: JsonObject) -> Matcher:
    equal, regex = item.get("isEqual", True), item.get("isRegex")
    return Matcher(
        item["name"], ("=~" if equal else "!~") if regex else ("=" if equal else "!="), item["value"]
    )


def _narrows(matcher: Matcher) -> bool:
    return matcher.label not in _OF_ALL and not matcher.accepts("") and not matcher.accepts(_ANYTHING)


def _without_rule(name: str) -> Finding:
    advice = "Load the rule, or correct its name in [alerts] of the inventory."
    return Finding.of(NO_RULE, Ref("Alert", "", name), "Prometheus has no such rule", remediation=advice)


def _expire(silence: str) -> str:
    return f"Expire the silence: amtool silence expire {silence}"


def _for(labels: Mapping[str, str]) -> str:
    return "".join(f" for the {key} {value}" for key, value in labels.items())
