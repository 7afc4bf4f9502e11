from clusterspec.check.health.workloads.next_pods import NO_CONTROLLER
from tests.apiserver.objects import READY
from tests.unit.check.health.examples import failing, harmless


@failing(NO_CONTROLLER)
def pod_by_hand(site, labels=None):
    spec = {"nodeName": "a", "containers": [{"name": "app", "image": "app"}]}
    site.add("Pod", "alone", READY, {"labels": labels or {}}, spec=spec)


@harmless(NO_CONTROLLER)
def runner_of_tofu(site):
    pod_by_hand(
        site, {"app.kubernetes.io/name": "tf-runner", "infra.contrib.fluxcd.io/terraform": "flux-system"}
    )
