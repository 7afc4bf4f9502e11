"""Find evidence that an object exists before Flux or Argo CD starts, so that nothing has to wait for it."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from functools import cached_property

from clusterspec.repository.reading.paths import folder_of
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _applied, _charts, _mentions
from clusterspec.repository.rules._bootstrap import crds, first_steps, references
from clusterspec.repository.rules._bootstrap.steps import CRD, Target
from clusterspec.repository.values import RenderedObject

_NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system", "flux-system", "argocd")
_APPLY_COMMAND = re.compile(r"\b(?:kubectl|oc)\b.*\b(?:apply|create)\b|kustomize build|kubectl kustomize")
_CREATING_TEXT = re.compile(r"create|kind\W|kubernetes_")


class ExistingObjects:
    """The objects that a script, a person, another tool or the distribution creates for one cluster."""

    def __init__(self, repo: Repository, simulated: Collection[RenderedObject]) -> None:
        """``simulated`` are the objects whose creation is part of the simulation."""
        self._repo, self._simulated = repo, simulated
        self._known: dict[Target, bool] = {}

    def has(self, target: Target) -> bool:
        """Whether an object may exist from the start."""
        if target not in self._known:
            self._known[target] = (
                self._has_crds(target.name) if target.kind == CRD else self._has_object(target)
            )
        return self._known[target]

    def is_applied_by_hand(self, obj: RenderedObject) -> bool:
        """Whether a script or guide applies the file or folder of an object that is also in the simulation."""
        if not self._repo.trusts_mentions:
            return False
        file, folder = ("/".join(path.split("/")[-2:]) for path in (obj.file, folder_of(obj.file)))
        return file in self._applied_paths or ("/" in folder and folder in self._applied_paths)

    @cached_property
    def _applied_paths(self) -> set[str]:
        """The last two parts of each path in a command that applies manifests."""
        lines = (
            line
            for file, text in _mentions.read_other_texts(self._repo).items()
            if "apply" in text or "create" in text
            for line in text.replace("\\\n", " ").splitlines()
            if _APPLY_COMMAND.search(line[:1000])
            or ("bootstrap" in file.lower() and not file.endswith(".md"))
        )
        paths = (word.strip("/") for line in lines for word in re.findall(r"[\w./-]+", line) if "/" in word)
        return {"/".join(path.split("/")[-2:]) for path in paths}

    def _has_crds(self, group: str) -> bool:
        charts = self._repo.once("preinstalled", lambda: set(_list_preinstalled_charts(self._repo)))
        if self._repo.is_provided(f"{CRD} *.{group}") or any(
            entry.startswith(f"{CRD} ") and entry.endswith(f".{group}") for entry in self._repo.provided
        ):
            return True
        return self._repo.trusts_mentions and (
            Target(CRD, "", group) in self._other_manifests
            or any(_charts.infer_api_groups(chart, (group,)) & {group} for chart in charts)
            or crds.is_bootstrapped(self._repo, group)
        )

    def _has_object(self, target: Target) -> bool:
        if target.kind == "Namespace" and target.name in _NAMESPACES:
            return True
        if self._repo.is_provided(str(target)) or not self._repo.trusts_mentions:
            return self._repo.is_provided(str(target))
        if {target, target._replace(namespace="")} & self._other_manifests:
            return True
        files = self._files_by_word.get(target.name, ())
        return bool(files) and _mentions.is_created_in(self._repo, files, target.kind, target.name)

    @cached_property
    def _files_by_word(self) -> dict[str, list[str]]:
        files: dict[str, list[str]] = {}
        for file, text in _mentions.read_other_texts(self._repo).items():
            for word in set(re.findall(r"[\w.-]+", text)) if _CREATING_TEXT.search(text) else ():
                files.setdefault(word, []).append(file)
        return files

    @cached_property
    def _other_manifests(self) -> set[Target]:
        """The objects that are in the repository, but belong neither to this simulation nor to another cluster."""
        repo = self._repo
        excluded = {id(obj) for obj in self._simulated}
        excluded |= {id(obj) for cluster in repo.clusters if not cluster.guessed for obj in cluster.objects}
        files = {obj.file for obj in self._simulated}
        targets: set[Target] = set()
        for obj in (*repo.objects, *repo.unused):
            # A kustomization that only gathers the same files, for validation, is not applied first.
            is_copy = obj.file in files and "bootstrap" not in obj.renderer
            if id(obj) in excluded or is_copy or _applied.is_left_out(repo, obj):
                continue
            targets.update(references.list_written_targets(obj))
            targets.add(
                Target(CRD, "", str(obj.get("spec", "group")))
                if obj.kind == CRD
                else references.build_target(obj.kind, obj.namespace, obj.name)
            )
        return targets


def _list_preinstalled_charts(repo: Repository) -> Iterator[str]:
    yield from _charts.list_preinstalled_charts(repo)
    yield from (step.chart for step in first_steps.list_first_steps(repo) if step.kind != "manifests")
