"""Find evidence that an object exists before Flux or Argo CD starts, so that nothing has to wait for it."""

import re
from collections.abc import Collection
from functools import cached_property

from clusterspec.bootstrap.repository.analysis import applied_objects, known_charts, mentions
from clusterspec.bootstrap.repository.reading.paths import folder_of
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation import crds, first_steps, references
from clusterspec.bootstrap.repository.simulation.steps import CRD, OPERATOR, Target
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject

_NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system", "flux-system", "argocd")
_APPLY_COMMAND = re.compile(r"\b(?:kubectl|oc)\b.*\b(?:apply|create)\b|kustomize build|kubectl kustomize")
_CREATING_TEXT = re.compile(r"create|kind\W|kubernetes_")


class ExistingObjects:
    """The objects that a script, a person, another tool or the distribution creates for one cluster."""

    def __init__(self, repo: Repository, simulated: Collection[RenderedObject]) -> None:
        """``simulated`` are the objects whose creation is part of the simulation."""
        self._repo, self._simulated = repo, simulated
        self._declared: dict[Target, bool] = {}
        self._mentions: dict[Target, FileLocation | None] = {}

    def is_declared(self, target: Target) -> bool:
        """Whether the distribution, `provided`, a helmfile, Terraform or another manifest creates an object."""
        if target not in self._declared:
            self._declared[target] = self._is_provided(target) or (
                self._repo.trusts_mentions and self._is_in_other_files(target)
            )
        return self._declared[target]

    def find_mention(self, target: Target) -> FileLocation | None:
        """Return where a script or guide seems to create an object. Nothing shows that it runs first, or at all."""
        if target not in self._mentions:
            self._mentions[target] = self._search_texts(target) if self._repo.trusts_mentions else None
        return self._mentions[target]

    @cached_property
    def has_key_instructions(self) -> bool:
        """Whether a script or guide uses SOPS with kubectl, as it does to put the key into a new cluster."""
        texts = mentions.read_instructions(self._repo).values()
        return any("sops" in line and "kubectl" in line for text in texts for line in text.split("\n"))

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
            for file, text in mentions.read_instructions(self._repo).items()
            if "apply" in text or "create" in text
            for line in text.replace("\\\n", " ").splitlines()
            if _APPLY_COMMAND.search(line[:1000])
            or ("bootstrap" in file.lower() and not file.endswith(".md"))
        )
        paths = (word.strip("/") for line in lines for word in re.findall(r"[\w./-]+", line) if "/" in word)
        return {"/".join(path.split("/")[-2:]) for path in paths}

    def _is_provided(self, target: Target) -> bool:
        if target.kind == CRD:
            return self._repo.is_provided(f"{CRD} *.{target.name}") or any(
                entry.startswith(f"{CRD} ") and entry.endswith(f".{target.name}")
                for entry in self._repo.provided
            )
        return (target.kind == "Namespace" and target.name in _NAMESPACES) or self._repo.is_provided(
            str(target)
        )

    def _is_in_other_files(self, target: Target) -> bool:
        if target.kind in (CRD, OPERATOR):
            charts = self._repo.once(
                f"preinstalled {target.kind}", lambda: _find_preinstalled_charts(self._repo, target.kind)
            )
            if any(target.name in known_charts.infer_api_groups(chart, (target.name,)) for chart in charts):
                return True
        return bool({target, target._replace(namespace="")} & self._other_manifests)

    def _search_texts(self, target: Target) -> FileLocation | None:
        if target.kind == CRD:
            return crds.find_installation(self._repo, target.name)
        if target.kind == OPERATOR:
            charts = "|".join(crds.list_installers(target.name))
            command = mentions.build_helm_pattern(charts, "install|upgrade").pattern
            pattern = re.compile(rf"{command}|https://(?!\S*crd)\S*(?:{charts})\S*\.ya?ml\b")
            return mentions.locate(mentions.read_instructions(self._repo), pattern)
        files = self._files_by_word.get(target.name)
        return mentions.find_creation(self._repo, files, target.kind, target.name) if files else None

    @cached_property
    def _files_by_word(self) -> dict[str, list[str]]:
        files: dict[str, list[str]] = {}
        for file, text in mentions.read_other_texts(self._repo).items():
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
            if id(obj) in excluded or is_copy or applied_objects.is_left_out(repo, obj):
                continue
            targets.update(references.list_written_targets(obj))
            targets.add(
                Target(CRD, "", str(obj.get("spec", "group")))
                if obj.kind == CRD
                else references.build_target(obj.kind, obj.namespace, obj.name)
            )
        return targets


def _find_preinstalled_charts(repo: Repository, kind: str) -> set[str]:
    """Return the charts whose CRDs, or whose operator, helmfile, Ansible or Terraform installs."""
    steps = [step for step in first_steps.list_first_steps(repo) if step.kind != "manifests"]
    charts = {*known_charts.list_preinstalled_charts(repo)}
    if kind == OPERATOR:
        charts -= {name for step in steps if step.kind == "crds" for name in (step.name, step.chart)}
    return charts | {
        name for step in steps if kind == CRD or step.kind == "chart" for name in (step.name, step.chart)
    }
