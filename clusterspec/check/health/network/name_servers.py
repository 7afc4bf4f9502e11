"""Find the pods that serve the cluster DNS, and the pods that bypass it."""

from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.references import messages
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.text import join_with_and


def list_dns_pods(snapshot: Snapshot) -> list[Ref]:
    """Return the pods behind the Service of the cluster DNS."""
    return [
        ref
        for service in messages.find_dns_services(snapshot)
        for ref in snapshot.derived(PodIndex).labelled(
            service.namespace, get_mapping(snapshot.get(service), "spec", "selector")
        )
        if ref.kind == "Pod"
    ]


def describe_custom_dns(snapshot: Snapshot, pod: JsonObject) -> str:
    """Describe a pod's DNS servers and the setting that selects them; "" if it uses the cluster DNS."""
    spec = get_mapping(pod, "spec")
    policy = spec.get("dnsPolicy") or "ClusterFirst"
    if policy == "None":
        servers: list[str] = get_mapping(spec, "dnsConfig").get("nameservers") or []
        cluster_dns_ips = {
            get_mapping(snapshot.get(ref), "spec").get("clusterIP")
            for ref in messages.find_dns_services(snapshot)
        }
        if cluster_dns_ips.isdisjoint(servers[:1]):
            return f"its own name servers {join_with_and(servers)} (dnsPolicy: None)"
    elif policy == "Default":
        return "the resolver of its node (dnsPolicy: Default)"
    elif policy == "ClusterFirst" and spec.get("hostNetwork"):
        return "the resolver of its node (hostNetwork without dnsPolicy: ClusterFirstWithHostNet)"
    return ""
