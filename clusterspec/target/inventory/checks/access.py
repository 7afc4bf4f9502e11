"""Validates the nodes, hostnames, credentials, timeouts and vantage points of an inventory file."""

import difflib
import re
from collections.abc import Iterator, Mapping

from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import timeouts
from clusterspec.target.inventory.cluster import (
    CONTROLPLANE,
    Capabilities,
    Cluster,
    Node,
    NodeKind,
    Pool,
    PowerCommands,
    Routes,
    VantageName,
    VantageSpec,
    Vips,
    has_conventions,
)
from clusterspec.target.inventory.mistake import Check, Mistake
from clusterspec.target.inventory.nightly import MAX_MAINTENANCE_WINDOW, UNNAMED, Nightly
from clusterspec.target.inventory.services import Credential, Dns, Service

LAB_MACHINES = ("gateway", "internet", "parent", "vps", "workstation")
"""The machines that the lab builds around the nodes; a node of a lab cannot have one of these names."""

CONNECTION_KEYS = ("namespace", "nameservers", "whole", "host", "user", "identity_file")
"""The connection keys of a vantage point. Each kind accepts only some of them."""

TIMEOUT_NAMES = tuple(timeouts.DEFAULT_TIMEOUTS)
"""The names in [timeouts] that the specification uses."""

_VARIABLE = re.compile(r"[A-Z_][A-Z0-9_]*")


def _check_control_plane_size(cluster: Cluster, nodes: tuple[Node, ...], node: NodeKind) -> Iterator[Mistake]:
    """Require an odd number of control-plane nodes, for an etcd majority.

    This applies only to the platform that clusterspec specifies. Other clusters may not use or expose etcd.
    """
    control_plane_count = sum(node.role == CONTROLPLANE for node in nodes)
    if nodes and has_conventions(cluster, node) and control_plane_count % 2 == 0:
        yield Mistake(
            "nodes",
            f'{control_plane_count or "no"} nodes with the role "{CONTROLPLANE}"',
            "an odd number of them, because etcd needs a majority",
        )


def _check_service_hosts(cluster: Cluster, services: Mapping[str, Service]) -> Iterator[Mistake]:
    if not cluster.domain:
        return
    for name, service in services.items():
        if service.host is not None and not f".{service.host}".endswith(f".{cluster.domain}"):
            allowed = f'"{cluster.domain}" or a name under it'
            yield Mistake(f"services.{name}.host", f'"{service.host}"', allowed)


def _check_kubeconfig(cluster: Cluster, credentials: Mapping[str, Credential]) -> Iterator[Mistake]:
    if cluster.kubeconfig is None:
        return
    credential = credentials.get(cluster.kubeconfig)
    if credential is None:
        yield Mistake(
            "cluster.kubeconfig",
            f'"{cluster.kubeconfig}"',
            f"a name from [credentials]: {', '.join(credentials) or 'there are none'}",
        )
    elif credential.kubernetes_secret is not None:
        yield Mistake(
            f"credentials.{cluster.kubeconfig}",
            "kubernetes_secret, which cannot be read without this kubeconfig",
            "file, environment or command, for the credential that cluster.kubeconfig names",
        )


def _check_credential_sources(credentials: Mapping[str, Credential]) -> Iterator[Mistake]:
    for name, credential in credentials.items():
        sources = [
            source
            for source in credential.__slots__
            if source != "hosts" and getattr(credential, source) is not None
        ]
        if len(sources) != 1:
            yield Mistake(
                f"credentials.{name}",
                " and ".join(sources) if sources else "no source",
                "exactly one of file, environment, kubernetes_secret, command",
            )
        if credential.environment is not None and _VARIABLE.fullmatch(credential.environment) is None:
            # Not shown: anything but a variable's name here is most likely the pasted secret.
            yield Mistake(
                f"credentials.{name}.environment",
                "a string (not shown)",
                "the name of an environment variable, in capitals",
            )


_KEYS_BY_KIND: Mapping[str, tuple[frozenset[str], frozenset[str]]] = {
    # kind: (required keys, optional keys)
    "local": (frozenset(), frozenset()),
    "namespace": (frozenset({"namespace"}), frozenset({"nameservers", "whole"})),
    "ssh": (frozenset({"host"}), frozenset({"user", "identity_file"})),
}


