from datetime import UTC, datetime

from clusterspec.findings.rules import CORDONED
from clusterspec.health import Snapshot
from clusterspec.health.nodes.disruption_budgets import BLOCKS_EVICTION
from clusterspec.health.nodes.drains import BUDGETS_OVERLAP
from clusterspec.health.operators.conversions import CONVERSION_FAILS
from clusterspec.health.operators.deletions import STUCK_TERMINATING
from tests.apiserver import failures
from tests.apiserver.objects import READY
from tests.apiserver.site import ago
from tests.unit.health.examples import failing, harmless

failing(BUDGETS_OVERLAP)(failures.FAILURES["two-budgets"].build)


@harmless(BUDGETS_OVERLAP)
def second_budget_selects_nothing(site):
    site.workload("web", READY)
    for app in ("web", "absent"):
        site.add("PodDisruptionBudget", app, spec={"selector": {"matchLabels": {"app": app}}})


def deleted(seconds, *finalizers):
    return {"deletionTimestamp": ago(seconds), "finalizers": list(finalizers)}


@failing(STUCK_TERMINATING)
def waits_for_a_finalizer(site):
    site.add("Widget", "old", metadata=deleted(600, "example.org/cleanup"))


@harmless(STUCK_TERMINATING)
def just_deleted(site):
    site.add("Widget", "old", metadata=deleted(10, "example.org/cleanup"))


def volume_on_a_node(site, **node):
    failures.node(site, "east", **node)
    failures.volume(site, "east")
    site.item("PersistentVolume")["status"] = {"phase": "Bound"}


@failing(CORDONED)
def only_node_of_a_volume_cordoned(site):
    volume_on_a_node(site, unschedulable=True)


@harmless(CORDONED)
def uncordoned(site):
    volume_on_a_node(site)


def drain(site, allowed):
    failures.node(site, "east", unschedulable=True)
    site.workload("web", READY, nodeName="east")
    status = {
        "disruptionsAllowed": allowed,
        "expectedPods": 1,
        "currentHealthy": 1,
        "desiredHealthy": 1 - allowed,
    }
    site.add("PodDisruptionBudget", "web", status, spec={"selector": {"matchLabels": {"app": "web"}}})


@failing(BLOCKS_EVICTION)
def drain_that_cannot_end(site):
    drain(site, 0)


@harmless(BLOCKS_EVICTION)
def drain_that_can(site):
    drain(site, 1)


def unlisted(why):
    return Snapshot([], datetime.now(UTC), {}, unread={"Widget": why})


@failing(CONVERSION_FAILS)
def webhook_without_endpoints(_site):
    return unlisted("conversion webhook for unknown.example/v1, Kind=Widget failed: no endpoints available")


@harmless(CONVERSION_FAILS)
def kind_forbidden(_site):
    return unlisted('widgets.unknown.example is forbidden: User "guest" cannot list resource "widgets"')
