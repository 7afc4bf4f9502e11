"""Expand placeholders such as "{cluster.domain}" with values from the inventory and the cluster.

Fault definitions use placeholders, so that they work with any target.
"""

import ipaddress
import re
from collections.abc import Callable, Mapping, Sequence
from ipaddress import IPv4Address
from typing import Any, cast

from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.topology import GATEWAY_TAILNET_IP
from clusterspec.probes.cluster import etcd
from clusterspec.probes.gitops import flux
from clusterspec.probes.nameservers import powerdns
from clusterspec.probes.network.pod_ranges import read_pod_cidrs
from clusterspec.probes.secret_stores import external_secrets, sealed_secrets
from clusterspec.probes.workloads.workload_images import image_of
from clusterspec.target.inventory import Pool, StrictInventory
from clusterspec.target.inventory.cni import Cilium
from clusterspec.target.target import Target

_PLACEHOLDER = re.compile(r"\{([a-z][\w. -]*)\}")
_WORKLOAD = re.compile(r"services\.(.+)\.workload")
_POD_CIDR_PREFIX, _NODE_NAME_PREFIX = "pods of ", "name of "


def expand_text(target: Target, text: str, *, on: str = "", escaped: bool = False) -> str:
    """Return the text with its placeholders expanded.

    A placeholder is a dotted inventory key such as "{services.vault.namespace}", a key of `_DERIVED`, or one of:

    * "{node}", "{address}": the name and the inventory address of the host ``on``.
    * "{name of HOST}", "{pods of HOST}": a node's name and pod CIDR. HOST is a selector (`faults.hosts`).
    * "{image}": the image of the probe pods.
    * "{secret store}": the name of the ClusterSecretStore.
    * "{dns service}": the Service that has the DNS VIP.
    * "{website service}": the Service behind the test website.
    * "{sealed secret}": the API path of a Secret that a SealedSecret manages.
    * "{git url}": the URL of the platform's GitRepository.
    * "{above etcd}": 120% of the etcd database size, in bytes.

    If `escaped` is true, the values are escaped for use in a regular expression.

    Raises:
        LookupError: the inventory has no such key.
        CannotObserve: the API does not respond.

    """

    def expand_match(match: re.Match[str]) -> str:
        replacement = _resolve_placeholder(target, match[1], on)
        return re.escape(replacement) if escaped else replacement

    return _PLACEHOLDER.sub(expand_match, text)


def expand_json(target: Target, value: Any, *, on: str = "") -> Any:
    """Expand the placeholders in all keys and strings of a JSON value. Raises the same errors as ``expand_text``."""
    if isinstance(value, str):
        return expand_text(target, value, on=on)
    if isinstance(value, Mapping):
        mapping = cast("Mapping[str, Any]", value)
        return {
            expand_text(target, key, on=on): expand_json(target, child, on=on)
            for key, child in mapping.items()
        }
    if isinstance(value, list | tuple):
        return [expand_json(target, child, on=on) for child in cast("Sequence[Any]", value)]
    return value


def _resolve_placeholder(target: Target, name: str, host: str) -> str:
    inventory = target.inventory
    if name in _DERIVED:
        return str(_DERIVED[name](inventory))
    if name in _TARGET_LOOKUPS:
        return _TARGET_LOOKUPS[name](target, host)
    if name.startswith(_NODE_NAME_PREFIX):
        return hosts.select_one(target, name.removeprefix(_NODE_NAME_PREFIX))
    if name.startswith(_POD_CIDR_PREFIX):
        return _get_pod_cidr(target, hosts.select_one(target, name.removeprefix(_POD_CIDR_PREFIX)))
    if service := _WORKLOAD.fullmatch(name):
        return _get_inventory_value(inventory, f"services.{service[1]}").workload or service[1]
    return str(_get_inventory_value(inventory, name))


def _get_probe_image(target: Target) -> str:
    probe = _get_inventory_value(target.inventory, "probe")
    return image_of(target_access.connect_api(target), probe.namespace, probe.daemonset)


def _find_secret_store(target: Target) -> str:
    for store in external_secrets.list_stores(target_access.connect_api(target)):
        if store.kind == "ClusterSecretStore":
            return store.name
    raise LookupError("the cluster has no ClusterSecretStore")


def _find_dns_service(target: Target) -> str:
    namespace, vip = (
        _get_inventory_value(target.inventory, "services.powerdns").namespace,
        str(target.inventory.vips.dns),
    )
    for service in powerdns.list_services(target_access.connect_api(target), namespace):
        if vip in service.external_addresses:
            return service.name
    raise LookupError(f"no Service in namespace {namespace} has the address {vip}")


def _find_sealed_secret_path(target: Target) -> str:
    # Use the last SealedSecret: the first ones in the lab belong to backups, whose restore tests would fail too.
    for secret in reversed(sealed_secrets.list_sealed_secrets(target_access.connect_api(target))):
        return f"/api/v1/namespaces/{secret.namespace}/secrets/{secret.name}"
    raise LookupError("the cluster has no SealedSecret")


def _get_git_url(target: Target) -> str:
    gitops = _get_inventory_value(target.inventory, "gitops")
    if repository := flux.get_git_repository(
        target_access.connect_api(target), gitops.namespace, gitops.source
    ):
        return repository.url
    raise LookupError(f"the cluster has no GitRepository {gitops.namespace}/{gitops.source}")


