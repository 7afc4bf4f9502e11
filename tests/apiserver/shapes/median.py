"""What most public home clusters are made of: Talos without workers, Cilium, Gateway API, Flux with SOPS, and Ceph."""

from tests.apiserver.shapes.cluster import DOMAIN, EARLIER, GATEWAY_API, ago, condition, secret_variable

CONTROLLER = "gateway.envoyproxy.io/gatewayclass-controller"
SECRETS, SOURCES = "external-secrets.io/v1", "source.toolkit.fluxcd.io/v1"
KUSTOMIZE, HELM = "kustomize.toolkit.fluxcd.io/v1", "helm.toolkit.fluxcd.io/v2"
DATABASES, VOLSYNC = "postgresql.cnpg.io/v1", "volsync.backube/v1alpha1"
REVISION = f"refs/heads/main@sha1:{'a' * 40}"


def install(cluster, version):
    for number in (1, 2, 3):
        address = f"192.0.2.1{number}"
        cluster.node(f"n{number}", address, system="Talos (v1.12.1)", kubelet=version, control_plane=True)
    for add in (_network, _gateways, _flux, _secrets, _data, _monitoring):
        add(cluster)
    cluster.workload("security/pocket-id", "pocket-id/pocket-id", port=1411)
    _route(cluster, "security/pocket-id", 1411, "external")
    for name, gateway in (("photos", "external"), ("films", "internal")):
        _application(cluster, name, gateway)


def _network(cluster):
    cluster.define("cilium.io/v2", "CiliumEndpoint", "CiliumNode")
    for number, name in enumerate(cluster.nodes):
        cluster.create(
            "cilium.io/v2", "CiliumNode", name, spec={"ipam": {"podCIDRs": [f"10.42.{number}.0/24"]}}
        )
    agent, operator = {"name": "cilium-agent"}, {"name": "cilium-operator"}
    cluster.workload("kube-system/cilium", "cilium/cilium", kind="DaemonSet", container=agent)
    cluster.workload("kube-system/cilium-operator", "cilium/operator-generic", container=operator)
    settings = {"kube-proxy-replacement": "true", "ipv4-native-routing-cidr": "10.42.0.0/16"}
    cluster.create("v1", "ConfigMap", "kube-system/cilium-config", data=settings)
    cluster.workload("kube-system/coredns", "coredns/coredns", port=53, labels={"k8s-app": "kube-dns"})
    cluster.workload("kube-system/metrics-server", "metrics-server/metrics-server", port=10250)
    cluster.workload("kube-system/reloader", "stakater/reloader")


def _gateways(cluster):
    cluster.secret("cert-manager/cloudflare", "token")
    cloudflare = {"apiTokenSecretRef": {"name": "cloudflare", "key": "token"}}
    cluster.cert_manager({"dns01": {"cloudflare": cloudflare}, "selector": {"dnsZones": [DOMAIN]}})
    cluster.certificate("network/wildcard", DOMAIN, f"*.{DOMAIN}")
    options = {"args": ["--provider=cloudflare", "--source=gateway-httproute", f"--domain-filter={DOMAIN}"]}
    cluster.workload("network/external-dns", "external-dns/external-dns", container=options)
    cluster.define(GATEWAY_API, "Gateway HTTPRoute", "GatewayClass")
    accepted = [condition("Accepted", reason="Accepted")]
    cluster.create(
        GATEWAY_API, "GatewayClass", "envoy", {"conditions": accepted}, spec={"controllerName": CONTROLLER}
    )
    listener = {
        "name": "https",
        "port": 443,
        "protocol": "HTTPS",
        "allowedRoutes": {"namespaces": {"from": "All"}},
    }
    spec = {
        "gatewayClassName": "envoy",
        "listeners": [listener | {"tls": {"certificateRefs": [{"name": "wildcard"}]}}],
    }
    for name, address in (("internal", "192.0.2.20"), ("external", "192.0.2.21")):
        cluster.workload(f"network/envoy-{name}", "envoyproxy/envoy", port=10443, address=address)
        conditions = [*accepted, condition("Programmed", reason="Programmed")]
        status = {"addresses": [{"type": "IPAddress", "value": address}], "conditions": conditions}
        cluster.create(GATEWAY_API, "Gateway", f"network/{name}", status, spec=spec)


def _route(cluster, place, port, gateway="internal"):
    name, parent = place.partition("/")[2], {"name": gateway, "namespace": "network", "sectionName": "https"}
    conditions = [condition(kind, reason=kind) for kind in ("Accepted", "ResolvedRefs")]
    status = {"parents": [{"parentRef": parent, "controllerName": CONTROLLER, "conditions": conditions}]}
    rules = [{"backendRefs": [{"name": name, "port": port}]}]
    spec = {"parentRefs": [parent], "hostnames": [f"{name}.{DOMAIN}"], "rules": rules}
    cluster.create(GATEWAY_API, "HTTPRoute", place, status, spec=spec)


