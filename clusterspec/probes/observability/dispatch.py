"""Simulate whether each rule's alerts would be sent, now and at every minute of the coming week.

The labels go through Prometheus relabelling, then Alertmanager's inhibit rules, silences, routes and time intervals.
Nothing is sent.

The `metrics` parameter is an HTTP client for Prometheus, and the `alerts` parameter is one for Alertmanager.
"""

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from typing import NamedTuple

from clusterspec.core.durations import extract_seconds
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.text import pluralize
from clusterspec.probes.observability import alertmanager, prometheus, promql, relabelling, routing, rules
from clusterspec.probes.observability.alertmanager import ALERT_NOT_ROUTED, INHIBITED, SILENCED
from clusterspec.probes.observability.intervals import WEEK_MINUTES, Week
from clusterspec.probes.observability.relabelling import Dropped
from clusterspec.probes.observability.servers import TEST_NAMESPACE_PATTERN, Failed, Server, parse_unix_time

ALERT_DROPPED = Rule(
    "AlertDropped",
    summary="Prometheus' relabelling drops critical alerts before they reach Alertmanager.",
    remediation="Narrow or remove the relabelling step.",
    failing="A step of `alert_relabel_configs` drops all alerts from a database's namespace.",
    harmless="A relabelling step drops only the label `prometheus_replica`.",
)
MUTED = Rule(
    "Muted",
    summary="An Alertmanager time interval mutes critical alerts for part of the week, or warnings for the whole week.",
    remediation="Give the alerts a route without a time interval.",
    failing="The only route of critical alerts is muted at night.",
    harmless="Warnings are muted at night.",
)
DELAYED = Rule(
    "Delayed",
    summary="Every route of a critical alert delays the notification by more than an hour.",
    remediation="Shorten the route's group_wait.",
    failing="The route has `group_wait: 12h`.",
    harmless="The route has `repeat_interval: 12h`.",
)


type Labels = Mapping[str, str]
_LONGEST_WAIT_SECONDS = 3600
_MAX_EXAMPLES, _MAX_LISTED = 200, 5


@dataclass(frozen=True, slots=True)
class Obstacle:
    """A reason why an alert is not sent.

    Attributes:
        object: The object that blocks the alert, such as a silence or a receiver.
        rule: The clusterspec rule under which the obstacle is reported.
        does: A message that describes the effect, with an {alerts} placeholder.
        minutes: The minutes of the coming week in which the obstacle applies.
        chosen: Whether the obstacle deliberately targets this alert by name.

    """

    object: Ref
    rule: Rule
    does: str
    remediation: str
    minutes: frozenset[int] = WEEK_MINUTES
    chosen: bool = False


class _FindingKey(NamedTuple):
    """The alerts that share this key are reported in one finding."""

    obstacle: Obstacle
    is_warning: bool


def find_unsent_critical(metrics: Server, alerts: Server, now: float) -> Iterator[Finding]:
    """Yield findings for obstacles that keep critical alerts from every receiver at some time of the week.

    The finding is only a warning if the rule's alerts about other objects are sent, or if a silence names the alert.
    """
    if not (critical := rules.list_by_severity(metrics, rules.CRITICAL)):
        yield rules.report_no_critical_rule(metrics)
    pipeline = _Pipeline.load(metrics, alerts, now)
    blocked_alerts: dict[_FindingKey, set[str]] = {}
    for rule in critical:
        # One list for each alert that the rule could fire. An empty list means that this alert would be sent.
        obstacle_lists = [pipeline.find_obstacles(labels) for labels in pipeline.predict_labels(rule)]
        for obstacle in set(chain.from_iterable(obstacle_lists)):
            key = _FindingKey(obstacle, is_warning=obstacle.chosen or not all(obstacle_lists))
            blocked_alerts.setdefault(key, set()).add(rule.name)
    yield from _build_findings(blocked_alerts, "critical", pipeline.week)


def find_muted_warnings(metrics: Server, alerts: Server, now: float) -> Iterator[Finding]:
    """Yield findings for warnings that have a working receiver but are muted all week.

    Dropping, silencing or not routing a warning is legitimate, as is muting it at night.
    """
    pipeline = _Pipeline.load(metrics, alerts, now)
    blocked_alerts: dict[_FindingKey, set[str]] = {}
    for rule in rules.list_by_severity(metrics, rules.WARNING):
        obstacle_lists = [
            pipeline.find_permanent_obstacles(labels) for labels in pipeline.predict_labels(rule)
        ]
        if all(obstacle_lists):
            for obstacle in set(chain.from_iterable(obstacle_lists)):
                blocked_alerts.setdefault(_FindingKey(obstacle, is_warning=False), set()).add(rule.name)
    yield from _build_findings(blocked_alerts, "warning", pipeline.week)


