"""Check that the commits that Flux applied are still on their branches. Flux accepts a force push silently."""

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime

from clusterspec.core.kube.flux import Kustomization
from clusterspec.core.kube.gitops import BRANCH_REF_PREFIX, Revision
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.gitops import flux, git
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage


@dataclass(frozen=True, slots=True, order=True)
class AppliedCommit:
    """A commit that a Kustomization has applied. `kept` is true if the commit is still in its branch's history."""

    branch: str
    commit: str
    kept: bool

    def __str__(self) -> str:
        return f"{self.commit[:12]} is {'' if self.kept else 'no longer '}on {self.branch}"


def list_applied_revisions(api: Api, url: str, since: datetime) -> frozenset[str]:
    """Return the revisions that Flux applied from the tracked branches of a repository, as "BRANCH@sha1:COMMIT".

    The result has each Kustomization's current revision, and the revisions in its status.history (Flux 2.7) after
    `since`. That history holds the last five revisions that changed any object. Raises CannotObserve.
    """
    branches = {
        f"{source.kind} {source.key}": source.branch for source in flux.list_sources(api) if source.url == url
    }
    branch_by_kustomization = {
        kustomization.key: branches.get(kustomization.source)
        for kustomization in flux.list_kustomizations(api)
    }
    path = f"/apis/{flux.get_api_version(api, 'kustomize', 'kustomizations')}/kustomizations"
    applied_revisions: set[str] = set()
    for item in api.list("the kustomizations of Flux", path, labelSelector=NON_TEST_SELECTOR):
        branch = branch_by_kustomization.get(f"{item['metadata']['namespace']}/{item['metadata']['name']}")
        kustomization = Kustomization(item)
        earlier = (entry.revision for entry in kustomization.history if entry.last and entry.last > since)
        # If a source sets spec.ref.name, its revisions contain the full reference, such as refs/heads/main.
        applied = (revision.removeprefix(BRANCH_REF_PREFIX) for revision in (kustomization.applied, *earlier))
        applied_revisions |= {
            revision for revision in applied if branch and revision.startswith(f"{branch}@")
        }
    return frozenset(applied_revisions)


def look_up_commits(
    vantage: Vantage, remote: git.Remote, applied: Collection[str]
) -> tuple[AppliedCommit, ...]:
    """Check on the Git server whether each applied revision is still on its branch, and return the sorted results.

    `vantage` is where git runs. Raises CannotObserve if git fails, `applied` is empty or a revision has no branch.
    """
    pairs = sorted(
        (revision.reference, revision.digest)
        for revision in map(Revision.read, applied)
        if revision.reference
    )
    if not pairs or len(pairs) != len(applied):
        reason = f"Flux reports no applied revision, or a revision without a Git branch: {sorted(applied)}"
        raise CannotObserve("the applied commits", vantage.name, reason)
    commits_by_branch = {branch: git.list_commits(vantage, remote, branch) for branch in dict(pairs)}
    return tuple(
        AppliedCommit(branch, commit, commit in commits_by_branch[branch]) for branch, commit in pairs
    )
