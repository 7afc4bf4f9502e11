"""The inventory file's TOML tables for nodes, networks and cluster access.

The field docstrings are published as the inventory reference.
"""

from dataclasses import dataclass
from typing import Annotated, Any, ClassVar, Literal

from pydantic import BeforeValidator, Field

from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import kinds

CONTROLPLANE = "controlplane"
WORKER = "worker"
VantageName = Literal["workstation", "vps", "internet"]


class Table:
    """Base class of inventory tables. Unknown keys are rejected."""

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
    """PVCs and databases by `"namespace/name"`, in which `*` stands for any text; or `"etcd"`"""
    max_age: kinds.LongDuration
    """the maximum age of the latest backup"""


@dataclass(frozen=True, slots=True)
class Cluster(Table):
    """The cluster as a whole."""

    name: kinds.Label
    """the cluster's name, which `--confirm-target` must repeat before anything is disrupted. Only the providers
    `"lab"` and `"none"` and `[rebuild]` require it; default: the name in the kubeconfig"""
    provider: Literal["lab", "existing", "none"] = "existing"
    """`"lab"` builds the lab, `"existing"` attaches to a running cluster, and `"none"` runs only your own scenarios,
    [without a cluster](../docs/journeys/your-scenarios.md#test-without-a-cluster)"""
    domain: kinds.Domain | None = None
    """the DNS zone of the cluster's hostnames; required by `[dns]`"""
    kubernetes_version: kinds.Version | None = None
    """the expected Kubernetes version; the run stops immediately if the API server reports a different one"""
    node_network: kinds.Network | None = None
    """the network of the machines; it contains all nodes, VIPs and pools"""
    pod_network: kinds.Network | None = None
    """the pod CIDR (IPv4 on a dual-stack cluster); must not overlap the other networks"""
    service_network: kinds.Network | None = None
    """the Service CIDR (IPv4 on a dual-stack cluster); must not overlap the other networks"""
    gateway: kinds.Address | None = None
    """the default gateway of the node network; required in the lab"""
    identity: kinds.Uuid | None = None
    """UID of the namespace `kube-system`; it pins the file to one cluster. Without it disruptive scenarios are
    refused. A confirmed rebuild updates it. Not allowed in the lab, which gets a new UID with each build"""
    kubeconfig: kinds.Text | None = None
    """the name under `[credentials]` of the kubeconfig; default: the one that kubectl uses. Without it, `context` or
    `identity`, only read-only scenarios run. The lab generates its own"""
    days_left: kinds.Count = 21
    """the minimum remaining validity, in days, of the certificates of the API, the kubelets, etcd and webhooks, and of
    tokens and keys; also the period in which no storage may fill up"""
    idle_workloads: tuple[kinds.NamespacedName, ...] = ()
    """the Deployments and StatefulSets that are scaled to 0 on purpose"""
    context: kinds.Text | None = None
    """the kubeconfig context; default: the current context when the run starts. Without `kubeconfig`, the context is
    looked up in `$KUBECONFIG` or `~/.kube/config`, as kubectl does"""
    planned: tuple[kinds.Text, ...] = ()
    """scenarios that this cluster does not implement yet, by ID, feature (`"platform/backups"`) or category. They
    still run in their profile, but a failure counts as *planned*; the report says when one passes"""
    variants: tuple[kinds.Label, ...] = ()
    """only in the lab: its [variants](../docs/bootstrap/lab.md#variants), such as `"owner"`"""
    roadmap: kinds.Roadmap | None = None
    """the [roadmap](../docs/roadmap.md) in the report: the built-in `"platform"`, or your own file"""
    preloaded_images: tuple[kinds.Text, ...] = ()
    """images that are preloaded on the nodes and exist in no registry; `*` matches any text"""
    optional_nodes: tuple[kinds.NodeSelector, ...] = ()
    """nodes that may be down, such as laptops: by name (`"laptop-*"`), `"label:KEY=VALUE"` or `"taint:KEY"`. A rollout
    that they block is still a problem"""
    disabled_rules: tuple[kinds.Word, ...] = ()
    """the reasons of [findings](../docs/check/findings.md) that are not reported, on any object"""
    operators: tuple[kinds.File, ...] = ()
    """files with your own [operator definitions](../docs/check/operators.md)"""
    conventions: kinds.Flag | None = None
    """`true`: the cluster is the reference platform, so [platform-specific](../docs/requirements.md) checks apply and
    its components must be installed. Default: `true` if `node.services` is set, otherwise `false`"""
    promised_backups: tuple[PromisedBackup, ...] = ()
    """the PVCs and databases that must have a [backup](../docs/check/backups.md)"""
    failure_domains: tuple[kinds.Word, ...] = ()
    """node labels, such as `"topology.kubernetes.io/zone"`: workloads and data must also
    [survive the loss](../docs/check/risks.md#what-if-a-zone-is-lost) of any one value of each"""
    built: tuple[kinds.Text, ...] = ()
    """the reverse of `planned`: scenarios tagged `@planned` that must pass on this cluster. They keep their profile"""
    ca_file: kinds.File | None = None
    """the PEM certificates of a private CA, which every command trusts in addition to the system's CAs. Browser
    scenarios then need `certutil` (Debian: `libnss3-tools`)"""
    canaries: Literal["manual", "automatic"] | None = None
    """enables the built-in [canaries](../docs/journeys/canaries.md). `"manual"`: only
    `clusterspec run --create-canaries` creates a canary, as for your own canaries without this key. `"automatic"`: any
    run creates a canary that has no record"""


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
    """Return whether the cluster is the reference platform, to which platform-specific checks apply."""
    if cluster.conventions is not None:
        return cluster.conventions
    # Bypass attribute hooks: in a `StrictInventory` inventory, reading an omitted key raises an exception.
    return object.__getattribute__(node, "services") is not None