def _check_vantages(cluster: Cluster, vantages: Mapping[VantageName, VantageSpec]) -> Iterator[Mistake]:
    for name, vantage in vantages.items():
        key = f"vantages.{name}"
        if cluster.provider == "lab":
            yield from _check_lab_vantage(key, vantage)
            continue
        required_keys, optional_keys = _KEYS_BY_KIND[vantage.kind]
        for missing in sorted(key_ for key_ in required_keys if getattr(vantage, key_) is None):
            yield Mistake(f"{key}.{missing}", "nothing", f'a string, which kind "{vantage.kind}" needs')
        for connection_key in CONNECTION_KEYS:
            if getattr(vantage, connection_key) and connection_key not in required_keys | optional_keys:
                yield Mistake(
                    f"{key}.{connection_key}",
                    f'a key that does not apply to kind "{vantage.kind}"',
                    _format_allowed_keys(vantage.kind),
                )
        if name == "workstation" and vantage.kind == "ssh":
            yield Mistake(f"{key}.kind", '"ssh"', '"local" or "namespace": the suite itself runs there')


def _format_allowed_keys(kind: str) -> str:
    required_keys, optional_keys = _KEYS_BY_KIND[kind]
    keys = ["kind", *sorted(required_keys), *sorted(optional_keys), "address", "tailnet_address"]
    return ", ".join(keys)


def _check_lab_vantage(key: str, vantage: VantageSpec) -> Iterator[Mistake]:
    if vantage.kind != "namespace":
        yield Mistake(f"{key}.kind", f'"{vantage.kind}"', '"namespace", for the provider "lab"')
    for connection_key in CONNECTION_KEYS:
        if getattr(vantage, connection_key) and connection_key not in ("nameservers", "whole"):
            yield Mistake(
                f"{key}.{connection_key}",
                "a value",
                "nothing: the lab creates this machine and its connection settings",
            )


def _check_lab_machines(
    cluster: Cluster, nodes: tuple[Node, ...], vantages: Mapping[VantageName, VantageSpec]
) -> Iterator[Mistake]:
    """Require an address for each lab machine, and reject values that the lab build generates."""
    if cluster.provider != "lab":
        return
    for generated_key in ("identity", "kubeconfig", "context"):
        if getattr(cluster, generated_key) is not None:
            yield Mistake(
                f"cluster.{generated_key}",
                "a value",
                'nothing: the provider "lab" generates a new one with each build',
            )
    if cluster.gateway is None:
        yield Mistake("cluster.gateway", "nothing", 'an IPv4 address, which the provider "lab" needs')
    required: dict[VantageName, tuple[str, ...]] = {
        "workstation": ("address",),
        "internet": ("address",),
        "vps": ("address", "tailnet_address"),
    }
    empty = VantageSpec(kind="namespace")
    for name, keys in required.items():
        vantage = vantages.get(name, empty)
        for key in (key for key in keys if getattr(vantage, key) is None):
            yield Mistake(
                f"vantages.{name}.{key}", "nothing", 'an IPv4 address, which the provider "lab" needs'
            )
    for node in nodes:
        if node.name in LAB_MACHINES:
            yield Mistake(
                f"nodes[{node.name}].name", f'"{node.name}"', f"a name other than {', '.join(LAB_MACHINES)}"
            )


def _check_lab_keys(
    cluster: Cluster,
    nodes: tuple[Node, ...],
    node: NodeKind,
    vips: Vips,
    pools: tuple[Pool, ...],
    routes: Routes,
) -> Iterator[Mistake]:
    """Require the keys that are optional for other clusters but needed to build the lab."""
    if cluster.provider != "lab":
        return
    cluster_keys = ("domain", "kubernetes_version", "node_network", "pod_network", "service_network")
    required: dict[str, object] = {
        **{f"cluster.{key}": getattr(cluster, key) for key in cluster_keys},
        "nodes": nodes,
        "node.services": node.services,
        **{f"vips.{key}": getattr(vips, key) for key in vips.__slots__},
        "pools": pools,
        "routes.advertised": routes.advertised,
    }
    for key in (key for key, value in required.items() if not value):
        yield Mistake(key, "nothing", 'a value, which the provider "lab" needs')


