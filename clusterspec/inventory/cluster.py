"""The nodes, the networks and the access to a cluster. The string below a field is its explanation in the reference."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated, Any, ClassVar, Literal

from pydantic import BeforeValidator, Field

from clusterspec.inventory import kinds
from clusterspec.probes.waiting import Timeouts

CONTROLPLANE = "controlplane"
WORKER = "worker"
VantageName = Literal["workstation", "vps", "internet"]


class Table:
    """A table of the file; it accepts only its own keys."""

    __slots__ = ()
    __pydantic_config__: ClassVar[dict[str, Any]] = {"extra": "forbid", "hide_input_in_errors": True}


DataPattern = Annotated[
    str,
    Field(
        strict=True,
        pattern=r"^([a-z0-9*-]+/[a-z0-9.*-]+|etcd|\*)$",
        description='a pattern such as "media/*"',
    ),
]


@dataclass(frozen=True, slots=True)
class PromisedBackup(Table):
    """Data that must have a recent backup."""

    data: DataPattern
    """claims and databases by `"namespace/name"`, in which `*` stands for any text; or `"etcd"`"""
    max_age: kinds.LongDuration
    """the greatest age of their last backup"""


@dataclass(frozen=True, slots=True)
class Cluster(Table):
    """The cluster as a whole."""

    name: kinds.Label
    """the cluster's name, which `--confirm-target` must repeat before anything is disrupted. Only the lab and
    `[rebuild]` require it; default: the name in the kubeconfig"""
    provider: Literal["lab", "existing"] = "existing"
    """`"lab"` builds the lab, `"existing"` attaches to a running cluster"""
    domain: kinds.Domain | None = None
    """the zone of the cluster's host names; `[dns]` needs it"""
    kubernetes_version: kinds.Version | None = None
    """the Kubernetes version that the API server reports; the run ends at once if it reports another"""
    node_network: kinds.Network | None = None
    """the network of the machines; it contains all nodes, VIPs and pools"""
    pod_network: kinds.Network | None = None
    """the pod network (with dual stack: that of IPv4); overlaps no other"""
    service_network: kinds.Network | None = None
    """the Service network (likewise); overlaps no other"""
    gateway: kinds.Address | None = None
    """the router of the node network; the lab needs it"""
    identity: kinds.Uuid | None = None
    """UID of the namespace `kube-system`; it pins the file to one cluster. Without it disruptive scenarios are
    refused. Not allowed in the lab, which gets a new UID with each build"""
    kubeconfig: kinds.Text | None = None
    """the name under `[credentials]` of the kubeconfig; default: the one that kubectl uses. Without it, `context` or
    `identity`, only read-only scenarios run. The lab generates its own"""
    days_left: kinds.Count = 21
    """the minimum remaining validity, in days, of the certificates of the API, the kubelets, etcd and webhooks, and of
    tokens and keys; nothing may be full within this time either"""
    idle_workloads: tuple[kinds.Namespaced, ...] = ()
    """the Deployments and StatefulSets that are scaled to 0 on purpose"""
    context: kinds.Text | None = None
    """the context of the kubeconfig; default: the one that is current when the run begins. Without `kubeconfig` it is
    looked up as by kubectl, in `$KUBECONFIG` or `~/.kube/config`"""
    planned: tuple[kinds.Text, ...] = ()
    """what is not built on this cluster yet: scenarios by their id, feature (`"platform/backups"`) or chapter. They run
    in their profile, and are *planned* instead of red; the report says when one passes"""
    variants: tuple[kinds.Label, ...] = ()
    """only in the lab: its [variants](../docs/lab.md#variants), such as `"owner"`"""
    roadmap: kinds.Roadmap | None = None
    """the [roadmap](../docs/roadmap.md) in the report: `"platform"`, which is shipped, or your own file"""
    preloaded_images: tuple[kinds.Text, ...] = ()
    """images that no registry has, because they are loaded on the nodes: patterns in which `*` stands for any text"""
    optional_nodes: tuple[kinds.NodeSelector, ...] = ()
    """nodes that may be away, such as laptops: by name (`"laptop-*"`), `"label:KEY=VALUE"` or `"taint:KEY"`. A rollout
    that they block is still a problem"""
    disabled_rules: tuple[kinds.Word, ...] = ()
    """the reasons of [findings](../docs/findings.md) that are not reported, on any object"""
    operators: tuple[kinds.File, ...] = ()
    """files with your own [entries about operators](../docs/operators.md)"""
    conventions: kinds.Flag | None = None
    """`true`: the cluster is the roadmap's platform, so its [conventions](../docs/layers.md) apply and its products
    must exist. Default: `true` with `node.services`, otherwise `false`"""
    promised_backups: tuple[PromisedBackup, ...] = ()
    """the claims and databases that must have a [backup](../docs/backups.md)"""
    failure_domains: tuple[kinds.Word, ...] = ()
    """labels of nodes, such as `"topology.kubernetes.io/zone"`: workloads and data must also
    [survive the loss](../docs/risks.md#what-if-a-zone-is-lost) of any one value of each"""
    built: tuple[kinds.Text, ...] = ()
    """the reverse of `planned`: scenarios tagged `@planned` that must pass on this cluster. They keep their profile"""
    ca_file: kinds.File | None = None
    """the PEM certificates of a private CA, which every command trusts in addition to the system's CAs"""


