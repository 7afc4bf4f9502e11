"""Faults in Flux resources and controllers, and cluster changes made outside Git."""

from typing import Any

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.builders import add_to_namespace
from clusterspec.lab.faults.kinds.git import BranchPushed
from clusterspec.lab.faults.kinds.kubernetes import ObjectAdded, ObjectChanged
from clusterspec.lab.faults.kinds.secrets import SecretOverwritten
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops import git

_NAMESPACE_PATH = "namespaces/{gitops.namespace}"
_GIT_REPOSITORIES_PATH = f"/apis/source.toolkit.fluxcd.io/v1/{_NAMESPACE_PATH}/gitrepositories"
_KUSTOMIZATIONS = f"/apis/kustomize.toolkit.fluxcd.io/v1/{_NAMESPACE_PATH}/kustomizations"
_DEPLOY_KEY_SECRET = f"/api/v1/{_NAMESPACE_PATH}/secrets/{{gitops.source}}"
_format_ready_scenario = "flux-ready[{}]".format
_SOURCES_READY_SCENARIO, _KUSTOMIZATIONS_READY_SCENARIO, _LATEST_COMMIT_APPLIED_SCENARIO = (
    _format_ready_scenario("source"),
    _format_ready_scenario("Kustomization"),
    "latest-commit-applied",
)
_TEST_COMMIT_FEATURES = ("gitops/commits", "gitops/mistakes")
"""Features whose scenarios have Flux apply test manifests."""
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"


