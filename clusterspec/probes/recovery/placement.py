"""Whether pods would find a node again, and what the loss of one node takes along."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from clusterspec.probes.cluster.listing import Listing, labels_of
from clusterspec.probes.findings import Finding
from clusterspec.probes.jsonobjects import part
from clusterspec.probes.recovery.scheduler import INSUFFICIENT, TAINT, Cluster, Pod
from clusterspec.probes.recovery.templates import Template, claims_of

_QUORUM = 3


def _by_reason(reasons: Mapping[str, str]) -> tuple[str, ...]:
    nodes = defaultdict[str, list[str]](list)
    for node, reason in sorted(reasons.items()):
        nodes[reason].append(node)
    return tuple(f"{', '.join(names)}: {reason}" for reason, names in nodes.items())


def unschedulable(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the workloads whose pods would not find a node again, or the tainted nodes that are the reason.

    A workload with a pod that waits already is left out: the scheduler has said why.
    """
    cluster, found, stranded = (
        Cluster(listing),
        list[Finding](),
        defaultdict[tuple[str, str], list[str]](list),
    )
    waiting = [pod for pod in listing.all("Pod") if part(pod, "status").get("phase") == "Pending"]
    for one in (each for each in templates if each.replicas and not any(map(each.owns, waiting))):
        own = list(filter(one.owns, listing.running_pods()))
        cluster.begin(own)
        pods = [Pod.of(one.namespace, one.pod, one.claims(number)) for number in range(one.replicas)]
        reasons = next((each for pod in pods if (each := cluster.place(pod))), dict[str, str]())
        homes = ((node, reasons.get(node, "")) for node in (pod["spec"]["nodeName"] for pod in own))
        if tainted := next((home for home in homes if home[1].startswith(TAINT)), None):
            stranded[tainted].append(one.workload)
        elif why := _by_reason(reasons):
            message = f"no node would accept its next pod ({'; '.join(why)})"
            found.append(
                Finding(one.workload, "NextPodUnschedulable", message, "Mend a node or the template.", why)
            )
        elif _surges_first(one) and (why := _by_reason(cluster.place(pods[0]))):
            message = (
                f"its next update starts a pod before it stops one, and no node accepts it ({'; '.join(why)})"
            )
            advice = "Set maxUnavailable to 1, or the strategy to Recreate."
            found.append(Finding(one.workload, "NextRolloutBlocked", message, advice, why))
    for (node, taint), workloads in stranded.items():
        message = (
            f"the pods of {len(workloads)} workloads can run only here, and would not come back: {taint}"
        )
        advice = "Uncordon the node, or remove the taint."
        found.append(Finding(f"Node {node}", "NextPodUnschedulable", message, advice, tuple(workloads)))
    return found


def _surges_first(one: Template) -> bool:
    """Whether it is a Deployment whose maxUnavailable, rounded down, is 0."""
    update = part(one.item, "spec", "strategy", "rollingUpdate")
    if not update or str(update.get("maxSurge")).rstrip("%") == "0":
        return False
    most = str(update.get("maxUnavailable", "25%"))
    return (int(most[:-1]) * one.replicas // 100 if most.endswith("%") else int(most)) == 0


def lost_with_one_node(listing: Listing, templates: Sequence[Template]) -> list[Finding]:
    """Return the replicated workloads that one node takes along, and the nodes whose pods have no room elsewhere."""
    found = [each for one in templates for each in _concentrated(listing, one)]
    cluster = Cluster(listing)
    movable = [
        (one, pod) for one in templates if one.replicas for pod in listing.running_pods() if one.owns(pod)
    ]
    for node in cluster.nodes:
        cluster.begin((), lost=node)
        evicted = [
            (one, Pod.of(one.namespace, one.pod, claims_of(pod["spec"])))
            for one, pod in movable
            if pod["spec"]["nodeName"] == node
        ]
        evicted.sort(key=lambda each: -each[1].requests.get("memory", 0))
        # A pod that is tied to its node was never promised another one.
        homeless = [
            f"{one}: {'; '.join(_by_reason(reasons))}"
            for one, pod in evicted
            if (reasons := cluster.place(pod))
            and any(why.startswith(INSUFFICIENT) for why in reasons.values())
        ]
        if homeless:
            message = f"without it the other nodes have no room for {len(homeless)} of its pods"
            advice = "Add capacity, or lower the requests."
            found.append(Finding(f"Node {node}", "NoSpareCapacity", message, advice, tuple(homeless)))
    return found


def _concentrated(listing: Listing, one: Template) -> Iterator[Finding]:
    nodes = Counter(pod["spec"]["nodeName"] for pod in listing.running_pods() if one.owns(pod))
    # Several replicas are a promise; so is the cluster's DNS, which everything needs.
    if not nodes or (one.replicas <= 1 and labels_of(one.pod).get("k8s-app") != "kube-dns"):
        return
    (node, most), advice = (
        nodes.most_common(1)[0],
        "Spread its pods by topologySpreadConstraints, and restart it.",
    )
    if len(nodes) == 1 and len(listing.all("Node")) > 1:
        yield Finding(one.workload, "AllOnOneNode", f"all {most} of its pods are on the node {node}", advice)
    elif one.kind == "StatefulSet" and one.replicas >= _QUORUM and one.replicas - most <= one.replicas // 2:
        message = f"{most} of its {one.replicas} pods are on the node {node}: the others are no majority"
        yield Finding(one.workload, "QuorumOnOneNode", message, advice)
