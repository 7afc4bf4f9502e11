"""Faults that affect only the next pod, rollout or drain: quotas, webhooks, PDBs, paused and idle workloads."""

from base64 import b64encode
from typing import Any

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.builders import add_to_cluster, add_to_namespace
from clusterspec.lab.faults.kinds.certificates import generate_certificate

_EXPIRING_CA = b64encode(
    generate_certificate(["absent.clusterspec.invalid"], by="an authority", days=3)[0]
).decode()
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"
_NEXT_PODS_ADMITTED_SCENARIO = "next-pods-admitted"
_IDLE_CONTAINER: dict[str, Any] = {
    "name": "waiting",
    "imagePullPolicy": "IfNotPresent",
    "command": ["sleep", "infinity"],
}


def _add_webhook(name: str, **webhook: Any) -> kubernetes.ObjectAdded:
    """Return a fault kind that adds a validating webhook whose Service does not exist."""
    service = {"namespace": "{services.gitea.namespace}", "name": "absent"}
    webhook_spec = {
        "name": f"{name}.clusterspec.invalid",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "timeoutSeconds": 2,
        **webhook,
        "clientConfig": {"service": service, **webhook.get("clientConfig", {})},
    }
    return add_to_cluster(
        "admissionregistration.k8s.io/v1",
        "ValidatingWebhookConfiguration",
        f"clusterspec-fault-{name}",
        webhooks=[webhook_spec],
    )


ROLLOUT_STUCK = Fault(
    slug="rollout_stuck",
    kind=kubernetes.ObjectAdded(
        kubernetes.collection_path("test-app", "apps/v1 deployments"),
        kubernetes.build_deployment("never-updated", _IDLE_CONTAINER, replicas=1),
        then={"spec": {"template": {"spec": {"nodeSelector": {"clusterspec/fault": "nowhere"}}}}},
    ),
    says="the new pod of a Deployment never runs, and the old one keeps serving",
    cause="rollout-stuck",
    object="Deployment {services.test-app.namespace}/never-updated",
    shows=symptoms.detect_both(
        symptoms.detect_outdated_pod("never-updated"),
        symptoms.detect_pending_pod("{services.test-app.namespace}", "never-updated"),
    ),
    must_fail=("rollouts-finished",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
ROLLOUT_PAUSED = Fault(
    slug="rollout_paused",
    kind=kubernetes.ObjectChanged(kubernetes.workload_path("reloader"), {"spec": {"paused": True}}),
    says="a Deployment is paused",
    cause="rollout-paused",
    object="Deployment {services.reloader.namespace}/{services.reloader.workload}",
    must_fail=("rollouts-finished",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
WORKLOAD_IDLE = Fault(
    slug="workload_idle",
    kind=kubernetes.ObjectAdded(
        kubernetes.collection_path("gitea", "apps/v1 deployments"),
        kubernetes.build_deployment("forgotten", _IDLE_CONTAINER),
    ),
    says="a Deployment is scaled to 0",
    cause="workload-scaled-to-zero",
    object="Deployment {services.gitea.namespace}/forgotten",
    must_fail=("workloads-have-pods",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    harmless=True,
)
QUOTA_EXHAUSTED = Fault(
    slug="quota_exhausted",
    kind=add_to_namespace(
        "{services.gitea.namespace}", "v1", "ResourceQuota", "outgrown", spec={"hard": {"pods": "1"}}
    ),
    says="a ResourceQuota allows no more pods in a namespace",
    cause="QuotaExceeded",
    object="ResourceQuota {services.gitea.namespace}/outgrown",
    must_fail=(_NEXT_PODS_ADMITTED_SCENARIO,),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
ADMISSION_WEBHOOK_DEAD = Fault(
    slug="admission_webhook_dead",
    kind=_add_webhook(
        "pods",
        failurePolicy="Fail",
        rules=[{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}],
        namespaceSelector={"matchLabels": {"kubernetes.io/metadata.name": "{services.gitea.namespace}"}},
    ),
    says="an admission webhook for pods does not respond",
    cause="NextPodRefused",
    object="ValidatingWebhookConfiguration clusterspec-fault-pods",
    must_fail=(_NEXT_PODS_ADMITTED_SCENARIO,),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
BUDGET_TOO_STRICT = Fault(
    slug="budget_too_strict",
    kind=add_to_namespace(
        "{services.test-app.namespace}",
        "policy/v1",
        "PodDisruptionBudget",
        "never-any",
        spec={"minAvailable": "100%", "selector": {}},
    ),
    says="a PodDisruptionBudget allows no eviction",
    cause="budget-blocks-drain",
    object="PodDisruptionBudget {services.test-app.namespace}/never-any",
    must_fail=("budgets-allow-eviction", "evictions-safe"),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
AGGREGATED_API_DEAD = Fault(
    slug="aggregated_api_dead",
    kind=add_to_cluster(
        "apiregistration.k8s.io/v1",
        "APIService",
        "v1.absent.clusterspec.invalid",
        spec={
            "group": "absent.clusterspec.invalid",
            "version": "v1",
            "groupPriorityMinimum": 100,
            "versionPriority": 100,
            "insecureSkipTLSVerify": True,
            "service": {"namespace": "{services.gitea.namespace}", "name": "absent"},
        },
    ),
    says="an aggregated API has no server",
    cause="aggregated-api-dead",
    object="Service {services.gitea.namespace}/absent",
    must_fail=("aggregated-apis-available",),
    # The namespace controller cannot list all resources, so deleted namespaces stay Terminating.
    may_fail=("*",),
    alone=True,
)
WEBHOOK_AUTHORITY_ENDING = Fault(
    slug="webhook_authority_ending",
    kind=_add_webhook(
        "nothing",
        failurePolicy="Ignore",
        rules=[
            {
                "apiGroups": ["clusterspec.invalid"],
                "apiVersions": ["*"],
                "resources": ["*"],
                "operations": ["CREATE"],
            }
        ],
        clientConfig={"caBundle": _EXPIRING_CA},
    ),
    says="a webhook's CA expires in three days",
    cause="cluster-certificate-ending",
    object="Certificate of nothing.clusterspec.invalid",
    must_fail=("cluster-certificates-valid[the webhooks' authorities]",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    harmless=True,
)
MEMORY_LIMIT_REACHED = Fault(
    slug="memory_limit_reached",
    kind=kubernetes.ObjectAdded(
        kubernetes.collection_path("gitea", "v1 pods"),
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "hungry"},
            "spec": {
                "terminationGracePeriodSeconds": 0,
                "volumes": [{"name": "once", "emptyDir": {}}],
                "containers": [
                    {
                        **_IDLE_CONTAINER,
                        "image": "{image}",
                        # On the first start only, tail buffers an endless line until the container is OOMKilled.
                        "command": [
                            "sh",
                            "-c",
                            "mkdir /once/done && exec tail /dev/zero; exec sleep infinity",
                        ],
                        "volumeMounts": [{"name": "once", "mountPath": "/once"}],
                        "resources": {"limits": {"memory": "32Mi"}},
                    }
                ],
            },
        },
    ),
    says="a container was OOMKilled and has restarted",
    cause="out-of-memory",
    object="Pod {services.gitea.namespace}/hungry",
    must_fail=("none-out-of-memory",),
    may_fail=("bootstrap/*",),
    shows=symptoms.detect_oom_kill("hungry"),
)
