"""Test a repository's Git hooks by committing in a scratch copy that has no remote and no history.

The first test commit adds two valid Flux Kustomizations, which the hooks should accept. The second makes both
define the same ConfigMap, which the hooks should reject. The second Kustomization can also install its ConfigMap
through a Helm chart.
"""

from __future__ import annotations

import posixpath
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

import yaml

from clusterspec.core.text import truncate_middle
lazy from clusterspec.bootstrap.repository.repository import Repository

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.bootstrap.repository.operator import CheckoutTools
    from clusterspec.bootstrap.repository.reading.flux import FluxKustomization

FIRST, SECOND = "clusterspec-first", "clusterspec-second"
_CHART = "clusterspec-chart"
_GIT_CONFIG = {
    "user.name": "clusterspec",
    "user.email": "clusterspec@example.invalid",
    "commit.gpgsign": "false",
}
_MESSAGE = "test: try the hooks"
_MAX_OUTPUT_CHARS = 600
"""Maximum number of characters of hook output to report."""
_KUSTOMIZATION_YAML = """\
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - settings.yaml
"""
_CONFIG_MAP = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: {name}
  namespace: default
data:
  color: blue
"""


@dataclass(frozen=True, slots=True)
class Commit:
    """The outcome of a commit attempt. ``said`` holds the output of Git and its hooks, joined into one line."""

    accepted: bool
    said: str

    def __str__(self) -> str:
        return "accepted" if self.accepted else f"refused: {self.said}"


def find_template_kustomization(repository: Repository) -> FluxKustomization | None:
    """Return a Kustomization to use as a template for new ones: Flux applies it, and it has no children."""
    parents = {kustomization.object.renderer for kustomization in repository.kustomizations}
    candidates = (
        kustomization
        for kustomization in repository.kustomizations
        if kustomization.rooted
        and kustomization.path
        and kustomization.object.source
        and "/".join(kustomization.key) not in parents
        if kustomization.object.source.body.get("kind") == "Kustomization"
    )
    return min(candidates, key=lambda kustomization: (kustomization.path or "").count("/"), default=None)


@dataclass(frozen=True, slots=True)
class ScratchCheckout:
    """A scratch copy of the repository. All methods may raise CannotObserve.

    ``operator`` runs commands in the repository's own environment. The two test Kustomizations are modelled on the
    existing Flux Kustomization ``beside``, and are added to its file.
    """

    operator: CheckoutTools
    folder: Path
    beside: FluxKustomization

    def make(self, repository: Repository) -> None:
        """Copy the files, commit them, and install the hooks."""
        for name in repository.files.entries:
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(repository.root / name, self.folder / name, follow_symlinks=False)
        self._git("init", "--quiet")
        for name, value in _GIT_CONFIG.items():
            self._git("config", name, value)
        self._git("add", "--all", "--force")
        # Disable all hooks for the initial commit, including the user's global hooks.
        self._git("-c", "core.hooksPath=/dev/null", "commit", "--quiet", f"--message={_MESSAGE}")
        self.operator.require(self.operator.repository.install_hooks, self.folder)

    def add_two(self) -> Commit:
        """Commit two Kustomizations, each with a ConfigMap of its own."""
        file = self.beside.object.file
        files = {file: "\n".join([(self.folder / file).read_text(encoding="utf-8").rstrip(), ""])}
        for name in (FIRST, SECOND):
            files[file] += f"---\n{self._render_kustomization(name)}"
            files[f"{self._path(name)}/kustomization.yaml"] = _KUSTOMIZATION_YAML
            files[f"{self._path(name)}/settings.yaml"] = _CONFIG_MAP.format(name=name)
        return self._commit(files)

    def move_into_chart(self) -> Commit:
        """Commit a chart with the second ConfigMap, and a HelmRelease of that chart in the ConfigMap's place."""
        template, chart = self.beside.object, self._path(_CHART)
        source = {"namespace": template.namespace, **template.get("spec", "sourceRef", default={})}
        release = {
            "apiVersion": "helm.toolkit.fluxcd.io/v2",
            "kind": "HelmRelease",
            "metadata": {"name": _CHART, "namespace": source["namespace"]},
            "spec": {
                "interval": "10m",
                "timeout": "2m",
                "chart": {"spec": {"chart": f"./{chart}", "sourceRef": source}},
            },
        }
        return self._commit(
            {
                f"{chart}/Chart.yaml": f"apiVersion: v2\nname: {_CHART}\nversion: 1.0.0\n",
                f"{chart}/templates/settings.yaml": _CONFIG_MAP.format(name=SECOND),
                f"{self._path(SECOND)}/settings.yaml": yaml.safe_dump(release, sort_keys=False),
            }
        )

    def share_a_name(self) -> Commit:
        """Commit a rename of the second ConfigMap to the first one's name, and nothing else a hook could reject."""
        file = f"{self._path(_CHART)}/templates/settings.yaml"
        if not (self.folder / file).exists():
            file = f"{self._path(SECOND)}/settings.yaml"
        return self._commit({file: (self.folder / file).read_text(encoding="utf-8").replace(SECOND, FIRST)})

    def _path(self, name: str) -> str:
        return posixpath.join(posixpath.dirname(self.beside.path or ""), name)

    def _render_kustomization(self, name: str) -> str:
        template = self.beside.object
        spec = {
            "interval": "10m",
            "timeout": "5m",
            "path": f"./{self._path(name)}",
            "prune": True,
            "wait": True,
            "sourceRef": dict(template.get("spec", "sourceRef", default={})),
        }
        metadata = {"name": name, "namespace": template.namespace}
        document = {
            "apiVersion": template.api_version,
            "kind": template.kind,
            "metadata": metadata,
            "spec": spec,
        }
        return yaml.safe_dump(document, sort_keys=False)

    def _commit(self, files: Mapping[str, str]) -> Commit:
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text, encoding="utf-8")
        commit = self._try_commit()
        # A formatting hook rejects the commit after fixing the files, so try once more if files were modified.
        return self._try_commit() if not commit.accepted and self._git("diff", "--name-only") else commit

    def _try_commit(self) -> Commit:
        self._git("add", "--all")
        process = self.operator.run(["git", "commit", "--quiet", f"--message={_MESSAGE}"], self.folder)
        output, _ = truncate_middle(process.stdout + process.stderr, _MAX_OUTPUT_CHARS)
        return Commit(process.returncode == 0, " ".join(output.split()))

    def _git(self, *args: str) -> str:
        return self.operator.require(["git", *args], self.folder)
