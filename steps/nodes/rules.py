"""Rules reported by the node and control plane steps.

"Planned" means declared in the inventory, the file that describes the expected cluster.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.health.nodes.optional_nodes import is_optional_node
from clusterspec.health.snapshot import Snapshot

ETCD_STATE_DIFFERS = Rule(
    "EtcdStateDiffers",
    summary="The members of etcd are not the control-plane nodes, or are not in the expected state in time.",
    remediation="Compare the member list of etcd with the inventory, and read the log of the member that differs.",
)
API_NOT_READY = Rule(
    "ApiNotReady",
    summary="An API server, or the API's VIP, does not answer as ready or does not accept a write in time.",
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
    remediation="Read the answers in the report, and check the server's settings for authentication and "
    "authorization.",
)
LEASE_NOT_RENEWED = Rule(
    "LeaseNotRenewed",
    summary="No control-plane node renews the lease of the scheduler or the controller manager.",
    remediation="Read the log of that component on the control-plane nodes.",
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
    summary="The clock of a node differs from that of the workstation.",
    remediation="Check the time synchronisation of both machines.",
)
NODE_SERVICE_DOWN = Rule(
    "NodeServiceDown",
    summary="A service of a node does not run, or is not healthy.",
    remediation="Read the log of that service on the node.",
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
    summary="A command in a test pod does not print the pod's own name.",
    remediation="Run `hostname` in a pod on that node with `kubectl exec`, and read the log of its kubelet.",
)
NODE_RESOLVER_UNFIT = Rule(
    "NodeResolverUnfit",
    summary="A resolver of a node does not resolve a public name, or all its resolvers are inside the cluster.",
    remediation="Check the name servers in the node's configuration: each must answer, and one must work while the "
    "cluster is down.",
)
UNMET_CONDITION = Rule(
    "UnmetCondition",
    summary="Talos is waiting for time synchronization, the network, a service, a static pod or the Node object.",
    remediation="Read `talosctl dmesg` of that node.",
)
OTHER_VERSION = Rule(
    "OtherVersion",
    summary="A node's Talos version differs from the inventory.",
    remediation="Upgrade the node to the planned image (`talosctl upgrade --image`), or correct [talos] in the "
    "inventory.",
)
EXTENSION_MISSING = Rule(
    "ExtensionMissing",
    summary="The image of a node lacks a system extension that is planned for its role.",
    remediation="Upgrade the node to the planned image (`talosctl upgrade --image`), or correct [talos] in the "
    "inventory.",
)
EXTENSION_UNPLANNED = Rule(
    "ExtensionUnplanned",
    summary="The image of a node has a system extension that is not planned for its role.",
    remediation="Upgrade the node to the planned image (`talosctl upgrade --image`), or correct [talos] in the "
    "inventory.",
)
API_OPEN = Rule(
    "ApiOpen",
    summary="Talos' API on a node admits a client without a certificate, as in maintenance mode.",
    remediation="Apply the node's configuration: until then anybody can apply one.",
)
NO_NEW_BOOT = Rule(
    "NoNewBoot",
    summary="The kubelet of a node reports no new boot after a reboot was requested.",
    remediation="Check the machine's console and the network path to its port 50000.",
)
NODE_ADDRESS_CHANGED = Rule(
    "NodeAddressChanged",
    summary="A node returns from a reboot at another address.",
    remediation="Give the node a static address without DHCP, and set kubelet.nodeIP.validSubnets.",
    former_reasons=("AddressChanged",),
)
NODE_UNPLANNED = Rule(
    "NodeUnplanned",
    summary="The cluster has a node that the inventory does not have.",
    remediation="Add it to [[nodes]], or to cluster.optional_nodes.",
)
NODE_MISSING = Rule(
    "NodeMissing",
    summary="The inventory has a node that the cluster does not have.",
    remediation="Join it to the cluster, remove it from [[nodes]], or add it to cluster.optional_nodes.",
)


def compare_nodes_with_inventory(snapshot: Snapshot, planned: Collection[str]) -> Iterator[Finding]:
    """Yield a finding for each non-optional node that is in only one of the inventory and the cluster."""
    present = {node.name for node in snapshot.of("Node")}
    for name in sorted(present.symmetric_difference(planned)):
        if is_optional_node(snapshot, name):
            continue
        node = Ref("Node", "", name)
        if name in present:
            yield Finding.of(NODE_UNPLANNED, node, "the inventory does not have this node")
        else:
            yield Finding.of(NODE_MISSING, node, "the inventory has this node, and the cluster does not")
