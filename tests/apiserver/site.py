"""An application behind a host, as manifests with the status that its controllers would write."""

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from clusterspec.check.health import Log, Ref
from tests.apiserver.objects import READY, condition, container, not_ready

VERSIONS = {
    "apps/v1": "Deployment StatefulSet DaemonSet",
    "batch/v1": "CronJob Job",
    "networking.k8s.io/v1": "Ingress IngressClass NetworkPolicy",
    "autoscaling/v2": "HorizontalPodAutoscaler",
    "policy/v1": "PodDisruptionBudget",
    "storage.k8s.io/v1": "StorageClass",
    "rbac.authorization.k8s.io/v1": "RoleBinding",
    "admissionregistration.k8s.io/v1": "ValidatingWebhookConfiguration",
    "cert-manager.io/v1": "Certificate CertificateRequest Issuer",
    "external-secrets.io/v1": "ExternalSecret SecretStore",
    "kustomize.toolkit.fluxcd.io/v1": "Kustomization",
    "helm.toolkit.fluxcd.io/v2": "HelmRelease",
    "gateway.networking.k8s.io/v1": "HTTPRoute",
    "unknown.example/v1": "Widget",
}
OF_THE_CLUSTER = {
    "IngressClass",
    "Namespace",
    "Node",
    "PersistentVolume",
    "StorageClass",
    "ValidatingWebhookConfiguration",
}


def version_of(kind):
    return next((version for version, kinds in VERSIONS.items() if kind in kinds.split()), "v1")


def ago(seconds):
    return (datetime.now(UTC) - timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")


def said(*words, since=3600):
    """The status with one condition."""
    return {"conditions": [{**condition(*words), "lastTransitionTime": ago(since)}]}


def ended(code=1, reason="Error", *, lived=1, message=""):
    """The status of a pod in a crash loop."""
    last = {
        "reason": reason,
        "exitCode": code,
        "startedAt": ago(20 + lived),
        "finishedAt": ago(20),
        "message": message,
    }
    return not_ready(container({"waiting": {"reason": "CrashLoopBackOff"}}, restarts=5, last=last))


def running(seconds):
    """The status of a pod that is not ready."""
    status = not_ready(container({"running": {"startedAt": ago(seconds)}}))
    status["conditions"][0]["lastTransitionTime"] = ago(seconds)
    return status


def as_init(status):
    waits = container({"waiting": {"reason": "PodInitializing"}})
    init = {**status["containerStatuses"][0], "name": "init"}
    return {**status, "phase": "Pending", "initContainerStatuses": [init], "containerStatuses": [waits]}


@dataclass
class Site:
    """A namespace. Its objects are collected in `items`, and can be changed until they are created."""

    name: str
    items: list = field(default_factory=list)
    logs: list = field(default_factory=list)

    def __post_init__(self):
        self.add("Namespace", self.name)

    @property
    def host(self):
        return f"{self.name}.example.org"

    def add(self, kind, name, status=None, /, metadata=None, **body):
        place = {} if kind in OF_THE_CLUSTER else {"namespace": self.name}
        item = {
            "apiVersion": version_of(kind),
            "kind": kind,
            "metadata": {"name": name, **place, **(metadata or {})},
            **body,
        }
        self.items.append({**item, "status": status} if status else item)
        return self.items[-1]

    def workload(self, name="web", *pods, replicas=None, app=None, status=None, **spec):
        """A Deployment with a pod for each status. app: more of its container; spec: more of its pods."""
        labels = {"app": name, "version": "v1"}
        own = {
            "name": "app",
            "image": "example.org/app:1",
            "ports": [{"containerPort": 9090, "name": "http"}],
        }
        pod = {"containers": [{**own, **(app or {})}, *spec.pop("sidecars", ())], **spec}
        ready = sum(one.get("conditions") == READY["conditions"] for one in pods)
        self.add(
            "Deployment",
            name,
            {"replicas": len(pods), "readyReplicas": ready, **(status or {})},
            spec={
                "replicas": max(len(pods), 1) if replicas is None else replicas,
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": pod},
            },
        )
        for number, one in enumerate(pods):
            self.add(
                "Pod", f"{name}-{number}", one, {"labels": labels, **self.owned("Deployment", name)}, spec=pod
            )

    def item(self, kind):
        """The last object of a kind."""
        return next(one for one in reversed(self.items) if one["kind"] == kind)

    def owned(self, kind, name):
        return {
            "ownerReferences": [
                {"apiVersion": version_of(kind), "kind": kind, "name": name, "uid": "0", "controller": True}
            ]
        }

    def service(self, name="web", target="http", **selector):
        ports = [{"port": 80, "targetPort": target}]
        return self.add("Service", name, spec={"selector": {"app": name, **selector}, "ports": ports})

    def ingress(self, **spec):
        path = {
            "path": "/",
            "pathType": "Prefix",
            "backend": {"service": {"name": "web", "port": {"number": 80}}},
        }
        rules = [{"host": self.host, "http": {"paths": [path]}}]
        return self.add("Ingress", "web", spec={"ingressClassName": "public", "rules": rules, **spec})

    def web(self, *pods, **more):
        """The workload, with its Service and Ingress."""
        self.workload("web", *pods, **more)
        self.service()
        self.ingress()

    def warn(self, reason, message, kind="Pod", name="web-0", count=9):
        about = {"apiVersion": version_of(kind), "kind": kind, "namespace": self.name, "name": name}
        body = {
            "involvedObject": about,
            "type": "Warning",
            "reason": reason,
            "message": message,
            "count": count,
        }
        self.add("Event", f"event-{len(self.items)}", **body, lastTimestamp=ago(5))

    def log(self, text, container="app", pod="web-0", errors=""):
        self.logs.append(Log(Ref("Pod", self.name, pod), container, text, errors=errors))

    def create(self, server):
        for item in self.items:
            version, kind = item["apiVersion"], item["kind"]
            plural = {"s": f"{kind}es", "y": f"{kind[:-1]}ies"}.get(kind[-1], f"{kind}s").lower()
            within = "" if kind in OF_THE_CLUSTER else f"/namespaces/{self.name}"
            path = f"/{'apis' if '/' in version else 'api'}/{version}{within}/{plural}"
            server.request("POST", path, item)
            if "status" in item and "." not in version.replace(".k8s.io", "") and kind != "HTTPRoute":
                server.set_status(f"{path}/{item['metadata']['name']}", item["status"])


def define(server, kind):
    """Let the server store a custom resource of any shape, with its status."""
    group, version = version_of(kind).split("/")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": group,
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": f"{kind.lower()}s"},
        "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
    }
    metadata = {
        "name": f"{kind.lower()}s.{group}",
        "annotations": {"api-approved.kubernetes.io": "unapproved, a test"},
    }
    server.request(
        "POST",
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
        {"metadata": metadata, "spec": spec},
    )
