"""Node faults: power, the kubelet, IP addresses and Node objects."""

from pathlib import Path

from clusterspec.lab.faults import symptoms, target_access
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import certificates, files, kubernetes, network, process
from clusterspec.lab.faults.kinds.rejected import SysctlRefused
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.target.target import Target

_NODE = "/api/v1/nodes/{node}"
_NODES_WITHOUT_PRESSURE_SCENARIO = "nodes-without-pressure"
_KUBELET_CONFIG = "/etc/kubernetes/kubelet.yaml"
_SOFT_EVICTION = """evictionSoft: {nodefs.available: 99%}
evictionSoftGracePeriod: {nodefs.available: 10h}
evictionHard:"""
_SCENARIOS_NEEDING_SECOND_WORKER = (
    "cluster-certificates-valid[the kubelets]",
    "kubelet-read-only-port",
    "nodes-resolve-public-names",
    "pods-resolve-public-names",
    "anonymous-request-refused[the kubelet of every node, its pods]",
    "nodes/kernel",
    "ready-node-starts-pods",
    "node-card-single-ipv4",
    "pod-to-pod[a pod on the first worker, second worker]",
    "pod-to-pod[a pod on the first control-plane node, second worker]",
    "pod-to-pod[the first worker, second worker]",
    "pod-to-pod[the API server, second worker]",
    "pod-to-service",
    "cluster-dns",
    "reserved-address-on-request",
    "services-pool-auto-assigned",
    "observability/metrics_server",
)
"""Scenarios that need the kubelet of the second worker."""

# Renews the node's lease, and does nothing else that a kubelet does.
_LEASE_RENEWAL_SCRIPT = """
while :; do
  kubectl --kubeconfig=/etc/kubernetes/kubelet.conf patch lease "$(hostname)" --namespace=kube-node-lease \
    --type=merge --patch="{\\"spec\\":{\\"renewTime\\":\\"$(date -u +%Y-%m-%dT%H:%M:%S.%6NZ)\\"}}"
  sleep 4
done
"""


def _add_second_address(on: str) -> network.NetworkChanged:
    return network.NetworkChanged(on, "address {spare}/{prefix} dev {node.interface}")


def _write_older_kubelet(target: Target, file: Path) -> None:
    """Write a copy of the kubelet that reports the previous patch version."""
    version = target.inventory.cluster.kubernetes_version
    older_version = f"{version[:-1]}{(int(version[-1]) - 1) % 10}"  # the length must not change in the binary
    content = (target_access.require_lab(target).artifacts.bin / file.name).read_bytes()
    file.write_bytes(content.replace(version.encode(), older_version.encode()))
    file.chmod(0o755)