def _check_resolvers(
    cluster: Cluster, node: NodeKind, vantages: Mapping[VantageName, VantageSpec]
) -> Iterator[Mistake]:
    is_queried_from_internet = has_conventions(cluster, node) and "internet" in vantages
    if not node.resolvers and (cluster.provider == "lab" or is_queried_from_internet):
        allowed = "at least one IPv4 address, because scenarios query it from the public internet"
        yield Mistake("node.resolvers", "nothing", allowed)


def _check_unused_kubeconfig(cluster: Cluster, credentials: Mapping[str, Credential]) -> Iterator[Mistake]:
    has_access = cluster.kubeconfig is not None or cluster.context is not None
    # The default kubeconfig must not silently replace one that the user forgot to refer to.
    is_forgotten = "kubeconfig" in credentials and cluster.name != UNNAMED
    if cluster.provider == "none":
        for key in ("kubeconfig", "context", "identity", "roadmap"):
            if getattr(cluster, key) is not None:
                yield Mistake(f"cluster.{key}", "a value", 'nothing: the provider "none" has no cluster')
    if cluster.provider == "existing" and not has_access and is_forgotten:
        yield Mistake(
            "cluster.kubeconfig", "nothing", 'a name from [credentials], which the provider "existing" needs'
        )


def _check_timeout_names(timeout_settings: Mapping[str, Timeouts], dns: Dns | None) -> Iterator[Mistake]:
    """Reject likely misspellings of timeout names. Lab build steps and custom steps may use other names."""
    defaults = timeouts.defaults(dns)
    unknown_names = timeout_settings.keys() - {*TIMEOUT_NAMES}
    unset_names = [
        name for name, default in defaults.items() if timeout_settings.get(name, default) is default
    ]
    for name in unset_names:
        for similar_name in difflib.get_close_matches(name, unknown_names, n=1, cutoff=0.75):
            yield Mistake(
                f"timeouts.{similar_name}",
                f'an unknown key (did you mean "{name}"?)',
                f'a duration for "{name}", which steps need',
            )


def _check_poll_intervals(timeout_settings: Mapping[str, Timeouts]) -> Iterator[Mistake]:
    for name, timeout in timeout_settings.items():
        if timeout.every > timeout.within:
            yield Mistake(
                f"timeouts.{name}.every",
                f"{timeout.every:g} s",
                f"at most the timeout ({timeout.within:g} s, set by `within`)",
            )


def _check_capabilities(cluster: Cluster, capabilities: Capabilities) -> Iterator[Mistake]:
    if cluster.provider == "lab":
        return
    if cluster.variants:
        yield Mistake("cluster.variants", ", ".join(cluster.variants), "nothing: only the lab has variants")
    for name in ("rebuild", "processes"):
        if getattr(capabilities, name):
            yield Mistake(
                f"capabilities.{name}",
                "true",
                f'false: the provider "{cluster.provider}" only attaches to a cluster',
            )
    if capabilities.power and cluster.identity is None:
        yield Mistake(
            "capabilities.power",
            "true",
            "false, or set cluster.identity as well: this permission must be tied to one cluster",
        )


def _check_power(
    cluster: Cluster, capabilities: Capabilities, power: PowerCommands | None
) -> Iterator[Mistake]:
    if power is None:
        if cluster.provider != "lab" and capabilities.power:
            yield Mistake("power", "nothing", "a table with off, on, status, which capabilities.power needs")
        return
    if cluster.provider == "lab":
        yield Mistake("power", "a table", "nothing: the lab controls the power of its own machines")
    for name in power.__slots__:
        command: tuple[str, ...] = getattr(power, name)
        if not any("{node}" in word for word in command):
            yield Mistake(
                f"power.{name}",
                "a command that names no node",
                "a command with {node} in one of its arguments",
            )


