"""Read the settings, database, counters and Services of PowerDNS, using the tools in its pod.

No setting with a secret is returned.

The parameter `powerdns_pod` is the vantage point inside the PowerDNS pod.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.status import is_condition_true
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.nameservers import zone
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.nameservers.transfer import Record
lazy from clusterspec.probes.vantage import Completed, Vantage

API_PORT = 8081
MTU_PROBING_SYSCTL = "net.ipv4.tcp_mtu_probing"
DENYLIST = "io.cilium.proxy.denylist"
LOOPBACK = "127.0.0.1"
SETTINGS = (
    "allow-axfr-ips",
    "also-notify",
    "disable-axfr",
    "master",
    "only-notify",
    "primary",
    "slave-renotify",
    "secondary-do-renotify",
    "slave-cycle-interval",
    "xfr-cycle-interval",
)
"""The only settings that are returned, because other settings may contain passwords."""
_COMMAND_SECONDS = 60.0
_DEFAULT_CYCLE_SECONDS = 60
"""PowerDNS' default for the interval at which it looks for changed zones, in seconds."""
_SETTING_LINE = re.compile(r"^(?:# )?([a-z0-9-]+)=(.*)$", re.MULTILINE)
_ZONE_KIND_LINE = re.compile(r"^This is a (\w+) zone", re.MULTILINE)
_METADATA = re.compile(r"^([A-Z][A-Z0-9-]+) = (.*)$", re.MULTILINE)
_COUNTER = re.compile(r"^pdns_auth_(\w+)(?:\{[^}]*\})? (\d+)$", re.MULTILINE)
_OK = 200


@dataclass(frozen=True, slots=True)
class Pod:
    """A pod of PowerDNS."""

    namespace: str
    name: str
    node: str
    annotations: Mapping[str, str]

    @property
    def kept_from_proxies(self) -> frozenset[str]:
        """The ports, as "53/UDP", that Cilium's proxies do not intercept."""
        ports = self.annotations.get(DENYLIST, "").split(",")
        return frozenset(port.strip() for port in ports if port.strip())

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name} on {self.node}"


@dataclass(frozen=True, slots=True)
class Service:
    """A Kubernetes Service.

    `kind` is its type, `traffic_policy` is its externalTrafficPolicy, and `ports` are sorted strings such as
    "53/UDP".
    """

    name: str
    kind: str
    traffic_policy: str
    ports: tuple[str, ...]
    external_addresses: tuple[str, ...]

    def __str__(self) -> str:
        where = f" at {', '.join(self.external_addresses)}" if self.external_addresses else ""
        policy = self.traffic_policy or "none"
        return f"{self.kind} {self.name}{where}, {', '.join(self.ports)}, externalTrafficPolicy {policy}"


def find_ready_pod(api: Api, namespace: str, vip: str) -> Pod:
    """Return the first Ready pod, by name, behind the Service that has the DNS VIP.

    Raises:
        CannotObserve: there is no such Service, or it has no Ready pod.

    """
    what = f"the pod behind {vip}"
    services = _list_services(api, namespace)
    service = next((candidate for candidate in services if vip in _get_external_addresses(candidate)), None)
    if service is None:
        raise CannotObserve(what, api.vantage.name, f"no Service of {namespace} has this address")
    selector = ",".join(
        f"{key}={value}" for key, value in sorted(get_mapping(service, "spec", "selector").items())
    )
    pods = api.list(what, f"/api/v1/namespaces/{namespace}/pods", labelSelector=selector)
    ready_pods = [pod for pod in pods if is_condition_true(pod, "Ready")]
    if not ready_pods:
        raise CannotObserve(what, api.vantage.name, f"none of its {len(pods)} pods is Ready")
    first = min(ready_pods, key=lambda pod: str(pod["metadata"]["name"]))
    metadata = first["metadata"]
    return Pod(namespace, metadata["name"], first["spec"]["nodeName"], get_mapping(metadata, "annotations"))


def list_services(api: Api, namespace: str) -> tuple[Service, ...]:
    """Return the Services of the namespace, sorted by name. Raises CannotObserve."""
    return tuple(
        sorted(map(_parse_service, _list_services(api, namespace)), key=lambda service: service.name)
    )


def pod_security_level(api: Api, namespace: str) -> str:
    """Return the Pod Security Standard that a namespace enforces; "" for none. Raises CannotObserve."""
    manifest = api.get(f"the namespace {namespace}", f"/api/v1/namespaces/{namespace}") or {}
    return str(get_mapping(manifest, "metadata", "labels").get("pod-security.kubernetes.io/enforce", ""))


def read_settings(powerdns_pod: Vantage) -> Mapping[str, str]:
    """Return the running server's values for `SETTINGS`, keyed by name. Raises CannotObserve."""
    what = "the settings of PowerDNS"
    output = _run_command(powerdns_pod, what, ("pdns_control", "current-config"))
    values = {name: value.strip() for name, value in _SETTING_LINE.findall(output) if name in SETTINGS}
    if not values:
        raise CannotObserve(what, powerdns_pod.name, "pdns_control lists none of the expected settings")
    return values


