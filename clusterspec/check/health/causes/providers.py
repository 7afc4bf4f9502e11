"""Traces a failure to the provider that it names, if that provider is ready but keeps logging an error.

A provider is a CNI plugin, a CSI driver, a webhook server, a controller or a kubelet.
"""

import re
from collections.abc import Iterator

from clusterspec.check.health.admission.refusals import WEBHOOK_FAILS
from clusterspec.check.health.fields import PodIndex, get_containers, get_pod_template
from clusterspec.check.health.logs import lines
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.nodes import pod_network
from clusterspec.check.health.operators import reconciliation
from clusterspec.check.health.pods.restarts import OOM_AT_START_PATTERN, list_node_pods
from clusterspec.check.health.pods.starts import FAILED_CREATE_POD_SAND_BOX
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import csi
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty

# plugin type="cilium-cni" failed (add)
_CNI_PLUGIN = re.compile(r'plugin type="([a-z0-9]+)')
# https://192.0.2.11:10250/metrics/resource": remote error: tls: internal error
_KUBELET_TLS_ERROR = re.compile(r"\[?([\w.:-]+)\]?:10250\b.{0,300}?\b(?:tls|x509):")
_VOLUME_NAME = re.compile(r"pvc-[0-9a-f-]{36}")
_OBJECT_KEY = re.compile(r'"name": ?"[^"]+", ?"namespace"|"key"="')


def list_erring_providers(snapshot: Snapshot, effect: Finding) -> Iterator[Ref]:
    """Yield the workloads that provide what a finding lacks, and whose log has a recurring error about that."""
    providers = _list_providers(snapshot, effect)
    for log in snapshot.logs if providers else ():
        workload = snapshot.derived(PodIndex).top(log.pod)
        if workload in providers and _serves_same_failure(snapshot, workload, log.pod, effect):
            errors = (error[-1].text for error in lines.group_errors(log.errors) if len(error) > 1)
            if any(not _is_about_other_object(snapshot, error, effect) for error in errors):
                yield workload


def _list_providers(snapshot: Snapshot, effect: Finding) -> list[Ref]:
    if effect.rule in {FAILED_CREATE_POD_SAND_BOX, pod_network.POD_NETWORK_UNAVAILABLE}:
        plugin = _CNI_PLUGIN.search(effect.message)
        if not plugin or OOM_AT_START_PATTERN.search(effect.message):
            return []
        agents = {
            ref: f"{ref.name} {[spec.get('image') for spec in get_containers(get_pod_template(item))]}"
            for ref, item in snapshot.of("DaemonSet").items()
            if pod_network.is_cni_agent(get_pod_template(item))
        }
        return [ref for ref, names in agents.items() if plugin[1] in names]
    if effect.rule is WEBHOOK_FAILS:
        services = (ref for ref in effect.because if ref.kind == "Service")
        return [workload for service in services for workload in Service(snapshot, service).workloads()]
    if drivers := csi.list_responsible_drivers(snapshot, effect):
        return drivers
    # An object lists its controller as a possible cause only if its own status gives no reason.
    if effect.check == "conditions" and not effect.latent and effect.object in snapshot.objects:
        workloads = [ref for ref in effect.because if ref in snapshot.derived(PodIndex).of]
        controllers = reconciliation.controllers_of(snapshot, effect.object) if workloads else []
        return [ref for ref in controllers if ref in workloads and len(controllers) == 1]
    return []


def _serves_same_failure(snapshot: Snapshot, provider: Ref, pod: Ref, effect: Finding) -> bool:
    """Whether the provider's pod serves the whole cluster, or a node on which pods fail in this way."""
    node = node_of(snapshot.get(pod))
    return (
        provider.kind != "DaemonSet"
        or effect.object == node
        or not any(ref.kind == "Node" for ref in (effect.object, *effect.related))
        or any(snapshot.events(other, effect.reason) for other in list_node_pods(snapshot, node))
    )


def _is_about_other_object(snapshot: Snapshot, error: str, effect: Finding) -> bool:
    if volumes := _VOLUME_NAME.findall(error):
        uid = mapping_or_empty(snapshot.get(effect.object), "metadata").get("uid")
        return not any(volume in effect.message or volume == f"pvc-{uid}" for volume in volumes)
    return bool(_OBJECT_KEY.search(error)) and effect.object.name not in error


def list_nodes_with_tls_errors(snapshot: Snapshot, text: str) -> list[Ref]:
    """Return the nodes with whose kubelet a text reports a failed TLS handshake."""
    hosts = {*_KUBELET_TLS_ERROR.findall(text)} if ":10250" in text else set[str]()
    return [
        ref
        for ref, node in (snapshot.of("Node").items() if hosts else ())
        for addresses in [filter_mappings(mapping_or_empty(node, "status").get("addresses"))]
        if not hosts.isdisjoint((ref.name, *(address.get("address") for address in addresses)))
    ]
