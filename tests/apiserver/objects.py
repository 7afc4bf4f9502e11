"""Nodes, workloads and pods, with the status that their controllers and a kubelet would write."""

import contextlib
from dataclasses import dataclass, field

from clusterspec.probes.waiting import Timeouts, eventually
from tests.apiserver.server import ApiServer

RUNNING = {"running": {"startedAt": "2026-01-01T00:00:00Z"}}
HASH = "5d9c7b6f4"
RBAC = "rbac.authorization.k8s.io"


def condition(kind, status, reason="", message=""):
    return {"type": kind, "status": status, "reason": reason, "message": message}


def container(state=RUNNING, *, ready=False, restarts=0, last=None):
    return {
        "name": "app",
        "image": "example.org/app:1",
        "imageID": "",
        "ready": ready,
        "restartCount": restarts,
        "state": state,
        "lastState": {"terminated": last} if last else {},
    }


def not_ready(status, phase="Running"):
    unready = condition("Ready", "False", "ContainersNotReady", "containers with unready status: [app]")
    return {"phase": phase, "conditions": [unready], "containerStatuses": [status]}


def waiting(reason, message=""):
    return not_ready(container({"waiting": {"reason": reason, "message": message}}), "Pending")


def crashing(reason="Error", code=1):
    state = {
        "waiting": {"reason": "CrashLoopBackOff", "message": "back-off 5m0s restarting failed container=app"}
    }
    last = {"reason": reason, "exitCode": code, "message": "the end of its log, with a canary"}
    return not_ready(container(state, restarts=7, last=last))


def unschedulable(message):
    return {"phase": "Pending", "conditions": [condition("PodScheduled", "False", "Unschedulable", message)]}


READY = {
    "phase": "Running",
    "conditions": [condition("Ready", "True")],
    "containerStatuses": [container(ready=True)],
}


def k3s_node(server, name="nuc.home.example.org"):
    """The only node of k3s with embedded etcd and dual stack, IPv6 first: no taint, and a condition that is true."""
    labels = {f"node-role.kubernetes.io/{role}": "true" for role in ("control-plane", "etcd")}
    networks = ["2001:db8:42::/64", "10.42.0.0/24"]
    spec = {"podCIDR": networks[0], "podCIDRs": networks}
    server.request("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "spec": spec})
    status = {
        "addresses": [{"type": "InternalIP", "address": one} for one in ("::1", "127.0.0.10")],
        "allocatable": {"cpu": "4", "memory": "16Gi", "pods": "110"},
        "nodeInfo": {"kubeletVersion": "v1.34.3+k3s1", "osImage": "Debian GNU/Linux 12 (bookworm)"},
        "conditions": [
            condition("EtcdIsVoter", "True", "MemberNotLearner"),
            condition("DiskPressure", "False", "KubeletHasNoDiskPressure"),
            condition("Ready", "True", "KubeletReady"),
        ],
    }
    server.set_status(f"/api/v1/nodes/{name}", status)
    # The API server taints a new node as not ready, and no controller runs that would lift it.
    node = server.request("GET", f"/api/v1/nodes/{name}")
    server.request("PUT", f"/api/v1/nodes/{name}", node | {"spec": spec})
    return f"/api/v1/nodes/{name}"


def let_read(server, user, resources, namespace=""):
    """Let a user get and list these resources, in a namespace or everywhere."""
    kind, place = ("Role", f"/namespaces/{namespace}") if namespace else ("ClusterRole", "")
    metadata, path = {"name": f"{user}-reads"}, f"/apis/{RBAC}/v1{place}/{kind.lower()}"
    rule = {"apiGroups": ["*"], "resources": resources, "verbs": ["get", "list"]}
    server.request("POST", f"{path}s", {"metadata": metadata, "rules": [rule]})
    binding = {
        "roleRef": {"apiGroup": RBAC, "kind": kind, **metadata},
        "subjects": [{"kind": "User", "name": user}],
    }
    server.request("POST", f"{path}bindings", {"metadata": metadata, **binding})


def define(server, group, version, kind, plural="", scope="Namespaced"):
    """Let the server store a custom kind, with any fields and a status that is written like them."""
    plural, path = plural or f"{kind.lower()}s", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": version, "served": True, "storage": True, "schema": schema}]
    spec = {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural}, "versions": versions}
    server.request("POST", path, {"metadata": {"name": f"{plural}.{group}"}, "spec": spec})

    def served():
        groups = [one["name"] for one in server.request("GET", "/apis")["groups"]]
        with contextlib.suppress(AssertionError):
            return group in groups and plural in str(server.request("GET", f"/apis/{group}/{version}"))

    eventually(served, bool, expected=f"{kind} is served", timeouts=Timeouts(60, every=0.05))
    return f"{path}/{plural}.{group}"


@dataclass
class Namespace:
    """It is created with this object."""

    server: ApiServer
    name: str
    container: dict = field(default_factory=lambda: {"name": "app", "image": "example.org/app:1"})

    def __post_init__(self):
        self.server.request("POST", "/api/v1/namespaces", {"metadata": {"name": self.name}})

    def create(self, plural, body, status=None, group="/api/v1"):
        path = f"{group}/namespaces/{self.name}/{plural}"
        made = self.server.request("POST", path, body)
        return self.server.set_status(f"{path}/{made['metadata']['name']}", status) if status else made

    def pod(self, name, status, *, owner=None, labels=None, **spec):
        """owner: its kind and name."""
        metadata = {"name": name, "labels": labels or {}}
        if owner:
            reference = {
                "apiVersion": "apps/v1",
                "kind": owner[0],
                "name": owner[1],
                "uid": "0",
                "controller": True,
            }
            metadata["ownerReferences"] = [reference]
        containers = [self.container]
        return self.create("pods", {"metadata": metadata, "spec": {"containers": containers, **spec}}, status)

    def workload(self, name, *pods, kind="Deployment", desired=None, **more):
        """Create it with a pod NAME-0, NAME-1 … for each status; return these pods. more: of its own status."""
        desired = len(pods) if desired is None else desired
        ready, labels = sum(one["conditions"] == READY["conditions"] for one in pods), {"app": name}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": "app"}]}}
        spec = {"selector": {"matchLabels": labels}, "template": template}
        if kind == "DaemonSet":
            status = {
                "desiredNumberScheduled": desired,
                "currentNumberScheduled": len(pods),
                "numberReady": ready,
            }
        else:
            spec["replicas"] = desired
            status = {"replicas": len(pods), "updatedReplicas": len(pods), "readyReplicas": ready}
        self.create(
            f"{kind.lower()}s", {"metadata": {"name": name}, "spec": spec}, status | more, "/apis/apps/v1"
        )
        owner = ("ReplicaSet", f"{name}-{HASH}") if kind == "Deployment" else (kind, name)
        labels = {**labels, "pod-template-hash": HASH}
        return [self.pod(f"{name}-{n}", one, owner=owner, labels=labels) for n, one in enumerate(pods)]

    def warn(self, kind, metadata, reason, message):
        """Create an Event about the object with this metadata."""
        about = {"kind": kind, "namespace": self.name, "name": metadata["name"], "uid": metadata.get("uid")}
        event = {"involvedObject": about, "type": "Warning", "reason": reason, "message": message}
        self.create("events", {"metadata": {"generateName": "event-"}, **event})
