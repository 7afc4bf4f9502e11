from clusterspec.check.health.nodes.disruption_budgets import BLOCKS_EVICTION
from tests.apiserver import failures
from tests.apiserver.objects import READY
from tests.unit.check.health.examples import failing, harmless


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
