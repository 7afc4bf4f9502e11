"""Finds nodes whose kubelet has requested a certificate that nobody approves."""

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.check.health.fields import get_creation_time, to_single_line
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.text import join_with_and

NODE_CERTIFICATE_NOT_APPROVED = Rule(
    "NodeCertificateNotApproved",
    summary="A kubelet's CertificateSigningRequest stays pending or is denied. This is a problem if a client "
    "cannot make a TLS connection to that kubelet.",
    remediation="If the request lists only the node's own addresses, approve it, or install an approver.",
    failing="A kubelet has asked for a serving certificate for half an hour.",
    harmless="A later request of the kubelet was approved.",
    check="conditions",
    level="warning",
    grace=300,
)

_NODE_USER_PREFIX = "system:node:"
_ABANDONED_SECONDS = 3600
"""A kubelet repeats its request every 15 minutes, but old requests are kept for a day."""


def get_requesting_node(request: JsonObject) -> str:
    """Return the name of the node that made a CertificateSigningRequest; "" for any other object or requester."""
    user = str(mapping_or_empty(request, "spec").get("username"))
    is_from_node = request.get("kind") == "CertificateSigningRequest" and user.startswith(_NODE_USER_PREFIX)
    return user.removeprefix(_NODE_USER_PREFIX) if is_from_node else ""


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report each node with requests that have waited since its last approved one."""
    waiting = defaultdict[tuple[Ref, str], list[Ref]](list)
    requests = snapshot.of("CertificateSigningRequest")
    for ref in sorted(requests, key=lambda ref: get_creation_time(requests[ref])):
        node = Ref("Node", "", get_requesting_node(requests[ref]))
        refs = waiting[node, str(mapping_or_empty(requests[ref], "spec").get("signerName"))]
        refs[:] = [] if get_condition(requests[ref], "Approved") else [*refs, ref]
    for (node, signer), refs in waiting.items():
        if not refs or node not in snapshot.objects:
            continue
        since, latest = get_creation_time(requests[refs[0]]), requests[refs[-1]]
        is_current = snapshot.age(get_creation_time(latest)) < _ABANDONED_SECONDS
        if is_current and snapshot.age(since) >= NODE_CERTIFICATE_NOT_APPROVED.grace:
            denial = get_condition(latest, "Denied")
            names = join_with_and([ref.name for ref in reversed(refs)], 3)
            state = f"denied: {to_single_line(denial.get('message'))}" if denial else "pending"
            advice = "" if denial else f"{NODE_CERTIFICATE_NOT_APPROVED.remediation} Start with: "
            yield Finding.of(
                NODE_CERTIFICATE_NOT_APPROVED,
                node,
                f"its kubelet's CertificateSigningRequests for {signer} ({names}) are {state}",
                remediation=f"{advice}`{refs[-1].kubectl('describe')}`",
                related=refs,
                since=since,
                latent=True,
                aside=True,
            )
