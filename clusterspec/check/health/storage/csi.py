"""Links a volume that cannot be provisioned, attached or mounted to its VolumeAttachment and its CSI driver."""

import re
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.fields import PodIndex, get_containers, get_pod_template, is_ready
from clusterspec.check.health.pods.starts import FAILED_ATTACH_VOLUME, FAILED_MOUNT
from clusterspec.check.health.scheduling.node_fit import get_bound_pv, node_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import sharing
from clusterspec.check.health.storage.claims import CLAIM_PENDING
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_host_paths

# The sidecars from kubernetes-csi show the role of a workload.
_NODE_PLUGIN = re.compile(r"driver-registrar")
_ATTACHER = re.compile(r"(?:csi|external)-attacher")
_PROVISIONER = re.compile(r"(?:csi|external)-provisioner")
_PLUGIN_FOLDER = re.compile(r"/plugins/([\w-]+(?:\.[\w-]+)+)")
_COMMON_WORDS = frozenset({"csi", "io", "com", "org", "dev", "net", "k8s", "driver", "storage", "kubernetes"})
# The kubelet passes on a gRPC error of the driver, or reports that the driver has not responded.
_DRIVER_ERROR = re.compile(r"rpc error|timed out|deadline exceeded")
_UNREGISTERED = re.compile(r"does not contain driver|not found in the list of registered CSI drivers")


def add_volume_causes(snapshot: Snapshot, finding: Finding) -> Finding:
    """Add possible causes and, where available, a more specific remediation to a finding about a volume."""
    if finding.object.kind == "VolumeAttachment":
        return _explain_attachment(snapshot, finding)
    if finding.rule is CLAIM_PENDING and not get_bound_pv(snapshot, finding.object).name:
        provisioners = _find_driver_workloads(snapshot, read_driver(snapshot, finding.object), _PROVISIONER)
        has_no_error = not finding.evidence and finding.remediation.startswith("`")
        advice = _advise_reading_driver_log(provisioners) if has_no_error else ""
        return _annotate(finding, _select_without_ready_pods(snapshot, provisioners), advice)
    for pod, volume, pvc in list_failing_volumes(snapshot, finding):
        if "Multi-Attach" in finding.message:
            finding = _explain_multi_attach(snapshot, finding, pod, volume, pvc)
        else:
            finding = _explain_driver_failure(snapshot, finding, pod, pvc)
    return finding


def list_failing_volumes(snapshot: Snapshot, finding: Finding) -> Iterator[tuple[Ref, str, Ref]]:
    """Yield (pod, volume name, PVC) for each volume that a mount or attach error mentions."""
    if finding.rule in {FAILED_MOUNT, FAILED_ATTACH_VOLUME}:
        # The kubelet's list of unattached volumes includes those that work.
        names = set(re.findall(r"[\w.-]+", finding.message.partition("unattached volumes")[0]))
        for pod in finding.related:
            for volume, pvc in sharing.map_volumes_to_pvcs(snapshot, pod).items():
                if not names.isdisjoint((volume, get_bound_pv(snapshot, pvc).name)):
                    yield pod, volume, pvc


def list_responsible_drivers(snapshot: Snapshot, finding: Finding) -> list[Ref]:
    """Return the workloads of the CSI driver that has failed to provision, attach or mount a finding's volume."""
    if finding.rule is CLAIM_PENDING and finding.reason in {CLAIM_PENDING.reason, "ProvisioningFailed"}:
        is_static = get_bound_pv(snapshot, finding.object).name
        pvcs, role = [] if is_static else [finding.object], _PROVISIONER
    else:
        is_from_driver = _DRIVER_ERROR.search(" ".join((finding.message, *finding.evidence)))
        pvcs = [pvc for _, _, pvc in list_failing_volumes(snapshot, finding) if is_from_driver]
        role = _NODE_PLUGIN if finding.rule is FAILED_MOUNT else _ATTACHER
    return [ref for pvc in pvcs for ref in _find_driver_workloads(snapshot, read_driver(snapshot, pvc), role)]


def read_driver(snapshot: Snapshot, pvc: Ref) -> str:
    """Return the name of a PVC's CSI driver or provisioner; "" if it is unknown."""
    storage_class = Ref(
        "StorageClass", "", mapping_or_empty(snapshot.get(pvc), "spec").get("storageClassName") or ""
    )
    csi = mapping_or_empty(snapshot.get(get_bound_pv(snapshot, pvc)), "spec", "csi")
    return str(csi.get("driver") or snapshot.get(storage_class).get("provisioner") or "")


def _annotate(finding: Finding, causes: list[Ref], advice: str) -> Finding:
    because = tuple(dict.fromkeys((*finding.because, *causes)))
    return replace(finding, because=because, remediation=advice or finding.remediation)


def _explain_attachment(snapshot: Snapshot, finding: Finding) -> Finding:
    attachment = snapshot.get(finding.object)
    spec, status = get_mapping(attachment, "spec"), get_mapping(attachment, "status")
    driver = str(spec.get("attacher"))
    attachers = _find_driver_workloads(snapshot, driver, _ATTACHER)
    causes = [*_select_without_ready_pods(snapshot, attachers), *_find_unready_node(snapshot, finding.object)]
    advice = _advise_reading_driver_log(attachers)
    if not advice and status.keys() & {"attachError", "detachError"}:
        volume = Ref("PersistentVolume", "", str(get_mapping(spec, "source").get("persistentVolumeName")))
        advice = f"Check the volume in the storage system behind {driver}: `{volume.kubectl('describe')}`"
    return _annotate(finding, causes, advice)