def _compute_etcd_quota(target: Target) -> str:
    inventory = target.inventory
    files = [file for name in inventory.etcd_credentials if (file := inventory.credentials[name].file)]
    if not files:
        raise LookupError("the inventory has no etcd credential files")
    urls = (etcd.etcd_client_url(node.address) for node in reversed(inventory.controlplanes))
    for url in urls:
        status = etcd.get_member_status(target.vantages["workstation"], url, etcd.Certificates(*files))
        if isinstance(status, etcd.Status):
            return str(status.database_bytes * 6 // 5)
    raise LookupError("no etcd member responds")


def _find_website_service(target: Target) -> str:
    namespace = _get_inventory_value(target.inventory, "services.test-app").namespace
    ingresses = target_access.connect_api(target).list(
        "the Ingresses", f"/apis/networking.k8s.io/v1/namespaces/{namespace}/ingresses"
    )
    for ingress in ingresses:
        return str(ingress["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["name"])
    raise LookupError(f"namespace {namespace} has no Ingress")


def _strip_zone(inventory: StrictInventory, host: str) -> str:
    return host.removesuffix(inventory.cluster.domain).rstrip(".") or "@"


def _get_pod_cidr(target: Target, node: str) -> str:
    for cidr in read_pod_cidrs(target_access.connect_api(target)).get(node, ()):
        return str(ipaddress.ip_network(cidr))
    raise LookupError(f"node {node} has no pod CIDR")


def _get_inventory_value(inventory: StrictInventory, name: str) -> Any:
    value: Any = inventory
    for key in name.split("."):
        table: Any = value
        value = (
            cast("Mapping[str, Any]", table).get(key)
            if isinstance(table, Mapping)
            else getattr(table, key, None)
        )
        if value is None:
            raise LookupError(f"the inventory has no {name}")
    return value


def _find_pool(inventory: StrictInventory, address: IPv4Address | None = None) -> Pool:
    """Return the pool that contains the address or, by default, the first pool with auto-assignment."""
    for pool in inventory.pools:
        if any(address in address_range for address_range in pool.addresses) if address else pool.auto_assign:
            return pool
    raise LookupError(f"the inventory has no address pool with {address or 'auto_assign'}")


def _halve_pool_range(inventory: StrictInventory) -> str:
    address_range = _find_pool(inventory).addresses[0]
    return f"{address_range.first}-{address_range.first + (int(address_range.last) - int(address_range.first)) // 2}"


def _get_cilium_settings(inventory: StrictInventory) -> Cilium:
    """Return the Cilium settings, or the defaults, so that a fault can report which object is missing."""
    return inventory.cni.cilium or Cilium(replaces_kube_proxy=False)


def _pick_unrouted_range(inventory: StrictInventory) -> str:
    end = inventory.routes.advertised.broadcast_address
    return f"{end + 9}-{end + 29}"


# The placeholders that are computed from the inventory alone. A pool is a MetalLB address pool.
_DERIVED: Mapping[str, Callable[[StrictInventory], object]] = {
    "spare": lambda inventory: inventory.cluster.node_network[-2],  # an unused address of the node network
    "prefix": lambda inventory: inventory.cluster.node_network.prefixlen,  # the node network's prefix length
    "tailnet gateway": lambda _inventory: GATEWAY_TAILNET_IP,
    "pool of services": lambda inventory: _find_pool(inventory).name,
    "pool of ingress": lambda inventory: _find_pool(inventory, inventory.vips.ingress).name,
    "pool of dns": lambda inventory: _find_pool(inventory, inventory.vips.dns).name,
    "half of the services": _halve_pool_range,  # the first half of the pool's addresses
    "mirrored registry": lambda inventory: _get_inventory_value(inventory, "registry").mirrored[0],
    # an image that the registry cache has not stored yet
    "unseen image": lambda inventory: _get_inventory_value(inventory, "registry").unseen[-1],
    # the ClusterIP that kubeadm gives to the cluster DNS Service
    "cluster dns": lambda inventory: inventory.cluster.service_network[10],
    # the test website's hostname, relative to the DNS zone
    "website": lambda inventory: _strip_zone(
        inventory, _get_inventory_value(inventory, "services.test-app.host")
    ),
    "login path": lambda inventory: _get_inventory_value(inventory, "services.test-app.login_paths")[0],
    "name server": lambda inventory: _strip_zone(
        inventory, _get_inventory_value(inventory, "dns").nameservers[-1]
    ),
    # the end of a backup CronJob's API path: "NAMESPACE/cronjobs/NAME"
    "etcd snapshots": lambda inventory: "/cronjobs/".join(inventory.backups.job("etcd")),
    "vault snapshots": lambda inventory: "/cronjobs/".join(inventory.backups.job("vault")),
    # the namespaces of Prometheus and of the log store
    "of metrics": lambda inventory: _get_inventory_value(inventory, "metrics.service").partition("/")[0],
    "of logs": lambda inventory: _get_inventory_value(inventory, "logs.service").partition("/")[0],
    "cilium namespace": lambda inventory: _get_cilium_settings(inventory).namespace,
    "cilium agent": lambda inventory: _get_cilium_settings(inventory).agent,
    "cilium operator": lambda inventory: _get_cilium_settings(inventory).operator,
    "first worker": lambda inventory: inventory.workers[0].name,
    "beyond the route": _pick_unrouted_range,  # unused addresses outside the advertised route
}
# The placeholders that depend on the running cluster or on the selected host.
_TARGET_LOOKUPS: Mapping[str, Callable[[Target, str], str]] = {
    "node": lambda _target, on: on,
    "address": hosts.get_node_address,
    "image": lambda target, _on: _get_probe_image(target),
    "secret store": lambda target, _on: _find_secret_store(target),
    "dns service": lambda target, _on: _find_dns_service(target),
    "website service": lambda target, _on: _find_website_service(target),
    "sealed secret": lambda target, _on: _find_sealed_secret_path(target),
    "git url": lambda target, _on: _get_git_url(target),
    "above etcd": lambda target, _on: _compute_etcd_quota(target),
}
