"""Faults that make existing data disappear, while every pod stays Ready and new data works."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.builders import change_arguments
from clusterspec.lab.faults.kinds.canaries import (
    CanaryRequired,
    DnsRecordDeleted,
    UserDeleted,
    VaultSecretDeleted,
)
from clusterspec.lab.faults.kinds.kubernetes import ObjectChanged, collection_path, workload_path
from clusterspec.lab.faults.kinds.patches import TextReplaced
from clusterspec.lab.faults.kinds.together import Together

_CAUSE = "CanaryCheckFailed"
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"
_RESTART_ANNOTATION = "clusterspec/restarted-for"
_GITEA, _REGISTRY = workload_path("gitea"), workload_path("registry")
_SYNAPSE = collection_path("matrix", "apps/v1 deployments/synapse")


def _extend_configured_path(service: str, deployment: str, file: str, setting: str, suffix: str) -> Together:
    patch = {"data": {file: TextReplaced(((setting, f"{setting}{suffix}"),))}}
    change = ObjectChanged(collection_path(service, "v1 configmaps/*"), patch, rolls=deployment)
    return Together((CanaryRequired(f"{service}-canary"), change))


def _move_data_argument(scenario: str, namespace: str, deployment: str) -> Together:
    arguments = TextReplaced((("=/data$", "=/data/moved"),))
    path = f"/apis/apps/v1/namespaces/{namespace}/deployments/{deployment}"
    return Together((CanaryRequired(scenario), change_arguments(path, arguments)))


GITEA_REPOSITORY_ROOT_MOVED = Fault(
    slug="gitea_repository_root_moved",
    kind=_extend_configured_path("gitea", _GITEA, "app.ini", "ROOT = /data/git", "/gitea-repositories"),
    says="Gitea looks for its repositories in a new, empty folder",
    cause=_CAUSE,
    object="Host {services.gitea.host}",
    must_fail=("gitea-canary",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "gitea-restore"),
    shows=symptoms.detect_rollout(_GITEA, _RESTART_ANNOTATION),
)
MATRIX_MEDIA_STORE_MOVED = Fault(
    slug="matrix_media_store_moved",
    kind=_extend_configured_path("matrix", _SYNAPSE, "homeserver.yaml", "path: /data/media", "_store"),
    says="Synapse looks for uploaded files in a new, empty folder",
    cause=_CAUSE,
    object="Host {services.matrix.host}",
    must_fail=("matrix-canary",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=symptoms.detect_rollout(_SYNAPSE, _RESTART_ANNOTATION),
)
REGISTRY_ROOT_MOVED = Fault(
    slug="registry_root_moved",
    kind=_extend_configured_path("registry", _REGISTRY, "hosted.yml", "/var/lib/registry/hosted", "-images"),
    says="the registry looks for pushed images in a new, empty folder",
    cause=_CAUSE,
    object="Host {services.registry.host}",
    must_fail=("registry-canary",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=symptoms.detect_rollout(_REGISTRY, _RESTART_ANNOTATION),
)
EXISTING_USER_DELETED = Fault(
    slug="existing_user_deleted",
    kind=UserDeleted("identity-provider-canary"),
    says="the identity provider has lost an existing user",
    cause=_CAUSE,
    object="Host {services.identity.host}",
    must_fail=("identity-provider-canary",),
)
EXISTING_SECRET_DELETED = Fault(
    slug="existing_secret_deleted",
    kind=VaultSecretDeleted("vault-canary"),
    says="Vault has lost an existing secret",
    cause=_CAUSE,
    object="StatefulSet {services.vault.namespace}/*",
    must_fail=("vault-canary",),
)
EXISTING_RECORD_DELETED = Fault(
    slug="existing_record_deleted",
    kind=DnsRecordDeleted("powerdns-canary"),
    says="PowerDNS has lost a record that external-dns does not manage",
    cause=_CAUSE,
    object="Service {services.powerdns.namespace}/*",
    must_fail=("powerdns-canary",),
)
PROMETHEUS_DATA_MOVED = Fault(
    slug="prometheus_data_moved",
    kind=_move_data_argument("prometheus-canary", "{of metrics}", "prometheus"),
    says="Prometheus stores its samples in a new, empty folder",
    cause=_CAUSE,
    object="Service {metrics.service}",
    must_fail=("prometheus-canary",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
ALERTMANAGER_DATA_MOVED = Fault(
    slug="alertmanager_data_moved",
    kind=_move_data_argument("alertmanager-canary", "{of metrics}", "alertmanager"),
    says="Alertmanager stores its silences in a new, empty folder",
    cause=_CAUSE,
    object="Service {alerts.service}",
    must_fail=("alertmanager-canary",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
LOG_STORE_DATA_MOVED = Fault(
    slug="log_store_data_moved",
    kind=_move_data_argument("log-store-canary", "{of logs}", "logs"),
    says="the log store writes its logs to a new, empty folder",
    cause=_CAUSE,
    object="Service {logs.service}",
    must_fail=("log-store-canary",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
