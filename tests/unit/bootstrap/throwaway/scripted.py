"""A scripted cluster with a simulated clock, and builders of objects with the statuses that their controllers write."""

import contextlib
import json
from datetime import UTC, datetime
from email.utils import formatdate
from types import SimpleNamespace

from clusterspec.bootstrap.throwaway.verdicts import watching
from clusterspec.core.findings.ref import Ref

QUIET = 45.0
START = 1000.0
"""The clock at the start of a script. The cluster's own clock is `EPOCH` ahead of the script's seconds."""
EPOCH = 1_800_000_000
ROOT = Ref("Kustomization", "flux-system", "root")
KINDS = {
    "kustomize.toolkit.fluxcd.io": ["kustomizations"],
    "helm.toolkit.fluxcd.io": ["helmreleases"],
    "source.toolkit.fluxcd.io": ["ocirepositories"],
    "argoproj.io": ["applications", "applicationsets"],
    "external-secrets.io": ["externalsecrets", "clustersecretstores"],
    "gateway.networking.k8s.io": ["gateways", "gatewayclasses", "httproutes"],
    "cert-manager.io": ["certificates"],
    "home.example": ["widgets"],
}
RUNNING, BACK_OFF = {"running": {}}, {"waiting": {"reason": "CrashLoopBackOff"}}
CREATING = {"waiting": {"reason": "ContainerCreating"}}


class Cluster:
    """An API and a clock. `script(seconds)` returns the objects by plural, the `log` or `logs` by pod, and `cpu`."""

    burst = contextlib.nullcontext()
    vantage = SimpleNamespace(name="the workstation")

    def __init__(self, script, kinds=KINDS):
        self.script, self.kinds, self.seconds = script, kinds, 0.0
        self.patches, self.reads = [], {}

    def now(self):
        return START + self.seconds

    def sleep(self, seconds):
        self.seconds += seconds
        assert self.seconds < 4000, "the wait does not end"

    def list(self, what, path, **options):
        self.reads[" ".join((path, *(f"{key}={value}" for key, value in options.items())))] = what
        plural = "warnings" if options.get("fieldSelector") == "type=Warning" else path.rpartition("/")[2]
        if plural == "customresourcedefinitions":
            names = (f"{name}.{group}" for group in self.kinds for name in self.kinds[group])
            return [{"metadata": {"name": name}} for name in names]
        return self.script(self.seconds).get(plural, [])

    def get(self, what, path, **_):
        if "/stats/" in path:
            self.reads[path] = what
            return self.script(self.seconds).get("cpu")
        groups = [{"name": name, "preferredVersion": {"groupVersion": f"{name}/v1"}} for name in self.kinds]
        plurals = self.kinds.get(f"{path}//".split("/")[2], ())
        return {"groups": groups, "resources": [{"name": name, "verbs": ["list"]} for name in plurals]}

    def request(self, method, path, body=None, **options):
        text = json.dumps({"kind": "APIGroupDiscoveryList"})
        if method == "PATCH":
            self.patches.append((self.seconds, path, body))
        elif "/log?" in path:
            assert (method, options["extra"]) == ("GET", {"Accept": "*/*"})
            self.reads[path], objects = options["what"], self.script(self.seconds)
            text = objects.get("logs", {}).get(path.split("/")[6], objects.get("log", ""))
        headers = {"Date": formatdate(EPOCH + self.seconds, usegmt=True)}
        return SimpleNamespace(status=200, data=text.encode(), headers=headers)


def wait(script, deadline=3600, required=(ROOT,), uptime=None, **hooks):
    """Return the result of a wait, and the cluster."""
    cluster = Cluster(script)
    watcher = watching.Watcher(cluster, QUIET, START + deadline, lambda _: None, cluster, **hooks)
    return watcher.wait(required, uptime), cluster


def join(*parts):
    """Merge the results of several scripts, and add a ready root."""
    merged = {"kustomizations": [kustomization("root")]}
    for key, value in (entry for part in parts for entry in part.items()):
        merged[key] = merged.get(key, []) + value if isinstance(value, list) else value
    return merged


def stamp(seconds):
    return datetime.fromtimestamp(EPOCH + seconds, UTC).isoformat()


