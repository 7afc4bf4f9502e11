"""Faults in the registry cache, backups and startup order."""

from datetime import UTC, datetime
from typing import Any

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import files, kubernetes
from clusterspec.lab.faults.kinds.builders import add_to_namespace
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, TextReplaced
from clusterspec.lab.faults.kinds.together import Together

_MIRROR_CONFIG_PATH = "/etc/containerd/certs.d/{mirrored registry}/hosts.toml"
_NEW_IMAGE_THROUGH_CACHE_SCENARIO = "new-image-through-cache"
_MIRRORS_HAVE_FALLBACK_SCENARIO = "mirrors-have-fallback"
_SUSPENDED: dict[str, Any] = {"spec": {"suspend": True}}
_SNAPSHOT_CRON_JOBS = tuple(f"/apis/batch/v1/namespaces/{{{store} snapshots}}" for store in ("etcd", "vault"))
_WRITE_EMPTY_FILE = TextReplaced(((r'mv "\$name\.new" "\$name"', 'rm "$name.new"; : >"$name"'),))
_EMPTY_SNAPSHOT_PATCH = {
    "containers": {EACH_ELEMENT: {"command": _WRITE_EMPTY_FILE, "args": _WRITE_EMPTY_FILE}}
}


def remove_mirror_fallback(on: str) -> files.FileChanged:
    """Return a fault kind that makes the selected nodes fall back to the cache instead of the upstream registry."""
    change = (r'(?ms)^server = "[^"]*"$(.*?\[host\."([^"]+)"\])', r'server = "\2"\1')
    return files.FileChanged(on=on, paths=(_MIRROR_CONFIG_PATH,), changes=(change,))


REGISTRY_DOWN = Fault(
    slug="registry_down",
    kind=kubernetes.scale_to_zero("registry"),
    says="the registry cache has no pod",
    cause="registry-down",
    object="Deployment {services.registry.namespace}/{services.registry.workload}",
    must_fail=(_NEW_IMAGE_THROUGH_CACHE_SCENARIO,),
    may_fail=(
        "image-pushed-and-pulled",
        "websites-answer-visitor",
        "networking/vps_proxy_resilience",
        "bootstrap/second_run",
        # This feature injects the same fault itself.
        "platform/cache_down",
        "workloads-have-pods",
        "registry-canary",
    ),
    shows=symptoms.detect_no_pods("registry"),
)
REGISTRY_MIRROR_SKIPPED = Fault(
    slug="registry_mirror_skipped",
    kind=files.FileChanged(
        on="first worker", paths=(_MIRROR_CONFIG_PATH,), changes=((r"(?s)\[host\..*", ""),)
    ),
    says="the first worker pulls from the upstream registry, not from the cache",
    cause="mirror-skipped",
    object="Node {name of first worker}",
    must_fail=(_NEW_IMAGE_THROUGH_CACHE_SCENARIO, _MIRRORS_HAVE_FALLBACK_SCENARIO),
)
MIRROR_WITHOUT_UPSTREAM = Fault(
    slug="mirror_without_upstream",
    kind=remove_mirror_fallback("second worker"),
    says="the second worker's registry mirror falls back to the cache instead of the upstream registry",
    cause="mirror-without-fallback",
    object="Node {name of second worker}",
    must_fail=(_MIRRORS_HAVE_FALLBACK_SCENARIO, "pulls-without-cache"),
)
BACKUPS_OVERDUE = Fault(
    slug="backups_overdue",
    # Backdating the last success would not work, because the CronJob controller restores it immediately.
    kind=Together(tuple(kubernetes.ObjectChanged(job, _SUSPENDED) for job in _SNAPSHOT_CRON_JOBS)),
    says="the CronJobs that take snapshots are suspended",
    cause="backup-overdue",
    object="CronJob of etcd",
    must_fail=("platform/backups",),
    may_fail=("bootstrap/second_run",),
)
SNAPSHOTS_EMPTY = Fault(
    slug="snapshots_empty",
    kind=Together(
        tuple(
            kubernetes.ObjectChanged(
                job, {"spec": {"jobTemplate": {"spec": {"template": {"spec": _EMPTY_SNAPSHOT_PATCH}}}}}
            )
            for job in _SNAPSHOT_CRON_JOBS
        )
    ),
    says="the backup snapshots are empty files",
    cause="backup-useless",
    object="CronJob of the backups",
    must_fail=("platform/restore_drill",),
    may_fail=("bootstrap/second_run",),
)
NEEDS_ITSELF = Fault(
    slug="needs_itself",
    kind=Together(
        (
            add_to_namespace(
                "{services.external-secrets.namespace}",
                "external-secrets.io/v1beta1",
                "ExternalSecret",
                "in-a-circle",
                spec={
                    "refreshInterval": "1h",
                    "secretStoreRef": {"kind": "ClusterSecretStore", "name": "{secret store}"},
                    "target": {"name": "in-a-circle"},
                    "data": [
                        {"secretKey": "key", "remoteRef": {"key": "sso/gitea", "property": "client_id"}}
                    ],
                },
            ),
            kubernetes.ObjectAdded(
                kubernetes.collection_path("external-secrets", "apps/v1 deployments"),
                kubernetes.build_deployment(
                    "beside-external-secrets",
                    {"name": "beside", "envFrom": [{"secretRef": {"name": "in-a-circle"}}]},
                ),
            ),
        )
    ),
    says="the External Secrets operator needs a Secret that it creates itself",
    cause="dependson-cycle",
    object="* {services.external-secrets.namespace}/*",
    must_fail=("dependencies-acyclic",),
    may_fail=("decisions/*", "workloads-have-pods"),
)
# The schedule is relative to today, because a fixed date would be less than a day away once a year.
_YEARLY_SCHEDULE = f"0 0 1 {(datetime.now(UTC).month + 5) % 12 + 1} *"
BACKUPS_RARE = Fault(
    slug="backups_rare",
    kind=Together(
        tuple(
            kubernetes.ObjectChanged(job, {"spec": {"schedule": _YEARLY_SCHEDULE}})
            for job in _SNAPSHOT_CRON_JOBS
        )
    ),
    says="the CronJobs take a snapshot once a year",
    cause="backup-schedule-rare",
    object="CronJob of the backups",
    must_fail=("platform/backups",),
    may_fail=("bootstrap/second_run",),
)
