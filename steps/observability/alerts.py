"""Steps that check that Prometheus alerts fire, are routed and reach their receivers."""

import math
import time

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.shared.monitoring import (
    CONFIG_CHECK_TIMEOUTS,
    AwaitNoFindings,
    Monitoring,
    RequirePrerequisite,
)
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.subjects import first_name_ref
from clusterspec.journeys.wiring import Scratch, StopAsUnsupported, Wait
from clusterspec.probes import deadlines, kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.observability import alertmanager, dispatch, flows, notifications, rules
from clusterspec.probes.observability.deliveries import Followed, inbox
from clusterspec.probes.observability.history import HistoryCache
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.observability import WATCHDOG

scenarios("observability/alerts.feature")

POD = "failing"


@given("alerts about the scenario's pods reach the test receiver and nobody else", target_fixture="alert")
def own_route(eventually: Wait, monitoring: Monitoring, scratch: Scratch, workstation: Vantage) -> Followed:
    alert = _build_test_alert(monitoring, scratch.namespace, workstation)
    # Ignore [[accepted]] here: a misrouted test alert would page a real person.
    AwaitNoFindings(eventually)(
        lambda: alert.misrouted({"pod": POD, "container": POD}),
        f"alert {alert.name} is routed only to receiver {alert.receiver}",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )
    return alert


def _build_test_alert(monitoring: Monitoring, namespace: str, workstation: Vantage) -> Followed:
    settings = monitoring.inventory.alerts
    return Followed(
        monitoring.metrics,
        monitoring.alerts.servers,
        settings.failing_pod,
        {"namespace": namespace},
        str(settings.test_receiver),
        inbox(workstation, settings.inbox) if settings.inbox else None,
    )


@when("a pod crashes repeatedly")
def pod_fails(scratch: Scratch, pod_image: str, api: Api, eventually: Wait, timeouts: TimeoutsByName) -> None:
    scratch.apply("failing.yaml", name=POD, image=pod_image, seconds=_compute_lifetime(timeouts))
    with blaming(TEST_POD_NOT_READY, Ref("Pod", scratch.namespace, POD)):
        eventually(
            lambda: kubernetes.pods(api, scratch.namespace),
            lambda pods: any(pod.phase == "Running" for pod in pods),
            expected=f"the pod {POD} has started",
            timeouts="pod_ready",
        )


def _compute_lifetime(timeouts: TimeoutsByName) -> int:
    """Return the pod's maximum lifetime in seconds: enough for it to start and its alert to fire and be delivered."""
    waits = (timeouts[name] for name in ("pod_ready", "alert", "alert"))
    return math.ceil(sum(deadlines.compute_cap(wait.within) + wait.hold for wait in waits))


@then("its alert fires")
def alert_fires(settles: AwaitNoFindings, alert: Followed) -> None:
    settles(alert.not_firing, f"{alert.name} fires", timeouts="alert")


@when("the pod is deleted")
def pod_is_deleted(scratch: Scratch) -> None:
    scratch.delete("pod", POD)


@then("its alert stops firing")
def alert_ends(settles: AwaitNoFindings, alert: Followed) -> None:
    settles(alert.still_firing, f"{alert.name} stops firing", timeouts="alert")


@then(parsers.re("the receiver is notified that the alert is (?P<state>firing|resolved)"))
def receiver_is_told(settles: AwaitNoFindings, alert: Followed, state: str) -> None:
    settles(
        lambda: alert.undelivered(state), f"{alert.receiver} has received the {state} alert", timeouts="alert"
    )


@then("the always-firing Watchdog alert is active in Alertmanager")
def watchdog_is_active(
    settles: AwaitNoFindings, monitoring: Monitoring, inventory: Inventory, requires: RequirePrerequisite
) -> None:
    name = inventory.alerts.watchdog
    requires(
        lambda: any(rule.name == name for rule in rules.list_alerting_rules(monitoring.metrics())),
        f"Prometheus has no rule {name}",
        promised=name != WATCHDOG,
    )
    settles(
        lambda: alertmanager.check_alert_path(monitoring.metrics(), monitoring.alerts(), name),
        f"{name} is active",
    )


