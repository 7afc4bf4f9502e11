"""The shared input of the discovery functions: a cluster snapshot and the products detected in it."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address

from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.cli.discovery.cluster import Cluster
from clusterspec.cli.discovery.fact import Fact, pick_first_candidate
from clusterspec.cli.discovery.products import IDENTITY_PROVIDERS, detect_products
from clusterspec.cli.discovery.settings import Setting, match_settings, read_settings
from clusterspec.cli.discovery.workloads import (
    Workload,
    find_services,
    list_hostnames,
    list_load_balancer_addresses,
    list_workloads,
)
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.objects import Objects
from clusterspec.core.text import parse_ip_address


@dataclass(frozen=True, slots=True)
class DiscoveredCluster:
    """A cluster and its detected products. `products` maps names in `PRODUCTS` to workloads."""

    cluster: Cluster
    products: dict[str, Workload]
    workloads: tuple[Workload, ...]

    @classmethod
    def of(cls, cluster: Cluster) -> DiscoveredCluster:
        """Recognise the products of a cluster."""
        all_workloads = list_workloads(cluster)
        return cls(cluster, detect_products(all_workloads), all_workloads)

    @property
    def snapshot(self) -> Objects:
        """The objects of the cluster."""
        return self.cluster.snapshot

    @property
    def provider(self) -> str:
        """The identity provider: "keycloak", "authentik", or ""."""
        return next((name for name in IDENTITY_PROVIDERS if name in self.products), "")

    @property
    def published(self) -> Mapping[str, PublishedHost]:
        """The hosts of Ingresses and of routes, by name."""
        return self.cluster.published

    def settings(self, product: str, pattern: str) -> tuple[Setting, ...]:
        """Return a product's settings whose full name or name suffix matches a regular expression."""
        workload = self.products.get(product)
        return match_settings(read_settings(self.cluster, workload), pattern) if workload else ()

    def host(self, product: str) -> str:
        """Return a product's hostname, preferring a subdomain to the zone apex; "" if it has none."""
        # Matrix also has an Ingress at the zone apex, for federation.
        return max(self.hosts(product), key=lambda host: host.count("."), default="")

    def hosts(self, product: str) -> tuple[str, ...]:
        """Return all host names that lead to a product."""
        workload = self.products.get(product)
        return list_hostnames(self.cluster, workload) if workload else ()

    def setting(self, key: str, product: str, pattern: str) -> Iterator[Fact]:
        """Propose the product's first setting that matches `pattern` as the value of the inventory key `key`."""
        return pick_first_candidate(
            key, ((setting.value, setting.source) for setting in self.settings(product, pattern))
        )

    def balancers(self, product: str) -> tuple[tuple[JsonObject, str], ...]:
        """Return a (Service, address) pair for each IPv4 load balancer address of a product."""
        workload = self.products.get(product)
        if workload is None:
            return ()
        return tuple(
            (service, address)
            for service in find_services(self.cluster, workload)
            for address in list_load_balancer_addresses(service)
            if is_ipv4(address)
        )


def is_ipv4(text: str) -> bool:
    """Return whether a text is an IPv4 address."""
    return isinstance(parse_ip_address(text), IPv4Address)
