"""Flux: what it applies, what it owns, and what it reports."""

from clusterspec.core.findings.rule import Rule

COMMIT_NOT_FETCHED = Rule(
    "CommitNotFetched",
    summary="A Flux source has not fetched the latest commit of its Git branch within its reconcile interval.",
    remediation="Read the source's conditions and branch with `kubectl describe`, and the log of source-controller.",
)
COMMIT_NOT_APPLIED = Rule(
    "CommitNotApplied",
    summary="A Kustomization does not apply, prune or restore an object within its interval.",
    remediation="Read the conditions and events of the Kustomization and its source, and the log of "
    "kustomize-controller.",
)
DEPENDENCY_NOT_AWAITED = Rule(
    "DependencyNotAwaited",
    summary="A Kustomization was applied before the one that it depends on was ready.",
    remediation="Read the log of kustomize-controller, and compare the clocks of the nodes.",
)
PUSH_NOT_REPORTED = Rule(
    "PushNotReported",
    summary="A Git push does not trigger Flux to fetch the platform's repository.",
    remediation="Check the webhook deliveries on the Git server, the status of the Flux Receiver, and the "
    "notification-controller log.",
)
APPLIED_COMMIT_GONE = Rule(
    "AppliedCommitGone",
    summary="A commit that Flux has applied is no longer on its branch.",
    remediation="Find out who rewrote the branch and which commits were lost (`git reflog`). Push any that were "
    "dropped by mistake, and protect the branch against force pushes.",
)
ARTIFACT_NOT_SERVED = Rule(
    "ArtifactNotServed",
    summary="The artifact of a Flux source cannot be downloaded.",
    remediation="Read the log of source-controller, and check its Service and its storage.",
)
FLUX_ALERT_NOT_SENT = Rule(
    "FluxAlertNotSent",
    summary="A Flux Alert is not delivered to its Provider.",
    remediation="Read the log of notification-controller, and check the address and the Secret of the Provider.",
)
UPGRADED_WITHOUT_COMMIT = Rule(
    "UpgradedWithoutCommit",
    summary="A HelmRelease was upgraded although no commit changed it.",
    remediation="Compare the release's latest revisions with `helm history` and `helm get values`, and read its "
    "events.",
)
MISTAKE_NOT_REPORTED = Rule(
    "MistakeNotReported",
    summary="A deliberately misconfigured Flux object reports no error, or the wrong error.",
    remediation="Check that the Flux controllers are running and watch every namespace, and read their logs.",
)
NOT_IN_GIT = Rule(
    "NotInGit",
    summary="An object was created manually or has Flux labels, but no Kustomization manages it.",
    remediation="Check the object's `managedFields` to see who created it. Add it to Git (for a Secret, use a "
    "SealedSecret or an ExternalSecret), or list it in `gitops.unowned`. Delete it only if nothing uses it.",
)
EDITED_BY_HAND = Rule(
    "EditedByHand",
    summary="An object that a Kustomization applies was edited manually.",
    remediation="Find the edited fields in the object's `managedFields`, then commit the change to Git or revert "
    "it. Keep the values of a Secret out of Git.",
)