def _explain_multi_attach(snapshot: Snapshot, finding: Finding, pod: Ref, volume: str, pvc: Ref) -> Finding:
    """Explain a volume that is still attached to another node."""
    node, attachments = node_of(snapshot.get(pod)), _list_attachments(snapshot, pvc)
    holders = [
        other
        for other in sharing.list_other_users(snapshot, pod, pvc)
        if node_of(snapshot.get(other)) != node
        and get_mapping(snapshot.get(other), "status").get("phase") == "Running"
    ]
    unready_nodes = [
        unready_node
        for holder in (*attachments, *holders)
        for unready_node in _find_unready_node(snapshot, holder)
    ]
    terminating = [holder for holder in holders if "deletionTimestamp" in snapshot.get(holder)["metadata"]]
    advice = sharing.advise_on_shared_volume(snapshot, pod, [volume])
    if not advice and holders and not terminating:
        advice = (
            f"Pod {holders[0].name} uses PVC {pvc.name} on {node_of(snapshot.get(holders[0]))}. Run both pods on "
            "one node, or give each its own volume."
        )
    advice = advice or "Find the node to which the volume is still attached: `kubectl get volumeattachments`"
    return _annotate(finding, [*attachments, *unready_nodes, *terminating], advice)


def _explain_driver_failure(snapshot: Snapshot, finding: Finding, pod: Ref, pvc: Ref) -> Finding:
    """Examine the CSI attacher after an attach error, and otherwise the driver's node plugin on the pod's node."""
    driver, node = read_driver(snapshot, pvc), node_of(snapshot.get(pod))
    attachments = [ref for ref in _list_attachments(snapshot, pvc) if not _is_attached(snapshot.get(ref))]
    is_unregistered = bool(_UNREGISTERED.search(finding.message))
    if finding.rule is FAILED_ATTACH_VOLUME and not is_unregistered:
        attachers = _find_driver_workloads(snapshot, driver, _ATTACHER)
        causes = [*attachments, *_select_without_ready_pods(snapshot, attachers)]
        return _annotate(finding, causes, _advise_reading_driver_log(attachers))
    plugins = _find_driver_workloads(snapshot, driver, _NODE_PLUGIN)
    plugin_pods_on_node = {
        ref: item
        for plugin in plugins
        for ref, item in snapshot.derived(PodIndex).alive(plugin)
        if node_of(item) == node
    }
    advice = ""
    if plugin_pods_on_node and (is_unregistered or finding.remediation.startswith("`")):
        advice = _advise_reading_driver_log([*plugin_pods_on_node])
    elif is_unregistered and plugins and snapshot.knows("Pod", plugins[0].namespace):
        advice = (
            f"{plugins[0]} has no pod on {node}. Check its nodeSelector and tolerations: "
            f"`{plugins[0].kubectl('describe')}`"
        )
    elif is_unregistered:
        command = Ref("CSINode", "", node.name).kubectl("describe")
        advice = f"Check that the CSI driver is installed on {node}: `{command}`"
    has_ready_plugin = any(map(is_ready, plugin_pods_on_node.values()))
    return _annotate(finding, attachments if has_ready_plugin else [*attachments, *plugins], advice)


def _is_attached(attachment: JsonObject) -> bool:
    return (
        bool(get_mapping(attachment, "status").get("attached"))
        and "deletionTimestamp" not in attachment["metadata"]
    )


def _list_attachments(snapshot: Snapshot, pvc: Ref) -> list[Ref]:
    name = get_bound_pv(snapshot, pvc).name
    return [
        ref
        for ref, item in snapshot.of("VolumeAttachment").items()
        if get_mapping(item, "spec", "source").get("persistentVolumeName") == name
    ]


def _find_unready_node(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    node = node_of(snapshot.get(ref))
    return [node] if get_condition(snapshot.get(node), "Ready").get("status") in {"False", "Unknown"} else []


def _select_without_ready_pods(snapshot: Snapshot, workloads: list[Ref]) -> list[Ref]:
    pods = snapshot.derived(PodIndex)
    return [ref for ref in workloads if not any(is_ready(pod) for _, pod in pods.alive(ref))]


def _advise_reading_driver_log(refs: list[Ref]) -> str:
    if not refs:
        return ""
    return f"`{refs[0].kubectl('logs', '--all-containers', '--tail=50')}`"


def _find_driver_workloads(snapshot: Snapshot, driver: str, role: re.Pattern[str]) -> list[Ref]:
    """Return a CSI driver's workloads that run a sidecar matching `role`.

    No object links a driver to its workloads. A node plugin usually mounts a folder with the driver's name;
    otherwise, choose the workloads whose names and images share the most words with the driver's name.
    """
    words = {*re.findall(r"[a-z0-9]+", driver)} - _COMMON_WORDS
    scores: dict[Ref, int] = {}
    for kind in ("DaemonSet", "Deployment", "StatefulSet"):
        for ref, item in snapshot.of(kind).items():
            template = get_pod_template(item)
            names = " ".join(f"{spec['name']} {spec.get('image')}" for spec in get_containers(template))
            if not role.search(names):
                continue
            paths = list_host_paths(template)
            if folders := {*_PLUGIN_FOLDER.findall(" ".join(paths))} - {"kubernetes.io"}:
                scores[ref] = (len(words) + 1) * (driver in folders)  # outranks any number of shared words
            else:
                scores[ref] = sum(word in f"{ref.namespace} {ref.name} {names}" for word in words)
    return [ref for ref, score in scores.items() if score and score == max(scores.values())]