@dataclass(frozen=True, slots=True)
class Vips(Table):
    """The virtual IP addresses."""

    api: kinds.Address | None = None
    """the API VIP, held by one of the control-plane nodes; must be outside every pool"""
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
    """the subnet route that the control-plane nodes advertise so that the VPS can reach the VIPs and pools"""


@dataclass(frozen=True, slots=True)
class VantageSpec(Table):
    """A vantage point: a machine or network namespace from which requests are sent."""

    kind: Literal["local", "namespace", "ssh"]
    """`"local"`: this machine. `"namespace"`: a network namespace of this machine. `"ssh"`: another machine (not for
    `workstation`)"""
    namespace: kinds.Text | None = None
    """the namespace's name under `/run/netns`; required for kind `namespace`, except in the lab"""
    host: kinds.Domain | None = None
    """for `ssh`: the host (required)"""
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
    """for `vps`: the tailnet address; required in the lab"""
    whole: kinds.Flag = False
    """for `namespace`: `true` if a lab machine runs in it (it has a PID 1 of its own): commands then run on that
    machine, with its files, and not only in its network"""


@dataclass(frozen=True, slots=True)
class Probe(Table):
    """The privileged DaemonSet that the suite uses to run commands on individual nodes."""

    namespace: kinds.Label
    """the DaemonSet's namespace"""
    image: kinds.Text
    """an image with BusyBox"""
    daemonset: kinds.Label
    """the DaemonSet's name"""


@dataclass(frozen=True, slots=True)
class Waiting(Timeouts, Table):
    """One entry of `[timeouts]`."""

    within: kinds.Duration
    """the maximum time to wait for the condition"""
    every: kinds.Duration = 0.5
    """the polling interval"""
    hold: kinds.DurationOrNone = 0.0
    """how long the condition must then stay true"""


@dataclass(frozen=True, slots=True)
class Capabilities(Table):
    """The disruptive actions that are allowed on this cluster. All are forbidden by default."""

    rebuild: kinds.Flag = False
    """destroy and rebuild the cluster; lab only"""
    power: kinds.Flag = False
    """power machines off and on; on an existing cluster, requires `cluster.identity` and `[power]`"""
    blackout: kinds.Flag = False
    """switch all nodes off at once; needs `power`"""
    processes: kinds.Flag = False
    """stop and pause individual services on a machine; lab only"""
    reboot: kinds.Flag = False
    """reboot a worker through Talos' API"""

    def granted(self) -> frozenset[str]:
        """The names of the allowed capabilities."""
        return frozenset(name for name in self.__slots__ if getattr(self, name))


@dataclass(frozen=True, slots=True)
class Accepted(Table):
    """Accepted findings, which do not fail a scenario until the entry expires."""

    object: kinds.ObjectName
    """the object, as the finding names it; `*` stands for any text"""
    finding: kinds.Word
    """the finding's reason, which is printed after the object; `*` matches any text"""
    reason: kinds.Text
    """why the finding is accepted"""
    expires: kinds.Day
    """the last day on which the finding is accepted"""


@dataclass(frozen=True, slots=True)
class PowerCommands(Table):
    """The commands that switch a node of an existing cluster off and on; `{node}` stands for its name."""

    off: tuple[kinds.Text, ...]
    """switches the node off"""
    on: tuple[kinds.Text, ...]
    """switches the node on"""
    status: tuple[kinds.Text, ...]
    """prints `on` or `off`"""


TimeoutSetting = Annotated[
    Waiting,
    BeforeValidator(
        lambda raw: {"within": raw} if isinstance(raw, str) else raw, json_schema_input_type=Waiting | str
    ),
    Field(description='a duration such as "30s", or a table with within, every, hold'),
]
"""A timeout as written in the file: a table, or a duration as shorthand for `within`."""


HEALTH_SETTING_KEYS = (
    "optional_nodes",
    "idle_workloads",
    "operators",
    "disabled_rules",
    "promised_backups",
    "ca_file",
)
"""The keys that `clusterspec check` reads from an inventory."""
