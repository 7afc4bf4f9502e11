"""Find missing prerequisites of a workload's next pod, and pods that no controller would recreate."""

import re
from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.operators.descriptions import is_transient
from clusterspec.check.health.scheduling.pod_templates import pod_templates
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.core.kube.objects import ref_of, running_pods, without_test_objects

NO_CONTROLLER = Rule(
    "NoController",
    summary="A long-running pod has no controller, so nothing would recreate it.",
    remediation="Manage the pod with a Deployment or a StatefulSet.",
    failing="A pod was made by `kubectl run`.",
    harmless="A tofu-controller runner pod has no owner.",
    check="controllers",
    needs=("Pod",),
    permanent=True,
)

# postgres://db.shop.svc:5432/wiki, but not $(POD_NAME).shop.svc
_SERVICE = re.compile(r"(?<![\w$(){}-])([a-z0-9][a-z0-9-]*)\.([a-z0-9][a-z0-9-]*)\.svc(?![\w-])")
_PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"


def analyze_further(snapshot: Snapshot, _known: Sequence[Finding] = ()) -> Iterator[Finding]:
    """Report missing StorageClasses that StatefulSet volumeClaimTemplates refer to."""
    if not snapshot.knows("PersistentVolume"):
        return
    # Statically provisioned volumes need no StorageClass object.
    static_classes = {
        get_mapping(volume, "spec").get("storageClassName")
        for volume in snapshot.of("PersistentVolume").values()
        if _PROVISIONED_BY not in get_mapping(volume, "metadata", "annotations")
    }
    for workload, template in snapshot.derived(pod_templates).items():
        for pvc_template in get_list(template.item, "spec", "volumeClaimTemplates"):
            name = get_mapping(pvc_template, "spec").get("storageClassName")
            if (
                name
                and name not in static_classes
                and snapshot.lacks(missing_ref := Ref("StorageClass", "", name))
            ):
                yield Finding.of(
                    NOT_FOUND,
                    missing_ref,
                    f"it does not exist, but {workload} needs it for its next PVC",
                    check="next-pods",
                    related=(workload,),
                    needed_by=(workload,),
                    latent=True,
                    aside=True,
                )


def find_missing_services(snapshot: Snapshot) -> Iterator[Finding]:
    """Warn about missing same-namespace Services in a pod template. The address may be unused."""
    for workload, template in snapshot.derived(pod_templates).items():
        for container in get_containers(template.pod):
            values = (variable.get("value") or "" for variable in get_list(container, "env"))
            for name, namespace in _SERVICE.findall(" ".join((*(container.get("args") or ()), *values))):
                # Ignore other namespaces: the Service may belong to an optional component.
                if namespace == workload.namespace and snapshot.lacks(
                    missing_ref := Ref("Service", namespace, name)
                ):
                    yield Finding.of(
                        NOT_FOUND,
                        missing_ref,
                        (
                            f"it does not exist, but container {container.get('name')} of {workload} refers "
                            "to its hostname"
                        ),
                        level="warning",
                        related=(workload,),
                        needed_by=(workload,),
                        latent=True,
                    )


def find_unmanaged_pods(snapshot: Snapshot) -> Iterator[Finding]:
    """Report long-running pods that no controller would recreate."""
    for pod in running_pods(snapshot.derived(without_test_objects)):
        is_long_running = pod["spec"].get("restartPolicy", "Always") == "Always"
        if (
            is_long_running
            and not get_list(pod, "metadata", "ownerReferences")
            and not is_transient(snapshot, pod)
        ):
            message = (
                f"no controller will recreate the pod if node {pod['spec']['nodeName']} is drained or lost"
            )
            yield Finding.of(NO_CONTROLLER, ref_of(pod), message)
