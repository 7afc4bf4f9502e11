"""Read Ingresses and IngressClasses from the cluster."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube import routes
lazy from clusterspec.probes.cluster.kubeapi import Api

_GROUP = "/apis/networking.k8s.io/v1"
_SOURCE_RANGE_ANNOTATIONS = ("whitelist-source-range", "allowlist-source-range", "denylist-source-range")
_AUTH_ANNOTATIONS = ("/auth-url", "/auth-type")


@dataclass(frozen=True, slots=True)
class Ingress:
    """The routing, TLS and access settings of an Ingress.

    Attributes:
        hosts: The hostnames of its rules, in order. Rules without a host are omitted.
        class_name: The IngressClass, or "" if the Ingress uses the default class.
        tls: The name of the TLS Secret, by hostname.
        issuer: The cert-manager issuer, or "" if there is none.
        addresses: The load balancer addresses from its status.
        rootless: The hosts for which the Ingress routes only subpaths, and not "/".
        paths: Its rules, each as "HOST/PATH".
        filtered: Whether it allows or denies clients by source IP address.
        authenticated: Whether the ingress controller requires a login, by forward authentication or a password.

    """

    namespace: str
    name: str
    hosts: tuple[str, ...]
    class_name: str = ""
    tls: Mapping[str, str] = field(default_factory=dict[str, str])
    issuer: str = ""
    addresses: tuple[str, ...] = ()
    rootless: tuple[str, ...] = ()
    paths: tuple[str, ...] = ()
    filtered: bool = False
    authenticated: bool = False

    def covers(self, host: str) -> bool:
        """Return whether the Ingress has TLS for a host, perhaps by a wildcard for its first label."""
        return any(routes.matches_hostname(name, host) for name in self.tls)

    def routes(self, host: str, path: str) -> bool:
        """Return whether one of its rules has this path of a host, or a path above it."""
        return any(f"{host}{path}/".startswith(f"{rule_path.rstrip('/')}/") for rule_path in self.paths)

    @property
    def secrets(self) -> frozenset[tuple[str, str]]:
        """The Secrets of its certificates, by namespace and name."""
        references = (secret.rpartition("/") for secret in self.tls.values())
        return frozenset((namespace or self.namespace, name) for namespace, _, name in references)

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name} for {', '.join(self.hosts) or 'no host'}"


@dataclass(frozen=True, slots=True)
class Route(Ingress):
    """An HTTPRoute or IngressRoute, represented as an Ingress. The Secrets in `tls` are "NAMESPACE/NAME"."""

    kind: str = "HTTPRoute"


@dataclass(frozen=True, slots=True)
class IngressClass:
    """An IngressClass. `default` is true if it handles the Ingresses that specify no class."""

    name: str
    controller: str
    default: bool

    def __str__(self) -> str:
        return f"{self.name} by {self.controller}" + (", the default" if self.default else "")


def list_ingresses(api: Api, namespace: str = "", selector: str = "") -> tuple[Ingress, ...]:
    """Return the sorted Ingresses that match a label selector in a namespace ("" for all namespaces)."""
    path = f"{_GROUP}/namespaces/{namespace}/ingresses" if namespace else f"{_GROUP}/ingresses"
    manifests = api.list(f"the ingresses of {namespace or 'all namespaces'}", path, labelSelector=selector)
    return tuple(
        sorted(map(_parse_ingress, manifests), key=lambda ingress: (ingress.namespace, ingress.name))
    )


def list_classes(api: Api) -> tuple[IngressClass, ...]:
    """Return the IngressClasses, sorted by name."""
    manifests = api.list("the ingress classes", f"{_GROUP}/ingressclasses")
    return tuple(sorted(map(parse_ingress_class, manifests), key=lambda entry: entry.name))


def find_missing_tls_secrets(api: Api, among: Iterable[Ingress]) -> Mapping[str, str]:
    """Return the hosts whose TLS Secret does not exist, each with that Secret as "NAMESPACE/NAME"."""
    secrets_by_host = {
        host: (ingress.namespace, secret)
        for ingress in among
        for host, secret in ingress.tls.items()
        if secret
    }
    missing = {
        (namespace, name)
        for namespace, name in sorted(set(secrets_by_host.values()))
        if api.get(
            f"Secret {namespace}/{name}", f"/api/v1/namespaces/{namespace}/secrets/{name}", optional=True
        )
        is None
    }
    return {host: "/".join(secret) for host, secret in secrets_by_host.items() if secret in missing}


def _parse_ingress(item: JsonObject) -> Ingress:
    metadata, annotations = get_mapping(item, "metadata"), get_mapping(item, "metadata", "annotations")
    hosts, paths = routes.list_hostnames(item), [*routes.ingress_paths(item)]
    return Ingress(
        namespace=metadata["namespace"],
        name=metadata["name"],
        hosts=tuple(hosts),
        class_name=routes.get_ingress_class(item),
        tls=routes.tls_secrets(item),
        issuer=routes.get_issuer_name(item),
        addresses=tuple(sorted(routes.list_status_addresses(item))),
        rootless=tuple(
            host for host in hosts if _is_rootless([entry.path for entry in paths if entry.host == host])
        ),
        paths=tuple(f"{entry.host}{entry.path}" for entry in paths),
        filtered=any(key.endswith(_SOURCE_RANGE_ANNOTATIONS) for key in annotations),
        authenticated=any(
            key.endswith(_AUTH_ANNOTATIONS) or _is_auth_middleware(key, annotations[key])
            for key in annotations
        ),
    )


def _is_auth_middleware(key: str, value: str) -> bool:
    """Return whether an annotation names a Traefik middleware with "auth" in its name."""
    return key.endswith("/router.middlewares") and "auth" in value.lower()


def _is_rootless(paths: Sequence[str]) -> bool:
    """Return whether a host has paths, but neither "/" nor a catch-all regular expression such as "/(.*)"."""
    return bool(paths) and not any(path == "/" or path.startswith("/(") for path in paths)


def parse_ingress_class(item: JsonObject) -> IngressClass:
    """Return the IngressClass of an API object."""
    controller = get_mapping(item, "spec").get("controller", "")
    return IngressClass(item["metadata"]["name"], controller, routes.is_default_class(item))
