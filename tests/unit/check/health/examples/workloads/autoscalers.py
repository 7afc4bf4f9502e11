from clusterspec.check.health.workloads.autoscalers import AUTOSCALER_AT_MAXIMUM
from tests.apiserver.objects import READY
from tests.apiserver.site import said
from tests.unit.check.health.examples import failing, harmless


def limited(site, reason, percent, minimum=1):
    site.workload("web", READY, READY, READY)
    metric = {"type": "Resource", "resource": {"name": "cpu", "current": {"averageUtilization": percent}}}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    site.add(
        "HorizontalPodAutoscaler",
        "web",
        {**said("ScalingLimited", "True", reason), "currentMetrics": [metric]},
        spec={"minReplicas": minimum, "maxReplicas": 3, "scaleTargetRef": target},
    )


@failing(AUTOSCALER_AT_MAXIMUM)
def twice_the_request(site):
    limited(site, "TooManyReplicas", 200)


@harmless(AUTOSCALER_AT_MAXIMUM)
def held_by_its_minimum(site):
    limited(site, "TooFewReplicas", 2, minimum=3)


@harmless(AUTOSCALER_AT_MAXIMUM)
def pinned_within_its_request(site):
    limited(site, "TooManyReplicas", 90, minimum=3)