@dataclass(frozen=True, slots=True)
class Node(Table):
    """One machine of the cluster."""

    name: kinds.Domain
    """the node's name in Kubernetes; unique"""
    role: Literal["controlplane", "worker"]
    """`"controlplane"` or `"worker"`; with `cluster.conventions`, the number of control-plane nodes is odd"""
    address: kinds.Address
    """the node's only IPv4 address"""


@dataclass(frozen=True, slots=True)
class NodeKind(Table):
    """Settings that all nodes share."""

    services: Literal["s6", "talos"] | None = None
    """what supervises a node's services: `"s6"` (lab) or `"talos"`. Leave it out for any other distribution: scenarios
    about these services are then *unsupported*. It also sets the default of `cluster.conventions`"""
    interface: kinds.Text = "eth0"
    """the network interface with the node's address"""
    resolvers: tuple[kinds.Address, ...] = ()
    """the DNS resolvers of the nodes themselves; with `cluster.conventions` and `[vantages.internet]`, at least one"""
    unsafe_sysctls: tuple[kinds.Text, ...] = ()
    """the unsafe sysctls that the kubelet allows pods to set (`allowedUnsafeSysctls`)"""


def has_conventions(cluster: Cluster, node: NodeKind) -> bool:
    """Return whether these tables say that the cluster is the roadmap's platform."""
    if cluster.conventions is not None:
        return cluster.conventions
    # The tables of a `Strict` inventory raise for a key that is left out.
    return object.__getattribute__(node, "services") is not None


@dataclass(frozen=True, slots=True)
class Vips(Table):
    """The virtual IP addresses."""

    api: kinds.Address | None = None
    """the API VIP, held by one of the control-plane nodes; in no pool"""
    ingress: kinds.Address | None = None
    """the ingress controller's load balancer address, from one of the pools"""
    dns: kinds.Address | None = None
    """the DNS server's load balancer address, from one of the pools"""


@dataclass(frozen=True, slots=True)
class Pool(Table):
    """One address pool of MetalLB."""

    name: kinds.Label
    """the name of the IPAddressPool; unique"""
    addresses: tuple[kinds.Range, ...]
    """networks (`"10.0.3.2/32"`) and ranges (`"10.0.3.4-10.0.3.20"`), all within `routes.advertised`"""
    auto_assign: kinds.Flag
    """`false`: MetalLB assigns an address of this pool only to a Service that requests it"""


@dataclass(frozen=True, slots=True)
class Routes(Table):
    """The route that the cluster advertises on the tailnet."""

    advertised: kinds.Network | None = None
    """the network that the control-plane nodes advertise on the tailnet; by it the VPS reaches the VIPs and pools"""


