"""Flux: a healthy platform, and what each fault changes of it. The messages are those of its version 2.9."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from clusterspec.check.diagnosis.chapters import gitops
from clusterspec.check.diagnosis.snapshot import Unavailable
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops.flux import Alert, Download, HelmRelease, Kustomization, Source, Upgrade
from clusterspec.probes.gitops.ownership import Held, Holdings, Shared
from clusterspec.target.inventory import Gitops

NOW = datetime(2026, 12, 22, 16, 0, tzinfo=UTC)
SPACE, MINUTE = "flux-system", timedelta(minutes=1)
REVISION = "main@sha1:4b825dc642cb6eb9a060e54bf8d69288fbee4904"
SOURCE = Source(
    "GitRepository", SPACE, "flux-system", ready=True, revision=REVISION, interval=MINUTE, branch="main"
)
ROOT = Kustomization(
    "Kustomization",
    SPACE,
    "flux-system",
    ready=True,
    revision=REVISION,
    interval=10 * MINUTE,
    source="GitRepository flux-system/flux-system",
    objects=frozenset({"Kustomization.kustomize.toolkit.fluxcd.io flux-system/core"}),
)
CORE = replace(
    ROOT,
    name="core",
    needs=("flux-system/flux-system",),
    objects=frozenset({"Deployment.apps core/reloader"}),
)
UPGRADE = Upgrade(7, "deployed", "loki@6.1.0", "sha256:aa", NOW - timedelta(days=3))
RELEASE = HelmRelease(
    "HelmRelease", "monitoring", "loki", ready=True, revision=UPGRADE.chart, upgrades=(UPGRADE,)
)
CONTROLLERS = tuple(
    Workload("Deployment", SPACE, f"{name}-controller", 1, 1, 1) for name in ("kustomize", "source")
)
RELOADER = Workload("Deployment", "core", "reloader", 1, 1, 1)
LOOK = gitops.Observations(
    planned=Gitops("main"),
    sources=(SOURCE,),
    kustomizations=(ROOT, CORE),
    releases=(RELEASE,),
    alerts=(Alert(SPACE, "all", failed=False),),
    workloads=(*CONTROLLERS, RELOADER),
)
ISSUED = Held("Secret chat/tls", tools=("kubectl-patch",), certificate="chat", hosts=("chat.example.org",))
HEALTHY: Sequence[object] = (LOOK,)
HEALTHY_FACTS: Sequence[object] = (Download("flux-system/flux-system"), Holdings(900))


def _source(trouble: str) -> gitops.Observations:
    """The platform with another source, which is not Ready."""
    return replace(LOOK, sources=(SOURCE, replace(SOURCE, name="other", ready=False, trouble=trouble)))


def _kustomization(trouble: str, *needs: str, **changes: object) -> gitops.Observations:
    """The platform with another Kustomization, which is not Ready."""
    other = replace(ROOT, name="other", ready=False, trouble=trouble, needs=needs, objects=frozenset())
    return replace(LOOK, kustomizations=(ROOT, CORE, replace(other, **changes)))


def _without(name: str) -> gitops.Observations:
    """The platform with a Deployment of Flux that has no pod."""
    workloads = (
        replace(each, desired=0, ready=0, updated=0) if each.name == name else each for each in CONTROLLERS
    )
    return replace(LOOK, workloads=tuple(workloads))


LOOKS: Mapping[str, Sequence[object]] = {
    "alert_undelivered": (replace(LOOK, alerts=(Alert(SPACE, "unheard", failed=True),)),),
    "artifacts_unavailable": HEALTHY,
    "branch_wrong": (_source(troubles.NO_BRANCH),),
    "dependency_endless": (_kustomization(troubles.DEPENDENCY_NOT_READY, "flux-system/other"),),
    "dependency_misspelt": (_kustomization(troubles.NO_DEPENDENCY, "flux-system/unknown"),),
    "deploy_key_revoked": (_source(troubles.AUTH_FAILED),),
    "git_host_key_changed": (_source(troubles.HOST_KEY_MISMATCH),),
    "git_server_unknown": (_source(troubles.UNREACHABLE),),
    "release_pending": (
        replace(LOOK, releases=(replace(RELEASE, upgrades=(replace(UPGRADE, status="pending-upgrade"),)),)),
    ),
    "kustomization_path_missing": (_kustomization(troubles.NO_PATH),),
    "kustomization_suspended": (_kustomization("", suspended=True),),
    "kustomize_controller_absent": (_without("kustomize-controller"),),
    "notification_controller_absent": (_without("source-controller"),),
    "issued-secret-edited": HEALTHY,
    "object_beside_git": HEALTHY,
    "object_edited": HEALTHY,
    "owners_fighting": HEALTHY,
    "source_controller_absent": (_without("source-controller"),),
    "timeout_too_short": (_kustomization(troubles.UNHEALTHY, objects=CORE.objects),),
}
"""By fault: the snapshots that the known issues of its chapter match on."""
FACTS: Mapping[str, Sequence[object]] = {
    "artifacts_unavailable": (Download("flux-system/flux-system", "error (503): no endpoints available"),),
    "issued-secret-edited": (Holdings(900, (ISSUED,)),),
    "object_beside_git": (
        Holdings(900, (Held("ConfigMap flux-system/by-hand", tools=("kubectl-create",)),)),
    ),
    "object_edited": (
        Holdings(900, (Held("Deployment.apps core/reloader", "flux-system/core", ("k9s",), tracked=True),)),
    ),
    "owners_fighting": ((Shared("ConfigMap flux-system/shared", ("flux-system/one", "flux-system/two")),),),
    "source_controller_absent": (Download("flux-system/flux-system", "error (503): no endpoints available"),),
}
"""By fault: what its scenario observed, where that matters."""
OTHER_SIGNS: Mapping[str, Sequence[object]] = {
    "git-branch-wrong": (replace(LOOK, sources=(replace(SOURCE, branch="test"),)),),
    "kustomization-suspended": (
        replace(LOOK, sources=(replace(SOURCE, suspended=True),), releases=Unavailable("no API")),
    ),
}
"""By cause: looks by which it is recognised as well."""
