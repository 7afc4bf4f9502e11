"""Faults in objects that are not in the inventory, which only the generic health scenarios detect."""

from typing import Any

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.builders import add_to_cluster, add_to_namespace
from clusterspec.lab.faults.kinds.together import Together

_BOOTSTRAP_RERUN_FEATURE = ("bootstrap/second_run",)
_NAMESPACE = "{services.test-app.namespace}"
_RBAC = "rbac.authorization.k8s.io"


SELECTOR_MISSPELT = Fault(
    slug="selector_misspelt",
    kind=add_to_namespace(
        _NAMESPACE, "v1", "Service", "misspelt", spec={"selector": {"app": "nobody"}, "ports": [{"port": 80}]}
    ),
    says="a Service selects no pod",
    cause="SelectorMatchesNoPod",
    object=f"Service {_NAMESPACE}/misspelt",
    must_fail=("services-have-endpoints",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
BOUND_ROLE_ABSENT = Fault(
    slug="bound_role_absent",
    kind=add_to_namespace(
        _NAMESPACE,
        f"{_RBAC}/v1",
        "RoleBinding",
        "dangling",
        roleRef={"apiGroup": _RBAC, "kind": "Role", "name": "absent"},
    ),
    says="a RoleBinding names a Role that does not exist",
    cause="NotFound",
    object=f"Role {_NAMESPACE}/absent",
    must_fail=("references-resolve",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
JOB_OVERDUE = Fault(
    slug="job_overdue",
    # The pod is deleted at the Job's deadline, so nothing is left behind.
    kind=add_to_namespace(
        _NAMESPACE,
        "batch/v1",
        "Job",
        "overdue",
        spec={
            "activeDeadlineSeconds": 1,
            "template": {
                "spec": {
                    "restartPolicy": "Never",
                    "nodeSelector": {"clusterspec/fault": "nowhere"},
                    "containers": [{"name": "never", "image": "{image}"}],
                }
            },
        },
    ),
    says="a Job has passed its deadline",
    cause="JobFailed",
    object=f"Job {_NAMESPACE}/overdue",
    must_fail=("jobs-succeeded",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
FLOW_SCHEMA_DANGLING = Fault(
    slug="flow_schema_dangling",
    kind=add_to_cluster(
        "flowcontrol.apiserver.k8s.io/v1",
        "FlowSchema",
        "dangling",
        spec={"priorityLevelConfiguration": {"name": "absent"}},
    ),
    says="a FlowSchema, which no other scenario reads, reports a failure condition",
    cause="NotFound",
    object="FlowSchema dangling",
    must_fail=("objects-ready",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
_IDLE_CONTAINER = {"name": "app", "imagePullPolicy": "IfNotPresent", "command": ["sleep", "infinity"]}


def _build_deployment(name: str, container: dict[str, Any], **pod: Any) -> dict[str, Any]:
    manifest = kubernetes.build_deployment(name, {**_IDLE_CONTAINER, **container}, replicas=1)
    manifest["spec"]["template"]["spec"].update(terminationGracePeriodSeconds=1, **pod)
    return manifest


_DEPLOYMENTS = kubernetes.collection_path("test-app", "apps/v1 deployments")
_VOLUMES = "/api/v1/persistentvolumes"
_STATIC_VOLUME_SPEC = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
PROBE_KILLS = Fault(
    slug="probe_kills",
    kind=kubernetes.ObjectAdded(
        _DEPLOYMENTS,
        _build_deployment(
            "probed",
            {"livenessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1, "failureThreshold": 1}},
        ),
    ),
    says="a liveness probe checks a port on which nothing listens",
    cause="LivenessProbeFailed",
    object=f"Deployment {_NAMESPACE}/probed",
    shows=symptoms.detect_waiting_container(_NAMESPACE, "CrashLoopBackOff"),
    must_fail=("workloads-available",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
VOLUME_DELETED_IN_USE = Fault(
    slug="volume_deleted_in_use",
    kind=Together(
        (
            add_to_cluster(
                "v1",
                "PersistentVolume",
                "deleted",
                spec={
                    **_STATIC_VOLUME_SPEC,
                    "capacity": {"storage": "1Mi"},
                    "hostPath": {"path": "/var/lib"},
                },
            ),
            add_to_namespace(
                _NAMESPACE,
                "v1",
                "PersistentVolumeClaim",
                "deleted",
                spec={
                    **_STATIC_VOLUME_SPEC,
                    "volumeName": "deleted",
                    "resources": {"requests": {"storage": "1Mi"}},
                },
            ),
            # The `then` patch waits until the pod is running, and therefore until the PVC is bound.
            kubernetes.ObjectAdded(
                _DEPLOYMENTS,
                _build_deployment(
                    "deleted",
                    {},
                    volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "deleted"}}],
                ),
                then={"metadata": {"annotations": {"clusterspec/bound": "true"}}},
            ),
            kubernetes.DeletionRequested(f"{_VOLUMES}/deleted"),
        )
    ),
    says="a PersistentVolume is Terminating and will be removed as soon as its PVC is deleted",
    cause="StuckTerminating",
    object="PersistentVolume deleted",
    must_fail=("nothing-terminating",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "storage/volumes"),
)
LISTENS_ON_LOOPBACK = Fault(
    slug="listens_on_loopback",
    kind=Together(
        (
            # The `then` patch waits until the pod is running.
            kubernetes.ObjectAdded(
                _DEPLOYMENTS,
                _build_deployment("inward", {"command": ["httpd", "-f", "-p", "127.0.0.1:8080"]}),
                then={"metadata": {"annotations": {"clusterspec/started": "true"}}},
            ),
            add_to_namespace(
                _NAMESPACE,
                "v1",
                "Service",
                "inward",
                spec={"selector": {"app": "inward"}, "ports": [{"port": 8080}]},
            ),
        )
    ),
    says="a ready server listens only on its loopback address",
    cause="ListensOnLoopback",
    object=f"Service {_NAMESPACE}/inward",
    must_fail=("services-have-listeners",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
