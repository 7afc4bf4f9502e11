"""The firewall on kind's nodes, and the record of what it has dropped.

Nothing reaches a private network. Only the nodes and the pods that fetch the GitOps sources reach the whole internet.
The hostnames of `throwaway.internet` are resolved once, and CoreDNS then gives pods those addresses.
"""

import re
import shlex
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from ipaddress import IPv4Network, ip_address, ip_network

from clusterspec.bootstrap.throwaway.cluster.engines import Engine
from clusterspec.bootstrap.throwaway.cluster.surroundings import COREDNS, DNS_PODS, send
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway

PRIVATE_NETWORKS = ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16")
"""RFC 1918, the range of tailnets, and link-local addresses, which include the metadata services of clouds."""
_IPTABLES = "iptables -w -t mangle"
_CHAIN, _FETCHERS, _DROP = "CLUSTERSPEC-EGRESS", "CLUSTERSPEC-FETCHERS", "CLUSTERSPEC-DROP"
_RECORD = (
    "-m hashlimit --hashlimit-name clusterspec --hashlimit-mode srcip,dstip --hashlimit-upto 1/min "
    "--hashlimit-htable-expire 86400000"
)
"""A container cannot read the kernel's log, and conntrack forgets dropped packets. hashlimit keeps a table of them."""
_NO_RECORD = "no record"
_READ_RECORD = f"cat /proc/net/ipt_hashlimit/clusterspec 2>/dev/null || echo {_NO_RECORD}"
_DROPPED = re.compile(r" ([\d.]+):\d+->([\d.]+):")
_LOG_DIRECTIVE = 'log . "lookup {remote} {name}" {\n        class success\n    }'
_LOOKUP = re.compile(r"lookup ([\d.]+) (\w[\w.-]*)\.$", re.MULTILINE)
_RESOLVE = 'for name; do getent ahostsv4 "$name." | sed "s/ .*/ $name/"; done'
_FLUX_FETCHER = re.compile(r"(.*/)?(source|kustomize)-controller([:@][^/]*)?")


class Firewall:
    """Sets and reads the rules of all nodes. The methods raise UserError or CannotObserve."""

    def __init__(self, api: Api, engine: Engine, settings: Throwaway) -> None:
        self._api, self._engine, self._settings = api, engine, settings
        self._fetchers: set[str] = set()

    def install(self, server: tuple[str, int]) -> None:
        """Add the rules. `server` is the address and port of the Git server."""
        settings = self._settings
        hosts = [entry for entry in settings.internet if isinstance(entry, str)]
        addresses_by_host = self._resolve(hosts)
        for host in (host for host in hosts if host not in addresses_by_host):
            raise UserError(f"throwaway.internet lists {host}, which has no IPv4 address", "correct the name")
        public = [str(entry) for entry in settings.internet if isinstance(entry, IPv4Network)]
        public += sorted(address for addresses in addresses_by_host.values() for address in addresses)
        local = [*self._engine.list_addresses(), *self._read_subnets("podSubnet"), *map(str, settings.egress)]
        script = build_script(local, public, server)
        self._engine.run_on_nodes(["sh", "-ec", "\n".join(script)])
        corefile = get_mapping(self._api.get("the settings of CoreDNS", COREDNS) or {}, "data")["Corefile"]
        send(
            self._api, "PATCH", COREDNS, {"data": {"Corefile": _extend_corefile(corefile, addresses_by_host)}}
        )
        send(self._api, "DELETE", f"{DNS_PODS}&gracePeriodSeconds=1")

    def admit_fetchers(self, pods: Iterable[JsonObject]) -> None:
        """Open the internet to exactly the current pods that fetch sources. TCP repeats their first packets."""
        addresses = {get_mapping(pod, "status").get("podIP", "") for pod in pods if _is_fetcher(pod)}
        addresses = {address for address in addresses if "." in address}
        if addresses == self._fetchers:
            return
        rules = [f"-A {_FETCHERS} -s {shlex.quote(address)} -j ACCEPT" for address in sorted(addresses)]
        script = "\n".join(f"{_IPTABLES} {rule}" for rule in (f"-F {_FETCHERS}", *rules))
        self._engine.run_on_nodes(["sh", "-ec", script])
        self._fetchers = addresses

    def read_drops(self) -> dict[str, dict[str, str]]:
        """Return by source address the dropped destinations, each a hostname if one is known, with its address."""
        record = "\n".join(self._engine.run_on_nodes(["sh", "-c", _READ_RECORD]))
        drops = defaultdict[str, set[str]](set)
        services = self._read_subnets("serviceSubnet")
        for source, destination in _DROPPED.findall(record):
            if not is_within(destination, services):
                drops[source].add(destination)
        has_record = _NO_RECORD not in record
        lookups = [
            (source, host)
            for source, host in (self._read_lookups() if drops or not has_record else ())
            if source in drops or not has_record
        ]
        addresses_by_host = self._resolve(sorted({host for _, host in lookups}))
        named = {source: {address: address for address in addresses} for source, addresses in drops.items()}
        for source, host in lookups:
            addresses = addresses_by_host.get(host, set())
            matched = addresses & drops[source]
            # A content delivery network may have given the pod other addresses than the node.
            may_be_dropped = not has_record or drops[source].difference(*addresses_by_host.values())
            if addresses and (matched or (may_be_dropped and self._is_blocked(source, host, min(addresses)))):
                others = {key: value for key, value in named.get(source, {}).items() if key not in matched}
                named[source] = others | {host: min(matched or addresses)}
        return named

    def _is_blocked(self, source: str, host: str, address: str) -> bool:
        settings = self._settings
        if is_within(address, PRIVATE_NETWORKS):
            return not is_within(address, settings.egress)
        if source in self._fetchers or host in settings.internet:
            return False
        networks = [entry for entry in settings.internet if isinstance(entry, IPv4Network)]
        return not is_within(address, [*settings.egress, *networks])

    def _read_lookups(self) -> list[tuple[str, str]]:
        """Return the source address and the hostname of each successful DNS query for a name outside the cluster."""
        lookups: set[tuple[str, str]] = set()
        for pod in get_list(self._api.get("the pods of CoreDNS", DNS_PODS) or {}, "items"):
            path = f"/api/v1/namespaces/kube-system/pods/{pod['metadata']['name']}/log"
            reply = self._api.request("GET", path, what="the log of CoreDNS", extra={"Accept": "*/*"})
            if not isinstance(reply, NetworkFailure):
                lookups.update(_LOOKUP.findall(reply.data.decode(errors="replace").lower()))
        return sorted(lookup for lookup in lookups if not lookup[1].endswith((".cluster.local", ".arpa")))

    def _resolve(self, hosts: Sequence[str]) -> dict[str, set[str]]:
        """Ask a node, whose resolver is also the upstream of CoreDNS."""
        addresses_by_host: dict[str, set[str]] = {}
        output = self._engine.run_on_nodes(["sh", "-c", _RESOLVE, "sh", *hosts], limit=1)[0] if hosts else ""
        for address, host in map(str.split, output.splitlines()):
            addresses_by_host.setdefault(host, set()).add(address)
        return addresses_by_host

    def _read_subnets(self, key: str) -> list[str]:
        """Read CIDRs from kubeadm's settings; the nodes may not have got their pod CIDRs yet."""
        path = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config"
        data = get_mapping(self._api.get("the settings of kubeadm", path) or {}, "data")
        lines = re.findall(rf"^ *{key}: (\S+)", data["ClusterConfiguration"], re.MULTILINE)
        return [network for line in lines for network in line.split(",")]


