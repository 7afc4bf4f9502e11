"""Authenticates to the platform's Git repository, and pushes and deletes test branches.

Git runs at `vantage`, which must share this machine's file system.
"""

import tempfile
from collections.abc import Callable, Generator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.gitops import flux, git
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.target import credential_files
from clusterspec.target.inventory import LeftOut, ParsedInventory

KEY, KNOWN_HOSTS, TOKEN = "git-key", "git-known-hosts", "git-token"
"""The names of the inventory's credentials for the Git server."""
PUSH = "git-push"
"""A separate key or token for pushes, because a deploy key may be read-only."""
_PRESERVE_INVALID_BYTES = "surrogateescape"
_COMMIT_ARGUMENTS = (
    *("-c", "user.name=clusterspec", "-c", "user.email=clusterspec@localhost", "-c", "commit.gpgsign=false"),
    *("commit", "--quiet", "--allow-empty", "--message=Test of clusterspec"),
)


def prepare_remote(inventory: ParsedInventory, api: Api, stack: ExitStack, *, pushes: bool = False) -> Remote:
    """Return the repository's URL and credentials. Temporary credential files exist until `stack` is closed.

    If `pushes` is true and the inventory has a push credential, that credential is used. An HTTP repository
    without credentials is assumed to be public.

    Raises:
        LeftOut: The inventory has no [gitops], or no credential for the repository.
        CannotObserve: The Flux GitRepository or a credential cannot be read.

    """
    if inventory.gitops is None:
        raise LeftOut("[gitops]")
    url = inventory.gitops.url or _find_repository_url(
        api, inventory.gitops.namespace, inventory.gitops.source
    )
    push_credential = PUSH if pushes and PUSH in inventory.credentials else ""

    def provide(name: str) -> Path:
        return credential_files.provide_file(inventory, api, name, stack)

    def provide_optional(name: str) -> Path | None:
        return provide(name) if name in inventory.credentials else None

    if TOKEN in inventory.credentials or (KEY not in inventory.credentials and url.startswith("http")):
        token = provide_optional(push_credential or TOKEN)
        return Remote(url, token=token, known_hosts=provide_optional(KNOWN_HOSTS))
    return Remote(url, key=provide(push_credential or KEY), known_hosts=provide(KNOWN_HOSTS))


def push(vantage: Vantage, remote: Remote, branch: str, files: Mapping[str, str]) -> str:
    """Push a branch that consists of a single commit, and return the commit's hash.

    `files` maps each path in the commit to its text. An existing branch is replaced. Raises CannotObserve.
    """
    with tempfile.TemporaryDirectory(prefix="clusterspec-") as folder:
        for path, text in files.items():
            file = Path(folder) / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text, encoding="utf-8")
        for args in (("init", "--quiet"), ("add", "--all"), _COMMIT_ARGUMENTS):
            _run_git(vantage, remote, "-C", folder, *args)
        refspec = f"+HEAD:refs/heads/{branch}"
        _push(vantage, remote, folder, refspec)
        return _run_git(vantage, remote, "-C", folder, "rev-parse", "HEAD")


def read(vantage: Vantage, remote: Remote, branch: str, folder: str) -> dict[str, str]:
    """Return the path and the text of each file below a folder of a branch. Raises CannotObserve."""
    with _clone(vantage, remote, branch) as clone:
        paths = _run_git(vantage, remote, "-C", clone, "ls-tree", "-rz", "--name-only", "HEAD", "--", folder)
        # Read from Git objects, because a symlink in the working tree could point anywhere.
        return {
            path: _run_git(vantage, remote, "-C", clone, "show", f"HEAD:{path}") + "\n"
            for path in filter(None, paths.split("\0"))
        }


def commit_file_change(
    vantage: Vantage, remote: Remote, branch: str, path: str, change: Callable[[str], str]
) -> None:
    """Append a commit that changes one file to a branch. Raises CannotObserve."""
    with _clone(vantage, remote, branch) as clone:
        file = Path(clone, path).resolve()
        if not file.is_relative_to(Path(clone).resolve()) or not file.is_file():
            raise CannotObserve(f"{path} on {branch}", vantage.name, "the branch has no such file")
        text = file.read_bytes().decode(errors=_PRESERVE_INVALID_BYTES)
        file.write_bytes(change(text).encode(errors=_PRESERVE_INVALID_BYTES))
        _run_git(vantage, remote, "-C", clone, *_COMMIT_ARGUMENTS, "--all")
        _push(vantage, remote, clone, f"HEAD:refs/heads/{branch}")


@contextmanager
def _clone(vantage: Vantage, remote: Remote, branch: str) -> Generator[str]:
    with tempfile.TemporaryDirectory(prefix="clusterspec-") as folder:
        args = ("clone", "--quiet", "--depth=1", f"--branch={branch}", remote.url, folder)
        if (process := git.run(vantage, remote, *args, timeout=60.0)).returncode:
            raise CannotObserve(
                f"the branch {branch} of {remote.url}", vantage.name, git.get_error_message(process)
            )
        yield folder


def remove(vantage: Vantage, remote: Remote, branch: str) -> None:
    """Delete a branch on the server; a missing one is ignored. Raises CannotObserve."""
    if git.read_branch_heads(vantage, remote, branch):
        # git can only push from inside a repository, and the container image has none.
        with tempfile.TemporaryDirectory(prefix="clusterspec-") as folder:
            _run_git(vantage, remote, "-C", folder, "init", "--quiet")
            _push(vantage, remote, folder, f":refs/heads/{branch}")


def _find_repository_url(api: Api, namespace: str, name: str) -> str:
    if repository := flux.get_git_repository(api, namespace, name):
        return repository.url
    subject, reason = "the platform's Git repository", f"there is no GitRepository {namespace}/{name}"
    raise CannotObserve(subject, api.vantage.name, reason)


def _push(vantage: Vantage, remote: Remote, folder: str, refspec: str) -> None:
    process = git.run(vantage, remote, "-C", folder, "push", "--quiet", remote.url, refspec, timeout=60.0)
    if process.returncode:
        raise CannotObserve(f"a branch of {remote.url}", vantage.name, git.get_error_message(process))


def _run_git(vantage: Vantage, remote: Remote, *arguments: str) -> str:
    process = vantage.run(remote.command(*arguments), timeout=60.0)
    if process.returncode:
        raise CannotObserve(f"a branch of {remote.url}", vantage.name, git.get_error_message(process))
    return process.stdout.strip()