@dataclass(frozen=True, slots=True)
class VantageSpec(Table):
    """A vantage point: how it is reached, and its addresses."""

    kind: Literal["local", "namespace", "ssh"]
    """`"local"`: this machine. `"namespace"`: a network namespace of this machine. `"ssh"`: another machine (not for
    `workstation`)"""
    namespace: kinds.Text | None = None
    """its name under `/run/netns`; `namespace` needs it, except in the lab, which creates its own"""
    host: kinds.Domain | None = None
    """for `ssh`, which needs it: the host"""
    user: kinds.User | None = None
    """for `ssh`: the user; default: as in your ssh configuration"""
    identity_file: kinds.File | None = None
    """for `ssh`: the private key, without a passphrase; default: as in your ssh configuration"""
    nameservers: tuple[kinds.Address, ...] = ()
    """for `namespace`, which has no resolver of its own: the DNS resolvers"""
    address: kinds.Address | None = None
    """the public address of `vps` and `internet`; without it, scenarios that need it are unsupported. The lab assigns
    it to the machine that it builds"""
    tailnet_address: kinds.Address | None = None
    """for `vps`: its address on the tailnet; the lab needs it"""
    whole: kinds.Flag = False
    """for `namespace`: `true` if a lab machine runs in it (it has a PID 1 of its own): commands then run on that
    machine, with its files, and not only in its network"""


@dataclass(frozen=True, slots=True)
class Probe(Table):
    """The privileged DaemonSet by which the suite runs commands on single nodes."""

    namespace: kinds.Label
    """the DaemonSet's namespace"""
    image: kinds.Text
    """an image with BusyBox"""
    daemonset: kinds.Label
    """its name"""


@dataclass(frozen=True, slots=True)
class Waiting(Timeouts, Table):
    """One entry of `[timeouts]`."""

    within: kinds.Duration
    """the condition must hold after this time at the latest"""
    every: kinds.Duration = 0.5
    """the interval between two observations"""
    hold: kinds.DurationOrNone = 0.0
    """the condition must then hold without interruption for this time"""


@dataclass(frozen=True, slots=True)
class Capabilities(Table):
    """What the suite may do to this cluster. Everything is forbidden by default."""

    rebuild: kinds.Flag = False
    """destroy the cluster and build it anew; only the lab"""
    power: kinds.Flag = False
    """switch machines off and on; an existing cluster needs `cluster.identity` and `[power]` for it"""
    blackout: kinds.Flag = False
    """switch all nodes off at once; needs `power`"""
    processes: kinds.Flag = False
    """stop and pause single services of a machine; only the lab"""
    reboot: kinds.Flag = False
    """reboot a worker through Talos' API"""

    def granted(self) -> frozenset[str]:
        """The names of the allowed capabilities."""
        return frozenset(name for name in self.__slots__ if getattr(self, name))


@dataclass(frozen=True, slots=True)
class Accepted(Table):
    """Findings that fail no scenario, until a date."""

    object: kinds.ObjectName
    """the object, as the finding names it; `*` stands for any text"""
    finding: kinds.Word
    """the word after the object in the finding; likewise"""
    reason: kinds.Text
    """why it is accepted"""
    expires: kinds.Day
    """the last day on which it is accepted"""


@dataclass(frozen=True, slots=True)
class PowerCommands(Table):
    """The commands that switch a node of an existing cluster off and on; `{node}` stands for its name."""

    off: tuple[kinds.Text, ...]
    """switches the node off"""
    on: tuple[kinds.Text, ...]
    """switches the node on"""
    status: tuple[kinds.Text, ...]
    """prints `on` or `off`"""


Patiences = Annotated[
    Waiting,
    BeforeValidator(
        lambda raw: {"within": raw} if isinstance(raw, str) else raw, json_schema_input_type=Waiting | str
    ),
    Field(description='a duration such as "30s", or a table with within, every, hold'),
]
"""A patience in the file: a table, or only its `within`."""
