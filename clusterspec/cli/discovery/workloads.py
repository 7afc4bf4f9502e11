"""The workloads of a cluster, and the Services and host names that lead to them."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from clusterspec.cli.discovery.cluster import Cluster
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import namespace_and_name

_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_IDENTIFYING_LABELS = (
    "app.kubernetes.io/name",
    "app.kubernetes.io/component",
    "app",
    "component",
    "k8s-app",
    "name",
)
"""Labels whose values say what a workload is."""


@dataclass(frozen=True, slots=True)
class Workload:
    """A Deployment, StatefulSet or DaemonSet.

    Attributes:
        words: The values of the labels that identify the application, such as `app.kubernetes.io/name`.
        images: The image names without registry and tag, such as "metallb/speaker".
        labels: The labels of the pod template.
        body: The full Kubernetes object.

    """

    kind: str
    namespace: str
    name: str
    words: frozenset[str] = frozenset()
    images: tuple[str, ...] = ()
    labels: Mapping[str, str] = field(default_factory=dict[str, str], repr=False, compare=False)
    body: JsonObject = field(default_factory=dict[str, object], repr=False, compare=False)

    @property
    def pod(self) -> JsonObject:
        """The pod template's spec."""
        return get_mapping(self.body, "spec", "template", "spec")

    @property
    def containers(self) -> list[JsonObject]:
        """The containers, followed by the init containers."""
        return [*get_list(self.pod, "containers"), *get_list(self.pod, "initContainers")]

    @property
    def names(self) -> frozenset[str]:
        """The identifying label values and the last segment of each image name."""
        return self.words | {image.rpartition("/")[2] for image in self.images}

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"


def list_workloads(cluster: Cluster) -> tuple[Workload, ...]:
    """Return all workloads."""
    return tuple(
        _parse_workload(kind, manifest) for kind in _KINDS for manifest in cluster.snapshot.all(kind)
    )


def find_services(cluster: Cluster, workload: Workload) -> Iterator[JsonObject]:
    """Yield the Services whose selector matches the workload's pods."""
    for service in cluster.snapshot.all("Service", workload.namespace):
        selector = get_mapping(service, "spec", "selector")
        # A Service that selects one StatefulSet pod does not match, because the pod template lacks per-pod labels.
        if selector and all(workload.labels.get(key) == value for key, value in selector.items()):
            yield service


def list_hostnames(cluster: Cluster, workload: Workload) -> tuple[str, ...]:
    """Return the non-wildcard hostnames that Ingresses and routes send to the workload."""
    services = {namespace_and_name(service) for service in find_services(cluster, workload)}
    return tuple(
        name
        for name, host in cluster.published.items()
        if not host.is_wildcard and any((ref.namespace, ref.name) in services for ref in host.services)
    )


def list_load_balancer_addresses(service: JsonObject) -> tuple[str, ...]:
    """Return the addresses of a Service's load balancer."""
    assigned = get_list(service, "status", "loadBalancer", "ingress")
    return tuple(str(ingress["ip"]) for ingress in assigned if ingress.get("ip"))


def _parse_workload(kind: str, manifest: JsonObject) -> Workload:
    namespace, name = namespace_and_name(manifest)
    template = get_mapping(manifest, "spec", "template")
    labels = get_mapping(template, "metadata", "labels")
    all_labels = {**get_mapping(manifest, "metadata", "labels"), **labels}
    containers = get_list(template, "spec", "containers")
    return Workload(
        kind=kind,
        namespace=namespace,
        name=name,
        words=frozenset(str(all_labels[key]) for key in _IDENTIFYING_LABELS if all_labels.get(key)),
        images=tuple(_strip_image_name(str(container.get("image", ""))) for container in containers),
        labels=labels,
        body=manifest,
    )


def _strip_image_name(image: str) -> str:
    """Return an image's name without registry, tag and digest: "quay.io/metallb/speaker:v1" is "metallb/speaker"."""
    first, slash, rest = image.partition("@")[0].partition("/")
    path = (
        rest if slash and ("." in first or ":" in first or first == "localhost") else f"{first}{slash}{rest}"
    )
    return path.rpartition(":")[0] or path
