"""Find Pending and Lost PVCs, and PersistentVolumes that have failed or lack node affinity."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.check.health.fields import (
    PodIndex,
    get_creation_time,
    get_pod_template,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import binding, helper_pods
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.text import join_with_and

CLAIM_PENDING = Rule(
    "ClaimPending",
    summary="A PVC is not bound to a volume.",
    remediation="Use an existing StorageClass, fix its provisioner, or create a matching PersistentVolume.",
    failing="The only free volume of a PVC's class is too small.",
    harmless="The StorageClass uses WaitForFirstConsumer, and no pod uses the PVC yet.",
    check="conditions",
    grace=60,
    needs=("PersistentVolumeClaim",),
    own_reasons=("ProvisioningFailed", "FailedBinding", "VolumeMismatch"),
)
NO_STORAGE_CLASS = Rule(
    "NoStorageClass",
    summary="A PVC has no storageClassName, and no default StorageClass was assigned.",
    remediation="Set storageClassName in the PVC, or mark a StorageClass as the default.",
    failing="A PVC has no storageClassName in a cluster without a default class.",
    harmless="Its storageClassName is empty on purpose, and it is bound to a volume made by hand.",
    check="conditions",
    needs=("PersistentVolumeClaim",),
)
NO_NODE_SELECTED = Rule(
    "NoNodeSelected",
    summary="A PVC waits for the scheduler to choose a node, but its pod sets nodeName and bypasses the scheduler.",
    remediation="Replace nodeName with a nodeSelector.",
    failing="A pod with a nodeName uses a new PVC of a class with WaitForFirstConsumer.",
    harmless="A pod with a nodeName uses a PVC that is already Bound.",
    check="conditions",
    needs=("PersistentVolumeClaim", "StorageClass", "Pod"),
)
CLAIM_LOST = Rule(
    "ClaimLost",
    summary="A PVC has lost the volume to which it was bound.",
    remediation="Recreate the PersistentVolume with the same name and the same backing storage.",
    failing="A PVC has the phase Lost.",
    harmless="The PVC is Bound.",
    check="conditions",
    needs=("PersistentVolumeClaim",),
    permanent=True,
)
VOLUME_FAILED = Rule(
    "VolumeFailed",
    summary="A released volume could not be reclaimed.",
    remediation="`kubectl describe`",
    failing="A volume has the phase Failed.",
    harmless="A PersistentVolume is Released and has the reclaim policy Retain.",
    check="conditions",
    needs=("PersistentVolume",),
)
NO_NODE_AFFINITY = Rule(
    "NoNodeAffinity",
    summary="A hostPath volume has no nodeAffinity, so its pod may start on a node without the data.",
    remediation="Unless all nodes share this directory, use a `local` volume with nodeAffinity for the node that "
    "has the data.",
    failing="A hostPath volume has no nodeAffinity, and its pod may run on two nodes.",
    harmless="The pod that uses the hostPath volume is pinned to one node.",
    check="references",
    level="warning",
    needs=("PersistentVolume", "Node"),
)

_NO_PROVISIONER = "kubernetes.io/no-provisioner"


@dataclass(frozen=True, slots=True)
class _Explanation:
    """The reason a Pending PVC does not bind to one particular volume."""

    volume: Ref
    text: str
    remediation: str


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the findings of all PVCs and volumes."""
    for ref, pvc in snapshot.of("PersistentVolumeClaim").items():
        phase = get_mapping(pvc, "status").get("phase")
        if "deletionTimestamp" in pvc["metadata"]:
            continue
        if phase == "Lost":
            yield Finding.of(CLAIM_LOST, ref, f"its {node_fit.get_bound_pv(snapshot, ref)} is gone")
        elif phase == "Pending":
            for finding in _check_pending_pvc(snapshot, ref, pvc):
                yield helper_pods.add_helper_failure(snapshot, finding)
    for ref, volume in snapshot.of("PersistentVolume").items():
        if (status := get_mapping(volume, "status")).get("phase") == "Failed":
            yield Finding.of(VOLUME_FAILED, ref, to_single_line(status.get("message")))
    yield from find_unpinned_host_paths(snapshot)


