from clusterspec.check.health.gitops.ownership_conflicts import APPLIED_TWICE
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless


def in_two_inventories(site, generation):
    writes = [{"manager": "kustomize-controller", "time": ago(30), "fieldsV1": {"f:spec": {}}}]
    site.add("Widget", "one", metadata={"generation": generation, "managedFields": writes})
    for name in ("apps", "shop"):
        status = {"inventory": {"entries": [{"id": "shop_one_unknown.example_Widget"}]}}
        site.add("Kustomization", name, status, spec={"interval": "10m"})


@failing(APPLIED_TWICE)
def manifests_differ(site):
    in_two_inventories(site, generation=17)


@harmless(APPLIED_TWICE)
def manifests_are_equal(site):
    in_two_inventories(site, generation=1)
