"""Faults that make it unsafe to take down the next node during maintenance.

The lab runs neither Longhorn nor Velero and has only one Kubernetes version, so those objects are simulated.
"""

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes, samples
from clusterspec.lab.faults.kinds.builders import add_pod_webhook, add_to_namespace
from clusterspec.lab.faults.kinds.samples import SAMPLE_NAMESPACE
from clusterspec.lab.faults.kinds.together import Together

_BOOTSTRAP_RERUN_FEATURE = ("bootstrap/second_run",)


def _add_outdated_deployment(name: str, pod: dict[str, object]) -> kubernetes.ObjectAdded:
    """Add a Deployment, then pause it and patch its template, so that the running pod is unchanged."""
    deployment = samples.add_deployment(name, 1)
    patch = {"spec": {"paused": True, "template": {"spec": pod}}}
    return kubernetes.ObjectAdded(deployment.collection, deployment.manifest, then=patch)


RUNNING_POD_LACKS_CONFIG = Fault(
    slug="running_pod_lacks_config",
    kind=_add_outdated_deployment(
        "lacks-settings",
        {"containers": [{**samples.IDLE_CONTAINER, "envFrom": [{"configMapRef": {"name": "deleted"}}]}]},
    ),
    says="the replacement for a running pod needs a ConfigMap that does not exist",
    cause="NotFound",
    object=f"ConfigMap {SAMPLE_NAMESPACE}/deleted",
    must_fail=("moved-pods-start",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "rollouts-finished"),
)
RUNNING_IMAGE_WITHDRAWN = Fault(
    slug="running_image_withdrawn",
    kind=_add_outdated_deployment(
        "lacks-next-image",
        {"containers": [{**samples.IDLE_CONTAINER, "image": "{mirrored registry}/withdrawn:1"}]},
    ),
    says="the replacement for a running pod needs an image that is not in the registry",
    cause="ImageNotFound",
    object=f"Deployment {SAMPLE_NAMESPACE}/lacks-next-image",
    must_fail=("moved-images-pullable",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "rollouts-finished"),
)
VOLUME_DEGRADED = Fault(
    slug="volume_degraded",
    kind=Together(
        samples.add_custom_resource(
            "longhorn.io/v1beta2",
            "Volume",
            "degraded",
            status={"state": "attached", "robustness": "degraded"},
        )
    ),
    says="a Longhorn volume is missing a replica",
    cause="StorageDegraded",
    object=f"Volume {SAMPLE_NAMESPACE}/degraded",
    must_fail=("storage-not-degraded",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "custom-resources-ready"),
)
BACKUP_RUNNING = Fault(
    slug="backup_running",
    kind=Together(
        samples.add_custom_resource("velero.io/v1", "Backup", "running", status={"phase": "InProgress"})
    ),
    says="a Velero backup is in progress",
    cause="BackupRunning",
    object=f"Backup {SAMPLE_NAMESPACE}/running",
    must_fail=("no-backup-running",),
)
API_SERVER_BEHIND = Fault(
    slug="api_server_behind",
    kind=add_to_namespace(
        "{services.coredns.namespace}",
        "v1",
        "Pod",
        "kube-apiserver-behind",
        spec={
            "schedulingGates": [{"name": "clusterspec.invalid/never"}],
            "containers": [{"name": "kube-apiserver", "image": "clusterspec.invalid/kube-apiserver:v1.20.0"}],
        },
    ),
    says="an API server pod has an older version than the kubelets",
    cause="VersionSkew",
    object="Node *",
    must_fail=("versions-compatible",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
WEBHOOK_WITHOUT_POD = Fault(
    slug="webhook_without_pod",
    kind=add_pod_webhook(
        "without-pod", {"namespace": SAMPLE_NAMESPACE, "name": "uninstalled"}, "{services.matrix.namespace}"
    ),
    says="the backend of an admission webhook for Matrix pods has been uninstalled",
    cause="NotFound",
    object=f"Service {SAMPLE_NAMESPACE}/uninstalled",
    must_fail=("moved-pods-admitted",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "next-pods-admitted"),
)
