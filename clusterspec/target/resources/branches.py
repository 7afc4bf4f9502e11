"""Creates temporary branches in the platform's Git repository. No other branch is changed."""

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.probes.gitops import git
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.vantage import Vantage
from clusterspec.target import git_repository
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import PREFIX, RunIdentity


@dataclass(frozen=True, slots=True)
class Branch:
    """A temporary branch, which exists on the server after the first push. git runs on the machine `vantage`."""

    vantage: Vantage
    remote: Remote
    name: str

    def push(self, files: Mapping[str, str]) -> str:
        """Replace the branch's content with these files (path to text); return the commit hash.

        Raises CannotObserve.
        """
        return git_repository.push(self.vantage, self.remote, self.name, files)


class Branches(NamedResourceFactory[Branch]):
    """Creates branches, and removes them from the server."""

    gone = "the scenarios' branches are removed from the Git server"

    def __init__(self, vantage: Vantage, remote: Remote, run: RunIdentity) -> None:
        """`vantage` is where git runs; it must share this machine's file system."""
        super().__init__(run)
        self._vantage, self._remote = vantage, remote

    def make(self) -> Branch:
        """Reserve a unique branch name and register it for cleanup. Nothing is pushed yet."""
        return Branch(self._vantage, self._remote, self._note(self.run.new_name()))

    def _found(self) -> list[str]:
        """List the test branches of all runs on the server."""
        return [*git.read_branch_heads(self._vantage, self._remote, f"{PREFIX}*")]

    def _take_away(self, name: str) -> None:
        """Delete a branch from the server."""
        git_repository.remove(self._vantage, self._remote, name)
