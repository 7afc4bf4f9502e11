from clusterspec.check.health.nodes.drains import BUDGETS_OVERLAP
from clusterspec.core.findings.rules import CORDONED
from tests.apiserver import failures
from tests.apiserver.objects import READY
from tests.unit.check.health.examples import failing, harmless

failing(BUDGETS_OVERLAP)(failures.FAILURES["two-budgets"].build)


@harmless(BUDGETS_OVERLAP)
def second_budget_selects_nothing(site):
    site.workload("web", READY)
    for app in ("web", "absent"):
        site.add("PodDisruptionBudget", app, spec={"selector": {"matchLabels": {"app": app}}})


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