def is_within(address: str, networks: Iterable[str | IPv4Network]) -> bool:
    """Return whether an address belongs to one of the networks."""
    return any(ip_address(address) in ip_network(network) for network in networks)


def _is_fetcher(pod: JsonObject) -> bool:
    """Flux' notification and image controllers, and the like of Argo CD, write to the outside and are no fetchers."""
    if get_mapping(pod, "status").get("phase") in {"Succeeded", "Failed"}:  # its address is free again
        return False
    name = get_mapping(pod, "metadata", "labels").get("app.kubernetes.io/name")
    images = (container["image"] for container in pod["spec"]["containers"])
    return name == "argocd-repo-server" or any(map(_FLUX_FETCHER.fullmatch, images))


def _extend_corefile(corefile: str, addresses_by_host: Mapping[str, Collection[str]]) -> str:
    records = "".join(
        f"        {address} {host}\n"
        for host, addresses in addresses_by_host.items()
        for address in sorted(addresses)
    )
    hosts = records and f"\n    hosts /dev/null {{\n{records}        fallthrough\n    }}"
    return corefile.replace("{", f"{{\n    {_LOG_DIRECTIVE}{hosts}", 1)


def build_script(local: Sequence[str], public: Sequence[str], server: tuple[str, int]) -> Iterator[str]:
    """Yield the shell commands for a node. Pods reach `local`, and `public` unless it is private.

    In mangle's POSTROUTING, a Service address has been translated, the source is not yet masqueraded, and no rule of
    kube-proxy or the CNI plugin can accept a packet first.
    """
    yield from (f"{_IPTABLES} -N {chain}" for chain in (_CHAIN, _FETCHERS, _DROP))
    yield f"{_IPTABLES} -A {_DROP} {_RECORD} || :"
    yield f"{_IPTABLES} -A {_DROP} -j DROP"
    rule = f"{_IPTABLES} -A {_CHAIN}"
    yield f"{rule} -m conntrack --ctdir REPLY -j RETURN"
    yield f"{rule} -d {shlex.quote(server[0])} -p tcp --dport {server[1]} -j RETURN"
    yield from (f"{rule} -d {shlex.quote(network)} -j RETURN" for network in local if ":" not in network)
    # Docker forwards the node's queries from the node's own address to the resolvers of this machine.
    yield f"{rule} -m addrtype --src-type LOCAL -p udp --dport 53 -j RETURN"
    yield "while read -r key address _; do case $key:$address in nameserver:*.*.*.*)"
    yield f'{rule} -d "$address" -p udp --dport 53 -j RETURN;; esac; done </etc/resolv.conf'
    yield from (f"{rule} -d {network} -j {_DROP}" for network in PRIVATE_NETWORKS)
    yield f"{rule} -m addrtype --src-type LOCAL -j RETURN"
    yield from (f"{rule} -d {shlex.quote(network)} -j RETURN" for network in public)
    yield f"{rule} -j {_FETCHERS}"
    yield f"{rule} -j {_DROP}"
    yield f"{_IPTABLES} -I POSTROUTING -o eth0 -j {_CHAIN}"
    # The global IPv6 addresses of a LAN look like those of the internet, so IPv6 stays inside the cluster.
    yield "if grep -qs '^[^f].* eth0$\\|^f[cd].* eth0$' /proc/net/if_inet6; then"
    rule = "ip6tables -w -t mangle -A POSTROUTING -o eth0"
    yield from (f"{rule} -d {shlex.quote(network)} -j RETURN" for network in local if ":" in network)
    yield f"{rule} -m conntrack --ctdir REPLY -j RETURN"
    yield f"{rule} -m addrtype --src-type LOCAL -p udp --dport 53 -j RETURN"
    yield f"{rule} ! -p ipv6-icmp -j DROP; fi"
