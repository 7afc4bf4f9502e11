"""Commit the `provisioning/` folder and Flux's own manifests to the repository on the lab's Git server.

As with the Flux Terraform provider, uninstalling Flux removes its manifests in another commit, so the operator's
checkout falls behind.
"""

from pathlib import Path
from tempfile import TemporaryDirectory

from clusterspec.core.state import atomic
from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

_FLUX = "k8s/flux-system"
_BRANCH = f"refs/heads/{git_server.BRANCH}"


def known_hosts(lab: Lab) -> Path:
    """Return the known_hosts file for the Git server."""
    return lab.state / "git_known_hosts"


def commit_platform(lab: Lab) -> str:
    """Commit the files of `provisioning/`, without those of Flux. Creates the repository if it is missing."""
    folder = git_server.repository(lab)
    # The Git server's user also writes here. Refs stay unpacked, so that the lab can read them without Git.
    lab.run(["git", "init", "--bare", "--shared=0666", f"--initial-branch={git_server.BRANCH}", folder])
    lab.run(["git", f"--git-dir={folder}", "config", "gc.auto", "0"])
    lab.run(["git", f"--git-dir={folder}", "config", "receive.denyNonFastForwards", "false"])
    return _commit(lab, "operator", "platform: as the project has it", "add", "--all", ".", f":!{_FLUX}")


def start(lab: Lab) -> str:
    """Commit the manifests of Flux."""
    atomic.write(known_hosts(lab), git_server.known_host(lab).encode())  # scenarios may be reading it
    return _commit(lab, "Flux", "Add Flux sync manifests", "add", "--all", _FLUX)


def commit_flux_removal(lab: Lab) -> str:
    """Commit the removal of the Flux manifests."""
    return _commit(lab, "Flux", "Uninstall Flux", "rm", "-rf", "--cached", "--ignore-unmatch", _FLUX)


def _commit(lab: Lab, author: str, subject: str, *edit: str) -> str:
    """Run a Git command that edits the index, and commit the result if anything changed. Raises OSError."""
    files = lab.repository
    with TemporaryDirectory(prefix="index-", dir=lab.workspace) as folder:
        environment = {
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_DIR": str(git_server.repository(lab)),
            "GIT_INDEX_FILE": f"{folder}/index",
            "GIT_WORK_TREE": str(files),
            **{f"GIT_{role}_{key}": author for role in ("AUTHOR", "COMMITTER") for key in ("NAME", "EMAIL")},
        }

        def git(*arguments: str) -> str:
            return lab.run(["git", "-C", files, *arguments], environment=environment).strip()

        parent = git("for-each-ref", "--format=%(objectname)", _BRANCH)
        git("read-tree", parent or "--empty")
        git(*edit)
        tree = git("write-tree")
        if parent and git("rev-parse", f"{parent}^{{tree}}") == tree:
            return f"{parent[:12]} is there already"
        commit = git("commit-tree", tree, "-m", subject, *(("-p", parent) if parent else ()))
        git("update-ref", _BRANCH, commit, parent)
        return f"committed {commit[:12]}"


UNIT: Unit[Lab] = Unit(
    name="repository",
    layer=Layer.SERVICES,
    needs=("git_server",),
    start=start,
    gate=Gate(
        observe=git_server.read_head_commit,
        until=bool,
        expected="the Git server has the platform's repository",
        timeouts="file",
    ),
)
