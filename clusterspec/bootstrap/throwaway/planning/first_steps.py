"""Prepare and run `throwaway.steps`: what a real bootstrap installs before Flux or Argo CD starts.

Charts are downloaded and rendered before the cluster exists. A step gets the same isolation as the controller's
objects. No script or hook of the repository runs unless the settings list it as a command.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.repository.simulation.first_steps import FirstStep, is_for_controller
from clusterspec.bootstrap.repository.simulation.steps import CRD, Target
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.cluster import installing
from clusterspec.bootstrap.throwaway.cluster.installing import Installer
from clusterspec.bootstrap.throwaway.planning.deployment import LEFT_OUT_ANNOTATION, name_release
from clusterspec.bootstrap.throwaway.planning.plan import Plan
from clusterspec.bootstrap.throwaway.planning.step_sources import (
    CONTROLLER_CHARTS,
    DEFAULT_ARGO_CHART,
    advise_crd_step,
    expand_entry,
    explain_omission,
    find_argo_chart,
    find_installation,
    find_installer,
    is_manifest_url,
    list_entries,
    list_groups,
)
from clusterspec.bootstrap.throwaway.planning.viability import KIND_STORAGE_CLASS, Obstacle
from clusterspec.bootstrap.throwaway.rewrite import outside, secret_stores, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.changes import Change
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.core.text import join_with_and
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway, ThrowawayStep

_CHART_TIMEOUT = "5m"


@dataclass(frozen=True, slots=True)
class Action:
    """A prepared step: manifests to apply, or a command with the objects that it is known to create."""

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
    has_own = plan.deployment.cluster or settings.install is not None or find_installation(plan.deployment)
    if not has_own and find_argo_chart(plan.original) is DEFAULT_ARGO_CHART:
        preparer.changes.append(Change("Argo CD", "the latest chart, because no manifest installs it"))
    selection = replace(plan.selection, obstacles=(*preparer.obstacles, *plan.selection.obstacles))
    changes = tuple(sorted({*plan.changes, *preparer.changes}))
    return replace(plan, changes=changes, selection=selection), actions


def prepare_crds(workspace: Workspace, plan: Plan, settings: Throwaway, group: str) -> Action:
    """Return the step that installs the CRDs of an API group from a release of the repository. Raises UserError."""
    (step,) = expand_entry(plan.original, ThrowawayStep(crds=find_installer(plan.original, group)))
    installer = Installer(workspace, plan, settings.environment)
    _, manifests = installer.render_chart(step, ())
    return Action(f"CRDs of {step.name}", installer, [item for item in manifests if item.get("kind") == CRD])


class _Preparer:
    """Turns the steps into actions. Its methods raise UserError."""

    def __init__(self, installer: Installer, plan: Plan, settings: Throwaway, checkout: Path) -> None:
        self._installer, self._plan, self._settings, self._checkout = installer, plan, settings, checkout
        self.changes: list[Change] = []
        self.obstacles: list[Obstacle] = []
        self._deployed = {name_release(release) for release in plan.deployment.releases}
        self._used_groups = {obj.group for obj in plan.deployment.objects}
        self._definitions: list[Any] = []

    def prepare(self) -> list[Action]:
        """Return the actions of all steps."""
        original = self._plan.original
        steps = [
            step
            for entry in list_entries(original, self._settings)
            for step in ([entry] if entry.command else expand_entry(original, entry))
        ]
        actions: dict[int, Action | None] = {}
        for index, step in enumerate(steps):
            if isinstance(step, ThrowawayStep):
                actions[index] = self._prepare_command(step.command or ())
            elif step.kind == "manifests" or is_manifest_url(step.source):
                actions[index] = self._prepare_manifests(step)
            elif step.kind == "crds":
                actions[index] = self._prepare_chart(step)
        # A chart may be needed only for the objects of a later one.
        for index, step in reversed([*enumerate(steps)]):
            if isinstance(step, FirstStep) and index not in actions:
                actions[index] = self._prepare_chart(step)
        if removed := sorted(self._installer.removed):
            self._record("Steps before the controller", f"installed without their {join_with_and(removed)}")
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
            if step.kind == "crds" and manifest.get("kind") != CRD:
                continue
            if why := self._explain_exclusion(manifest):
                self._record(_name(manifest), f"not applied from {step.source}: {why}")
            else:
                self._installer.adapt(manifest)
                yaml_files.ensure_mapping(manifest, "metadata").setdefault(
                    "namespace", step.namespace or "default"
                )
                kept.append(manifest)
        self._learn(kept)
        name = "CRDs of" if step.kind == "crds" else "manifests"
        return Action(f"{name} {step.source}", self._installer, kept)

    def _explain_exclusion(self, manifest: dict[str, Any]) -> str:
        if is_for_controller(installing.get_group(manifest)):
            return "the run applies the controller's root objects itself"
        if get(manifest, "metadata", "annotations", LEFT_OUT_ANNOTATION) or outside.explain_writer(manifest):
            return "it reaches the outside"
        is_class = manifest.get("kind") == "StorageClass"
        if is_class and get(manifest, "metadata", "name") in {
            KIND_STORAGE_CLASS,
            *self._plan.storage_classes,
        }:
            return "the run creates a substitute"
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
            twin in self._deployed and step.source and step.chart not in CONTROLLER_CHARTS
        ):
            return ""  # the user has named this chart, or the copy deploys it
        if why := explain_omission(step):
            return why
        if twin and step.kind == "chart":
            if any(fnmatchcase(twin, pattern) for pattern in self._settings.skip):
                return "throwaway.skip lists it"
            if self._used_groups.isdisjoint(list_groups(step, self._used_groups)):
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
                # A step of kind "crds" has applied some of the chart's CRDs, which Helm would refuse to adopt.
                adopts = not {*map(_name, definitions)}.isdisjoint(map(_name, self._definitions))
                self._learn(manifests)
                options = [
                    *(["--take-ownership"] if adopts else []),
                    "--create-namespace",
                    f"--timeout={_CHART_TIMEOUT}",
                    *(["--wait"] if step.waits else []),
                ]
                return Action(
                    f"chart {step.name}",
                    self._installer,
                    manifests,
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
            unserved = [item for item in action.manifests if not is_served(item)]
            if action.command:
                # Helm installs a release whole or not at all.
                self.obstacles += () if has_command else self._list_missing_crds(action, unserved)
                unserved = []
            earlier, waiting = waiting, [*(item for item in waiting if not is_served(item)), *unserved]
            yield replace(action, manifests=[*filter(is_served, action.manifests)])
            if ready := [*filter(is_served, earlier)]:
                yield Action(f"custom resources after {action.name}", self._installer, ready)
        if waiting and has_command:
            yield Action("remaining custom resources", self._installer, waiting)
        for manifest in () if has_command else waiting:
            self._record(_name(manifest), "not applied before the controller: no step installs its CRD")

    def _list_missing_crds(self, action: Action, manifests: list[dict[str, Any]]) -> Iterator[Obstacle]:
        for group, manifest in {installing.get_group(item): item for item in manifests}.items():
            step = advise_crd_step(self._plan.original, group)
            yield Obstacle(
                f"the {action.name} in throwaway.steps has {_name(manifest)}, "
                f"but no earlier step installs {Target(CRD, '', group)}",
                f"install them earlier in your bootstrap{step and f', and {step}'}",
                late_crds=step and group,
            )


def _name(manifest: dict[str, Any]) -> str:
    return f"{manifest.get('kind')} {get(manifest, 'metadata', 'name')}"