@then("an alert with the labels of each critical rule would be sent now, and at every hour of the week")
def alerts_are_routed(
    settles: AwaitNoFindings, monitoring: Monitoring, requires: RequirePrerequisite
) -> None:
    _require_rules(requires, monitoring, rules.CRITICAL)
    settles(
        lambda: dispatch.find_unsent_critical(monitoring.metrics(), monitoring.alerts(), time.time()),
        "every critical alert would be sent at every hour of the week",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


def _require_rules(requires: RequirePrerequisite, monitoring: Monitoring, severity: str) -> None:
    requires(
        lambda: rules.list_by_severity(monitoring.metrics(), severity),
        f"no alerting rule has the severity {severity}",
    )


@then("every warning alert that is routed to a receiver would be sent at some hour of the week")
def warnings_are_sent(
    settles: AwaitNoFindings, monitoring: Monitoring, requires: RequirePrerequisite
) -> None:
    _require_rules(requires, monitoring, rules.WARNING)
    settles(
        lambda: dispatch.find_muted_warnings(monitoring.metrics(), monitoring.alerts(), time.time()),
        "no warning alert is muted for the whole week",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


@then("the latest notifications of every Alertmanager integration were delivered")
def notifications_are_delivered(
    settles: AwaitNoFindings, monitoring: Monitoring, unsupported: StopAsUnsupported
) -> None:
    settles(
        lambda: notifications.find_failing_integrations(
            _require_notification_metrics(monitoring, unsupported),
            _get_alertmanager_ref(monitoring),
            time.time(),
        ),
        "no notification fails",
    )


@then(
    "no integration that sent notifications all week has stopped, and none sends at five times its earlier rate"
)
def notifications_are_steady(
    settles: AwaitNoFindings,
    monitoring: Monitoring,
    past: HistoryCache,
    unsupported: StopAsUnsupported,
    requires: RequirePrerequisite,
) -> None:
    settles(
        lambda: flows.check_notifications(
            _require_notification_metrics(monitoring, unsupported),
            _get_alertmanager_ref(monitoring),
            past,
            time.time(),
        ),
        "notifications are sent at their usual rate",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )
    requires(past.has_baseline, "there are too few earlier readings to determine the usual notification rate")


def _require_notification_metrics(monitoring: Monitoring, unsupported: StopAsUnsupported) -> Server:
    if not notifications.is_counted(server := monitoring.metrics()):
        unsupported("Prometheus has no Alertmanager notification metrics")
    if not notifications.has_sent_any(server):
        unsupported("Alertmanager has not tried to send any notification")
    return server


def _get_alertmanager_ref(monitoring: Monitoring) -> Ref:
    return first_name_ref("Service", [monitoring.alerts.service])


@then("there are critical alerting rules, and none of them fires")
def nothing_is_critical(
    settles: AwaitNoFindings, monitoring: Monitoring, requires: RequirePrerequisite
) -> None:
    _require_rules(requires, monitoring, rules.CRITICAL)
    settles(lambda: rules.check_critical_alerts(monitoring.metrics()), "no critical alert fires")


@then("every silence names an alert or an object, and ends in time")
def silences_are_narrow(settles: AwaitNoFindings, monitoring: Monitoring, inventory: Inventory) -> None:
    settles(
        lambda: alertmanager.check_silences(monitoring.alerts(), inventory.alerts.longest_silence),
        "no Alertmanager silence is too broad or lasts too long",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


@then("the last reload of every Alertmanager succeeded, and each replica sees all its peers")
def alertmanager_has_reloaded(settles: AwaitNoFindings, monitoring: Monitoring) -> None:
    settles(
        lambda: alertmanager.check_replicas(monitoring.alerts.servers()),
        "no reload has failed",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )
