"""Draft, prepare and run `throwaway.steps`: what a real bootstrap installs before Flux or Argo CD starts.

Charts are downloaded and rendered before the cluster exists. A step gets the same isolation as the controller's
objects. No script or hook of the repository runs unless the settings list it as a command.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from clusterspec._throwaway import installing, outside, secret_stores, yaml_files
from clusterspec._throwaway.changes import Change
from clusterspec._throwaway.deployment import LEFT_OUT_ANNOTATION, Deployment, name_release
from clusterspec._throwaway.installing import Installer
from clusterspec._throwaway.plan import Plan
from clusterspec._throwaway.workspace import Workspace
from clusterspec.inventory._throwaway import Throwaway, ThrowawayStep
from clusterspec.inventory.problem import UserError
from clusterspec.repository.reading.paths import NOT_APPLIED_PATH, folder_of, is_within, join_path
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _charts
from clusterspec.repository.rules._bootstrap import crds
from clusterspec.repository.rules._bootstrap.first_steps import FirstStep, is_for_controller, list_first_steps
from clusterspec.repository.rules._bootstrap.steps import CRD, OPERATOR, Target
from clusterspec.repository.values import FileLocation, RenderedObject, get

_CHART_TIMEOUT = "5m"
_MANIFEST_URL = re.compile(r"https://[\w./@+-]+\.ya?ml\b")


@dataclass(frozen=True, slots=True)
class Action:
    """A prepared step: manifests to apply, or a command with the CRDs that it is known to install."""

    name: str
    installer: Installer
    manifests: Sequence[dict[str, Any]] = ()
    command: Sequence[str] = ()

    def run(self) -> None:
        """Change the cluster. Raises UserError."""
        try:
            if self.command:
                self.installer.run_in_copy(self.command)
            else:
                self.installer.apply(self.manifests)
        except UserError as error:
            raise UserError(
                f"throwaway.steps: {self.name} failed: {error.says}", "correct the step, or remove it"
            ) from None


def prepare_steps(
    workspace: Workspace, plan: Plan, settings: Throwaway, checkout: Path
) -> tuple[Plan, list[Action]]:
    """Return the plan with the ways in which the steps differ from the real ones, and the steps. Raises UserError."""
    preparer = _Preparer(Installer(workspace, plan, settings.environment), plan, settings, checkout)
    actions = preparer.prepare()
    if flux := installing.find_flux_settings(plan, settings.install):
        preparer.changes += (Change("Flux", what) for what in flux.differences)
    return replace(plan, changes=tuple(sorted({*plan.changes, *preparer.changes}))), actions


def draft_steps(original: Deployment) -> tuple[ThrowawayStep, ...]:
    """Return an entry for each file or folder that declares steps for this cluster."""
    repository, installation = original.repository, installing.find_installation(original)
    roots = [{*cluster.name.split("/")} for cluster in repository.clusters if not cluster.guessed]
    other_clusters = {part for root in roots for part in root} - {*original.root.split("/")}
    entries = (
        ThrowawayStep(**{step.kind: step.place.file})  # pyright: ignore[reportArgumentType]
        for step in list_first_steps(repository)
        if not NOT_APPLIED_PATH.search(step.place.file)
        and other_clusters.isdisjoint(step.place.file.split("/"))
        and not any(is_within(step.place.file, entry) for entry in installation)
        and (step.kind == "manifests" or not _explain_omission(step))
    )
    urls = (ThrowawayStep(manifests=url) for _, _, url in _list_scripted_crds(original) if url)
    return tuple(dict.fromkeys((*urls, *entries)))


def _list_scripted_crds(original: Deployment) -> Iterator[tuple[str, FileLocation, str]]:
    """Yield each API group that only a script or guide installs, with the place, and its URL if that is literal."""
    repository = original.repository
    groups = {obj.group for obj in original.objects if crds.needs_crd(obj.group)}
    groups -= {obj.get("spec", "group") for obj in original.objects if obj.kind == CRD}
    groups -= {group for step in list_first_steps(repository) for group in _list_groups(step, groups)}
    for group in sorted(groups):
        is_in_chart = any(crds.installs_group(release, group) for release in original.releases)
        if not is_in_chart and (place := crds.find_installation(repository, group)):
            lines = (repository.files.read_lossy(place.file) or "").split("\n")[place.line - 1 : place.line]
            yield group, place, next(iter(_MANIFEST_URL.findall("".join(lines))), "")


def draft_lines(original: Deployment) -> tuple[list[str], list[str]]:
    """Return the TOML lines for `install` and `steps`, and what the user has to do about them."""
    lines, notes = list[str](), list[str]()
    if installation := installing.find_installation(original):
        lines.append(f"install = [{_quote(installation[0])}]")
    elif not (original.cluster or installing.find_argo_chart(original)):
        lines.append('# install = ["https://…/install.yaml"]  # required: the manifests that install Argo CD')
        notes.append("set throwaway.install to the manifests that install Argo CD")
    if entries := draft_steps(original):
        lines += [
            "# These come before the controller. A script runs only if you add { command = [...] }.",
            "steps = [",
        ]
        lines += (f"    {{ {entry.kind} = {_quote(entry.source)} }}," for entry in entries)
        lines.append("]")
    notes += (
        f"{step.place}: the chart of {step.name or 'a release'} is a template; name it in throwaway.steps"
        for entry in entries
        for step in _expand(original, entry)
        if not (step.source or _explain_omission(step))
    )
    notes += (
        f"{place} installs the CRDs of {group}, but the run executes no script; add them to throwaway.steps"
        for group, place, url in _list_scripted_crds(original)
        if not url
    )
    return lines, notes


def _quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def _list_entries(original: Deployment, settings: Throwaway) -> Sequence[ThrowawayStep]:
    return draft_steps(original) if settings.steps is None else settings.steps


def _expand(original: Deployment, entry: ThrowawayStep) -> list[FirstStep]:
    """Return the releases of a helmfile or Terraform file, or else the entry as one step. Raises UserError."""
    if entry.kind == "command":
        return []
    files, path = original.repository.files, join_path("", entry.source)
    if entry.kind != "manifests" and path in files and not path.endswith(".tgz"):
        steps = [
            replace(step, kind=entry.kind)
            for step in list_first_steps(original.repository)
            if step.place.file == path and step.kind != "manifests" and entry.name in (None, step.name)
        ]
        if not steps:
            raise UserError(
                f"throwaway.steps: {path} declares no release {entry.name or ''}".strip(),
                "name a helmfile, a Terraform file with a helm_release, or a chart",
            )
        return steps
    step = FirstStep(
        entry.kind,
        FileLocation(entry.source),
        entry.source,
        namespace=entry.namespace or "",
        repository=entry.repository or "",
        version=entry.version or "",
        values=entry.values,
    )
    for file in (file for file in entry.values if join_path("", file) not in files):
        raise UserError(f"throwaway.steps: the repository has no {file}", "correct the path")
    return [replace(step, name=entry.name or step.chart)]


def _explain_omission(step: FirstStep) -> str:
    """Return why the run does not install a release of a file, or ""."""
    if step.chart in installing.CONTROLLER_CHARTS:
        return "the run installs the controller and its root objects itself"
    if step.chart == "coredns":
        return "the cluster has its own DNS server"
    if need := outside.classify_name("unavailable", step.chart):
        return f"it needs {need}"
    return (what := outside.classify_name("outside", step.chart)) and f"it {what}"


def _list_groups(step: FirstStep, groups: Iterable[str]) -> set[str]:
    return _charts.infer_api_groups(step.chart, groups)


def restrict_assumptions(repository: Repository, original: Deployment, settings: Throwaway) -> Repository:
    """Return `repository` for a simulation in which only the objects of the run's steps exist from the start."""
    entries, source = _list_entries(original, settings), original.repository
    groups = {obj.group for obj in source.manifests}
    provided: list[str] = []
    objects: list[RenderedObject] = []
    for step in (step for entry in entries for step in _expand(original, entry)):
        path = join_path("", step.source)
        if step.kind == "manifests":
            objects += (
                obj for obj in source.manifests if path in (obj.renderer, obj.file, folder_of(obj.file))
            )
            provided += (
                f"{CRD} *.{group}"
                for group in groups
                if "://" in step.source and crds.is_named_after(path, group)
            )
        elif not _explain_omission(step):
            provided += (f"{CRD} *.{group}" for group in _list_groups(step, groups))
            if step.kind == "chart":
                provided += (str(Target(OPERATOR, "", group)) for group in _list_groups(step, groups))
                provided.append(f"Namespace {step.namespace}")
            for release in (*source.releases, *source.unused_releases):
                if release.local and release.local.folder == path:
                    objects += (
                        obj for obj in release.rendered or () if step.kind == "chart" or obj.kind == CRD
                    )
    provided += (name for obj in objects for name in (str(obj), f"Namespace {obj.namespace}"))
    return replace(
        repository,
        provided=(*repository.provided, *sorted({*provided})),
        trusts_mentions=any(entry.command for entry in entries),
    )


