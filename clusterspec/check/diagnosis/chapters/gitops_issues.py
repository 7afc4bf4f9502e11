"""Known causes of commits that do not reach the cluster, and of a cluster that differs from Git."""

from dataclasses import dataclass

from clusterspec.check.diagnosis.chapters.gitops import Observations
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_facts,
    find_in_snapshot,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops.flux import Download, HelmRelease, Source
from clusterspec.probes.gitops.flux_history import AppliedCommit
from clusterspec.probes.gitops.ownership import Held, Holdings

_PENDING_HELM_STATUSES = frozenset({"pending-install", "pending-rollback", "pending-upgrade"})
_FLUX_CONTROLLERS = frozenset(
    f"{component}-controller" for component in ("source", "kustomize", "helm", "notification")
)


@dataclass(frozen=True, slots=True)
class _IssuedSecret:
    """A TLS Secret that cert-manager issued for `hosts` and that was later edited by hand."""

    name: str
    hosts: tuple[str, ...]
    description: str

    def __str__(self) -> str:
        return self.description


def _find_edited_objects(evidence: Evidence) -> list[Held]:
    return [resource for drift_result in evidence.facts(Holdings) for resource in drift_result.edited]


def _find_edited_tls_secrets(evidence: Evidence) -> list[_IssuedSecret]:
    return [
        _IssuedSecret(resource.key, resource.hosts, str(resource))
        for resource in _find_edited_objects(evidence)
        if resource.certificate
    ]


def _find_sources_on_wrong_branch(snapshot: Observations) -> list[Source]:
    """Return the sources whose branch is missing, and the platform's source if it follows an unexpected branch."""
    expected = value_or(snapshot.planned, None)

    def follows_unexpected_branch(source: Source) -> bool:
        if expected is None or not expected.branch or source.kind != "GitRepository":
            return False
        is_platform_source = source.namespace == expected.namespace and source.name == expected.source
        return is_platform_source and source.branch != expected.branch

    sources = value_or(snapshot.sources, ())
    return [
        source
        for source in sources
        if source.trouble == troubles.NO_BRANCH or follows_unexpected_branch(source)
    ]


def _find_suspended_objects(snapshot: Observations) -> list[object]:
    resources = (
        *value_or(snapshot.sources, ()),
        *value_or(snapshot.kustomizations, ()),
        *value_or(snapshot.releases, ()),
    )
    return [resource for resource in resources if resource.suspended]


def _is_controller_down(snapshot: Observations) -> bool:
    """Return whether a Flux controller has no ready pod. Other Deployments, such as a dashboard, are ignored."""
    gitops_settings = value_or(snapshot.planned, None)
    return gitops_settings is not None and any(
        workload.namespace == gitops_settings.namespace
        and workload.name in _FLUX_CONTROLLERS
        and workload.ready == 0
        for workload in value_or(snapshot.workloads, ())
    )


def _is_artifact_unavailable(evidence: Evidence) -> bool:
    """Return whether an artifact download fails although all Flux controllers are ready."""
    snapshot = evidence.snapshot(Observations)
    running = (
        snapshot is not None and bool(value_or(snapshot.workloads, ())) and not _is_controller_down(snapshot)
    )
    return running and any(download.failure for download in evidence.facts(Download))


def _find_pending_releases(snapshot: Observations) -> list[HelmRelease]:
    return [
        release
        for release in value_or(snapshot.releases, ())
        if release.upgrades and release.upgrades[0].status in _PENDING_HELM_STATUSES
    ]


