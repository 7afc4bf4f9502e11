"""Known causes of commits that do not reach the cluster, and of a cluster that differs from Git."""

from __future__ import annotations

from clusterspec.diagnosis.chapters.gitops import Snapshot, troubled
from clusterspec.diagnosis.known_issue import Evidence, KnownIssue, on
from clusterspec.diagnosis.snapshot import value_or
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops.flux import Download, HelmRelease
from clusterspec.probes.gitops.flux_history import AppliedCommit
from clusterspec.probes.gitops.ownership import Holdings

_PENDING = frozenset({"pending-install", "pending-rollback", "pending-upgrade"})
_OF_FLUX = frozenset(f"{each}-controller" for each in ("source", "kustomize", "helm", "notification"))


def _wrong_branch(snapshot: Snapshot) -> bool:
    """A branch does not exist, or the platform's source has another one than planned."""
    planned = value_or(snapshot.planned, None)
    return troubled(troubles.NO_BRANCH)(snapshot) or any(
        planned is not None
        and (each.kind, each.namespace, each.name) == ("GitRepository", planned.namespace, planned.source)
        and each.branch != planned.branch
        for each in value_or(snapshot.sources, ())
    )


def _suspended(snapshot: Snapshot) -> bool:
    found = (
        *value_or(snapshot.sources, ()),
        *value_or(snapshot.kustomizations, ()),
        *value_or(snapshot.releases, ()),
    )
    return any(each.suspended for each in found)


def _down(snapshot: Snapshot) -> bool:
    """A Deployment of Flux has no ready pod; its namespace may have others, such as a dashboard."""
    planned = value_or(snapshot.planned, None)
    return planned is not None and any(
        each.namespace == planned.namespace and each.name in _OF_FLUX and each.ready == 0
        for each in value_or(snapshot.workloads, ())
    )


def _unavailable(evidence: Evidence) -> bool:
    """A download fails, although every Deployment of Flux has a ready pod."""
    snapshot = evidence.snapshot(Snapshot)
    running = snapshot is not None and bool(value_or(snapshot.workloads, ())) and not _down(snapshot)
    return running and any(each.failure for each in evidence.facts(Download))


def _pending(snapshot: Snapshot) -> bool:
    return any(
        each.upgrades and each.upgrades[0].status in _PENDING for each in value_or(snapshot.releases, ())
    )