class _Preparer:
    """Turns the steps into actions. Its methods raise UserError."""

    def __init__(self, installer: Installer, plan: Plan, settings: Throwaway, checkout: Path) -> None:
        self._installer, self._plan, self._settings, self._checkout = installer, plan, settings, checkout
        self.changes: list[Change] = []
        self._deployed = {name_release(release) for release in plan.deployment.releases}
        self._used_groups = {obj.group for obj in plan.deployment.objects}
        self._definitions: list[Any] = []

    def prepare(self) -> list[Action]:
        """Return the actions of all steps."""
        original = self._plan.original
        steps = [
            step
            for entry in _list_entries(original, self._settings)
            for step in ([entry] if entry.command else _expand(original, entry))
        ]
        actions: dict[int, Action | None] = {}
        for index, step in enumerate(steps):
            if isinstance(step, ThrowawayStep):
                actions[index] = self._prepare_command(step.command or ())
            elif step.kind != "chart":
                actions[index] = (
                    self._prepare_manifests(step) if step.kind == "manifests" else self._prepare_chart(step)
                )
        # A chart may be needed only for the objects of a later one.
        for index, step in reversed([*enumerate(steps)]):
            if isinstance(step, FirstStep) and step.kind == "chart":
                actions[index] = self._prepare_chart(step)
        ordered = [action for _, action in sorted(actions.items()) if action]
        has_command = any(isinstance(step, ThrowawayStep) for step in steps)
        return [*self._postpone_custom_resources(ordered, has_command=has_command)]

    def _record(self, subject: str, what: str) -> None:
        self.changes.append(Change(subject, what))

    def _prepare_command(self, command: Sequence[str]) -> Action:
        """A script of the checkout runs from the copy, so that it does not find production's keys beside it."""
        words, checkout = [*command], self._checkout.resolve()
        for index, word in enumerate(command):
            if Path(word).is_absolute() and (path := Path(word).resolve()).is_relative_to(checkout):
                copied = self._plan.copy.root / path.relative_to(checkout)
                if not copied.exists():
                    raise UserError(
                        f"throwaway.steps: the copy of the repository has no {word}",
                        "correct the path; files that Git ignores are not copied",
                    )
                copied.chmod(path.stat().st_mode)
                words[index] = str(copied)
        return Action(f"command {Path(command[0]).name}", self._installer, command=words)

    def _prepare_manifests(self, step: FirstStep) -> Action:
        kept: list[dict[str, Any]] = []
        for manifest in self._installer.render("throwaway.steps", step.source):
            if why := self._explain_exclusion(manifest):
                self._record(
                    _name(manifest),
                    f"not applied from {step.source}: {why}",
                )
            else:
                yaml_files.ensure_mapping(manifest, "metadata").setdefault(
                    "namespace", step.namespace or "default"
                )
                kept.append(manifest)
        self._learn(kept)
        return Action(f"manifests {step.source}", self._installer, kept)

    def _explain_exclusion(self, manifest: dict[str, Any]) -> str:
        if is_for_controller(installing.get_group(manifest)):
            return "the run applies the controller's root objects itself"
        if get(manifest, "metadata", "annotations", LEFT_OUT_ANNOTATION) or outside.explain_writer(manifest):
            return "it reaches the outside"
        return (
            "it needs a service outside the cluster" if secret_stores.describe_replacement(manifest) else ""
        )

    def _learn(self, manifests: Sequence[Any]) -> None:
        self._definitions += (manifest for manifest in manifests if manifest.get("kind") == CRD)
        self._used_groups.update(map(installing.get_group, manifests))

    def _explain_absence(self, step: FirstStep) -> str:
        """Return why a release is not installed, or "". The copy decides for a release that the controller has too."""
        twin = step.twin and name_release(step.twin)
        if step.place.file == step.source or (
            twin in self._deployed and step.source and step.chart not in installing.CONTROLLER_CHARTS
        ):
            return ""  # the user has named this chart, or the copy deploys it
        if why := _explain_omission(step):
            return why
        if twin and step.kind == "chart":
            if any(fnmatchcase(twin, pattern) for pattern in self._settings.skip):
                return "throwaway.skip lists it"
            if self._used_groups.isdisjoint(_list_groups(step, self._used_groups)):
                return "nothing that is deployed needs it"
        return "" if step.source else "its chart is a template"

    def _prepare_chart(self, step: FirstStep) -> Action | None:
        subject = f"Release {step.name}"
        if why := self._explain_absence(step):
            self._record(subject, f"not installed before the controller: {why}")
            return None
        if step.has_hooks:
            self._record(subject, f"its hooks are not run ({step.place})")
        if None in step.values and not step.twin:
            self._record(subject, f"installed without its templated values ({step.place})")
        arguments, manifests = self._installer.render_chart(step, self._definitions)
        definitions = [manifest for manifest in manifests if manifest.get("kind") == CRD]
        if step.kind == "chart":
            if why := next(filter(None, map(self._explain_exclusion, manifests)), ""):
                self._record(
                    subject,
                    f"only its CRDs are installed before the controller: for one of its objects, {why}",
                )
            else:
                self._learn(manifests)
                options = [
                    "--create-namespace",
                    f"--timeout={_CHART_TIMEOUT}",
                    *(["--wait"] if step.waits else []),
                ]
                return Action(
                    f"chart {step.name}",
                    self._installer,
                    definitions,
                    command=[installing.find_helm(), "upgrade", "--install", *arguments, *options],
                )
        self._learn(definitions)
        return Action(f"CRDs of {step.name}", self._installer, definitions)

    def _postpone_custom_resources(self, actions: list[Action], *, has_command: bool) -> Iterator[Action]:
        """Apply a custom resource as soon as a step has installed its CRD, and omit it if no step can have that."""
        served, waiting = set[tuple[str, str]](), list[dict[str, Any]]()

        def is_served(manifest: dict[str, Any]) -> bool:
            return (
                installing.is_built_in(manifest)
                or (installing.get_group(manifest), manifest.get("kind")) in served
            )

        for action in actions:
            definitions = (item for item in action.manifests if item.get("kind") == CRD)
            served |= {
                (get(item, "spec", "group"), get(item, "spec", "names", "kind")) for item in definitions
            }
            earlier, waiting = (
                waiting,
                [item for item in (*waiting, *action.manifests) if not is_served(item)],
            )
            yield replace(action, manifests=[*filter(is_served, action.manifests)])
            if ready := [*filter(is_served, earlier)]:
                yield Action(f"custom resources after {action.name}", self._installer, ready)
        if waiting and has_command:
            yield Action("remaining custom resources", self._installer, waiting)
        for manifest in () if has_command else waiting:
            self._record(_name(manifest), "not applied before the controller: no step installs its CRD")


def _name(manifest: dict[str, Any]) -> str:
    return f"{manifest.get('kind')} {get(manifest, 'metadata', 'name')}"
