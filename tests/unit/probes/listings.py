"""Objects of a made-up cluster."""

from base64 import b64encode
from datetime import UTC, datetime
from types import SimpleNamespace

from clusterspec.check import health
from clusterspec.core.kube.objects import ALL_NAMESPACES
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.snapshots import _PATHS

APP = {"app": "wiki"}


def api_of(*objects):
    def listed(_what, path, **_selectors):
        return [each for each in objects if _PATHS[each["kind"]] == path]

    return SimpleNamespace(list=listed, vantage=SimpleNamespace(name="here"))


def objects_of(*objects, kinds=_PATHS):
    return snapshots.take_snapshot(api_of(*objects), *kinds)


def snapshot_of(*objects):
    items = [*objects_of(*objects).objects.values()]
    return health.snapshot_from_objects(
        items, taken=datetime.now(UTC), complete=dict.fromkeys(_PATHS, (ALL_NAMESPACES,))
    )


def item(kind, name, namespace="shop", metadata=(), **more):
    return {"kind": kind, "metadata": {"name": name, "namespace": namespace, **dict(metadata)}, **more}


def secret(name, metadata=(), namespace="shop", **values):
    data = {
        key: b64encode(each if isinstance(each, bytes) else each.encode()).decode()
        for key, each in values.items()
    }
    return item("Secret", name, namespace, metadata, data=data)


def node(name, labels=(), memory="4Gi", images=(), **spec):
    status = {"allocatable": {"memory": memory, "cpu": "2", "pods": "10"}, "images": [{"names": [*images]}]}
    return item("Node", name, "", {"labels": {"host": name, **dict(labels)}}, spec=spec, status=status)


def workload(on=("a",), container=(), kind="Deployment", own=(), name="wiki", **pod):
    """A workload, and its pods on these nodes."""
    labels = {"app": name}
    spec = {"containers": [{"name": "web", "image": "wiki:1", **dict(container)}], **pod}
    template = {"metadata": {"labels": labels}, "spec": spec}
    made = item(
        kind,
        name,
        spec={"replicas": len(on), "selector": {"matchLabels": labels}, "template": template, **dict(own)},
    )
    owner = (
        {"kind": "ReplicaSet", "name": f"{name}-5d9c7b"}
        if kind == "Deployment"
        else {"kind": kind, "name": name}
    )
    about = {"labels": labels, "ownerReferences": [owner]}
    running = {
        "name": "web",
        "containerID": "containerd://c0ffee",
        "state": {"running": {"startedAt": "2026-01-02T00:00:00Z"}},
    }
    status = {"phase": "Running", "podIP": "192.0.2.9", "containerStatuses": [running]}
    pods = [
        item("Pod", f"{name}-{number}", "shop", about, spec={**spec, "nodeName": each}, status=status)
        for number, each in enumerate(on)
    ]
    return [made, *pods]


def named(findings):
    return [f"{each.object}: {each.reason}" for each in findings]
