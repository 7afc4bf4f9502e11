"""Discover the platform's services: namespaces, hostnames and the settings that scenarios need."""

import re
from collections.abc import Iterator, Mapping

from clusterspec.cli.discovery.fact import Fact, pick_first_candidate
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.products import IDENTITY_PROVIDERS, find_candidate_workloads
from clusterspec.cli.discovery.workloads import Workload, list_hostnames
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.probes.cluster import storage
from clusterspec.probes.web import ingresses

_INGRESS_NGINX_SELECTOR = (
    "app.kubernetes.io/name=ingress-nginx,app.kubernetes.io/component!=admission-webhook"
)
_BACKUP_COMMANDS: Mapping[str, str] = {"etcd": "etcdctl.*snapshot save", "vault": "raft snapshot save"}
"""Patterns for the commands that identify the backup CronJobs of etcd and Vault."""
_METRICS_API = "metrics.k8s.io"
_DAILY_SCHEDULE = re.compile(r"@(daily|midnight|hourly)|.*(\s+[*?]){3}")
_WEBSITES: Mapping[str, str] = {"vectorim/element-web": "element", "firecrawl/firecrawl": "firecrawl"}
"""Maps image names to inventory service names."""


def discover_services(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the namespaces, host names and workloads of the services that were recognised."""
    services = {
        "identity" if name in IDENTITY_PROVIDERS else name: (name, workload)
        for name, workload in known.products.items()
        if (name not in IDENTITY_PROVIDERS or name == known.provider) and _serves_its_api(known, name)
    }
    matches = find_candidate_workloads(known.workloads)
    for service, (product, workload) in services.items():
        others = tuple(map(str, matches[product][1:]))
        yield Fact(f"services.{service}.namespace", workload.namespace, str(workload), others=others)
        # Routes alone do not identify an identity provider's host; see `provider_host`.
        if service != "identity":
            yield from _discover_host(known, service)
        if workload.name != service and workload.kind != "StatefulSet":
            yield Fact(f"services.{service}.workload", workload.name)
    sites = list(_find_test_websites(known))
    if sites:
        workload, host = sites[0]
        yield Fact("services.test-app.namespace", workload.namespace, str(workload))
        source = "its name suggests a test website"
        yield Fact("services.test-app.host", host, source, assumed=True).tied_with(host for _, host in sites)
        yield Fact("services.test-app.workload", workload.name)


def _discover_host(known: DiscoveredCluster, service: str) -> Iterator[Fact]:
    # Clients reach Harbor's registry through the harbor-core component, so use that component's host.
    product = "harbor" if service == "registry" and not known.host(service) else service
    if host := known.host(product):
        alternatives = (other for other in known.hosts(product) if other.count(".") == host.count("."))
        yield Fact(f"services.{service}.host", host).tied_with(alternatives)


def _serves_its_api(known: DiscoveredCluster, product: str) -> bool:
    """Return False for metrics-server while its API is unregistered, and True for all other products."""
    groups = known.cluster.groups
    return groups is None or product != "metrics-server" or _METRICS_API in groups


def discover_websites(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield websites that labels do not identify: Matrix federation, and those recognised by image."""
    if matrix := known.products.get("matrix"):
        for host in list_hostnames(known.cluster, matrix):
            if host != known.host("matrix"):
                yield from _make_website_facts("federation", matrix, host, public=True)
    for workload in known.workloads:
        for name in (_WEBSITES[image] for image in workload.images if image in _WEBSITES):
            for host in list_hostnames(known.cluster, workload):
                yield from _make_website_facts(name, workload, host, public=name == "element")


def _make_website_facts(name: str, workload: Workload, host: str, *, public: bool) -> Iterator[Fact]:
    yield Fact(f"services.{name}.namespace", workload.namespace, str(workload))
    yield Fact(f"services.{name}.host", host)
    if workload.name != name:
        yield Fact(f"services.{name}.workload", workload.name)
    if public:
        yield Fact(f"services.{name}.public_paths", ["/"], "Matrix handles its own authentication")


def _find_test_websites(known: DiscoveredCluster) -> Iterator[tuple[Workload, str]]:
    """Yield the workloads and hosts of websites that have "test" in a name and are not a known product."""
    products = {(product.namespace, product.name) for product in known.products.values()}
    for workload in known.workloads:
        hosts = list_hostnames(known.cluster, workload)
        # Check only the first label of each hostname, because the cluster's domain may itself contain "test".
        words = (workload.name, workload.namespace, *(host.partition(".")[0] for host in hosts))
        if (workload.namespace, workload.name) not in products and any("test" in word for word in words):
            yield from ((workload, host) for host in hosts)


def discover_ingress(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the ingress controller's class, replica count and pod selector."""
    classes = [ingresses.parse_ingress_class(manifest) for manifest in known.snapshot.all("IngressClass")]
    likely = [ingress_class for ingress_class in classes if ingress_class.default] or classes
    yield from pick_first_candidate(
        "ingress.class_name",
        ((ingress_class.name, f"the IngressClass {ingress_class.name}") for ingress_class in likely),
    )
    if workload := known.products.get("ingress"):
        yield Fact("ingress.replicas", _get_replicas(workload), str(workload))
        if workload.labels.get("app.kubernetes.io/name") == "ingress-nginx":
            yield Fact("ingress.pods", _INGRESS_NGINX_SELECTOR, str(workload))
        else:
            selector = get_mapping(workload.body, "spec", "selector", "matchLabels")
            pods = ",".join(f"{key}={value}" for key, value in selector.items())
            yield Fact("ingress.pods", pods, str(workload))


def discover_storage(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the default StorageClass, as a guess if there are several."""
    classes = map(storage.parse_storage_class, known.snapshot.all("StorageClass"))
    defaults = [storage_class.name for storage_class in classes if storage_class.default]
    for name in defaults:
        yield Fact("storage.class_name", name, "the default StorageClass", guess=len(defaults) > 1)


def discover_idle_workloads(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the workloads that are currently scaled to zero replicas."""
    idle = [
        f"{workload.namespace}/{workload.name}"
        for workload in known.workloads
        if get_mapping(workload.body, "spec").get("replicas") == 0
    ]
    if idle:
        yield Fact(
            "cluster.idle_workloads",
            sorted(idle),
            "scaled to 0 now; remove any workload that should be running from this list",
        )


def discover_vault(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield Vault's workload name, its replica count, and the mount path of its secrets engine."""
    if workload := known.products.get("vault"):
        yield Fact("vault.workload", workload.name, str(workload))
        yield Fact("vault.servers", _get_replicas(workload), str(workload))
    for store in known.snapshot.all("ClusterSecretStore"):
        if mount := get_mapping(store, "spec", "provider", "vault").get("path"):
            yield Fact("vault.engine", str(mount), f"the ClusterSecretStore {namespace_and_name(store)[1]}")


def discover_backups(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the CronJobs that back up etcd or Vault at least once a day."""
    for cron_job in known.snapshot.all("CronJob"):
        if not _DAILY_SCHEDULE.fullmatch(str(get_mapping(cron_job, "spec").get("schedule", "")).strip()):
            continue
        pod = get_mapping(cron_job, "spec", "jobTemplate", "spec", "template", "spec")
        for store, command in _BACKUP_COMMANDS.items():
            if re.search(command, _join_commands(pod), re.DOTALL):
                name = "/".join(namespace_and_name(cron_job))
                yield Fact(f"backups.{store}", name, f"the CronJob {name}")


def discover_registry(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the upstream registry, if the platform's registry is configured as a pull-through cache."""
    for setting in known.settings("registry", r"proxy\.remoteurl|REGISTRY_PROXY_REMOTEURL"):
        host = setting.value.partition("://")[2].partition("/")[0].rpartition("@")[2]
        yield Fact("registry.mirrored", ["docker.io" if host.endswith("docker.io") else host], setting.source)


def discover_probe(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the DaemonSet through which scenarios run commands on nodes: it sleeps in the host namespaces."""
    for workload in known.workloads:
        idle = re.search(r"\bsleep\b", _join_commands(workload.pod))
        uses_host_namespaces = workload.pod.get("hostPID") and workload.pod.get("hostNetwork")
        if workload.kind == "DaemonSet" and idle and uses_host_namespaces:
            yield Fact("probe.namespace", workload.namespace, str(workload))
            yield Fact("probe.daemonset", workload.name, str(workload))
            yield Fact("probe.image", str(workload.containers[0].get("image")), str(workload))


def _join_commands(pod: JsonObject) -> str:
    containers = [*get_list(pod, "containers"), *get_list(pod, "initContainers")]
    return "\n".join(
        str(word)
        for container in containers
        for word in (*(container.get("command") or ()), *(container.get("args") or ()))
    )


def _get_replicas(workload: Workload) -> int:
    return int(get_mapping(workload.body, "spec").get("replicas", 1))
