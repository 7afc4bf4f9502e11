"""Objects for the examples and tests of several subjects."""

from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.check.health.settings.expectations import Expectations
from tests.apiserver.objects import READY, condition
from tests.apiserver.site import ago

RBAC = "rbac.authorization.k8s.io/v1"


def of_cluster(site, version, kind, name, **body):
    site.items.append({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **body})
    return site.items[-1]


def node(site, name="a", *conditions, ready="True", pods="110", **spec):
    status = {
        "allocatable": {"cpu": "4", "memory": "4Gi", "pods": pods},
        "conditions": [condition("Ready", ready), *conditions],
    }
    return site.add("Node", name, status, {"labels": {"host": name}}, spec=spec)


def placed(site, nodes, name="web", kind="Deployment", pod=READY, **more):
    """A workload with a pod on each of these nodes; returns it."""
    site.workload(name, *[pod] * len(nodes), **more)
    workload, *pods = site.items[-len(nodes) - 1 :]
    workload["kind"] = kind
    workload["status"]["updatedReplicas"] = len(nodes)
    for item, home in zip(pods, nodes, strict=True):
        item["spec"] = {**item["spec"], "nodeName": home}
        item["metadata"].update(site.owned(kind, name))
    return workload


def asks(memory):
    return {"resources": {"requests": {"memory": memory}}}


def expecting(site, **expectations):
    return health.snapshot_from_objects(site.items, taken=datetime.now(UTC)).with_expectations(
        Expectations(**expectations)
    )


def deleted(seconds, *finalizers):
    return {"deletionTimestamp": ago(seconds), "finalizers": list(finalizers)}
