"""Discover the cluster's DNS zone, name servers, SOA timers and certificate issuers."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from urllib.parse import urlsplit

from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster, is_ipv4
from clusterspec.cli.discovery.workloads import find_services
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.text import find_exact_unit
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage

_TIMEOUT_SECONDS = 2.0
_API_PORT = 8081
"""The port of PowerDNS' API."""
_REFRESH, _RETRY = 3, 4
"""Indices of the timers in a SOA record."""
_STAGING = re.compile(r"staging|test", re.IGNORECASE)


def infer_zone(known: DiscoveredCluster) -> str:
    """Return the DNS zone of the cluster's hostnames, or "" if it cannot be determined."""
    return next(_list_configured_zones(known), "") or _find_common_domain(known)


def _list_configured_zones(known: DiscoveredCluster) -> Iterator[str]:
    """Yield the external-dns domain filters, or else the zones of cert-manager's solvers."""
    filters = known.settings("external-dns", "--domain-filter")
    solver_zones = (
        str(name)
        for issuer in known.snapshot.all("ClusterIssuer")
        for solver in get_list(issuer, "spec", "acme", "solvers")
        for name in get_mapping(solver, "selector").get("dnsZones") or ()
    )
    yield from [setting.value for setting in filters] or solver_zones


def _find_common_domain(known: DiscoveredCluster) -> str:
    """Return the longest common parent domain of all published hosts; "" if it is only a TLD or none."""
    hosts = [name.split(".")[::-1] for name in known.published]  # with the TLD first
    common: list[str] = []
    for labels in zip(*hosts, strict=False):
        if len(set(labels)) > 1:
            break
        common.insert(0, labels[0])
    if len(hosts) == 1:
        common = common[1:]
    return ".".join(common) if len(common) > 1 else ""


def discover_zone(known: DiscoveredCluster, workstation: Vantage) -> Iterator[Fact]:
    """Yield the DNS zone, its delegation, and the settings of PowerDNS and external-dns."""
    zone = infer_zone(known)
    if not zone:
        return
    source = "external-dns, cert-manager's solvers or the published hosts"
    yield Fact("cluster.domain", zone, source).tied_with(_list_configured_zones(known))
    soa_responses = map_concurrently(
        lambda server: dns.query(workstation, server, zone, "SOA", timeout=_TIMEOUT_SECONDS),
        _list_dns_servers(known),
    )
    servers = tuple(server for server, response in soa_responses.items() if isinstance(response, Answer))
    lookup = ZoneLookup(workstation, servers)
    yield from lookup.timers(zone)
    yield from lookup.parent(zone)
    for setting in known.settings("powerdns", "allow-axfr-ips|allow_axfr_ips"):
        networks = [_to_cidr(address) for address in re.split(r"[,\s]+", setting.value) if ":" not in address]
        yield Fact("dns.transfer_clients", networks, setting.source)
    yield from known.setting("dns.owner_id", "external-dns", "--txt-owner-id")
    for setting in known.settings("external-dns", "--default-targets"):
        if is_ipv4(setting.value):
            yield Fact("vantages.vps.address", setting.value, setting.source)
    if workload := known.products.get("powerdns"):
        for service in find_services(known.cluster, workload):
            if any(port.get("port") == _API_PORT for port in get_list(service, "spec", "ports")):
                namespace, name = namespace_and_name(service)
                yield Fact("dns.api_service", name, f"the Service {namespace}/{name}")


def _to_cidr(address: str) -> str:
    return address if "/" in address else f"{address}/32"


def list_self_check_resolvers(known: DiscoveredCluster) -> tuple[str, ...]:
    """Return the public DNS resolvers that cert-manager uses for its self-check."""
    settings = known.settings("cert-manager", "--dns01-recursive-nameservers")
    addresses = (
        address.rpartition(":")[0] or address
        for setting in settings[:1]
        for address in setting.value.split(",")
    )
    return tuple(address for address in addresses if is_ipv4(address))


def discover_resolvers(known: DiscoveredCluster) -> Iterator[Fact]:
    """Guess the nodes' DNS resolvers from cert-manager's settings."""
    if addresses := list_self_check_resolvers(known):
        yield Fact(
            "node.resolvers", list(addresses), "cert-manager's --dns01-recursive-nameservers", guess=True
        )


def _list_dns_servers(known: DiscoveredCluster) -> tuple[str, ...]:
    """Return the servers to query: this machine's resolvers, cert-manager's resolvers, and PowerDNS."""
    primary = (address for _, address in known.balancers("powerdns"))
    return tuple(dict.fromkeys((*_read_local_resolvers(), *list_self_check_resolvers(known), *primary)))


def _read_local_resolvers() -> Iterator[str]:
    try:
        with open("/etc/resolv.conf", encoding="utf-8") as file:  # noqa: PTH123
            words = [line.split() for line in file]
    except OSError:
        return
    yield from (line[1] for line in words if line[:1] == ["nameserver"] and is_ipv4(line[1]))


