"""A small cluster as its API has it, and its fingerprints."""

import copy
from datetime import UTC, datetime

from clusterspec.check.health import Ref
from clusterspec.verify import changes
from clusterspec.verify.changes.key import HmacKey

KEY = HmacKey(b"0f6b2c9e-5d41-4a7b-9c3e-8e1f2a6d7b40")
EARLIER, WRITTEN = "2030-01-01T00:00:00Z", "2030-01-02T12:00:00Z"
WEB = Ref("Deployment", "shop", "web")
APPS = Ref("Kustomization", "flux-system", "apps")
OF_FLUX = {"kustomize.toolkit.fluxcd.io/name": "apps", "kustomize.toolkit.fluxcd.io/namespace": "flux-system"}
VERSIONS = {
    "Deployment": "apps/v1",
    "DaemonSet": "apps/v1",
    "Ingress": "networking.k8s.io/v1",
    "NetworkPolicy": "networking.k8s.io/v1",
    "HorizontalPodAutoscaler": "autoscaling/v2",
    "ClusterRole": "rbac.authorization.k8s.io/v1",
    "ClusterRoleBinding": "rbac.authorization.k8s.io/v1",
    "Kustomization": "kustomize.toolkit.fluxcd.io/v1",
    "GitRepository": "source.toolkit.fluxcd.io/v1",
    "HelmRelease": "helm.toolkit.fluxcd.io/v2",
    "Application": "argoproj.io/v1alpha1",
    "ExternalSecret": "external-secrets.io/v1",
    "ClusterSecretStore": "external-secrets.io/v1",
    "Prometheus": "monitoring.coreos.com/v1",
    "PrometheusRule": "monitoring.coreos.com/v1",
}


def made(name, labels=OF_FLUX, **content):
    ref = Ref.parse(name)
    metadata = {
        "name": ref.name,
        "labels": dict(labels),
        **({"namespace": ref.namespace} if ref.namespace else {}),
    }
    item = {"apiVersion": VERSIONS.get(ref.kind, "v1"), "kind": ref.kind, "metadata": metadata, **content}
    return write(item, at=EARLIER)


def write(item, by="kustomize-controller", at=WRITTEN):
    """Note a write, as the API server does."""
    metadata = item["metadata"]
    metadata["managedFields"] = [{"manager": by, "time": at, "fieldsV1": {"f:spec": {"f:x": {}}}}]
    if "spec" in item:
        metadata["generation"] = metadata.get("generation", 0) + 1
    return item


def workload(name, account="default", volumes=(), **container):
    own = {"app": Ref.parse(name).name}
    containers = [{"name": "main", "image": "registry.example/app:1.0", **container}]
    pod = {"containers": containers, "serviceAccountName": account, "volumes": list(volumes)}
    template = {"metadata": {"labels": own}, "spec": pod}
    return made(name, spec={"replicas": 1, "selector": {"matchLabels": own}, "template": template})


def service(name):
    return made(name, spec={"selector": {"app": Ref.parse(name).name}, "ports": [{"port": 80}]})


def container(item):
    return item["spec"]["template"]["spec"]["containers"][0]


def shop(commit="a" * 40):
    """By name: a website with a database, a secret from a store, and an unrelated application."""
    backend = {"path": "/", "backend": {"service": {"name": "web", "port": {"number": 80}}}}
    rule = {"apiGroups": ["external-secrets.io"], "resources": ["externalsecrets"], "verbs": ["update"]}
    items = [
        made("GitRepository flux-system/main", {}, spec={"url": "https://git.example/platform.git"}),
        made(str(APPS), {}, spec={"path": "./apps", "sourceRef": {"kind": "GitRepository", "name": "main"}}),
        made(
            "Ingress shop/web", spec={"rules": [{"host": "shop.example.org", "http": {"paths": [backend]}}]}
        ),
        service("Service shop/web"),
        workload(
            str(WEB),
            args=["--policy=sync"],
            env=[{"name": "DATABASE", "value": "postgres://db:5432/shop"}],
            envFrom=[{"configMapRef": {"name": "web"}}, {"secretRef": {"name": "web"}}],
        ),
        made("ConfigMap shop/web", data={"LOG_LEVEL": "info", "app.ini": "[server]\nworkers = 4\n"}),
        made("Secret shop/web", {}, data={"password": "aHVudGVyMg=="}),
        made(
            "ExternalSecret shop/web",
            spec={"secretStoreRef": {"kind": "ClusterSecretStore", "name": "vault"}},
        ),
        made("ClusterSecretStore vault", spec={"provider": {"vault": {"path": "secret"}}}),
        workload("Deployment secrets/external-secrets", "operator"),
        made("ClusterRole operator", rules=[rule]),
        made(
            "ClusterRoleBinding operator",
            roleRef={"kind": "ClusterRole", "name": "operator"},
            subjects=[{"kind": "ServiceAccount", "namespace": "secrets", "name": "operator"}],
        ),
        service("Service shop/db"),
        workload("Deployment shop/db"),
        workload("Deployment shop/blog"),
    ]
    return at_commit(by_name(items), commit)


def by_name(items):
    return {
        str(Ref(item["kind"], item["metadata"].get("namespace", ""), item["metadata"]["name"])): item
        for item in items
    }


def at_commit(cluster, commit):
    cluster = copy.deepcopy(cluster)
    revision = f"main@sha1:{commit}"
    cluster[str(APPS)]["status"] = {"lastAppliedRevision": revision, "lastAttemptedRevision": revision}
    return cluster


def fingerprint(cluster, day=2, key=KEY):
    complete = {kind: ["*"] for kind in (*VERSIONS, "ConfigMap", "Secret", "Service")}
    return changes.build_from_objects(
        list(cluster.values()), key, datetime(2030, 1, day, tzinfo=UTC), complete
    )


def differences(before, after):
    return changes.list_differences(fingerprint(before), fingerprint(after, 3))
