"""The user's Git checkout. It must match the upstream branch, to which Flux's Terraform provider also pushes."""

import os
import re
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from clusterspec.check.health.snapshots import free_text
from clusterspec.core import git
from clusterspec.core.text import sanitize_text
from clusterspec.target.inventory.problem import UserError

_TIMEOUT_SECONDS = 120
# https://github.com/fluxcd/terraform-provider-flux: creating and destroying `flux_bootstrap_git` commits its manifests.
_FLUX_COMMIT = re.compile(r"Uninstall Flux|Update Flux.*|Add Flux (v\S+ component|sync) manifests")
_FLUX_FILE = re.compile(r"(.*/)?flux-system/[^/]+\.yaml")
_UPSTREAM = "@{upstream}"


@dataclass(frozen=True, slots=True)
class Checkout:
    """A Git checkout with an upstream branch.

    `environment` is for Git commands, and lacks variables such as GIT_DIR that select another repository.
    """

    root: Path
    environment: Mapping[str, str]

    def require_pushed_commit(self) -> str:
        """Return the hash of HEAD. Raises UserError for uncommitted files, or if HEAD differs from upstream."""
        if self._git("status", "--porcelain"):
            raise UserError(
                f"{self.root} has files that are not committed",
                "commit or remove them: the cluster is built from Git, and a rebuild must not depend on them",
            )
        self._fetch()
        local_commit, upstream_commit = self._git("rev-parse", "HEAD"), self._git("rev-parse", _UPSTREAM)
        if local_commit != upstream_commit:
            raise UserError(
                f"{self.root} is at {local_commit[:9]}, and its upstream branch at {upstream_commit[:9]}",
                "run `git push` or `git pull`: Flux builds the cluster from the upstream branch",
            )
        return local_commit

    def remote(self) -> str:
        """Return the URL of the upstream repository, which may contain credentials. Raises UserError."""
        return self._git("ls-remote", "--get-url")

    def follow(self) -> list[str]:
        """Fast-forward over the commits that Flux's Terraform provider pushed, and return their subjects.

        The merge stops before the first commit of any other kind.

        Raises:
            UserError: the fetch failed, or the branches have diverged.

        """
        self._fetch()
        subjects: list[str] = []
        for commit in self._git("rev-list", "--reverse", "--first-parent", f"HEAD..{_UPSTREAM}").split():
            subject = self._git("show", "--no-patch", "--format=%s", commit)
            files = self._git("show", "--format=", "--name-only", commit).splitlines()
            if not _FLUX_COMMIT.fullmatch(subject) or not all(map(_FLUX_FILE.fullmatch, files)):
                break
            self._git("merge", "--ff-only", "--quiet", commit)
            subjects.append(subject)
        return subjects

    def list_unmerged(self) -> list[str]:
        """Return the hash and subject of each fetched commit that the checkout lacks. Raises UserError."""
        lines = self._git("log", "--reverse", "--format=%H %s", f"HEAD..{_UPSTREAM}").split("\n")
        return [
            f"{line[:9]} ({sanitize_text(free_text.redact_git_text(line.partition(' ')[2]))})"
            for line in lines
            if line
        ]

    def _fetch(self) -> None:
        self._git("fetch", "--quiet")

    def _git(self, *arguments: str) -> str:
        try:
            environment = {**self.environment, "GIT_TERMINAL_PROMPT": "0"}
            process = git.run(self.root, *arguments, env=environment, timeout=_TIMEOUT_SECONDS)
        except (OSError, subprocess.TimeoutExpired) as error:
            raise UserError(
                f"`git {arguments[0]}` could not complete in {self.root}",
                "run the Git command in that folder to see the error",
            ) from error
        if process.returncode != 0:
            raise UserError(
                f"`git {arguments[0]}` failed in {self.root}",
                "run the Git command in that folder to see the error; the checkout needs an upstream branch",
            )
        return os.fsdecode(process.stdout).strip()