def _flux(cluster):
    cluster.define(SOURCES, "GitRepository OCIRepository HelmRepository HelmChart Bucket")
    cluster.define(KUSTOMIZE, "Kustomization")
    cluster.define(HELM, "HelmRelease")
    cluster.define("notification.toolkit.fluxcd.io/v1", "Receiver")
    for name in ("source-controller", "kustomize-controller", "helm-controller"):
        labels = {"app": name, "app.kubernetes.io/part-of": "flux"}
        cluster.workload(f"flux-system/{name}", f"fluxcd/{name}", labels=labels)
    # What Flux needs before it can apply anything is created by hand.
    cluster.secret("flux-system/sops-age", "age.agekey", manager="kubectl-create")
    source = {
        "url": f"https://git.{DOMAIN}/me/home.git",
        "interval": "1m",
        "ref": {"name": "refs/heads/main"},
    }
    fetched = {"artifact": {"revision": REVISION, "lastUpdateTime": EARLIER}}
    cluster.ready(SOURCES, "GitRepository", "flux-system/flux-system", source, fetched)
    chart = {"url": f"oci://registry.{DOMAIN}/app-template", "interval": "1h", "ref": {"tag": "4.5.0"}}
    cluster.ready(SOURCES, "OCIRepository", "media/app-template", chart)
    _kustomization(cluster, "flux-system/flux-system")


def _kustomization(cluster, place, metadata=None):
    source = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
    spec = {"interval": "1h", "prune": True, "decryption": {"provider": "sops"}, "sourceRef": source}
    applied = {
        "lastAppliedRevision": REVISION,
        "lastAttemptedRevision": REVISION,
        "inventory": {"entries": []},
    }
    cluster.ready(KUSTOMIZE, "Kustomization", place, spec, applied, metadata=metadata)


def _applied_by(place):
    namespace, _, name = place.partition("/")
    return {
        "labels": {
            "kustomize.toolkit.fluxcd.io/name": name,
            "kustomize.toolkit.fluxcd.io/namespace": namespace,
        }
    }


def _secrets(cluster):
    cluster.define(SECRETS, "SecretStore ExternalSecret", "ClusterSecretStore")
    cluster.workload("external-secrets/external-secrets", "external-secrets/external-secrets")
    cluster.secret("external-secrets/onepassword", "token")
    token = {"name": "onepassword", "key": "token", "namespace": "external-secrets"}
    provider = {"onepasswordSDK": {"vault": "home", "auth": {"serviceAccountSecretRef": token}}}
    cluster.ready(SECRETS, "ClusterSecretStore", "onepassword", {"provider": provider})


def _data(cluster):
    cluster.storage_class("ceph-block", "rook-ceph.rbd.csi.ceph.com")
    cluster.workload("rook-ceph/csi-rbdplugin-provisioner", "sig-storage/csi-provisioner")
    cluster.define("ceph.rook.io/v1", "CephCluster")
    health = {"phase": "Ready", "ceph": {"health": "HEALTH_OK"}}
    cluster.ready("ceph.rook.io/v1", "CephCluster", "rook-ceph/rook-ceph", {}, health)
    cluster.define(VOLSYNC, "ReplicationSource")
    cluster.define(DATABASES, "Cluster ScheduledBackup Backup")
    state = {"phase": "Cluster in healthy state", "instances": 2, "readyInstances": 2}
    state["lastSuccessfulBackup"] = ago(hours=5)
    database = cluster.ready(DATABASES, "Cluster", "database/postgres", {"instances": 2}, state)
    primary, container = (
        {"cnpg.io/instanceRole": "primary"},
        {"name": "postgres", "image": f"registry.{DOMAIN}/pg:17"},
    )
    cluster.pod("database/postgres-1", {"containers": [container]}, cluster.nodes[0], primary, database)
    cluster.guard("database/postgres-primary", primary, owner=database)
    times = {"lastScheduleTime": ago(hours=5), "nextScheduleTime": ago(hours=-19)}
    nightly = {"schedule": "0 0 3 * * *", "cluster": {"name": "postgres"}}
    cluster.create(DATABASES, "ScheduledBackup", "database/nightly", times, spec=nightly)


def _monitoring(cluster):
    for name, maker, port in (("prometheus", "prometheus", 9090), ("alertmanager", "prometheus", 9093)):
        cluster.workload(f"observability/{name}", f"{maker}/{name}", kind="StatefulSet", port=port)
    cluster.workload("observability/loki", "grafana/loki", kind="StatefulSet", port=3100)
    cluster.secret("observability/grafana", "admin")
    password = {"env": [secret_variable("GF_SECURITY_ADMIN_PASSWORD", "grafana", "admin")]}
    cluster.workload("observability/grafana", "grafana/grafana", port=3000, container=password)
    _route(cluster, "observability/grafana", 3000)


def _application(cluster, name, gateway):
    place = f"media/{name}"
    cluster.claim(place, "ceph-block")
    cluster.workload(place, f"apps/{name}", port=8080, claim=name)
    _route(cluster, place, 8080, gateway)
    _kustomization(cluster, place, _applied_by("flux-system/flux-system"))
    release = {"interval": "1h", "chartRef": {"kind": "OCIRepository", "name": "app-template"}}
    cluster.ready(HELM, "HelmRelease", place, release, metadata=_applied_by(place))
    cluster.secret(f"{place}-backup", "RESTIC_PASSWORD")
    store = {"kind": "ClusterSecretStore", "name": "onepassword"}
    copied = {"refreshInterval": "1h", "secretStoreRef": store, "dataFrom": [{"extract": {"key": "backup"}}]}
    cluster.ready(SECRETS, "ExternalSecret", f"{place}-backup", copied, {"refreshTime": ago(minutes=5)})
    synced = {
        "lastSyncTime": ago(minutes=20),
        "nextSyncTime": ago(minutes=-40),
        "latestMoverStatus": {"result": "Successful"},
        "conditions": [condition("Synchronizing", "False", "WaitingForSchedule")],
    }
    spec = {
        "sourcePVC": name,
        "trigger": {"schedule": "0 * * * *"},
        "restic": {"repository": f"{name}-backup"},
    }
    cluster.create(VOLSYNC, "ReplicationSource", place, synced, spec=spec)