def _build_findings(
    blocked_alerts: Mapping[_FindingKey, set[str]], severity: str, week: Week
) -> list[Finding]:
    findings = list[Finding]()
    for (obstacle, is_warning), names in blocked_alerts.items():
        some = "some of " if is_warning and not obstacle.chosen else ""
        alerts = some + pluralize(len(names), f"{severity} alert")
        when = f" {week.text(obstacle.minutes)}" if obstacle.rule in {MUTED, SILENCED} else ""
        message = (
            f"{obstacle.does.replace('{alerts}', alerts)}{when}: {', '.join(sorted(names)[:_MAX_LISTED])}"
        )
        level = "warning" if is_warning else "problem"
        findings.append(
            Finding.of(obstacle.rule, obstacle.object, message, remediation=obstacle.remediation, level=level)
        )
    return sort_findings(findings)


@dataclass(frozen=True, slots=True)
class _Pipeline:
    """A model of the path that an alert takes from Prometheus through Alertmanager to a receiver.

    `relabellings` has the alert relabelling steps for each group of Alertmanagers, and `firing` the labels of the
    alerts that are now in Alertmanager.
    """

    metrics: Server
    week: Week
    relabellings: Sequence[Sequence[JsonObject]]
    configuration: JsonObject
    minutes_by_interval: Mapping[str, frozenset[int]]
    silences: Sequence[JsonObject]
    firing: Sequence[Labels]
    always_firing_names: frozenset[str]

    @classmethod
    def load(cls, metrics: Server, alerts: Server, now: float) -> _Pipeline:
        alerting, week = get_mapping(prometheus.get_config(metrics), "alerting"), Week(now)
        common, configuration = get_list(alerting, "alert_relabel_configs"), alertmanager.get_config(alerts)
        groups = get_list(alerting, "alertmanagers") or [{}]
        return cls(
            metrics,
            week,
            [[*common, *get_list(group, "alert_relabel_configs")] for group in groups],
            configuration,
            week.named(configuration),
            [
                silence
                for silence in alerts.json("/api/v2/silences")
                if silence["status"]["state"] != "expired"
            ],
            [alert["labels"] for alert in alertmanager.list_alerts(alerts, {})],
            frozenset(
                rule.name for rule in rules.list_alerting_rules(metrics) if rules.is_constant(rule.expression)
            ),
        )

    def predict_labels(self, rule: rules.AlertingRule) -> list[Labels]:
        """Return the labels of each alert that the rule would fire if all its current series crossed the threshold.

        An alert has the rule's labels and inherits the others from its series, which also overrides external labels.
        Only labels that routes, silences, inhibit rules or relabelling read are queried, such as `namespace`.
        """
        inherited = sorted(self._list_relevant_labels() - (rule.labels.keys() - rule.external))
        label_sets = list[Labels]()
        if inherited:
            expression = (
                f"count by ({', '.join(inherited)}) (\n{promql.without_thresholds(rule.expression)}\n)"
            )
            # Without its threshold, a join may match two series and fail. Only the rule's own labels are then used.
            with contextlib.suppress(Failed):
                label_sets = [sample.labels for sample in prometheus.query(self.metrics, expression)]
        label_sets = [
            labels
            for labels in label_sets
            if not TEST_NAMESPACE_PATTERN.fullmatch(labels.get("namespace", ""))
        ]
        return [
            {**rule.labels, **{name: labels[name] for name in inherited if name in labels}}
            for labels in label_sets[:_MAX_EXAMPLES] or [dict[str, str]()]
        ]

    def _list_relevant_labels(self) -> set[str]:
        inhibitions = [
            inhibition
            for inhibition in get_list(self.configuration, "inhibit_rules")
            if self._list_inhibiting_alerts(inhibition)
        ]
        labels = set(routing.list_matched_labels(get_mapping(self.configuration, "route")))
        for silence in self.silences:
            labels.update(matcher.label for matcher in alertmanager.matchers_of(silence))
        for inhibition in inhibitions:
            labels.update(matcher.label for matcher in routing.parse_matchers(inhibition, "target_"))
            labels.update(inhibition.get("equal") or ())
        return labels.union(*map(relabelling.list_source_labels, self.relabellings))

    def find_obstacles(self, labels: Labels) -> list[Obstacle]:
        """Return the obstacles that block an alert from all its receivers for at least a minute."""
        relabelled = self._relabel(labels)
        if isinstance(relabelled, Dropped):
            description = f"{relabelled} of its alert_relabel_configs drops {{alerts}}"
            return [Obstacle(self.metrics.object, ALERT_DROPPED, description, ALERT_DROPPED.remediation)]
        return [
            *self._find_inhibitions(relabelled),
            *self._find_silences(relabelled),
            *self._find_route_obstacles(relabelled),
        ]

    def find_permanent_obstacles(self, labels: Labels) -> list[Obstacle]:
        """Return the obstacles that permanently mute an alert that has a working receiver."""
        relabelled = self._relabel(labels)
        if isinstance(relabelled, Dropped) or not self._list_working_routes(relabelled):
            return []
        inhibitions = self._find_inhibitions(relabelled)
        permanent = [obstacle for obstacle in inhibitions if obstacle.object.name in self.always_firing_names]
        muting = (obstacle for obstacle in self._find_route_obstacles(relabelled) if obstacle.rule is MUTED)
        return permanent + [obstacle for obstacle in muting if obstacle.minutes == WEEK_MINUTES]

    def _relabel(self, labels: Labels) -> Labels | Dropped:
        results = [relabelling.relabel(labels, steps) for steps in self.relabellings]
        return next((result for result in results if not isinstance(result, Dropped)), results[0])

    def _list_inhibiting_alerts(self, inhibition: JsonObject) -> list[Labels]:
        """Return an inhibit rule's firing source alerts, except critical ones, which page someone anyway."""
        return [
            alert
            for alert in self.firing
            if routing.matches_all(routing.parse_matchers(inhibition, "source_"), alert)
            and (
                alert.get("severity") != rules.CRITICAL or alert.get("alertname") in self.always_firing_names
            )
        ]

    def _find_inhibitions(self, labels: Labels) -> Iterator[Obstacle]:
        for inhibition in get_list(self.configuration, "inhibit_rules"):
            source = list(routing.parse_matchers(inhibition, "source_"))
            target = list(routing.parse_matchers(inhibition, "target_"))
            if not routing.matches_all(target, labels):
                continue
            for alert in self._list_inhibiting_alerts(inhibition):
                # Two alerts that both match both sides do not inhibit each other.
                mutual = routing.matches_all(source, labels) and routing.matches_all(target, alert)
                equal = all(alert.get(name) == labels.get(name) for name in inhibition.get("equal") or ())
                if equal and not mutual:
                    description = (
                        f"the alert fires, so the inhibit rule for {', '.join(map(str, target))} mutes "
                        f"{{alerts}}"
                    )
                    ref = Ref("Alert", "", str(alert.get("alertname")))
                    yield Obstacle(ref, INHIBITED, description, "Narrow that inhibit rule.")

    def _find_silences(self, labels: Labels) -> Iterator[Obstacle]:
        for silence in self.silences:
            matchers = alertmanager.matchers_of(silence)
            if not routing.matches_all(matchers, labels):
                continue
            start, end = parse_unix_time(silence["startsAt"]), parse_unix_time(silence["endsAt"])
            if minutes := self.week.between(start, end):
                yield Obstacle(
                    Ref("Silence", "", silence["id"]),
                    SILENCED,
                    f"the silence for {', '.join(map(str, matchers))} mutes {{alerts}}",
                    f"Expire the silence: amtool silence expire {silence['id']}",
                    minutes,
                    chosen=any(
                        matcher.label == "alertname" and labels["alertname"] in matcher.value.split("|")
                        for matcher in matchers
                    ),
                )

    def _list_working_routes(self, labels: Labels) -> list[routing.Route]:
        return [
            route
            for route in routing.resolve_routes(self.configuration, labels)
            if route.receiver.integrations
        ]

    def _find_route_obstacles(self, labels: Labels) -> Iterator[Obstacle]:
        if not (working_routes := self._list_working_routes(labels)):
            receiver = Ref("Receiver", "", routing.resolve_receivers(self.configuration, labels)[0].name)
            description = "the receiver has no integration but gets {alerts}"
            yield Obstacle(receiver, ALERT_NOT_ROUTED, description, ALERT_NOT_ROUTED.remediation)
            return
        route = working_routes[0]
        receiver = Ref("Receiver", "", route.receiver.name)
        if minutes := WEEK_MINUTES.intersection(*map(self._get_muted_minutes, working_routes)):
            names = (
                *(f"the mute interval {name}" for name in route.muted),
                *(f"the active interval {name}" for name in route.active),
            )
            description = f"because of {' and '.join(names)}, the receiver's route mutes {{alerts}}"
            yield Obstacle(receiver, MUTED, description, MUTED.remediation, minutes)
        elif all(extract_seconds(working.wait) > _LONGEST_WAIT_SECONDS for working in working_routes):
            description = f"the receiver's route waits {route.wait} before it sends {{alerts}}"
            yield Obstacle(receiver, DELAYED, description, DELAYED.remediation)

    def _get_muted_minutes(self, route: routing.Route) -> frozenset[int]:
        inactive = WEEK_MINUTES.difference(*(self.minutes_by_interval[name] for name in route.active))
        muted = frozenset[int]().union(*(self.minutes_by_interval[name] for name in route.muted))
        return inactive | muted if route.active else muted
