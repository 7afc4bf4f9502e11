"""A cluster as the platform's owner has it: Talos, and the products as their Helm charts install them.

The truth is `inventories/example-live.toml`.
"""

from pathlib import Path
from typing import Any

from clusterspec.target.inventory import ParsedInventory
from tests.unit.cli.discovery.paper import Objects

LABELS = {"name": "app.kubernetes.io/name", "part": "app.kubernetes.io/component"}
WORKLOADS = Path(__file__).with_name("workloads.txt")
RELEASES = {
    "gitea": {
        "gitea": {
            "config": {"oauth2_client": {"USERNAME": "nickname"}},
            "oauth": [{"name": "authentik", "provider": "openidConnect", "scopes": "email profile"}],
        }
    },
    "matrix": {"extraConfig": {"oidc_providers": [{"idp_id": "authentik", "client_id": "matrix"}]}},
}
"""The values of HelmReleases."""
ARGUMENTS = {
    "external-dns": ["--domain-filter=test-cluster.agentydragon.com", "--default-targets=172.235.48.86"],
}


def built(owner: ParsedInventory) -> Objects:
    """The objects of the cluster that this inventory describes."""
    objects = Objects()
    for node in owner.nodes:
        label = "control-plane" if node.role == "controlplane" else "worker"
        _put(objects, "v1/Node", "", node.name, labels={f"node-role.kubernetes.io/{label}": ""})["status"] = {
            "addresses": [{"type": "InternalIP", "address": str(node.address)}],
            "nodeInfo": {"osImage": "Talos (v1.9.1)"},
        }
    for component, option, network in (
        ("kube-controller-manager", "--cluster-cidr", owner.cluster.pod_network),
        ("kube-apiserver", "--service-cluster-ip-range", owner.cluster.service_network),
    ):
        pod = _put(objects, "v1/Pod", "kube-system", f"{component}-{owner.nodes[0].name}")
        pod["spec"] = {"containers": [{"command": [f"/usr/local/bin/{component}", f"{option}={network}"]}]}
    for pool in owner.pools:
        spec = {"addresses": [str(each) for each in pool.addresses], "autoAssign": pool.auto_assign}
        _put(objects, "metallb.io/v1beta1/IPAddressPool", "metallb-system", pool.name)["spec"] = spec
    for line in WORKLOADS.read_text().splitlines():
        if line[0] != "#":
            _workload(objects, owner, *line.split())
    for name, credential in owner.credentials.items():
        if (found := credential.kubernetes_secret) and name:
            known = objects.get(("/api/v1/secrets", found.namespace, found.name), {}).get("data", {})
            _put(objects, "v1/Secret", found.namespace, found.name, data={**known, found.key: ""})
    _put(objects, "v1/Secret", "matrix", "synapse-registration-secret", data={"secret": ""})  # no pod has it
    _put(objects, "v1/Secret", "gitea", "gitea-admin-password", data={"password": ""})  # generated every day
    _flux(objects, owner)
    _monitoring(objects)
    assert owner.acme
    assert owner.storage
    issuer = _put(objects, "cert-manager.io/v1/ClusterIssuer", "", owner.acme.issuer)
    issuer["spec"] = {"acme": {"server": owner.acme.chosen.directory}}
    default = {"storageclass.kubernetes.io/is-default-class": "true"}
    _put(objects, "storage.k8s.io/v1/StorageClass", "", owner.storage.class_name, annotations=default)
    return objects