def _add_source(name: str, **spec: Any) -> ObjectAdded:
    type_meta = {"apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "GitRepository"}
    return ObjectAdded(
        _GIT_REPOSITORIES_PATH, {**type_meta, "metadata": {"name": name}, "spec": {"interval": "1h", **spec}}
    )


def _add_branch_source(branch: str, **spec: Any) -> ObjectAdded:
    """Add a GitRepository that tracks a branch of the platform's repository and is named after the branch."""
    source_spec = {"url": "{git url}", "ref": {"branch": branch}, "secretRef": {"name": "{gitops.source}"}}
    return _add_source(branch, **source_spec, **spec)


def _add_kustomization(name: str, source: str = "{gitops.source}", **spec: Any) -> ObjectAdded:
    """Add a Kustomization. The default path does not exist, so nothing is applied."""
    defaults = {"path": f"./clusterspec/{name}", "prune": False, "interval": "1h", "retryInterval": "10s"}
    return add_to_namespace(
        "{gitops.namespace}",
        "kustomize.toolkit.fluxcd.io/v1",
        "Kustomization",
        name,
        spec={**defaults, "sourceRef": {"kind": "GitRepository", "name": source}, **spec},
    )


def _add_release(name: str, patch: dict[str, Any]) -> ObjectAdded:
    """Add a HelmRelease that installs only a ServiceAccount, then patch it.

    An existing release is not used, because its Helm history could not be restored.
    """
    chart = {"chart": "sealed-secrets", "sourceRef": {"kind": "HelmRepository", "name": "sealed-secrets"}}
    return ObjectAdded(
        f"/apis/helm.toolkit.fluxcd.io/v2/{_NAMESPACE_PATH}/helmreleases",
        {
            "apiVersion": "helm.toolkit.fluxcd.io/v2",
            "kind": "HelmRelease",
            "metadata": {"name": name},
            "spec": {
                "interval": "1h",
                "timeout": "1h",
                "chart": {"spec": chart},
                "install": {"crds": "Skip"},
                "values": {"createController": False, "rbac": {"create": False}},
            },
        },
        then=patch,
    )


def track_branch(branch: str, **spec: Any) -> tuple[ObjectAdded, ObjectAdded]:
    """Add a GitRepository and a Kustomization, both named after a branch, that apply its commits promptly."""
    options = {"prune": True, "wait": True, "deletionPolicy": "WaitForTermination", **spec}
    return _add_branch_source(branch, interval="5s"), _add_kustomization(branch, branch, path="./", **options)


def _scale_to_zero(name: str) -> ObjectChanged:
    return ObjectChanged(f"/apis/apps/v1/{_NAMESPACE_PATH}/deployments/{name}", {"spec": {"replicas": 0}})


GIT_SERVER_UNKNOWN = Fault(
    slug="git_server_unknown",
    kind=_add_source("of-nowhere", url="https://git.invalid/nothing"),
    says="a GitRepository names a server that does not exist",
    cause="git-server-unreachable",
    object="GitRepository {gitops.namespace}/of-nowhere",
    must_fail=(_SOURCES_READY_SCENARIO,),
    shows=symptoms.detect_flux_failure("GitRepository", "of-nowhere", troubles.UNREACHABLE),
    harmless=True,
)
DEPLOY_KEY_REVOKED = Fault(
    slug="deploy_key_revoked",
    kind=SecretOverwritten(_DEPLOY_KEY_SECRET, "identity", git.generate_ssh_key),
    says="the Git server rejects Flux's deploy key",
    cause="git-login-refused",
    object="GitRepository {gitops.namespace}/{gitops.source}",
    must_fail=(_SOURCES_READY_SCENARIO,),
    # clusterspec may use the same deploy key.
    may_fail=(
        _LATEST_COMMIT_APPLIED_SCENARIO,
        _KUSTOMIZATIONS_READY_SCENARIO,
        *_TEST_COMMIT_FEATURES,
        _BOOTSTRAP_RERUN_FEATURE,
    ),
    shows=symptoms.detect_flux_failure("GitRepository", "{gitops.source}", troubles.AUTH_FAILED),
)
GIT_HOST_KEY_CHANGED = Fault(
    slug="git_host_key_changed",
    kind=SecretOverwritten(_DEPLOY_KEY_SECRET, "known_hosts", git.generate_wrong_known_hosts),
    says="Flux does not know the host key of the Git server",
    cause="git-host-key-changed",
    object="GitRepository {gitops.namespace}/{gitops.source}",
    must_fail=(_SOURCES_READY_SCENARIO,),
    may_fail=(
        _LATEST_COMMIT_APPLIED_SCENARIO,
        _KUSTOMIZATIONS_READY_SCENARIO,
        *_TEST_COMMIT_FEATURES,
        _BOOTSTRAP_RERUN_FEATURE,
    ),
    shows=symptoms.detect_flux_failure("GitRepository", "{gitops.source}", troubles.HOST_KEY_MISMATCH),
)
BRANCH_WRONG = Fault(
    slug="branch_wrong",
    kind=ObjectChanged(
        f"{_GIT_REPOSITORIES_PATH}/{{gitops.source}}", {"spec": {"ref": {"branch": "clusterspec-unknown"}}}
    ),
    says="the platform's GitRepository refers to a branch that does not exist",
    cause="git-branch-wrong",
    object="GitRepository {gitops.namespace}/{gitops.source}",
    must_fail=(_SOURCES_READY_SCENARIO, _LATEST_COMMIT_APPLIED_SCENARIO),
    may_fail=("history-kept", _BOOTSTRAP_RERUN_FEATURE),
    shows=symptoms.detect_flux_failure("GitRepository", "{gitops.source}", troubles.NO_BRANCH),
)
KUSTOMIZATION_PATH_MISSING = Fault(
    slug="kustomization_path_missing",
    kind=_add_kustomization("of-nothing"),
    says="a Kustomization names a path that the repository does not have",
    cause="kustomization-path-missing",
    object="Kustomization {gitops.namespace}/of-nothing",
    must_fail=(_KUSTOMIZATIONS_READY_SCENARIO, _LATEST_COMMIT_APPLIED_SCENARIO),
    shows=symptoms.detect_flux_failure("Kustomization", "of-nothing", troubles.NO_PATH),
    harmless=True,
)
DEPENDENCY_MISSPELT = Fault(
    slug="dependency_misspelt",
    kind=_add_kustomization("misspelt", dependsOn=[{"name": "clusterspec-unknown"}]),
    says="a Kustomization depends on one that does not exist",
    cause="dep-name-typo",
    object="Kustomization {gitops.namespace}/clusterspec-unknown",
    must_fail=(_KUSTOMIZATIONS_READY_SCENARIO, _LATEST_COMMIT_APPLIED_SCENARIO),
    shows=symptoms.detect_flux_failure("Kustomization", "misspelt", troubles.NO_DEPENDENCY),
    harmless=True,
)
DEPENDENCY_ENDLESS = Fault(
    slug="dependency_endless",
    kind=Together(
        (
            _add_kustomization("first-of-two", dependsOn=[{"name": "second-of-two"}]),
            _add_kustomization("second-of-two", dependsOn=[{"name": "first-of-two"}]),
        )
    ),
    says="two Kustomizations depend on each other",
    cause="dependson-cycle",
    object="Kustomization {gitops.namespace}/*-of-two",
    must_fail=(_KUSTOMIZATIONS_READY_SCENARIO, _LATEST_COMMIT_APPLIED_SCENARIO),
    may_fail=("dependencies-acyclic",),
    shows=symptoms.detect_flux_failure("Kustomization", "second-of-two", troubles.DEPENDENCY_NOT_READY),
)
KUSTOMIZATION_SUSPENDED = Fault(
    slug="kustomization_suspended",
    kind=Together(
        (
            _add_kustomization("forgotten", suspend=True),
            _add_kustomization("after-forgotten", dependsOn=[{"name": "forgotten"}]),
        )
    ),
    says="a Kustomization is suspended, and another one depends on it",
    cause="kustomization-suspended",
    object="Kustomization {gitops.namespace}/forgotten",
    must_fail=(_KUSTOMIZATIONS_READY_SCENARIO, _LATEST_COMMIT_APPLIED_SCENARIO),
    shows=symptoms.detect_flux_failure("Kustomization", "after-forgotten", troubles.DEPENDENCY_NOT_READY),
)
_SHORT_TIMEOUT_NAME = "clusterspec-hasty"
TIMEOUT_TOO_SHORT = Fault(
    slug="timeout_too_short",
    kind=Together(
        (
            BranchPushed(
                _SHORT_TIMEOUT_NAME,
                {
                    "deployment.yaml": """
apiVersion: apps/v1
kind: Deployment
metadata: {name: clusterspec-hasty, namespace: "{gitops.namespace}"}
spec:
  selector: {matchLabels: {app: clusterspec-hasty}}
  template:
    metadata: {labels: {app: clusterspec-hasty}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: slow
          image: "{image}"
          imagePullPolicy: IfNotPresent
          command: [sleep, infinity]
          readinessProbe: {exec: {command: ["true"]}, initialDelaySeconds: 33, periodSeconds: 1}
"""
                },
            ),
            _add_branch_source(_SHORT_TIMEOUT_NAME),
            # kustomize-controller enforces a minimum timeout of 30 s.
            _add_kustomization(
                _SHORT_TIMEOUT_NAME,
                _SHORT_TIMEOUT_NAME,
                path="./",
                prune=True,
                wait=True,
                timeout="30s",
                retryInterval="1h",
            ),
        )
    ),
    says="a Kustomization's timeout is shorter than its pod's startup time",
    cause="timeout-race",
    object="Kustomization {gitops.namespace}/clusterspec-hasty",
    must_fail=(_KUSTOMIZATIONS_READY_SCENARIO,),
    may_fail=("workloads-have-pods", _BOOTSTRAP_RERUN_FEATURE),
    shows=symptoms.detect_both(
        symptoms.detect_flux_failure("Kustomization", _SHORT_TIMEOUT_NAME, troubles.UNHEALTHY),
        symptoms.detect_ready_pods("Deployment", "{gitops.namespace}", _SHORT_TIMEOUT_NAME, 1),
    ),
)
_SHARED_OBJECT_NAME = "clusterspec-shared"
OWNERS_FIGHTING = Fault(
    slug="owners_fighting",
    kind=Together(
        (
            BranchPushed(
                _SHARED_OBJECT_NAME,
                {
                    "map.yaml": """
apiVersion: v1
kind: ConfigMap
metadata: {name: clusterspec-shared, namespace: "{gitops.namespace}"}
"""
                },
            ),
            _add_branch_source(_SHARED_OBJECT_NAME),
            _add_kustomization("owner-one", _SHARED_OBJECT_NAME, path="./", prune=True),
            _add_kustomization("owner-two", _SHARED_OBJECT_NAME, path="./", prune=True),
        )
    ),
    says="two Kustomizations apply the same ConfigMap",
    cause="duplicate-owner-war",
    object="ConfigMap {gitops.namespace}/clusterspec-shared",
    must_fail=("single-owner",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=symptoms.detect_ownership_conflict(f"ConfigMap {{gitops.namespace}}/{_SHARED_OBJECT_NAME}"),
)
_ENDLESS_JOB = """
apiVersion: batch/v1
kind: Job
metadata: {name: clusterspec-pending}
spec:
  parallelism: 0
  template:
    spec: {restartPolicy: Never, containers: [{name: never, image: never.invalid/never}]}
"""
RELEASE_PENDING = Fault(
    slug="release_pending",
    kind=_add_release("clusterspec-pending", {"spec": {"values": {"extraDeploy": [_ENDLESS_JOB]}}}),
    says="a HelmRelease is stuck in pending-upgrade: it waits for a Job that never gets a pod",
    cause="helm-release-pending",
    object="HelmRelease {gitops.namespace}/clusterspec-pending",
    must_fail=(_format_ready_scenario("HelmRelease"),),
    shows=symptoms.detect_helm_upgrade("clusterspec-pending", "pending-upgrade"),
)
RELEASE_FORCED = Fault(
    slug="release_forced",
    kind=_add_release(
        "clusterspec-forced",
        {
            "metadata": {
                "annotations": {f"reconcile.fluxcd.io/{key}": "once" for key in ("requestedAt", "forceAt")}
            }
        },
    ),
    says="a HelmRelease gains a revision without a commit, as with `flux reconcile helmrelease --force`",
    cause="helm-release-forced",
    object="HelmRelease {gitops.namespace}/clusterspec-forced",
    must_fail=("upgrades-need-commits",),
    shows=symptoms.detect_helm_upgrade("clusterspec-forced", "deployed"),
)
KUSTOMIZE_CONTROLLER_ABSENT = Fault(
    slug="kustomize_controller_absent",
    kind=_scale_to_zero("kustomize-controller"),
    says="kustomize-controller is scaled to zero",
    cause="flux-down",
    object="Deployment {gitops.namespace}/kustomize-controller",
    must_fail=(
        "flux-running",
        "gitops/commits",
        "gitops/drift",
        "mistake-reported[Kustomization, *]",
        "mistake-alerts",
    ),
    may_fail=("push-reported", _BOOTSTRAP_RERUN_FEATURE, "workloads-have-pods"),
)
SOURCE_CONTROLLER_ABSENT = Fault(
    slug="source_controller_absent",
    kind=_scale_to_zero("source-controller"),
    says="source-controller is scaled to zero",
    cause="flux-down",
    object="Deployment {gitops.namespace}/source-controller",
    must_fail=("flux-running", "fetched-manifests-available", "gitops/commits", "mistake-reported"),
    may_fail=(
        "mistake-alerts",
        _KUSTOMIZATIONS_READY_SCENARIO,
        _LATEST_COMMIT_APPLIED_SCENARIO,
        _BOOTSTRAP_RERUN_FEATURE,
        "workloads-have-pods",
    ),
)
NOTIFICATION_CONTROLLER_ABSENT = Fault(
    slug="notification_controller_absent",
    kind=_scale_to_zero("notification-controller"),
    says="notification-controller is scaled to zero",
    cause="flux-down",
    object="Deployment {gitops.namespace}/notification-controller",
    must_fail=("flux-running", "push-reported", "mistake-alerts"),
    # The Flux Receiver is also checked as a website.
    may_fail=(
        _BOOTSTRAP_RERUN_FEATURE,
        "workloads-have-pods",
        "networking/public_path",
        "networking/vps_proxy_resilience",
    ),
)
ARTIFACTS_UNAVAILABLE = Fault(
    slug="artifacts_unavailable",
    kind=ObjectChanged(
        f"/api/v1/{_NAMESPACE_PATH}/services/source-controller",
        {"spec": {"selector": {"app": "clusterspec-unknown"}}},
    ),
    says="the Service of source-controller selects no pod",
    cause="artifact-gone-still-ready",
    object="Service {gitops.namespace}/source-controller",
    must_fail=("fetched-manifests-available",),
    # After a minute, controllers that log errors about this Service are reported as unhealthy too.
    may_fail=(
        _KUSTOMIZATIONS_READY_SCENARIO,
        _LATEST_COMMIT_APPLIED_SCENARIO,
        *_TEST_COMMIT_FEATURES,
        "gitops/drift",
        "flux-running",
        _BOOTSTRAP_RERUN_FEATURE,
    ),
)
ALERT_UNDELIVERED = Fault(
    slug="alert_undelivered",
    kind=Together(
        (
            add_to_namespace(
                "{gitops.namespace}",
                "notification.toolkit.fluxcd.io/v1beta3",
                "Provider",
                "of-nowhere",
                spec={"type": "generic", "address": "http://alerts.invalid/"},
            ),
            add_to_namespace(
                "{gitops.namespace}",
                "notification.toolkit.fluxcd.io/v1beta3",
                "Alert",
                "unheard",
                spec={
                    "providerRef": {"name": "of-nowhere"},
                    "eventSources": [{"kind": "Kustomization", "name": "*"}],
                },
            ),
            _add_kustomization("unheard"),
        )
    ),
    says="a Flux Alert sends notifications to a server that does not exist",
    cause="alert-undelivered",
    object="Alert {gitops.namespace}/unheard",
    must_fail=("alerts-delivered",),
    may_fail=(_KUSTOMIZATIONS_READY_SCENARIO, _LATEST_COMMIT_APPLIED_SCENARIO),
    shows=symptoms.detect_undelivered_alert("unheard"),
)
OBJECT_BESIDE_GIT = Fault(
    slug="object_beside_git",
    kind=ObjectAdded(
        f"/api/v1/{_NAMESPACE_PATH}/configmaps",
        # The data is required: the API server records no field manager for an object that has only a name.
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "by-hand"}, "data": {"by": "hand"}},
        by="kubectl-create",
    ),
    says="a ConfigMap was created manually with kubectl",
    cause="object-not-in-git",
    object="ConfigMap {gitops.namespace}/by-hand",
    must_fail=("no-object-beside-git",),
    harmless=True,
)
OBJECT_EDITED = Fault(
    slug="object_edited",
    kind=ObjectChanged(
        # Flux reverts what kubectl writes, and keeps other fields that Git does not have.
        f"{_KUSTOMIZATIONS}/metrics-server?fieldManager=k9s",
        {"metadata": {"annotations": {"clusterspec/edited": "by hand"}}},
    ),
    says="a Kustomization was edited with k9s",
    cause="object-edited",
    object="Kustomization.kustomize.toolkit.fluxcd.io {gitops.namespace}/metrics-server",
    must_fail=("no-edit-beside-git",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
