"""Faults after which logins and small requests work, and an everyday act does not."""

from __future__ import annotations

from clusterspec.faults.catalogue.names import OTHERWISE
from clusterspec.faults.fault import Fault
from clusterspec.faults.kinds import kubernetes
from clusterspec.faults.kinds.files import FileChanged
from clusterspec.faults.kinds.kubernetes import ObjectChanged
from clusterspec.faults.kinds.network import NetworkChanged
from clusterspec.faults.kinds.patches import EACH, Also
from clusterspec.faults.kinds.products import VaultPolicyExtended
from clusterspec.faults.kinds.together import Together
from clusterspec.faults.kinds.zones import ZoneChanged

_AGAIN = "bootstrap/second_run"
_REFUSES_HASH = "--entrypoints.websecure.http.encodedcharacters.allowencodedhash=false"
_NGINX = "nginx.ingress.kubernetes.io"

ENCODED_HASH_REFUSED = Fault(
    slug="encoded_hash_refused",
    kind=ObjectChanged(
        kubernetes.workload("ingress"),
        {"spec": {"template": {"spec": {"containers": {EACH: {"args": Also((_REFUSES_HASH,))}}}}}},
        settles=True,
    ),
    says="the ingress controller refuses %23 in a path, which every alias of a room has",
    cause="RequestRefused",
    object="Application *",
    must_fail=("room-message-and-file", "repository-served"),
    may_fail=(_AGAIN,),
)
CHAT_UPLOADS_LIMITED = Fault(
    slug="chat_uploads_limited",
    kind=ObjectChanged(
        kubernetes.beside("matrix", "networking.k8s.io/v1 ingresses/*"),
        {
            "metadata": {
                "annotations": {f"{_NGINX}/proxy-body-size": "1m", f"{_NGINX}/proxy-request-buffering": "on"}
            }
        },
    ),
    says="the Ingress of Matrix accepts requests of up to 1 MB",
    cause="RequestRefused",
    object="Application matrix",
    must_fail=("room-message-and-file",),
    may_fail=(_AGAIN,),
)
SECRETS_OPEN_TO_USERS = Fault(
    slug="secrets_open_to_users",
    kind=VaultPolicyExtended("default", 'path "+/data/*" { capabilities = ["read"] }'),
    says="the policy that every token of Vault has lets it read secrets",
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
    says="a node loses full packets from the test pods' port, as behind a tunnel with a smaller MTU",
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
    says="connections leave a node with the address of their pod, to which no answer finds its way",
    cause="NoEgress",
    object="Node *",
    must_fail=("pods-reach-outside",),
    # An application on that node cannot exchange a code at the provider's public name.
    may_fail=("identity/*", "secret-read-after-login"),
)
WILDCARD_SEARCHED = Fault(
    slug="wildcard_searched",
    kind=Together(
        (
            ZoneChanged("* A", ("{vantages.vps.address}",)),
            # The kubelet reads it for each new pod.
            FileChanged("every node", ("/etc/resolv.conf",), ((r"\A", "search {cluster.domain}\n"),)),
        )
    ),
    says="the zone has a wildcard and is the nodes' search domain, so new pods take the VPS for every outside name",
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
    # Whatever starts a pod that needs an outside name, as a backup does.
    may_fail=(*OTHERWISE, "platform/*", "storage/restore"),
)