def build(kind, name, *conditions, api="home.example/v1", spec=None, owner="", **status):
    """Return an object. Each condition has a type, a status, a reason and a message. `owner` has applied it."""
    namespace, _, name = name.rpartition("/")
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    if owner:
        parent = Ref.read(owner)
        prefix = {"Kustomization": "kustomize", "HelmRelease": "helm"}[parent.kind]
        metadata["labels"] = {
            f"{prefix}.toolkit.fluxcd.io/name": parent.name,
            f"{prefix}.toolkit.fluxcd.io/namespace": parent.namespace,
        }
    if conditions:
        status["conditions"] = [
            dict(zip(("type", "status", "reason", "message"), entry, strict=False)) for entry in conditions
        ]
    return {"apiVersion": api, "kind": kind, "metadata": metadata, "spec": spec or {}, "status": status}


def kustomization(name, ready="True", reason="Succeeded", message="", *, owner="", **spec):
    api, condition = "kustomize.toolkit.fluxcd.io/v1", ("Ready", ready, reason, message)
    return build("Kustomization", f"flux-system/{name}", condition, api=api, spec=spec, owner=owner)


def dependent(name, *others, **fields):
    """Return a Kustomization that waits for its dependencies."""
    message, entries = f"dependency '{others[0]}' is not ready", [{"name": other} for other in others]
    return kustomization(name, "False", "DependencyNotReady", message, dependsOn=entries, **fields)


def checking(name, **fields):
    """Return a Kustomization that runs its health checks."""
    return kustomization(name, "Unknown", "Progressing", "Running health checks", **fields)


def pod(state, *, name="web", number=1, kind="Deployment", ready=False, restarts=0, last=None, **fields):
    """Return a pod with one container. `fields` has its `phase`, its `pod_spec`, `is_init`, and the container's."""
    phase, spec, is_init = (
        fields.pop("phase", "Running"),
        fields.pop("pod_spec", {}),
        fields.pop("is_init", False),
    )
    status = {"name": "app", "state": state, "ready": ready, "restartCount": restarts}
    status |= {"lastState": last} if last else {}
    owner = (
        {"kind": "ReplicaSet", "name": f"{name}-5d8f"}
        if kind == "Deployment"
        else {"kind": kind, "name": name}
    )
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "namespace": "shop",
            "name": f"{name}-{number}",
            "uid": f"{name}-{number}",
            "labels": {"app": name, "pod-template-hash": "5d8f"},
            "ownerReferences": [owner | {"controller": True}] if kind else [],
        },
        "spec": {
            "nodeName": "node",
            "initContainers" if is_init else "containers": [{"name": "app", **fields}],
            **({"restartPolicy": "Never"} if kind == "Job" else {}),
            **spec,
        },
        "status": {
            "phase": phase,
            "conditions": [{"type": "Ready", "status": str(ready)}],
            "initContainerStatuses" if is_init else "containerStatuses": [status],
        },
    }


def workload(state, *, name="web", ready=False, spec=None, owner="", **fields):
    """Return a Deployment whose only container is in this state."""
    counts = {"replicas": 1, "readyReplicas": int(ready), "updatedReplicas": 1}
    deployment = build("Deployment", f"shop/{name}", api="apps/v1", spec=spec, owner=owner, **counts)
    return {"deployments": [deployment], "pods": [pod(state, name=name, ready=ready, **fields)]}


def running(since):
    return {"running": {"startedAt": stamp(since)}}


def exited(start, end, code=1):
    reason = "Error" if code else "Completed"
    return {
        "terminated": {
            "exitCode": code,
            "reason": reason,
            "startedAt": stamp(start),
            "finishedAt": stamp(end),
        }
    }


def crashing(seconds, lifetime=0, recovers=lambda _: False, *, code=1, **fields):
    """Return a Deployment without probes that exits after `lifetime` seconds, unless `recovers(start)` is true.

    The restarts follow the kubelet's back-off.
    """
    start, restarts, last = 0, 0, None
    while not recovers(start) and seconds >= start + lifetime:
        last, pause = exited(start, start + lifetime, code), min(5 * 2**restarts, 300) if restarts else 1
        if seconds < start + lifetime + pause:
            return workload(BACK_OFF, restarts=restarts, last=last, **fields)
        start, restarts = start + lifetime + pause, restarts + 1
    return workload(running(start), ready=True, restarts=restarts, last=last, **fields)


def service(name, namespace="shop", **spec):
    return build("Service", f"{namespace}/{name}", api="v1", spec={"selector": {"app": name}, **spec})


def warning(uid, reason, **fields):
    return {"reason": reason, "involvedObject": {"uid": uid}, **fields}