WORKER_POWERED_OFF = Fault(
    slug="worker_powered_off",
    kind=process.PoweredOff(on="second worker"),
    says="the second worker is powered off",
    cause="node-powered-off",
    object="Node {name of second worker}",
    must_fail=(
        "nodes-ready",
        _NODES_WITHOUT_PRESSURE_SCENARIO,
        "nodes-have-roles",  # a NotReady node is tainted
        "units-converge-without-help",
        *_SCENARIOS_NEEDING_SECOND_WORKER,
    ),
    may_fail=("storage/restore", "platform/canaries"),
    shows=symptoms.detect_unready_nodes("second worker"),
    alone=True,
)
KUBELET_PAUSED = Fault(
    slug="kubelet_paused",
    kind=process.ProgramInterrupted("kubelet", on="second worker", by="pause"),
    says="the kubelet of the second worker hangs",
    cause="kubelet-hangs",
    object="Node {name of second worker}",
    must_fail=(
        "nodes-ready",
        _NODES_WITHOUT_PRESSURE_SCENARIO,
        "nodes-have-roles",
        *_SCENARIOS_NEEDING_SECOND_WORKER,
    ),
    may_fail=("storage/restore", "platform/canaries"),
    shows=symptoms.detect_unready_nodes("second worker"),
    alone=True,
)
KUBELET_UNDEAD = Fault(
    slug="kubelet_undead",
    kind=Together(
        (
            process.ProgramAdded("heartbeat", on="second worker", script=_LEASE_RENEWAL_SCRIPT),
            process.ProgramInterrupted("kubelet", on="second worker"),
        )
    ),
    says="the kubelet of the second worker is down, but its lease is renewed: the node stays Ready",
    cause="zombie-kubelet",
    object="Node {name of second worker}",
    must_fail=_SCENARIOS_NEEDING_SECOND_WORKER,
    may_fail=("storage/restore", "platform/canaries"),
    shows=symptoms.detect_missing_node_metrics("second worker"),
    alone=True,
)
EXTRA_ADDRESS_ON_INTERFACE = Fault(
    slug="extra_address_on_interface",
    kind=_add_second_address("first worker"),
    says="the first worker's network interface has a second address",
    cause="worker-dual-ip",
    object="Node {name of first worker}",
    must_fail=(
        "node-single-ipv4",
        "node-card-single-ipv4",
    ),
)
NODE_ADDRESS_CHANGED = Fault(
    slug="node_address_changed",
    kind=Together(
        (
            _add_second_address("second worker"),
            files.change_command_line(
                "second worker", "kubelet", ("--node-ip={address}", "--node-ip={spare}")
            ),
        )
    ),
    says="the second worker registers an address that differs from the inventory",
    cause="static-ip-lost",
    object="Node {name of second worker}",
    # The API server then connects to the kubelet by an address that is not in its certificate.
    must_fail=(
        "nodes-have-addresses",
        "node-card-single-ipv4",
        "node-single-ipv4",
    ),
    may_fail=("nodes/*", "networking/*", "observability/*", "platform/canaries"),
    alone=True,
)
NODE_CORDONED = Fault(
    slug="node_cordoned",
    kind=kubernetes.ObjectChanged(_NODE, {"spec": {"unschedulable": True}}, on="second worker"),
    says="the second worker is cordoned",
    cause="node-cordoned",
    object="Node {name of second worker}",
    must_fail=("nodes-have-roles", "nodes-in-service"),
    # Scenarios that start a pod on this node through the scheduler.
    may_fail=("nodes/kernel", "networking/cni", "networking/metallb", "storage/volumes"),
)
NODE_ROLE_MISSING = Fault(
    slug="node_role_missing",
    kind=kubernetes.ObjectChanged(
        _NODE,
        {"metadata": {"labels": {"node-role.kubernetes.io/control-plane": None}}},
        on="third control-plane node",
    ),
    says="the third control-plane node is missing its role label",
    cause="node-role-missing",
    object="Node {name of third control-plane node}",
    must_fail=("nodes-have-roles",),
)
KUBELET_OF_ANOTHER_VERSION = Fault(
    slug="kubelet_of_another_version",
    kind=Together(
        (
            files.FileMade("first worker", "root/kubelet", _write_older_kubelet),
            files.change_command_line("first worker", "kubelet", ("exec kubelet ", "exec /root/kubelet ")),
        )
    ),
    says="the first worker runs an older kubelet version",
    cause="kubelet-version-skew",
    object="Node {name of first worker}",
    must_fail=("nodes-have-version",),
)
POD_RANGE_OUTSIDE = Fault(
    slug="pod_range_outside",
    kind=kubernetes.ObjectChanged(
        _NODE,
        {"spec": {"podCIDR": "192.168.254.0/24", "podCIDRs": ["192.168.254.0/24"]}},
        on="third control-plane node",
        anew=True,
    ),
    says="the third control-plane node is registered with a pod CIDR outside the pod network",
    cause="pod-range-outside",
    object="Node {name of third control-plane node}",
    must_fail=("nodes-have-pod-network",),
    # The node's pods keep their addresses, to which the other nodes now have no route.
    may_fail=(
        "storage/restore",
        "pod-to-service",
        "observability/metrics_server",
    ),
)
UNSAFE_SYSCTL_NOT_ALLOWED = Fault(
    slug="unsafe_sysctl_not_allowed",
    kind=SysctlRefused(
        on="second worker",
        paths=("/etc/kubernetes/kubelet.yaml",),
        changes=((r"allowedUnsafeSysctls: .*", "allowedUnsafeSysctls: []"),),
        restarts="kubelet",
    ),
    says="the kubelet of the second worker refuses the sysctl net.ipv4.tcp_mtu_probing",
    cause="unsafe-sysctl-not-allowed",
    object="Node {name of second worker}",
    must_fail=("node-sysctls",),
)
EVERY_SYSCTL_ALLOWED = Fault(
    slug="every_sysctl_allowed",
    kind=files.FileChanged(
        on="second worker",
        paths=("/etc/kubernetes/kubelet.yaml",),
        changes=((r"allowedUnsafeSysctls: .*", 'allowedUnsafeSysctls: ["net.*"]'),),
        restarts="kubelet",
    ),
    says="the kubelet of the second worker allows every net.* sysctl",
    cause="every-sysctl-allowed",
    object="Node {name of second worker}",
    must_fail=("node-sysctls",),
)
KUBE_PROXY_STOPPED = Fault(
    slug="kube_proxy_stopped",
    kind=process.ProgramInterrupted("kube-proxy", on="second worker"),
    says="kube-proxy is down on the second worker",
    cause="kubeproxy-replacement-off",
    object="NodeService kube-proxy",
    must_fail=(
        "node-services-run",
        "pod-to-service",
    ),
    # The address pool scenario fails only if the second worker announces the address.
    may_fail=("services-pool-auto-assigned", "storage/restore"),
)
PROGRAM_CRASHED = Fault(
    slug="program_crashed",
    kind=process.ProgramInterrupted("kube-proxy", on="first worker", by="crash"),
    says="kube-proxy on the first worker has crashed and was started again",
    cause="program-crashed",
    object="NodeService kube-proxy",
    must_fail=("bootstrap-without-crash",),
)
NODE_EXCLUDED = Fault(
    slug="node_excluded",
    kind=kubernetes.ObjectChanged(
        _NODE,
        {"metadata": {"labels": {"node.kubernetes.io/exclude-from-external-load-balancers": ""}}},
        on="first worker",
    ),
    says="a label excludes the first worker from load balancing",
    cause="node-excluded",
    object="Node {name of first worker}",
    must_fail=("workers-announce-addresses",),
    # Another node announces the addresses now.
    may_fail=("networking/*",),
)
NODE_UNDER_PRESSURE = Fault(
    slug="node_under_pressure",
    kind=files.FileChanged(
        on="second worker",
        paths=(_KUBELET_CONFIG,),
        changes=(("evictionHard:", _SOFT_EVICTION),),
        restarts="kubelet",
    ),
    says="the second worker reports DiskPressure",
    cause="node-under-pressure",
    object="Node {name of second worker}",
    must_fail=(_NODES_WITHOUT_PRESSURE_SCENARIO, "nodes-have-roles", "ready-node-starts-pods"),
    may_fail=(
        "nodes/*",
        "networking/*",
        "storage/volumes",
        "observability/*",
        "platform/*",
        "storage/restore",
    ),
    shows=symptoms.detect_node_condition("second worker", "DiskPressure"),
    alone=True,
)
KUBELET_PORT_OPEN = Fault(
    slug="kubelet_port_open",
    kind=files.FileChanged(
        on="first worker",
        paths=(_KUBELET_CONFIG,),
        changes=((r"\Z", "readOnlyPort: 10255\n"),),
        restarts="kubelet",
    ),
    says="the kubelet of the first worker accepts anonymous clients on its read-only port",
    cause="kubelet-read-only-port",
    object="KubeletSetting readOnlyPort",
    must_fail=("kubelet-read-only-port",),
)
NODE_WITHOUT_RESOLVER = Fault(
    slug="node_without_resolver",
    kind=files.FileChanged(
        on="first worker",
        paths=("/etc/resolv.conf",),
        changes=((r"nameserver \S+", "nameserver {spare}"),),
    ),
    says="the first worker has a resolver that does not exist",
    cause="node-without-resolver",
    object="Resolver {spare}",
    must_fail=("nodes-resolve-public-names",),
    may_fail=("platform/*",),
)
KUBELET_CERTIFICATE_ENDING = Fault(
    slug="kubelet_certificate_ending",
    kind=files.FileMade(
        "first worker",
        "etc/kubernetes/pki/kubelet.crt",
        certificates.make_expiring_signer("shared/ca"),
        restarts="kubelet",
    ),
    says="the certificate of the first worker's kubelet expires in three days",
    cause="cluster-certificate-ending",
    object="Certificate of {name of first worker}",
    must_fail=("cluster-certificates-valid[the kubelets]",),
)