KNOWN_ISSUES = (
    KnownIssue(
        slug="git-server-unreachable",
        symptom="The cluster stays at an old commit; its applications work.",
        cause="The Git server is down, or its name or address in the GitRepository is wrong.",
        remediation="Correct spec.url, or check cluster DNS and the way to the server from a pod.",
        matches=on(Snapshot, troubled(troubles.UNREACHABLE)),
        about=("latest-commit-applied", "gitops/commits", "gitops/mistakes"),
        reproduce="clusterspec lab run --profile conformance --fault git_server_unknown",
    ),
    KnownIssue(
        slug="git-login-refused",
        symptom="Flux fetches nothing, and the Git server answers.",
        cause="The deploy key or token was revoked, replaced or has expired.",
        remediation="Create a new deploy key, and write it to the Secret of the GitRepository.",
        matches=on(Snapshot, troubled(troubles.REFUSED, troubles.NO_LOGIN)),
        about=("gitops/*",),
        reproduce="clusterspec lab run --profile conformance --fault deploy_key_revoked",
    ),
    KnownIssue(
        slug="git-host-key-changed",
        symptom="All sources on one Git server fail at the same time, before any login.",
        cause="The server has new host keys, or presents another type of key than known_hosts has.",
        remediation="Verify the new host key, and write it to known_hosts in the Secret of the GitRepository.",
        matches=on(Snapshot, troubled(troubles.HOST_KEY)),
        about=("gitops/*",),
        reproduce="clusterspec lab run --profile conformance --fault git_host_key_changed",
    ),
    KnownIssue(
        slug="git-branch-wrong",
        symptom="Merged commits are not applied; every object is Ready, or the branch is not found.",
        cause="The GitRepository follows another branch, or the branch was renamed or deleted.",
        remediation="Correct spec.ref.branch.",
        matches=on(Snapshot, _wrong_branch),
        reproduce="clusterspec lab run --profile conformance --fault branch_wrong",
    ),
    KnownIssue(
        slug="git-history-rewritten",
        symptom="A change that was applied is undone, and no commit reverts it.",
        cause="The branch was force-pushed, and lacks commits that it had.",
        remediation="Push the lost commits again (`git reflog`), and protect the branch.",
        matches=lambda evidence: any(not each.kept for each in evidence.facts(AppliedCommit)),
        reproduce="clusterspec lab run --profile conformance --fault history_rewritten",
    ),
    KnownIssue(
        slug="pruned-in-use",
        symptom="A component works, and loses a volume or its namespace at its next restart.",
        cause="A commit removed or moved a manifest, and Flux pruned the object. Only a finalizer keeps it.",
        remediation="Save its data before a pod ends. Annotate such objects `kustomize.toolkit.fluxcd.io/prune: "
        "disabled`.",
        matches=lambda evidence: any(one.pruned for each in evidence.facts(Holdings) for one in each.unowned),
        reproduce="clusterspec lab run --profile conformance --fault claim_pruned",
    ),
    KnownIssue(
        slug="kustomization-path-missing",
        symptom="One component is never updated, and those that depend on it wait.",
        cause="The folder of its Kustomization was moved or removed.",
        remediation="Correct spec.path, or remove the Kustomization.",
        matches=on(Snapshot, troubled(troubles.NO_PATH)),
        reproduce="clusterspec lab run --profile conformance --fault kustomization_path_missing",
    ),
    KnownIssue(
        slug="manifests-not-built",
        symptom="A Kustomization reports BuildFailed, and keeps its last revision.",
        cause="A manifest is invalid, or has a variable that postBuild does not set, as scripts in ConfigMaps do.",
        remediation="Read the condition's message. Write `$${NAME}` for a variable that is not one of Flux.",
        matches=on(Snapshot, troubled(troubles.BUILD)),
        reproduce="clusterspec lab run --profile conformance --fault variable_unset",
    ),
    KnownIssue(
        slug="kustomization-suspended",
        symptom="Commits to one component have no effect, without an error.",
        cause="It was suspended for a repair (`flux suspend`), and not resumed.",
        remediation="Compare the cluster with Git (`flux diff`), then run `flux resume`.",
        matches=on(Snapshot, _suspended),
        reproduce="clusterspec lab run --profile conformance --fault kustomization_suspended",
    ),
    KnownIssue(
        slug="flux-down",
        symptom="Commits have no effect, while every Kustomization is still reported as Ready.",
        cause="A Deployment of Flux has no ready pod.",
        remediation="Scale it up, and read its events and its log: often its memory limit is too low.",
        matches=on(Snapshot, _down),
        about=("gitops/*",),
        reproduce="clusterspec lab run --profile conformance --fault kustomize_controller_absent",
    ),
    KnownIssue(
        slug="artifact-gone-still-ready",
        symptom="All sources are Ready, and Kustomizations fail to download them.",
        cause="source-controller has lost its files in a restart, or its Service or a NetworkPolicy is wrong.",
        remediation="Check the Service's endpoints, then run `flux reconcile source git`.",
        matches=_unavailable,
        reproduce="clusterspec lab run --profile conformance --fault artifacts_unavailable",
    ),
    KnownIssue(
        slug="receiver-path-changed",
        symptom="Commits are applied only after the interval of the source.",
        cause="The Receiver has a new token and therefore a new path, and the Git server uses the old one.",
        remediation="Copy status.webhookPath of the Receiver to the webhook of the Git server.",
        about=("push-reported",),
        unproven="No fault changes the webhook of a Git server.",
    ),
    KnownIssue(
        slug="alert-undelivered",
        symptom="Flux fails for days, and no message arrives.",
        cause="The provider of an Alert refuses its messages, or its address is wrong.",
        remediation="Correct the address or the token in the Provider.",
        matches=on(Snapshot, lambda snapshot: any(each.failed for each in value_or(snapshot.alerts, ()))),
        about=("mistake-alerts",),
        reproduce="clusterspec lab run --profile conformance --fault alert_undelivered",
    ),
    KnownIssue(
        slug="object-not-in-git",
        symptom="A component is missing after a rebuild.",
        cause="It was installed by hand, or its deletion failed after it had been removed from Git.",
        remediation="Commit it, delete it, or list it in gitops.unowned.",
        matches=lambda evidence: any(
            not one.pruned for each in evidence.facts(Holdings) for one in each.unowned
        ),
        reproduce="clusterspec lab run --profile conformance --fault object_beside_git",
    ),
    KnownIssue(
        slug="object-edited",
        symptom="A component works, and breaks after a rebuild.",
        cause="It was repaired in the cluster and not in Git.",
        remediation="Commit the change, or remove it from the object.",
        matches=lambda evidence: any(each.edited for each in evidence.facts(Holdings)),
        reproduce="clusterspec lab run --profile conformance --fault object_edited",
    ),
    KnownIssue(
        slug="helm-release-pending",
        symptom='A HelmRelease stays in pending-upgrade, or fails with "another operation is in progress".',
        cause="Helm waits for an object that never gets ready, or helm-controller was stopped during an upgrade.",
        remediation="Correct that object in Git; or run `helm rollback`, then `flux reconcile helmrelease --force`.",
        matches=on(Snapshot, _pending),
        reproduce="clusterspec lab run --profile conformance --fault release_pending",
    ),
    KnownIssue(
        slug="helm-release-forced",
        symptom="A HelmRelease has a new revision with the same chart and values as the one before.",
        cause="A person or a script forced an upgrade.",
        remediation="Find the client that sets its annotation reconcile.fluxcd.io/forceAt, and change releases "
        "only in Git.",
        matches=lambda evidence: any(each.repeated for each in evidence.facts(HelmRelease)),
        reproduce="clusterspec lab run --profile conformance --fault release_forced",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