def _check_pending_pvc(snapshot: Snapshot, ref: Ref, pvc: JsonObject) -> Iterator[Finding]:
    """Report why a PVC is Pending, unless it is only waiting for its first pod (WaitForFirstConsumer)."""
    spec = get_mapping(pvc, "spec")
    storage_class = snapshot.get(Ref("StorageClass", "", spec.get("storageClassName") or ""))
    pods = [
        (name, pod)
        for workload, _ in snapshot.derived(ReferenceIndex).to.get(ref, ())
        for name, pod in snapshot.derived(PodIndex).alive(workload)
        if ref in node_fit.list_pvcs(ref.namespace, get_mapping(pod, "spec"))
    ]
    has_selected_node = "volume.kubernetes.io/selected-node" in get_mapping(pvc, "metadata", "annotations")
    events = snapshot.events(ref)[:1]
    has_late_binding_class = storage_class.get("volumeBindingMode") == "WaitForFirstConsumer"
    binds_late = has_late_binding_class and not spec.get("volumeName")
    # If StorageClasses were not listed, any class may be WaitForFirstConsumer.
    may_bind_late = binds_late or (not snapshot.knows("StorageClass") and spec.get("storageClassName") != "")
    waits_for_pod = may_bind_late and not (events or has_selected_node)
    if waits_for_pod and not pods:
        return
    pods_with_node = [name for name, pod in pods if node_fit.node_of(pod).name]
    if binds_late and not has_selected_node and pods_with_node:
        message = (
            f"its class is WaitForFirstConsumer, but {pods_with_node[0]} has a nodeName, which skips the "
            "scheduler"
        )
        yield Finding.of(NO_NODE_SELECTED, ref, message, related=pods_with_node[:1])
    else:
        yield _report_pending_pvc(snapshot, ref, storage_class, waits_for_pod=waits_for_pod)


def _report_pending_pvc(
    snapshot: Snapshot, ref: Ref, storage_class: JsonObject, *, waits_for_pod: bool
) -> Finding:
    pvc, events = snapshot.get(ref), snapshot.events(ref)[:1]
    spec = get_mapping(pvc, "spec")

    provisioner = storage_class.get("provisioner", _NO_PROVISIONER)
    static = provisioner == _NO_PROVISIONER or bool(spec.get("volumeName") or spec.get("selector"))
    explanation = next(_explain_unbound(snapshot, ref, static=static), None)
    rule, notes = CLAIM_PENDING, [to_single_line(event.get("message")) for event in events]
    remediation = f"`{ref.kubectl('describe')}`"
    # An empty class is deliberate: it requests a statically provisioned volume.
    if spec.get("storageClassName") is None and not spec.get("volumeName"):
        rule, remediation = NO_STORAGE_CLASS, NO_STORAGE_CLASS.remediation
        notes.append("it has no storageClassName, and no default StorageClass was assigned")
    elif spec.get("storageClassName") == "" and not spec.get("volumeName"):
        remediation = "Create a matching PersistentVolume without a storageClassName."
        notes.append("its storageClassName is empty, and no volume without a class is available")
    elif storage_class and events and events[0].get("reason") == "ProvisioningFailed":
        command = Ref("StorageClass", "", spec["storageClassName"]).kubectl("describe")
        remediation = f"`{command}`"
    if explanation:
        notes.append(explanation.text)
        remediation = explanation.remediation if rule is CLAIM_PENDING else remediation

    dependencies = [reference.target for reference in snapshot.derived(ReferenceIndex).of.get(ref, ())]
    # If nothing explains the delay, trace the provisioners: the controllers that may create PersistentVolumes.
    provisioners: list[Ref] = []
    if storage_class and not events and not explanation:
        provisioners = messages.find_controllers_by_permission(snapshot, "", "persistentvolumes", "create")
    default_message = f"no volume has been provisioned by {storage_class.get('provisioner') or 'its class'}"
    return Finding.of(
        rule,
        ref,
        "; ".join(notes) or default_message,
        *(quote_event(ref, event) for event in events),
        reason=str(events[0].get("reason") or "") if events else "",
        remediation=remediation,
        check="other" if waits_for_pod else None,
        related=(*dependencies, *([explanation.volume] if explanation else ())),
        because=(*dependencies, *provisioners),
        young=not notes and snapshot.age(get_creation_time(pvc)) < CLAIM_PENDING.grace,
        since=get_creation_time(pvc),
    )