def _monitoring(objects: Objects) -> None:
    """kube-prometheus-stack 69 and loki-stack 2.10. The operator adds a headless Service to each StatefulSet."""
    stack = "kube-prometheus-stack"
    retention = ["--storage.tsdb.retention.time=7d", "--web.route-prefix=/"]
    for namespace, kind, name, image, port, arguments, services in (
        (
            "monitoring",
            "StatefulSet",
            f"prometheus-{stack}-prometheus",
            "prometheus/prometheus",
            9090,
            retention,
            {"prometheus-operated": 9090, f"{stack}-prometheus": 9090},
        ),
        (
            "monitoring",
            "StatefulSet",
            f"alertmanager-{stack}-alertmanager",
            "prometheus/alertmanager",
            9093,
            [],
            {"alertmanager-operated": 9093, f"{stack}-alertmanager": 9093},
        ),
        (
            "monitoring",
            "Deployment",
            f"{stack}-operator",
            "prometheus-operator/prometheus-operator",
            10250,
            [],
            {f"{stack}-operator": 443},
        ),
        (
            "monitoring",
            "Deployment",
            f"{stack}-kube-state-metrics",
            "kube-state-metrics/kube-state-metrics",
            8080,
            [],
            {},
        ),
        (
            "monitoring",
            "Deployment",
            f"{stack}-grafana",
            "grafana/grafana",
            3000,
            [],
            {f"{stack}-grafana": 80},
        ),
        (
            "loki",
            "StatefulSet",
            "loki-stack",
            "grafana/loki",
            3100,
            [],
            {"loki-stack-headless": 3100, "loki-stack": 3100},
        ),
        ("loki", "DaemonSet", "loki-stack-promtail", "grafana/promtail", 3101, [], {}),
    ):
        labels = {LABELS["name"]: image.partition("/")[2]}
        container = {
            "image": f"{image}:1",
            "args": arguments,
            "ports": [{"name": "web", "containerPort": port}],
        }
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        _put(objects, f"apps/v1/{kind}", namespace, name)["spec"] = {"template": template}
        for service, number in services.items():
            _put(objects, "v1/Service", namespace, service)["spec"] = {
                "selector": labels,
                "ports": [{"port": number, "targetPort": "web"}],
                "clusterIP": "None" if service.endswith(("-operated", "-headless")) else "10.96.0.9",
            }


def _flux(objects: Objects, owner: ParsedInventory) -> None:
    """What `flux bootstrap` creates: the root Kustomization applies itself."""
    given = owner.gitops
    assert given
    repository = _put(objects, "source.toolkit.fluxcd.io/v1/GitRepository", given.namespace, given.source)
    repository["spec"] = {
        "url": "ssh://git@git.example/owner/cluster",
        "ref": {"branch": given.branch},
        "secretRef": {"name": given.source},
    }
    label = {"kustomize.toolkit.fluxcd.io/name": given.kustomization}
    kind = "kustomize.toolkit.fluxcd.io/v1/Kustomization"
    for name in ("by-hand", given.kustomization, "applications"):
        found = _put(objects, kind, given.namespace, name, labels={} if name == "by-hand" else label)
        found["spec"] = {"path": f"./{name}", "sourceRef": {"kind": "GitRepository", "name": given.source}}


def _workload(
    objects: Objects, owner: ParsedInventory, service: str, kind: str, name: str, said: str, image: str
) -> None:
    found = owner.services[service]
    pairs = (each.partition("=") for each in said.split(","))
    labels = {LABELS.get(key, key): value for key, _, value in pairs}
    container = {"image": f"{image}:1", "args": ARGUMENTS.get(name, [])}
    labelled = {"helm.toolkit.fluxcd.io/name": service}
    workload = _put(objects, f"apps/v1/{kind}", found.namespace, name, labels=labelled)
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    workload["spec"] = {"replicas": 3 if kind == "StatefulSet" else 2, "template": template}
    reached = _put(objects, "v1/Service", found.namespace, name)
    reached["spec"] = {"selector": labels, "ports": [{"port": 80}]}
    vip = {"ingress-nginx-controller": owner.vips.ingress, "powerdns": owner.vips.dns}.get(name)
    if vip:
        reached["status"] = {"loadBalancer": {"ingress": [{"ip": str(vip)}]}}
    if found.host and name not in {
        "harbor-registry",
        "authentik-worker",
        "firecrawl-firecrawl-worker",
        "operator-vault-operator",
    }:
        path = {"path": "/", "backend": {"service": {"name": name}}}
        ingress = _put(objects, "networking.k8s.io/v1/Ingress", found.namespace, name)
        hosts = [owner.cluster.domain, found.host] if service == "matrix" else [found.host]
        ingress["spec"] = {"rules": [{"host": host, "http": {"paths": [path]}} for host in hosts]}
    if service in RELEASES:
        release = _put(objects, "helm.toolkit.fluxcd.io/v2/HelmRelease", found.namespace, service)
        release["spec"] = {"values": RELEASES[service]}


def _put(objects: Objects, kind: str, namespace: str, name: str, **more: Any) -> dict[str, Any]:
    """Add an object; gives it, so that its specification can follow."""
    version, _, word = kind.rpartition("/")
    metadata = {key: more.pop(key) for key in ("labels", "annotations") if key in more}
    item = {
        "apiVersion": version,
        "kind": word,
        "metadata": {**metadata, "name": name, "namespace": namespace},
        **more,
    }
    objects.put(item)
    return item
