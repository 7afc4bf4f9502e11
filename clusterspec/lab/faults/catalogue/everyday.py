"""Faults that break an everyday user action while logins and small requests still work."""

from clusterspec.lab.faults.catalogue.names import DNS_DEPENDENT_FEATURES
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.builders import change_arguments, limit_body_size
from clusterspec.lab.faults.kinds.files import FileChanged
from clusterspec.lab.faults.kinds.network import NetworkChanged
from clusterspec.lab.faults.kinds.patches import Also
from clusterspec.lab.faults.kinds.products import VaultPolicyExtended
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.lab.faults.kinds.zones import ZoneChanged

_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"
_REJECT_ENCODED_HASH_FLAG = "--entrypoints.websecure.http.encodedcharacters.allowencodedhash=false"

ENCODED_HASH_REFUSED = Fault(
    slug="encoded_hash_refused",
    kind=change_arguments(kubernetes.workload_path("ingress"), Also((_REJECT_ENCODED_HASH_FLAG,))),
    says="the ingress controller rejects %23 in paths, which every Matrix room alias contains",
    cause="RequestRefused",
    object="Application *",
    must_fail=("room-message-and-file", "repository-served"),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
CHAT_UPLOADS_LIMITED = Fault(
    slug="chat_uploads_limited",
    kind=limit_body_size("matrix", "1m"),
    says="the Matrix Ingress limits requests to 1 MB",
    cause="RequestRefused",
    object="Application matrix",
    must_fail=("room-message-and-file",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
SECRETS_OPEN_TO_USERS = Fault(
    slug="secrets_open_to_users",
    kind=VaultPolicyExtended("default", 'path "+/data/*" { capabilities = ["read"] }'),
    says="Vault's default policy allows every token to read secrets",
    cause="NotRefused",
    object="Application vault",
    must_fail=("secret-read-after-login",),
)
LARGE_POD_PACKETS_LOST = Fault(
    slug="large_pod_packets_lost",
    kind=NetworkChanged(
        "last control-plane node",
        "iptables filter FORWARD -p tcp --sport 8080 -d {cluster.pod_network} -m length --length 1200:65535 -j DROP",
    ),
    says="a node drops full-size packets from the test pods' port, like a tunnel with a smaller MTU",
    cause="LargePacketsLost",
    object="Node *",
    must_fail=("large-answers-cross-nodes",),
)
PODS_NOT_MASQUERADED = Fault(
    slug="pods_not_masqueraded",
    kind=NetworkChanged(
        "last control-plane node",
        "iptables nat POSTROUTING -p tcp -s {cluster.pod_network} ! -d 10.0.0.0/8 -j ACCEPT",
    ),
    says="a node does not masquerade outgoing pod traffic, so replies cannot be routed back",
    cause="NoEgress",
    object="Node *",
    must_fail=("pods-reach-outside",),
    # Applications on that node cannot reach the identity provider's public hostname to redeem OIDC codes.
    may_fail=("identity/*", "secret-read-after-login"),
)
WILDCARD_SEARCHED = Fault(
    slug="wildcard_searched",
    kind=Together(
        (
            ZoneChanged("* A", ("{vantages.vps.address}",)),
            # The kubelet reads resolv.conf for each new pod.
            FileChanged("every node", ("/etc/resolv.conf",), ((r"\A", "search {cluster.domain}\n"),)),
        )
    ),
    says="the nodes' search domain has a wildcard record, so new pods resolve external hostnames to the VPS",
    cause="zone-has-wildcard",
    object="Name *.{cluster.domain}",
    must_fail=(
        "pods-resolve-public-names",
        "pods-reach-outside",
        "unknown-name-nxdomain",
        "removed-ingress-name-gone",
        "removed-website-gone",
        "foreign-name-untouched",
    ),
    # Any scenario can fail that starts a pod which resolves an external hostname, such as a backup.
    may_fail=(*DNS_DEPENDENT_FEATURES, "platform/*", "storage/restore"),
)