def notify_interval(powerdns_pod: Vantage) -> float:
    """Return the seconds between two checks for changed zones, for which a primary sends NOTIFY."""
    server_settings = read_settings(powerdns_pod)
    return float(
        server_settings.get("xfr-cycle-interval")
        or server_settings.get("slave-cycle-interval")
        or _DEFAULT_CYCLE_SECONDS
    )


def parse_networks(setting: str) -> frozenset[str]:
    """Return the networks in a setting like "10.0.0.0/8,100.64.0.3"; an address is a network too."""
    entries = (entry.strip() for entry in setting.split(","))
    return frozenset(
        entry if "/" in entry else f"{entry}/{128 if ':' in entry else 32}" for entry in entries if entry
    )


def read_sysctl(powerdns_pod: Vantage, setting: str) -> str:
    """Return the value of a sysctl in the pod. Raises CannotObserve."""
    return _run_command(powerdns_pod, setting, ("cat", f"/proc/sys/{setting.replace('.', '/')}")).strip()


def read_records(powerdns_pod: Vantage, name: str) -> frozenset[Record]:
    """Return a zone's records from the database. Raises CannotObserve if there are none, not even an SOA."""
    what = f"the records of {name} in PowerDNS"
    try:
        zone_records = zone.parse(_run_command(powerdns_pod, what, ("pdnsutil", "list-zone", name)))
    except ValueError as error:
        raise CannotObserve(what, powerdns_pod.name, str(error)) from error
    if not zone_records:
        raise CannotObserve(what, powerdns_pod.name, "the zone has no records")
    return zone_records


def zone_kind(powerdns_pod: Vantage, name: str) -> str:
    """Return the kind of a zone: "Native", "Master" or "Slave" (newer releases: "Primary", "Secondary").

    Raises CannotObserve.
    """
    output = _run_command(powerdns_pod, f"the zone {name}", ("pdnsutil", "show-zone", name))
    match = _ZONE_KIND_LINE.search(output)
    if match is None:
        raise CannotObserve(f"the zone {name}", powerdns_pod.name, redact_and_truncate(output, 200))
    return match[1]


def read_counters(vantage: Vantage, port: int) -> Mapping[str, int]:
    """Return the counters of a PowerDNS since its start, from the web server on its host's loopback.

    The names are those of its metrics without prefix: "incoming_notifications", "udp_queries" ...
    Raises CannotObserve.
    """
    what = "the counters of PowerDNS"
    reply = http.get(vantage, f"http://{LOOPBACK}:{port}/metrics")
    if not isinstance(reply, Response) or reply.status != _OK:
        raise CannotObserve(what, vantage.name, str(reply))
    values = {name: int(value) for name, value in _COUNTER.findall(reply.text)}
    if not values:
        raise CannotObserve(what, vantage.name, "the response contains no counters")
    return values


def _run_command(powerdns_pod: Vantage, what: str, argv: tuple[str, ...]) -> str:
    process: Completed = powerdns_pod.run(argv, timeout=_COMMAND_SECONDS)
    if process.returncode:
        # Omit stdout, which may contain a password.
        raise CannotObserve(
            what,
            powerdns_pod.name,
            f"`{' '.join(argv)}` exited with status {process.returncode}: {redact_and_truncate(process.stderr, 200)}",
        )
    return process.stdout


def _list_services(api: Api, namespace: str) -> list[JsonObject]:
    return api.list(f"the Services of {namespace}", f"/api/v1/namespaces/{namespace}/services")


def _get_external_addresses(service: JsonObject) -> tuple[str, ...]:
    ingress = get_list(service, "status", "loadBalancer", "ingress")
    return tuple(sorted(str(entry.get("ip") or entry.get("hostname", "")) for entry in ingress))


def _parse_service(service: JsonObject) -> Service:
    spec = get_mapping(service, "spec")
    ports = (f"{port['port']}/{port.get('protocol', 'TCP')}" for port in get_list(spec, "ports"))
    name, kind = service["metadata"]["name"], str(spec.get("type", ""))
    policy = str(spec.get("externalTrafficPolicy", ""))
    return Service(name, kind, policy, tuple(sorted(ports)), _get_external_addresses(service))


def read_tsig_key_digests(powerdns_pod: Vantage) -> Mapping[str, str]:
    """Return the digests of the TSIG keys, by their names. Raises CannotObserve."""
    what = "the TSIG keys"
    lines = [
        line.split()
        for line in _run_command(powerdns_pod, what, ("pdnsutil", "list-tsig-keys")).splitlines()
        if line.strip()
    ]
    if any(len(line) != len(("name", "algorithm", "key")) for line in lines):
        raise CannotObserve(what, powerdns_pod.name, "pdnsutil printed no list of keys")
    return {name.rstrip("."): short_sha256(key) for name, _, key in lines}


def zone_settings(powerdns_pod: Vantage, name: str) -> Mapping[str, str]:
    """Return the kind of a zone, and its metadata such as ALLOW-AXFR-FROM. Raises CannotObserve."""
    output = _run_command(powerdns_pod, f"the metadata of {name}", ("pdnsutil", "get-meta", name))
    return {"kind": zone_kind(powerdns_pod, name), **dict(_METADATA.findall(output))}