@dataclass(frozen=True, slots=True)
class ZoneLookup:
    """Queries name servers in order from the machine `vantage`, and uses the first that returns records."""

    vantage: Vantage
    servers: tuple[str, ...]

    def records(self, name: str, kind: str) -> tuple[tuple[str, ...], str]:
        """Return a name's record values, without trailing dots, and a description of their source."""
        for server in self.servers:
            response = dns.query(self.vantage, server, name, kind, timeout=_TIMEOUT_SECONDS)
            if isinstance(response, Answer) and (data := response.data(kind)):
                values = tuple(value.rstrip(".") for value in data)
                return values, f"the {kind} record of {name}, as returned by {server}"
        return (), ""

    def timers(self, zone: str) -> Iterator[Fact]:
        """Yield the name servers of a zone, and the timers of its SOA record."""
        records, source = self.records(zone, "SOA")
        for record in records:
            fields = record.split()
            yield Fact("dns.refresh", _format_duration(int(fields[_REFRESH])), source)
            yield Fact("dns.retry", _format_duration(int(fields[_RETRY])), source)
        records, source = self.records(zone, "NS")
        if records:
            yield Fact("dns.nameservers", [nameserver.lower() for nameserver in records], source)

    def parent(self, zone: str) -> Iterator[Fact]:
        """Yield the parent zone, and the address of one of the parent zone's name servers."""
        parent_zone = zone.partition(".")[2]
        while "." in parent_zone:
            servers, source = self.records(parent_zone, "NS")
            if servers:
                yield Fact("dns.parent", parent_zone, source)
                addresses, source = self.records(servers[0], "A")
                yield from (Fact("dns.parent_server", address, source) for address in addresses[:1])
                return
            parent_zone = parent_zone.partition(".")[2]
        yield Fact("dns.parent", zone.partition(".")[2], "the zone's parent domain", guess=True)


def _format_duration(seconds: int) -> str:
    return "{:.0f}{}".format(*find_exact_unit(seconds, {3600: "h", 60: "m", 1: "s"}))


def discover_certificates(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the ClusterIssuer of the Ingresses, its ACME environment, and the internal CA."""
    issuers = {
        namespace_and_name(issuer)[1]: get_mapping(issuer, "spec")
        for issuer in known.snapshot.all("ClusterIssuer")
    }
    referenced_issuers = [
        str(get_mapping(ingress, "metadata", "annotations").get("cert-manager.io/cluster-issuer", ""))
        for ingress in known.snapshot.all("Ingress")
    ]
    acme_issuers = [name for name, spec in issuers.items() if get_mapping(spec, "acme").get("server")]
    if acme_issuers:
        name = max(acme_issuers, key=referenced_issuers.count)
        alternatives = [
            other
            for other in acme_issuers
            if referenced_issuers.count(other) == referenced_issuers.count(name)
        ]
        yield from _discover_acme(name, str(get_mapping(issuers[name], "acme")["server"]), alternatives)
    for name, spec in issuers.items():
        if "ca" in spec:
            yield Fact("internal_ca.issuer", name, "the ClusterIssuer with a CA")
    yield from _discover_ca_bundle(known)


def _discover_acme(issuer: str, directory: str, alternatives: list[str]) -> Iterator[Fact]:
    environment = "staging" if _STAGING.search(urlsplit(directory).hostname or "") else "production"
    source = f"the ClusterIssuer {issuer}"
    yield Fact("acme.issuer", issuer, source).tied_with(alternatives)
    yield Fact("acme.environment", environment, directory)
    yield Fact(f"acme.{environment}.directory", directory, source)


def _discover_ca_bundle(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the ConfigMap that distributes trusted CA certificates.

    A trust-manager Bundle identifies it. A ConfigMap with certificates that exists in several namespaces is a guess.
    """
    for bundle in known.snapshot.all("Bundle"):
        if key := get_mapping(bundle, "spec", "target", "configMap").get("key"):
            yield Fact("internal_ca.bundle", namespace_and_name(bundle)[1], "the Bundle of trust-manager")
            yield Fact("internal_ca.bundle_key", str(key), "the Bundle of trust-manager")
    copies = Counter((name, key) for name, key, _ in find_ca_bundles(known))
    shared = [location for location, number in copies.items() if number > 1]
    if shared:
        name, key = min(shared, key=lambda location: ("internal" not in location[0], location))
        yield Fact(
            "internal_ca.bundle", name, "a ConfigMap with certificates in several namespaces", guess=True
        )
        yield Fact("internal_ca.bundle_key", key, "the same ConfigMap", guess=True)


def find_ca_bundles(known: DiscoveredCluster) -> Iterator[tuple[str, str, str]]:
    """Yield (name, key, content) for each ConfigMap entry with certificates, except in kube-root-ca.crt."""
    for configmap in known.snapshot.all("ConfigMap"):
        name, data = namespace_and_name(configmap)[1], get_mapping(configmap, "data")
        for key, text in data.items():
            is_root = key.endswith((".crt", ".pem")) and name != "kube-root-ca.crt"
            if is_root and "-----BEGIN CERTIFICATE-----" in str(text):
                yield name, key, str(text)
