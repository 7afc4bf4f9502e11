"""Nodes, the control plane, and recovery from node failures."""

from collections.abc import Collection, Iterator

from clusterspec.check.health.nodes.optional_nodes import is_optional_node
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule

ETCD_STATE_DIFFERS = Rule(
    "EtcdStateDiffers",
    summary="The etcd members do not match the control-plane nodes, or do not reach the expected state in time.",
    remediation="Compare the member list of etcd with the inventory, and read the log of the member that differs.",
)
API_NOT_READY = Rule(
    "ApiNotReady",
    summary="An API server or the API VIP does not become ready, or does not accept a write, before the timeout.",
    remediation="Request `/readyz?verbose` at that address, and check etcd. If the address is the VIP, check which "
    "node holds it.",
)
WRITE_WITHOUT_QUORUM = Rule(
    "WriteWithoutQuorum",
    summary="While etcd has no quorum, a running API server does not reject writes, or a stopped one still responds.",
    remediation="Check which machines are really off, and which etcd members each API server uses.",
)
ACCESS_DIFFERS = Rule(
    "AccessDiffers",
    summary="An API server, a kubelet or etcd accepts an unauthorized client, or does not respond to the operator.",
    remediation="Read the server's responses in the report, and check its authentication and authorization settings.",
)
LEASE_NOT_RENEWED = Rule(
    "LeaseNotRenewed",
    summary="No control-plane node renews the lease of the scheduler or the controller manager.",
    remediation="Read the kube-scheduler or kube-controller-manager log on the control-plane nodes.",
)
BOOTSTRAP_TOKEN_PERMANENT = Rule(
    "BootstrapTokenPermanent",
    summary="A bootstrap token for joining nodes never expires.",
    remediation="Set an expiration on the token, or delete it if no more nodes will join with it.",
)
SYSCTLS_DIFFER = Rule(
    "SysctlsDiffer",
    summary="A kubelet's allowed unsafe sysctls differ from the inventory, or a pod does not get the sysctl "
    "value that it sets.",
    remediation="Compare allowedUnsafeSysctls in the kubelet's configuration with node.unsafe_sysctls in the "
    "inventory.",
)
CLOCK_DIFFERS = Rule(
    "ClockDiffers",
    summary="A node's clock is out of sync with the workstation's clock.",
    remediation="Check time synchronization (NTP) on the node and on the workstation.",
)
NODE_SERVICE_DOWN = Rule(
    "NodeServiceDown",
    summary="A system service on a node is not running or is unhealthy.",
    remediation="Read the log of the failing service on the node.",
)
NODE_ADDRESS_DIFFERS = Rule(
    "NodeAddressDiffers",
    summary="A node's IP addresses differ from the inventory, or the API VIP is not on exactly one control-plane node.",
    remediation="Compare the node's network configuration and its kubelet's node IP with the inventory; look for a "
    "DHCP lease.",
)
NODE_ROLE_DIFFERS = Rule(
    "NodeRoleDiffers",
    summary="A node's role, taints or labels do not match its role in the inventory.",
    remediation="Compare the node's labels and taints with the inventory: `kubectl describe`",
)
KUBERNETES_VERSION_DIFFERS = Rule(
    "KubernetesVersionDiffers",
    summary="The version of the API server or a kubelet differs from the inventory, or their version skew is "
    "unsupported.",
    remediation="Finish the upgrade, or correct cluster.kubernetes_version in the inventory.",
)
POD_RANGE_DIFFERS = Rule(
    "PodRangeDiffers",
    summary="A node has no pod CIDR, one outside the pod network, or one that overlaps another node's.",
    remediation="Compare the address ranges of the controller manager and the CNI with cluster.pod_network in the "
    "inventory.",
)
POD_HOSTNAME_DIFFERS = Rule(
    "PodHostnameDiffers",
    summary="Running `hostname` in a test pod does not return the pod's name.",
    remediation="Run `hostname` in a pod on that node with `kubectl exec`, and read the log of its kubelet.",
)
NODE_RESOLVER_UNFIT = Rule(
    "NodeResolverUnfit",
    summary="A node's DNS resolver cannot resolve a public hostname, or the node has no resolver outside the cluster.",
    remediation="Check the name servers in the node's configuration: each must respond, and one must work while "
    "the cluster is down.",
)
UNMET_CONDITION = Rule(
    "UnmetCondition",
    summary="Talos is waiting for time synchronization, the network, a service, a static pod or the Node object.",
    remediation="Read the node's log with `talosctl dmesg`.",
)
OTHER_VERSION = Rule(
    "OtherVersion",
    summary="A node's Talos version differs from the inventory.",
    remediation="Upgrade the node to the expected Talos image (`talosctl upgrade --image`), or correct [talos] in "
    "the inventory.",
)
EXTENSION_MISSING = Rule(
    "ExtensionMissing",
    summary="A node's Talos image lacks a system extension that the inventory requires for the node's role.",
    remediation="Upgrade the node to the expected Talos image (`talosctl upgrade --image`), or correct [talos] in "
    "the inventory.",
)
EXTENSION_UNPLANNED = Rule(
    "ExtensionUnplanned",
    summary="A node's Talos image has a system extension that the inventory does not list for the node's role.",
    remediation="Upgrade the node to the expected Talos image (`talosctl upgrade --image`), or correct [talos] in "
    "the inventory.",
)
API_OPEN = Rule(
    "ApiOpen",
    summary="The Talos API on a node accepts clients without a certificate, as it does in maintenance mode.",
    remediation="Apply the node's Talos machine configuration. Until then, anyone who can reach the node can "
    "configure it.",
)
NO_NEW_BOOT = Rule(
    "NoNewBoot",
    summary="The kubelet of a node reports no new boot after a reboot was requested.",
    remediation="Check the machine's console and the network path to its port 50000.",
)
NODE_ADDRESS_CHANGED = Rule(
    "NodeAddressChanged",
    summary="A node has a different IP address after a reboot.",
    remediation="Give the node a static address without DHCP, and set kubelet.nodeIP.validSubnets.",
    former_reasons=("AddressChanged",),
)
NODE_UNPLANNED = Rule(
    "NodeUnplanned",
    summary="A node in the cluster is not listed in the inventory.",
    remediation="Add the node to [[nodes]] or cluster.optional_nodes in the inventory.",
)
NODE_MISSING = Rule(
    "NodeMissing",
    summary="A node listed in the inventory is missing from the cluster.",
    remediation="Join the node to the cluster, remove it from [[nodes]], or add it to cluster.optional_nodes.",
)


def compare_nodes_with_inventory(snapshot: Snapshot, planned: Collection[str]) -> Iterator[Finding]:
    """Yield a finding for each non-optional node that is in only one of the inventory and the cluster."""
    present = {node.name for node in snapshot.of("Node")}
    for name in sorted(present.symmetric_difference(planned)):
        if is_optional_node(snapshot, name):
            continue
        node = Ref("Node", "", name)
        if name in present:
            yield Finding.of(NODE_UNPLANNED, node, "this node is not listed in the inventory")
        else:
            yield Finding.of(
                NODE_MISSING, node, "this node is listed in the inventory but is missing from the cluster"
            )
