"""Control plane faults: etcd, API servers, the API VIP, leader election, authentication and authorization."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import certificates, etcd, files, kubernetes, process
from clusterspec.lab.faults.kinds.builders import add_to_cluster
from clusterspec.lab.faults.kinds.patches import TextReplaced
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.probes.cluster.etcd import ETCD_PORT

_RBAC = "/apis/rbac.authorization.k8s.io/v1"
_EXPIRING_CA = certificates.generate_certificate(["front-proxy-ca"], by="front-proxy-ca", days=3)[0].decode()
_NODE_SERVICES_RUN_SCENARIO = "node-services-run"
_SCENARIOS_NEEDING_API = (
    "decisions/*",
    "networking/cni",
    "networking/metallb",
    "route-covers-vips",
    "nodes/control_plane",
    "nodes/kernel",
    "nodes/nodes",
    "observability/*",
    "storage-class-default",
)
_SCENARIOS_NEEDING_NEW_PODS = (
    "networking/cni",
    "reserved-address-on-request",
    "services-pool-auto-assigned",
    "node-sysctls",
    "ready-node-starts-pods",
    "pod-metrics",
)

ETCD_MEMBER_STOPPED = Fault(
    slug="etcd_member_stopped",
    kind=process.ProgramInterrupted("etcd", on="third control-plane node"),
    says="the etcd member of the third control-plane node is down",
    cause="etcd-member-down",
    object="EtcdMember {name of third control-plane node}",
    must_fail=(
        "etcd-members-healthy",
        "etcd-client-certificate",
        "cluster-certificates-valid[etcd]",
        _NODE_SERVICES_RUN_SCENARIO,
        # With one more node off, etcd loses its quorum; the third node's member is down already.
        "control-plane-node-lost[first]",
        "control-plane-node-lost[second]",
    ),
)
QUORUM_LOST = Fault(
    slug="quorum_lost",
    kind=Together(
        (
            process.ProgramInterrupted("etcd", on="third control-plane node"),
            process.ProgramInterrupted("etcd", on="second control-plane node"),
        )
    ),
    says="two of the three etcd members are down",
    cause="etcd-quorum-lost",
    object="EtcdMember {name of second control-plane node}",
    # The remaining member still lists all three members, which matches the inventory.
    must_fail=(*_SCENARIOS_NEEDING_API, "etcd-client-certificate", "nodes/high_availability"),
    may_fail=("vps-route-over-tailnet", "storage/restore", "platform/canaries"),
    shows=symptoms.API_UNREACHABLE,
    alone=True,
)
API_SERVER_STOPPED = Fault(
    slug="api_server_stopped",
    kind=process.ProgramInterrupted("kube-apiserver", on="third control-plane node", by="kill"),
    says="the API server of the third control-plane node is down",
    cause="apiserver-down",
    object="APIServer {name of third control-plane node}",
    must_fail=(
        "api-answers[every control-plane node]",
        "anonymous-request-refused[the API at every control-plane node, the cluster's secrets]",
        "anonymous-request-refused[the API at every control-plane node, its own health]",
        "cluster-certificates-valid[the API servers]",
        _NODE_SERVICES_RUN_SCENARIO,
    ),
    # A leader on that node loses its API server, and another node takes over.
    may_fail=("component-has-leader",),
    shows=symptoms.detect_api_server_down("third control-plane node"),
    alone=True,
)
API_VIP_UNHELD = Fault(
    slug="api_vip_unheld",
    kind=process.ProgramInterrupted("keepalived", on="every control-plane node"),
    says="no control-plane node holds the API VIP",
    cause="api-vip-unheld",
    object="VIP {vips.api}",
    must_fail=(
        *_SCENARIOS_NEEDING_API,
        "vps-route-over-tailnet",
        "nodes/high_availability",
    ),
    # These scenarios do not need the VIP.
    may_fail=(
        "storage/restore",
        "etcd-members-healthy",
        "api-answers[every control-plane node]",
        "anonymous-request-refused[the API at every control-plane node, the cluster's secrets]",
        "anonymous-request-refused[the API at every control-plane node, its own health]",
        "platform/canaries",
    ),
    shows=symptoms.API_UNREACHABLE,
    alone=True,
)
SCHEDULERS_STOPPED = Fault(
    slug="schedulers_stopped",
    kind=process.ProgramInterrupted("kube-scheduler", on="every control-plane node"),
    says="no scheduler runs",
    cause="leaderless-scheduler",
    object="Lease kube-system/kube-scheduler",
    must_fail=(
        "component-has-leader[kube-scheduler]",
        _NODE_SERVICES_RUN_SCENARIO,
        *_SCENARIOS_NEEDING_NEW_PODS,
    ),
    may_fail=("storage/restore",),
    alone=True,
)
CONTROLLER_MANAGERS_STOPPED = Fault(
    slug="controller_managers_stopped",
    kind=process.ProgramInterrupted("kube-controller-manager", on="every control-plane node"),
    says="no controller manager runs",
    cause="leaderless-controller-manager",
    object="Lease kube-system/kube-controller-manager",
    # A new namespace gets no default service account, without which no pod is created.
    must_fail=(
        "component-has-leader[kube-controller-manager]",
        _NODE_SERVICES_RUN_SCENARIO,
        *_SCENARIOS_NEEDING_NEW_PODS,
    ),
    may_fail=("storage/restore",),
    alone=True,
)
ANONYMOUS_ACCESS_ALLOWED = Fault(
    slug="anonymous_access_allowed",
    kind=files.change_command_line(
        "every control-plane node",
        "kube-apiserver",
        ("--anonymous-auth=false", "--anonymous-auth=true"),
        api=True,
    ),
    says="the API servers accept anonymous requests",
    cause="anonymous-api",
    object="APIServer {name of first control-plane node}",
    must_fail=(
        "anonymous-request-refused[the API at its VIP, the cluster's secrets]",
        "anonymous-request-refused[the API at every control-plane node, the cluster's secrets]",
        "anonymous-request-refused[the API at every control-plane node, its own health]",
    ),
)
KUBELET_OPEN = Fault(
    slug="kubelet_open",
    kind=files.FileChanged(
        on="first worker",
        paths=("/etc/kubernetes/kubelet.yaml",),
        changes=(("enabled: false", "enabled: true"), ("mode: Webhook", "mode: AlwaysAllow")),
        restarts="kubelet",
    ),
    says="the kubelet of the first worker accepts anonymous requests",
    cause="anonymous-kubelet",
    object="Node {name of first worker}",
    must_fail=("anonymous-request-refused[the kubelet of every node, its pods]",),
)
NODE_RESTRICTION_OFF = Fault(
    slug="node_restriction_off",
    kind=files.change_command_line(
        "every control-plane node",
        "kube-apiserver",
        ("--enable-admission-plugins=NodeRestriction", "--disable-admission-plugins=NodeRestriction"),
        api=True,
    ),
    says="a kubelet has permission to modify every Node",
    cause="node-restriction-off",
    object="AdmissionPlugin NodeRestriction",
    must_fail=("node-may-change-itself-only",),
)
SECRETS_READABLE_BY_ALL = Fault(
    slug="secrets_readable_by_all",
    kind=add_to_cluster(
        "rbac.authorization.k8s.io/v1",
        "ClusterRoleBinding",
        "clusterspec-fault-all-edit",
        roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit"},
        subjects=[{"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "system:authenticated"}],
    ),
    says="every ServiceAccount can read every Secret",
    cause="secrets-readable-by-all",
    object="Permission list secrets",
    must_fail=("no-rights-no-secrets",),
)
CNI_OWNED_BY_GITOPS = Fault(
    slug="cni_owned_by_gitops",
    kind=kubernetes.ObjectChanged(
        f"{_RBAC}/clusterroles/system:cni:flannel",
        {"metadata": {"labels": {"kustomize.toolkit.fluxcd.io/name": "flux-system"}}},
    ),
    says="Flux manages an object that belongs to the CNI plugin",
    cause="flux-manages-cni",
    object="clusterroles.rbac.authorization.k8s.io system:cni:flannel",
    must_fail=("cni-not-owned-by-gitops",),
    may_fail=("no-object-beside-git",),
)
ETCD_OPEN = Fault(
    slug="etcd_open",
    kind=files.change_command_line(
        "third control-plane node",
        "etcd",
        # When a client CA is configured, etcd requires client certificates even without this flag.
        ("--client-cert-auth", "--max-txn-ops=128"),
        (r"--trusted-ca-file=\S+", "--max-request-bytes=1572864"),
    ),
    says="the etcd member of the third control-plane node accepts clients without a certificate",
    cause="etcd-open",
    object="EtcdMember *:2379",
    must_fail=("etcd-client-certificate",),
    shows=symptoms.detect_anonymous_access("third control-plane node", ETCD_PORT),
)
ETCD_MEMBER_MISSING = Fault(
    slug="etcd_member_missing",
    kind=etcd.MemberAdded(),
    says="etcd has a fourth member, which never started",
    cause="etcd-member-missing",
    object="EtcdMember *",
    must_fail=("etcd-members-planned",),
    may_fail=("nodes/high_availability",),
)
ETCD_SPACE_EXCEEDED = Fault(
    slug="etcd_space_exceeded",
    kind=Together(
        (
            etcd.AlarmsDisarmed(),
            files.change_command_line(
                "third control-plane node",
                "etcd",
                ("--log-level=warn", "--log-level=warn --quota-backend-bytes=1"),
            ),
        )
    ),
    says="etcd has raised the NOSPACE alarm and rejects writes",
    cause="etcd-no-space",
    object="EtcdMember *",
    must_fail=("etcd-members-healthy",),
    # No lease is renewed, and no object can be created.
    may_fail=("*",),
    shows=symptoms.detect_etcd_alarm("third control-plane node"),
    alone=True,
)
BOOTSTRAP_TOKEN_PERMANENT = Fault(
    slug="bootstrap_token_permanent",
    kind=kubernetes.ObjectAdded(
        kubernetes.collection_path("coredns", "v1 secrets"),
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "type": "bootstrap.kubernetes.io/token",
            "metadata": {"name": "bootstrap-token-fault0"},
            # The token has no usage keys, so it grants no access.
            "stringData": {"token-id": "fault0", "token-secret": "0123456789abcdef"},
        },
    ),
    says="a bootstrap token never expires",
    cause="bootstrap-token-permanent",
    object="Secret kube-system/*",
    must_fail=("bootstrap-tokens-expire",),
    may_fail=("bootstrap/second_run",),
)
OPERATOR_CERTIFICATE_ENDING = Fault(
    slug="operator_certificate_ending",
    kind=files.FileMade(files.OPERATOR, "admin.kubeconfig", certificates.shorten_kubeconfig_certificate),
    says="the client certificate in the operator's kubeconfig expires in three days",
    cause="cluster-certificate-ending",
    object="Certificate of the kubeconfig",
    must_fail=("cluster-certificates-valid[the operator's kubeconfig]",),
)
FRONT_PROXY_AUTHORITY_ENDING = Fault(
    slug="front_proxy_authority_ending",
    # The API servers preserve extra CAs in this ConfigMap alongside their own.
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("coredns", "v1 configmaps/extension-apiserver-authentication"),
        {"data": {"requestheader-client-ca-file": TextReplaced(((r"\Z", _EXPIRING_CA),))}},
    ),
    says="a front-proxy CA that the API servers publish expires in three days",
    cause="cluster-certificate-ending",
    object="Certificate of requestheader-client-ca-file",
    must_fail=("cluster-certificates-valid[the client and front-proxy authorities]",),
)
