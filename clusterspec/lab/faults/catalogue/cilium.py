"""Cilium faults, for the `cilium` lab variant."""

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import cilium, kubernetes, network
from clusterspec.lab.faults.kinds.builders import add_to_namespace
from clusterspec.lab.faults.kinds.together import Together

_WORKLOADS = f"/apis/apps/v1/namespaces/{cilium.NAMESPACE}"
_NOT_LAST_WORKER = {"key": "kubernetes.io/hostname", "operator": "NotIn", "values": ["{name of last worker}"]}
_NODE_AFFINITY = {
    "requiredDuringSchedulingIgnoredDuringExecution": {
        "nodeSelectorTerms": [{"matchExpressions": [_NOT_LAST_WORKER]}]
    }
}
_POD_CREATING_SCENARIOS = (
    "networking/*",
    "nodes/*",
    "storage/*",
    "platform/*",
    "dns/*",
    "secrets/*",
    "certificates/*",
    "gitops/*",
)
"""Categories whose scenarios may start pods on any node."""
_POD_NAME = "unknown-to-cilium"
_ADMISSION = "admissionregistration.k8s.io/v1"
_NEW_ENDPOINT = {
    "apiGroups": ["cilium.io"],
    "apiVersions": ["*"],
    "operations": ["CREATE"],
    "resources": ["ciliumendpoints"],
    "resourceNames": [_POD_NAME],
}


def _add_admission_object(kind: str, plural: str, **spec: object) -> kubernetes.ObjectAdded:
    manifest = {"apiVersion": _ADMISSION, "kind": kind, "metadata": {"name": _POD_NAME}, "spec": spec}
    return kubernetes.ObjectAdded(f"/apis/{_ADMISSION}/{plural}", manifest)


CILIUM_AGENT_MISSING = Fault(
    slug="cilium_agent_missing",
    kind=kubernetes.ObjectChanged(
        f"{_WORKLOADS}/daemonsets/{{cilium agent}}",
        {
            "spec": {
                # The other agents are not restarted.
                "updateStrategy": {"type": "OnDelete", "rollingUpdate": None},
                "template": {"spec": {"affinity": {"nodeAffinity": _NODE_AFFINITY}}},
            }
        },
    ),
    says="the Cilium agent DaemonSet excludes the last worker",
    cause="NoAgent",
    object="Node {name of last worker}",
    must_fail=("cilium-agents-healthy", "cilium-replaces-kube-proxy"),
    may_fail=_POD_CREATING_SCENARIOS,
    shows=cilium.detect_missing_agent(),
    alone=True,
    variant="cilium",
)
CILIUM_OPERATOR_ABSENT = Fault(
    slug="cilium_operator_absent",
    kind=kubernetes.ObjectChanged(
        f"{_WORKLOADS}/deployments/{{cilium operator}}", {"spec": {"replicas": 0}}, settles=True
    ),
    says="Cilium's operator has no pod",
    cause="NoOperator",
    object="Deployment {cilium namespace}/{cilium operator}",
    must_fail=("cilium-operator-runs",),
    may_fail=("workloads-have-pods",),
    variant="cilium",
)
CILIUM_ENDPOINT_DELETED = Fault(
    slug="cilium_endpoint_deleted",
    kind=Together(
        (
            # Without this policy, the agent would recreate the CiliumEndpoint within seconds.
            _add_admission_object(
                "ValidatingAdmissionPolicy",
                "validatingadmissionpolicies",
                matchConstraints={"resourceRules": [_NEW_ENDPOINT]},
                validations=[{"expression": "false"}],
            ),
            _add_admission_object(
                "ValidatingAdmissionPolicyBinding",
                "validatingadmissionpolicybindings",
                policyName=_POD_NAME,
                validationActions=["Deny"],
            ),
            add_to_namespace(
                "{probe.namespace}",
                "v1",
                "Pod",
                _POD_NAME,
                spec={
                    "terminationGracePeriodSeconds": 0,
                    "containers": [{"name": "idle", "image": "{image}", "command": ["sleep", "86400"]}],
                },
            ),
            cilium.EndpointRemoved("{probe.namespace}", _POD_NAME),
        )
    ),
    says="a running pod has lost its CiliumEndpoint, and the API refuses a new one",
    cause="NoEndpoint",
    object=f"Pod {{probe.namespace}}/{_POD_NAME}",
    must_fail=("pods-have-endpoints",),
    may_fail=("gitops/ownership", "cilium-agents-healthy"),
    variant="cilium",
)
CILIUM_ROUTE_MISSING = Fault(
    slug="cilium_route_missing",
    kind=network.NetworkChanged("first control-plane node", "unreachable {pods of first worker}"),
    says="the first control-plane node has no route to the first worker's Cilium pod CIDR",
    cause="PeerUnreachable",
    object="Node {name of first control-plane node}",
    must_fail=("nodes-reach-each-other",),
    # If that node holds the API VIP, the active API server cannot reach webhooks on the first worker.
    may_fail=(*_POD_CREATING_SCENARIOS, "observability/metrics_server"),
    variant="cilium",
)
KUBE_PROXY_NOT_REPLACED = Fault(
    slug="kube_proxy_not_replaced",
    kind=cilium.AgentConfigured("first control-plane node", "kube-proxy-replacement", "false"),
    says="kube-proxy replacement is disabled on the first control-plane node, and kube-proxy is not running",
    cause="KubeProxyNotReplaced",
    object="Node {name of first control-plane node}",
    must_fail=("cilium-replaces-kube-proxy",),
    # The affected node may be announcing a MetalLB address.
    may_fail=(*_POD_CREATING_SCENARIOS, "identity/*"),
    variant="cilium",
)
POLICIES_NOT_ENFORCED = Fault(
    slug="policies_not_enforced",
    kind=cilium.AgentConfigured("last worker", "enable-policy", "never"),
    says="the Cilium agent on the last worker does not enforce network policies",
    cause="PolicyNotEnforced",
    object="Node {name of last worker}",
    must_fail=("policy-denies", "policy-admits-only-its-client"),
    may_fail=("gitops/ownership",),
    variant="cilium",
)