KNOWN_ISSUES = define_issues(
    "*",
    KnownIssue(
        slug="git-branch-wrong",
        symptom="Merged commits are not applied; Flux either shows every object as Ready or cannot find the branch.",
        finds=find_in_snapshot(Observations, _find_sources_on_wrong_branch),
        reproduce="clusterspec lab run --profile conformance --fault branch_wrong",
    ),
    KnownIssue(
        slug="git-history-rewritten",
        symptom="An applied change disappears from the cluster, although no commit reverts it.",
        observation="A commit that Flux applied is no longer on the branch.",
        cause="The branch was force-pushed.",
        finds=lambda evidence: [commit.branch for commit in evidence.facts(AppliedCommit) if not commit.kept],
        object="Branch *",
        reproduce="clusterspec lab run --profile conformance --fault history_rewritten",
    ),
    KnownIssue(
        slug="pruned-in-use",
        symptom="A component works now, but loses a volume or its namespace at the next restart.",
        observation="The object is being deleted and no longer belongs to a Kustomization; only a finalizer keeps it.",
        cause="A commit removed or moved the object's manifest, so Flux pruned the object.",
        finds=lambda evidence: [
            resource.key
            for drift_result in evidence.facts(Holdings)
            for resource in drift_result.unowned
            if resource.pruned
        ],
        reproduce="clusterspec lab run --profile conformance --fault claim_pruned",
    ),
    KnownIssue(
        slug="kustomization-suspended",
        symptom="Commits to one component have no effect, without an error.",
        cause="Reconciliation of the object is suspended (spec.suspend).",
        remediation="Compare the cluster with Git (`flux diff`), then run `flux resume`.",
        finds=find_in_snapshot(Observations, _find_suspended_objects),
        reproduce="clusterspec lab run --profile conformance --fault kustomization_suspended",
    ),
    KnownIssue(
        slug="artifact-gone-still-ready",
        symptom="All sources are Ready, but Kustomizations fail to download them.",
        observation="A source artifact cannot be downloaded, although the Flux controllers are ready.",
        cause=(
            "source-controller lost its files in a restart, or its Service or a NetworkPolicy is "
            "misconfigured."
        ),
        remediation="Check the endpoints of the source-controller Service, then run `flux reconcile source git`.",
        matches=_is_artifact_unavailable,
        object="Service {gitops.namespace}/source-controller",
        reproduce="clusterspec lab run --profile conformance --fault artifacts_unavailable",
    ),
    KnownIssue(
        slug="alert-undelivered",
        symptom="Flux fails for days without sending a notification.",
        observation="Flux failed to send a notification for this Alert.",
        cause="The notification provider rejects the messages, or its address is wrong.",
        remediation="Correct the address or the token in the Flux Provider.",
        finds=find_in_snapshot(
            Observations, lambda snapshot: [alert for alert in value_or(snapshot.alerts, ()) if alert.failed]
        ),
        object="Alert *",
        about=("mistake-alerts",),
        reproduce="clusterspec lab run --profile conformance --fault alert_undelivered",
    ),
    KnownIssue(
        slug="object-not-in-git",
        symptom="A component is missing after a rebuild.",
        observation="The object does not belong to any Kustomization.",
        cause="The object was created manually, or was not deleted after its removal from Git.",
        finds=lambda evidence: [
            resource.key
            for drift_result in evidence.facts(Holdings)
            for resource in drift_result.unowned
            if not resource.pruned
        ],
        reproduce="clusterspec lab run --profile conformance --fault object_beside_git",
    ),
    KnownIssue(
        slug="object-edited",
        symptom="A component works now, but breaks after a rebuild.",
        finds=lambda evidence: [
            resource.key for resource in _find_edited_objects(evidence) if not resource.certificate
        ],
        reproduce="clusterspec lab run --profile conformance --fault object_edited",
    ),
    KnownIssue(
        slug="issued-secret-edited",
        symptom="Clients reject the certificate of a website, although its Certificate is ready.",
        cause="The Secret of a Certificate was edited by hand.",
        remediation="Run `cmctl renew` for the Certificate so that cert-manager rewrites the Secret.",
        finds=_find_edited_tls_secrets,
        breaks_tls=True,
        about=("no-edit-beside-git",),
        unproven="No lab fault edits a Certificate's Secret with an interactive tool like kubectl.",
    ),
    KnownIssue(
        slug="helm-release-pending",
        symptom='A HelmRelease stays in pending-upgrade, or fails with "another operation is in progress".',
        observation="The latest Helm revision of the release is still pending.",
        cause=(
            "Helm is waiting for an object that never becomes ready, or helm-controller stopped during an "
            "upgrade."
        ),
        finds=find_in_snapshot(Observations, _find_pending_releases),
        reproduce="clusterspec lab run --profile conformance --fault release_pending",
    ),
    KnownIssue(
        slug="helm-release-forced",
        symptom="A HelmRelease has a new revision with the same chart and values as the one before.",
        observation="The release has a new revision with the same chart and values as the previous one.",
        cause="A user or a script forced a Helm upgrade.",
        remediation="Find the client that sets the HelmRelease annotation reconcile.fluxcd.io/forceAt, and change "
        "releases "
        "only in Git.",
        finds=find_in_facts(HelmRelease, lambda release: release.repeated),
        reproduce="clusterspec lab run --profile conformance --fault release_forced",
    ),
)