def _check_nightly(
    cluster: Cluster, credentials: Mapping[str, Credential], nightly: Nightly
) -> Iterator[Mistake]:
    """Validate `[nightly]`. Its credentials must be readable while the cluster is down."""
    for key, name in nightly.credentials.items():
        if name not in credentials:
            yield Mistake(f"nightly.{key}", f'"{name}"', "a name from [credentials]")
        elif credentials[name].kubernetes_secret is not None:
            yield Mistake(
                f"credentials.{name}",
                "kubernetes_secret, which cannot be read while the cluster is down",
                f"file, environment or command, for the credential that nightly.{key} names",
            )
    yield from _check_monitors(nightly)
    for number, window in enumerate(nightly.maintenance):
        if window.end <= window.start or window.end - window.start > MAX_MAINTENANCE_WINDOW:
            allowed = f"a time after start, and at most {MAX_MAINTENANCE_WINDOW.days} days later"
            yield Mistake(f"nightly.maintenance[{number}].end", window.end.isoformat(), allowed)
    if nightly.plant_faults and cluster.provider != "lab" and cluster.identity is None:
        yield Mistake(
            "nightly.plant_faults",
            "true",
            "false, or set cluster.identity as well: this permission must be tied to one cluster",
        )


def _check_monitors(nightly: Nightly) -> Iterator[Mistake]:
    """Reject push URLs, which are secrets that reports would quote, and monitors that two results share."""
    monitors = {"heartbeat": nightly.heartbeat} if nightly.heartbeat else {}
    monitors |= {f"features.{name}": monitor for name, monitor in nightly.features.items()}
    if nightly.heartbeat and nightly.heartbeat.schedule:
        allowed = "nothing: only the monitors in [nightly.features] can belong to a schedule"
        yield Mistake("nightly.heartbeat.schedule", f'"{nightly.heartbeat.schedule}"', allowed)
    keys_by_monitor: dict[tuple[str, str], str] = {}
    for key, monitor in monitors.items():
        if monitor.kind != "gatus" and re.search(r"/api/push|/[0-9a-f]{8}(-[0-9a-f]{4}){3}-", monitor.url):
            allowed = "the server's address; the push URL is a secret, and belongs in the credential"
            yield Mistake(f"nightly.{key}.url", "a push URL", allowed)
        identity = monitor.url.rstrip("/"), "" if monitor.kind == "gatus" else monitor.credential
        if (first := keys_by_monitor.setdefault(identity, key)) != key:
            allowed = "a monitor of its own, because one success would hide the other's failure"
            yield Mistake(f"nightly.{key}", f"the same monitor as nightly.{first}", allowed)


def _check_service_paths(services: Mapping[str, Service]) -> Iterator[Mistake]:
    public = {(service.host, path) for service in services.values() for path in service.public_paths}
    for name, service in services.items():
        if service.host is None and (service.public_paths or service.login_paths):
            yield Mistake(
                f"services.{name}.host", "nothing", "a name, which public_paths and login_paths need"
            )
        for path in service.login_paths:
            if (service.host, path) in public:
                yield Mistake(
                    f"services.{name}.login_paths",
                    f'"{path}", which public_paths has too',
                    "one list for each path",
                )


CHECKS = (
    Check(_check_unused_kubeconfig, ("cluster", "credentials")),
    Check(_check_resolvers, ("cluster", "node", "vantages")),
    Check(_check_kubeconfig, ("cluster", "credentials"), whole=("credentials",)),
    Check(_check_control_plane_size, ("cluster", "nodes", "node"), whole=("nodes",)),
    Check(_check_service_hosts, ("cluster", "services")),
    Check(_check_service_paths, ("services",)),
    Check(_check_credential_sources, ("credentials",)),
    Check(_check_vantages, ("cluster", "vantages"), whole=("vantages",)),
    Check(_check_lab_machines, ("cluster", "nodes", "vantages"), whole=("vantages",)),
    Check(_check_lab_keys, ("cluster", "nodes", "node", "vips", "pools", "routes"), whole=("nodes", "pools")),
    Check(_check_timeout_names, ("timeouts", "dns"), whole=("timeouts",)),
    Check(_check_poll_intervals, ("timeouts",)),
    Check(_check_capabilities, ("cluster", "capabilities")),
    Check(_check_power, ("cluster", "capabilities", "power")),
    Check(_check_nightly, ("cluster", "credentials", "nightly"), whole=("credentials",)),
)
