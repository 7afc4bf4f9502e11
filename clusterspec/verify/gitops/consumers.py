"""Data types that describe GitOps state for ``clusterspec verify``, for both Flux and Argo CD.

A source is a repository that the cluster fetches. A consumer is an object that applies content from a source: a
Kustomization, HelmRelease, Application or ApplicationSet.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime

from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.gitops import SyncStage
from clusterspec.verify.changes.model import SHORT_COMMIT_LENGTH

CommitPredicate = Callable[[str], bool]
"""A function that tells whether a commit SHA is the commit under verification or one of its descendants."""


@dataclass(frozen=True, slots=True)
class Source:
    """A repository as the cluster has fetched it.

    Attributes:
        name: the Flux source object, or the URL and branch that Argo CD Applications share.
        commits: the commits that the cluster reports for the source, current one first.
        address: a key that is equal for all sources that track the same branch.
        has_failed: the source could not read its newest commit, and so does not report it.

    """

    name: str
    branch: str
    commits: tuple[str, ...]
    address: str = field(default="", repr=False)
    is_suspended: bool = False
    has_failed: bool = False

    @property
    def revision(self) -> str:
        """The abbreviated current commit, or "no commit"."""
        return abbreviate_sha(self.commits[0]) if self.commits else "no commit"


@dataclass(frozen=True, slots=True)
class Delivery:
    """The sync state of one consumer (`object`) with respect to its source.

    Attributes:
        why: The reason for the stage; for "applied", anything that was deliberately left undone.
        folder: The consumer's path in the source.
        files: The changed files that affect the consumer; None if unknown.
        due: The next scheduled reconciliation of a consumer that is behind; None if unknown.

    """

    object: Ref
    source: str
    stage: SyncStage
    why: str = ""
    folder: str = ""
    files: frozenset[str] | None = None
    due: datetime | None = None

    @property
    def may_be_concerned(self) -> bool:
        """Whether the change affects, or may affect, this consumer."""
        return self.files is None or bool(self.files)


def abbreviate_sha(commit: str) -> str:
    """Abbreviate a commit SHA."""
    return commit[:SHORT_COMMIT_LENGTH]