def _explain_unbound(snapshot: Snapshot, ref: Ref, *, static: bool) -> Iterator[_Explanation]:
    """Explain why volumes do not bind to a PVC, closest first. `static` means that no provisioner will create one."""
    requested_volume = node_fit.get_bound_pv(snapshot, ref)
    for volume_ref, volume in snapshot.of("PersistentVolume").items():
        is_intended = volume_ref == requested_volume or binding.get_bound_pvc(volume) == ref
        if is_intended and get_mapping(volume, "status").get("phase") == "Released":
            yield _Explanation(
                volume_ref,
                f"{volume_ref} is Released, and still reserved for an earlier PVC",
                "To bind this PVC to the released volume, remove the volume's spec.claimRef: "
                f"`{volume_ref.kubectl('edit')}`",
            )
    if not static:
        return
    bound_volumes = binding.find_bound_matches(snapshot, ref)
    if len(bound_volumes) == 1:
        ((volume_ref, bound_pvc),) = bound_volumes.items()
        text = f"{volume_ref} would fit, but is already bound to {bound_pvc}"
        yield _Explanation(volume_ref, text, "Create a separate PersistentVolume for this PVC.")
    for volume_ref, mismatch in binding.find_mismatched_volumes(snapshot, ref).items():
        yield _Explanation(
            volume_ref,
            f"{volume_ref} is free, but {mismatch}",
            "Change the PVC or this volume so that they match.",
        )
    for volume_ref, bound_pvc in bound_volumes.items():
        text = f"the {len(bound_volumes)} volumes that would fit are already bound, such as {volume_ref} to {bound_pvc}"
        yield _Explanation(volume_ref, text, "Create a separate PersistentVolume for this PVC.")


def find_unpinned_host_paths(snapshot: Snapshot) -> Iterator[Finding]:
    """Report hostPath volumes without node affinity whose pod can run on several nodes.

    A volume that is dynamically provisioned or has a multi-node access mode is assumed to be on a shared file system.
    """
    for ref, volume in snapshot.of("PersistentVolume").items():
        spec, pvc = get_mapping(volume, "spec"), binding.get_bound_pvc(volume)
        provisioned = "pv.kubernetes.io/provisioned-by" in get_mapping(volume, "metadata", "annotations")
        shared = any(mode.endswith("Many") for mode in spec.get("accessModes") or ())
        if provisioned or shared or not spec.get("hostPath") or spec.get("nodeAffinity"):
            continue
        for workload, _ in snapshot.derived(ReferenceIndex).to.get(pvc, ()):
            pod_spec = get_mapping(get_pod_template(snapshot.get(workload)), "spec")
            selected = node_fit.find_selected_nodes(snapshot, pod_spec)
            nodes = [node.name for node in selected if node_fit.can_host_pod(snapshot.get(node), pod_spec)]
            if (
                pod_spec
                and len(nodes) > 1
                and not pod_spec.get("nodeName")
                and workload.kind not in {"Pod", "DaemonSet"}
            ):
                yield Finding.of(
                    NO_NODE_AFFINITY,
                    ref,
                    f"it is the hostPath {spec['hostPath'].get('path')} without nodeAffinity, "
                    f"so {workload} finds its data on only one of {join_with_and(nodes)}",
                    related=(pvc, workload),
                    latent=True,
                )
