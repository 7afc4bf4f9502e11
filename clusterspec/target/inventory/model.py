"""The data model of the inventory, the TOML file that describes a cluster.

The type annotations define the file format.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import Field

from clusterspec.target.inventory import timeouts
from clusterspec.target.inventory.cluster import (
    CONTROLPLANE,
    WORKER,
    Accepted,
    Capabilities,
    Cluster,
    Node,
    NodeKind,
    Pool,
    PowerCommands,
    Probe,
    Routes,
    Table,
    TimeoutSetting,
    VantageName,
    VantageSpec,
    Vips,
    Waiting,
    has_conventions,
)
from clusterspec.target.inventory.cni import Cni
from clusterspec.target.inventory.drills import Drills
from clusterspec.target.inventory.errors import LeftOut
from clusterspec.target.inventory.nightly import Nightly
from clusterspec.target.inventory.observability import Alerts, Dashboards, Logs, Metrics, Traces
from clusterspec.target.inventory.parts import ControlPlane, Paths, Tables, Workers
from clusterspec.target.inventory.reach import OutOfReach
from clusterspec.target.inventory.rebuild import Rebuild
from clusterspec.target.inventory.rotation import Rotation
from clusterspec.target.inventory.services import (
    ASSUMED_BACKUPS,
    Acme,
    Backups,
    Credential,
    Dns,
    Gitops,
    Identity,
    Ingress,
    InternalCa,
    Registry,
    RelyingParty,
    Repository,
    Service,
    Storage,
    Vault,
    Vps,
)
from clusterspec.target.inventory.signin import SignIn
from clusterspec.target.inventory.tailnet import Tailnet
from clusterspec.target.inventory.talos import Talos
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.target.inventory.users import User


@dataclass(frozen=True, slots=True)
class LabAddresses:
    """The addresses of the lab machines that are not Kubernetes nodes.

    Attributes:
        workstation: The machine that runs the tests.
        internet: The machine that acts as a client on the public internet.
        vps_public: The public address of the VPS in front of the cluster.
        resolver: The nodes' first DNS resolver.
        parent: The name server of the parent DNS zone.

    """

    gateway: IPv4Address
    workstation: IPv4Address
    internet: IPv4Address
    vps_public: IPv4Address
    vps_tailnet: IPv4Address
    resolver: IPv4Address
    parent: IPv4Address


@dataclass(frozen=True, slots=True)
class ParsedInventory(Table):
    """The description of one cluster."""

    schema: Annotated[Literal[1], Field(description="1, the only schema so far")]
    """the version of this format"""
    cluster: Cluster
    """the cluster as a whole"""
    nodes: tuple[Node, ...] = ()
    """one table for each node"""
    node: NodeKind = field(default_factory=NodeKind)
    """settings that all nodes share"""
    vips: Vips = field(default_factory=Vips)
    """the virtual IP addresses"""
    pools: tuple[Pool, ...] = ()
    """MetalLB's address pools"""
    routes: Routes = field(default_factory=Routes)
    """the route that the cluster advertises on the tailnet"""
    vantages: Mapping[VantageName, VantageSpec] = field(default_factory=dict[VantageName, VantageSpec])
    """the machines from which requests are sent; `workstation` defaults to this machine"""
    dns: Dns | None = None
    """the cluster's DNS zone and its delegation"""
    ingress: Ingress | None = None
    """the ingress controller"""
    storage: Storage | None = None
    """the default StorageClass"""
    acme: Acme | None = None
    """the ACME CAs that issue certificates for public hostnames"""
    internal_ca: InternalCa = field(default_factory=InternalCa)
    """the internal certificate authority"""
    vps: Vps | None = None
    """the VPS in front of the cluster"""
    vault: Vault = field(default_factory=Vault)
    """Vault"""
    backups: Backups = field(default_factory=lambda: ASSUMED_BACKUPS)
    """the snapshot CronJobs; default: the CronJobs with the default names, if they exist"""
    identity: Identity | None = None
    """the identity provider"""
    relying_parties: Mapping[str, RelyingParty] = field(default_factory=dict[str, RelyingParty])
    """the applications that sign users in at the identity provider"""
    repository: Repository | None = None
    """your manifest repository"""
    gitops: Gitops | None = None
    """Flux"""
    registry: Registry | None = None
    """the platform's container registry"""
    services: Mapping[str, Service] = field(default_factory=dict[str, Service])
    """the services on the cluster"""
    credentials: Mapping[str, Credential] = field(default_factory=dict[str, Credential])
    """where each secret is stored"""
    probe: Probe | None = None
    """the DaemonSet that runs commands on individual nodes"""
    timeouts: Mapping[str, TimeoutSetting] = field(default_factory=dict[str, Waiting])
    """how long the suite waits for each condition; each has a default"""
    capabilities: Capabilities = field(default_factory=Capabilities)
    """the disruptive actions that are allowed on this cluster"""
    power: PowerCommands | None = None
    """commands that power the nodes of an existing cluster off and on"""
    nightly: Nightly = field(default_factory=Nightly)
    """scheduled nightly runs"""
    rebuild: Rebuild | None = None
    """how to destroy and rebuild the cluster"""
    extra: Mapping[str, Any] = field(default_factory=dict[str, Any])
    """any keys and tables for [your own scenarios](../docs/journeys/your-scenarios.md), but no secret"""
    accepted: tuple[Accepted, ...] = ()
    """accepted findings, which do not fail a scenario"""
    metrics: Metrics | None = None
    """Prometheus"""
    alerts: Alerts | None = None
    """Alertmanager"""
    logs: Logs | None = None
    """the log store"""
    traces: Traces | None = None
    """the trace store"""
    dashboards: Dashboards | None = None
    """Grafana"""
    cni: Cni = field(default_factory=Cni)
    """the CNI plugin"""
    talos: Talos | None = None
    """the version and the extensions of Talos"""
    tailnet: Tailnet | None = None
    """Tailscale and its control server"""
    sign_in: SignIn | None = None
    """sign-in at any provider, and a test account"""
    out_of_reach: OutOfReach = field(default_factory=OutOfReach)
    """the endpoints and programs that are unavailable on the workstation"""
    drills: Drills = field(default_factory=Drills)
    """restore tests"""
    rotation: Rotation | None = None
    """a password that a scenario may change"""
    users: Mapping[str, User] = field(default_factory=dict[str, User])
    """the accounts that [your own scenarios](../docs/journeys/your-scenarios.md) sign in with"""
    throwaway: Throwaway | None = None
    """how to bootstrap the repository on a throwaway cluster"""

    def __post_init__(self) -> None:
        if "workstation" not in self.vantages:
            object.__setattr__(self, "vantages", {"workstation": VantageSpec("local"), **self.vantages})
        # Bypass attribute hooks: the `StrictInventory` subclass raises LeftOut when an omitted section is read.
        dns = object.__getattribute__(self, "dns")
        object.__setattr__(self, "timeouts", {**timeouts.defaults(dns), **self.timeouts})
        for section in ("vantages", "relying_parties", "services", "credentials", "extra", "users"):
            object.__setattr__(self, section, Tables(section, getattr(self, section)))

    @property
    def conventions(self) -> bool:
        """Whether the cluster is the reference platform, to which platform-specific checks apply."""
        return has_conventions(self.cluster, self.node)

    @property
    def names_cluster(self) -> bool:
        """Whether the user chose the cluster. If not, the current context is used, and only for reading."""
        cluster = self.cluster
        return cluster.provider != "existing" or bool(
            cluster.kubeconfig or cluster.context or cluster.identity
        )

    @property
    def controlplanes(self) -> ControlPlane:
        """The control-plane nodes, in file order. Indexing past the last one raises LeftOut."""
        return ControlPlane(node for node in self.nodes if node.role == CONTROLPLANE)

    @property
    def workers(self) -> Workers:
        """The worker nodes, in file order. Indexing past the last one raises LeftOut."""
        return Workers(node for node in self.nodes if node.role == WORKER)

    @property
    def pod_nodes(self) -> Workers:
        """The nodes that run ordinary pods.

        These are the workers. A cluster without workers uses its control-plane nodes, unless it is the reference
        platform.
        """
        return self.workers if self.workers or self.conventions else Workers(self.controlplanes)

    @property
    def auto_assigned(self) -> Pool:
        """The first pool from which MetalLB assigns addresses without a request. Raises LeftOut."""
        for pool in self.pools:
            if pool.auto_assign:
                return pool
        raise LeftOut("[[pools]] with auto_assign = true")

    @property
    def ingress_pool(self) -> Pool:
        """The pool of the ingress VIP, if MetalLB assigns its addresses on request only. Raises LeftOut."""
        vip = self.vips.ingress
        if vip is None:
            raise LeftOut("vips.ingress")
        for pool in self.pools:
            if not pool.auto_assign and any(vip in address_range for address_range in pool.addresses):
                return pool
        raise LeftOut("[[pools]] with auto_assign = false for vips.ingress")

    @property
    def resolver(self) -> str:
        """The first DNS resolver of the nodes. Raises LeftOut."""
        return self._require(next(iter(self.node.resolvers), None), "node.resolvers")

    @property
    def own_networks(self) -> tuple[IPv4Network, ...]:
        """The addresses at which only a running cluster answers DNS queries: Services, pods and the DNS VIP.

        Raises LeftOut.
        """
        return (
            IPv4Network(self._require(self.cluster.service_network, "cluster.service_network")),
            IPv4Network(self._require(self.cluster.pod_network, "cluster.pod_network")),
            IPv4Network(self._require(self.vips.dns, "vips.dns")),
        )

    @property
    def own_site(self) -> str:
        """The first website that the VPS serves itself. Raises LeftOut."""
        return self._require(next(iter(self.vps.own_sites if self.vps else ()), None), "vps.own_sites")

    @property
    def etcd_credentials(self) -> tuple[str, ...]:
        """The etcd credential names; none on Talos, whose API reports on etcd. Raises LeftOut."""
        names = () if self.node.services == "talos" else ("etcd_ca", "etcd_certificate", "etcd_key")
        return tuple(name for name in names if self.credentials[name])

    def address_of(self, vantage: VantageName, key: Literal["address", "tailnet_address"] = "address") -> str:
        """Return the public or tailnet address of a vantage point. Raises LeftOut."""
        return self._require(getattr(self.vantages[vantage], key), f"{key} in [vantages.{vantage}]")

    @property
    def uploads(self) -> Mapping[str, int]:
        """The required upload size in megabytes, by host. Raises LeftOut if none is set."""
        sizes = {
            str(service.host): service.upload_megabytes
            for service in self.services.values()
            if service.host and service.upload_megabytes
        }
        if not sizes:
            raise LeftOut("service with host and upload_megabytes in [services]")
        return sizes

    @property
    def logins(self) -> Mapping[str, Paths]:
        """The path rules of each website that requires a login, by host. Raises LeftOut if there is none."""
        # For each host, whether each path prefix requires a login. "/" does, unless a service says otherwise.
        rules_by_host: dict[str, dict[str, bool]] = {}
        for name, service in self.services.items():
            if service.host:
                rules = rules_by_host.setdefault(service.host, {})
                if name in {"identity", "test-app", *self.relying_parties}:
                    rules.setdefault("/", False)  # these services have a login of their own, or need none
                rules |= dict.fromkeys(service.public_paths, False) | dict.fromkeys(service.login_paths, True)
        paths = {host: Paths({"/": True, **rules}) for host, rules in rules_by_host.items()}
        if protected := {
            host: host_paths for host, host_paths in paths.items() if any(host_paths.planned.values())
        }:
            return protected
        raise LeftOut("website that needs a login in [services]")

    def host_of(self, service: str) -> str:
        """The host name of a service. Raises LeftOut."""
        return self._require(self.services[service].host, f"host in [services.{service}]")

    @staticmethod
    def _require(value: object, what: str) -> str:
        if value is None:
            raise LeftOut(what)
        return str(value)

    @property
    def public_roots(self) -> Path | None:
        """The PEM file with the ACME CA's root certificates; None to use the client's system trust store."""
        return self.acme.chosen.roots if self.acme else None

    @property
    def lab(self) -> LabAddresses:
        """The addresses of the lab's other machines.

        Raises:
            ValueError: an address is missing, which is possible only if the provider is not "lab".

        """
        empty = VantageSpec(kind="namespace")
        vps, internet = self.vantages.get("vps", empty), self.vantages.get("internet", empty)
        return LabAddresses(
            gateway=_require_lab_address("cluster.gateway", self.cluster.gateway),
            workstation=_require_lab_address(
                "vantages.workstation.address", self.vantages["workstation"].address
            ),
            internet=_require_lab_address("vantages.internet.address", internet.address),
            vps_public=_require_lab_address("vantages.vps.address", vps.address),
            vps_tailnet=_require_lab_address("vantages.vps.tailnet_address", vps.tailnet_address),
            resolver=_require_lab_address("node.resolvers", next(iter(self.node.resolvers), None)),
            parent=_require_lab_address("dns.parent_server", self.dns.parent_server if self.dns else None),
        )


def _require_lab_address(key: str, address: IPv4Address | None) -> IPv4Address:
    if address is None:
        raise ValueError(f"this inventory does not describe a lab: {key} is missing")
    return address
