"""Known causes that are visible in the owner's repository, some of them also in the cluster."""

from __future__ import annotations

from clusterspec.diagnosis.chapters.gitops import Snapshot, troubled
from clusterspec.diagnosis.known_issue import KnownIssue, contradicted, contradicted_in, either, on
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops.ownership import Shared

_STATIC = "It is visible only in the repository: tests/repository/breaks has the proof."

KNOWN_ISSUES = (
    KnownIssue(
        slug="chart-or-image-gone",
        symptom="A bootstrap fails to find a chart, or installs an untested version.",
        cause='A chart, image or source has a version range, a branch or the tag "latest".',
        remediation="Pin exact versions, and update them by commits.",
        matches=contradicted,
        about=("decision-versions-pinned",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="coredns-two-masters",
        symptom="The CoreDNS configuration keeps changing; cluster DNS fails after an upgrade.",
        cause="Talos and Flux both manage kube-system/coredns.",
        remediation="Keep the configuration of CoreDNS in Talos.",
        matches=contradicted,
        about=("decision-coredns-by-talos",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="crd-before-cr",
        symptom='A new cluster reports "no matches for kind"; an existing one does not.',
        cause="A Kustomization does not depend on the one that installs the CustomResourceDefinition.",
        remediation="Add the dependency.",
        matches=contradicted,
        about=("decision-crds-first",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="dep-name-typo",
        symptom='A Kustomization stays at "dependency not found".',
        cause="dependsOn names a Kustomization that does not exist.",
        remediation="Correct the name.",
        matches=either(contradicted_in("missing"), on(Snapshot, troubled(troubles.NO_DEPENDENCY))),
        about=("decision-dependencies-acyclic",),
        reproduce="clusterspec lab run --profile conformance --fault dependency_misspelt",
    ),
    KnownIssue(
        slug="document-of-something-gone",
        symptom="A link in a document leads nowhere.",
        cause="The file was moved or removed, and the link was not updated.",
        remediation="Correct the link.",
        matches=contradicted,
        about=("decision-documents-point-at-files",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="duplicate-owner-war",
        symptom="A HelmRelease is upgraded every few minutes without a change.",
        cause="Two Kustomizations contain the same object.",
        remediation="Remove it from one of them.",
        matches=either(contradicted, lambda evidence: bool(evidence.facts(Shared))),
        about=("decision-one-owner", "upgrades-need-commits"),
        reproduce="clusterspec lab run --profile conformance --fault owners_fighting",
    ),
    KnownIssue(
        slug="health-check-of-nothing",
        symptom="A Kustomization is never Ready although all its objects are.",
        cause="healthChecks names an object that no manifest creates.",
        remediation="Correct the name, or remove the check.",
        matches=contradicted,
        about=("decision-health-checks-exist",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="inert-health-checks",
        symptom="Dependent Kustomizations start before the objects in healthChecks are ready.",
        cause="wait: true makes Flux ignore healthChecks.",
        remediation="Remove one of the two.",
        matches=contradicted,
        about=("decision-wait-or-health-checks",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="restore-lives-in-git",
        symptom="Deleted objects or old data return after a rebuild, or after each interval of Flux.",
        cause="A Restore, or a Job with ttlSecondsAfterFinished, is in a folder that Flux applies.",
        remediation="Remove it from Git after it has run, or remove its TTL.",
        matches=contradicted,
        about=("decision-jobs-run-once",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="layer2-needs-vault",
        symptom="The first apply of a layer fails to connect; on an existing platform it works.",
        cause="A layer configures the provider of a service that this or a later layer deploys.",
        remediation="Move the resources of that provider to a later layer.",
        matches=contradicted,
        about=("decision-layers-use-below",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="orphan-kustomization",
        symptom="A component is missing, without an error.",
        cause="No applied Kustomization includes its file.",
        remediation="Include the file, or remove it.",
        matches=contradicted,
        about=("decision-kustomizations-rooted",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="sealed-at-runtime",
        symptom="A password changes only by a commit, and is outdated after a rebuild.",
        cause="An application's secret was sealed instead of kept in Vault.",
        remediation="Keep it in Vault, and create an ExternalSecret.",
        matches=contradicted,
        about=("decision-sealed-for-bootstrap-only",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="store-missing",
        symptom="An ExternalSecret is never Ready, and its pods do not start.",
        cause="secretStoreRef names a store that does not exist in its namespace.",
        remediation="Correct the name or kind.",
        matches=contradicted,
        about=("decision-stores-resolve", "secret-stores-ready"),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="strategy-at-ignored-path",
        symptom="The values say Recreate, but the Deployment has RollingUpdate.",
        cause="The chart ignores the key at which the strategy is set.",
        remediation="Use the key that the chart documents, and check the rendered Deployment.",
        matches=contradicted_in("ignored"),
        about=("decision-rwo-recreate",),
        unproven=_STATIC,
    ),
    KnownIssue(
        slug="vault-http-client",
        symptom="Connections to Vault fail with a protocol or certificate error, or are not verified.",
        cause="The client uses http, or verification is disabled because it lacks the CA.",
        remediation="Use https, and give the client the cluster's CA.",
        matches=contradicted,
        about=("decision-tls-verified",),
        unproven=_STATIC,
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
