"""Fault kinds that push a branch of Flux manifests, or a commit, to the platform's Git repository."""

from collections.abc import Generator, Iterable, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.base import Change, FaultKind
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.gitops import git
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import git_repository
from clusterspec.target.gates import Gate
from clusterspec.target.inventory import LeftOut
from clusterspec.target.target import Target

_APPLY_TIMEOUTS = Timeouts(within=90.0, every=1.0)


@dataclass(frozen=True, slots=True)
class BranchPushed(FaultKind):
    """Push an additional branch.

    Attributes:
        files: The content of each file by path. The content may contain placeholders.
        after: A condition to wait for before pushing. Use it when this push overwrites a commit from an earlier
            step of the same fault.

    """

    branch: str
    files: Mapping[str, str]
    after: Gate[Target] | None = None

    @property
    def places(self) -> frozenset[str]:
        """The resource that no other active fault may change: the pushed branch."""
        return frozenset({f"branch {self.branch}"})

    def _why_not(self, target: Target) -> str | None:
        gitops = target.inventory.gitops
        if gitops is None or not gitops.writable:
            return "the inventory does not allow pushes (gitops.writable)"
        try:
            return f"the branch {self.branch} exists already" if self._has_branch(target) else None
        except LeftOut as error:
            return str(error)

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        if condition := self.after:
            eventually(
                lambda: condition.observe(target),
                condition.until,
                expected=condition.expected,
                timeouts=_APPLY_TIMEOUTS,
            )
        files = {path: expand_text(target, text) for path, text in self.files.items()}
        with _open_remote(target) as remote:
            git_repository.push(target.vantages["workstation"], remote, self.branch, files)

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        with _open_remote(target) as remote:
            git_repository.remove(target.vantages["workstation"], remote, self.branch)

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return not self._has_branch(target)

    def _has_branch(self, target: Target) -> bool:
        with _open_remote(target) as remote:
            return bool(git.read_branch_heads(target.vantages["workstation"], remote, self.branch))


@dataclass(frozen=True, slots=True)
class TextCommitted(Change):
    """Commit a change that replaces `text` with `by` in the file at `path`, on the branch that Flux applies.

    A second commit restores the file on revert.
    """

    path: str
    text: str
    by: str

    def _where(self, target: Target) -> Iterable[str]:
        return (expand_text(target, self.path),)

    def _read(self, target: Target, place: str) -> str:
        with _open_branch(target) as branch:
            return git_repository.read(*branch, place)[place]

    def _alter(self, _target: Target, _place: str, saved: str) -> str:
        return saved.replace(self.text, self.by)

    def _write(self, target: Target, place: str, value: str) -> None:
        with _open_branch(target) as branch:
            git_repository.commit_file_change(*branch, place, lambda _: value)


@contextmanager
def _open_remote(target: Target) -> Generator[git.Remote]:
    with ExitStack() as stack:
        yield git_repository.prepare_remote(
            target.inventory, target_access.connect_api(target), stack, pushes=True
        )


@contextmanager
def _open_branch(target: Target) -> Generator[tuple[Vantage, git.Remote, str]]:
    """Yield the host on which to run Git, the remote, and the name of the branch that Flux applies."""
    with _open_remote(target) as remote:
        yield target.vantages["workstation"], remote, expand_text(target, "{gitops.branch}")
