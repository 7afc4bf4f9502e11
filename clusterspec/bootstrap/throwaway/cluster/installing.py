"""Render and apply the manifests that install Flux or Argo CD, and the charts that come before them."""

import json
import shutil
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.repository.reading import programs
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES, to_builtin_types
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, join_path
from clusterspec.bootstrap.repository.simulation import crds
from clusterspec.bootstrap.repository.simulation.argo import find_own_cluster_names
from clusterspec.bootstrap.repository.simulation.first_steps import FirstStep
from clusterspec.bootstrap.repository.simulation.steps import CRD
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.planning.deployment import name_release
from clusterspec.bootstrap.throwaway.planning.flux_settings import FluxSettings, read_flux_settings
from clusterspec.bootstrap.throwaway.planning.plan import Plan
from clusterspec.bootstrap.throwaway.planning.step_sources import find_argo_chart, find_installation
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.adapting import Adapter
from clusterspec.bootstrap.throwaway.rewrite.trimming import Trimmer
from clusterspec.bootstrap.throwaway.workspace import Journal, Workspace
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.target.inventory.problem import UserError

_TIMEOUT_SECONDS = 600.0
_FLUX_RELEASES = "https://github.com/fluxcd/flux2/releases"
_FIRST_KINDS = (CRD, "Namespace")


def find_flux_settings(plan: Plan, entries: Sequence[str] | None) -> FluxSettings | None:
    """Return the settings for Flux' stock manifests. Manifests in the repository already have theirs."""
    own = (
        find_installation(plan.deployment)
        if entries is None
        else [entry for entry in entries if "://" not in entry]
    )
    is_stock = plan.deployment.cluster and not own and (entries is None or entries)
    return read_flux_settings(plan.original) if is_stock else None


def get_group(manifest: dict[str, Any]) -> str:
    """Return the API group of a manifest."""
    return str(manifest.get("apiVersion")).rpartition("/")[0]


def is_built_in(manifest: dict[str, Any]) -> bool:
    """Return whether a new cluster serves the kind of a manifest."""
    return get_group(manifest) in (*crds.BUILTIN, *crds.KUBERNETES_GROUPS)


def find_helm() -> str:
    """Return the path of Helm. Raises UserError."""
    return _find_renderer("helm")[0]


def _find_renderer(program: str) -> tuple[str, ...]:
    try:
        return programs.render_command(program)
    except programs.Missing as error:
        raise UserError(str(error), "") from None


class Installer:
    """Renders parts of the copy, and applies them. `removed` has what `adapt` took out. Methods raise UserError."""

    def __init__(self, workspace: Workspace, plan: Plan, variables: Sequence[str] = ()) -> None:
        """`variables` names the further environment variables that commands get."""
        self._workspace, self._plan = workspace, plan
        self._environment = workspace.build_environment(Journal((), variables))
        self.removed: set[str] = set()

    def _run(self, *argv: str) -> str:
        return self._workspace.run(argv, self._environment, _TIMEOUT_SECONDS)

    def _make_folder(self) -> Path:
        return Path(tempfile.mkdtemp(prefix="install-", dir=self._workspace.folder))

    def run_in_copy(self, command: Sequence[str]) -> None:
        """Run a command at the top of the copy, with the private kubeconfig and home."""
        wrapper = ("sh", "-c", 'cd "$0" && exec "$@"', str(self._plan.copy.root))
        try:
            self._run(*wrapper, *command)
        except UserError as error:
            raise UserError(f"it {error.says.partition('` ')[2]}", "") from None

    def apply(self, manifests: Sequence[dict[str, Any]]) -> None:
        """Apply manifests, after creating the namespaces that they lack."""
        defined = {get(item, "metadata", "name") for item in manifests if item.get("kind") == "Namespace"}
        used = {
            get(item, "metadata", "namespace") for item in manifests if item.get("kind") not in _FIRST_KINDS
        }
        missing = sorted(filter(None, used - defined - {"default"}))
        apply_manifests(self._workspace, [*map(_build_namespace, missing), *manifests])

    def render_controller(self, entries: Sequence[str] | None) -> list[dict[str, Any]]:
        """Return the manifests of `throwaway.install`, or else of the default installation."""
        plan, settings = self._plan, find_flux_settings(self._plan, entries)
        if entries is None:
            entries = find_installation(plan.deployment) or None
        manifests = [
            manifest for entry in entries or () for manifest in self.render("throwaway.install", entry)
        ]
        if settings:
            manifests = self._patch_flux(manifests or self._export_flux(settings), settings)
        elif entries is None:
            chart = replace(find_argo_chart(plan.original), namespace=plan.namespace)
            manifests = self.render_chart(chart, ())[1]
        # The root Application may already use the name of its cluster.
        secrets = filter(None, find_own_cluster_names(plan.deployment.repository).values())
        present = {(item.get("kind"), get(item, "metadata", "name")) for item in manifests}
        manifests += (to_builtin_types(obj.body) for obj in secrets if (obj.kind, obj.name) not in present)
        for manifest in manifests:
            yaml_files.ensure_mapping(manifest, "metadata").setdefault("namespace", plan.namespace)
        # The controller applies its own custom resources later, in the order that the repository gives.
        return [_build_namespace(plan.namespace), *filter(is_built_in, manifests)]

    def _export_flux(self, settings: FluxSettings) -> list[dict[str, Any]]:
        """The CLI exports only versions close to its own, so a pinned version comes from Flux' releases."""
        if shutil.which("flux") and not settings.version:
            options = (f"--namespace={self._plan.namespace}", f"--components={','.join(settings.components)}")
            manifests = _parse(self._run("flux", "install", "--export", *options))
        else:
            release = f"download/{settings.version}" if settings.version else "latest/download"
            try:
                manifests = self._build(
                    {
                        "namespace": self._plan.namespace,
                        "resources": [f"{_FLUX_RELEASES}/{release}/install.yaml"],
                    }
                )
            except UserError as error:
                raise UserError(
                    f"the manifests of Flux {settings.version or '(latest)'} cannot be downloaded: {error.says}",
                    "set throwaway.install to a copy of Flux' install.yaml",
                ) from None
        return [
            manifest
            for manifest in manifests
            if (
                manifest.get("kind") != "Deployment"
                or get(manifest, "metadata", "name") in settings.components
            )
            and (manifest.get("kind") != "NetworkPolicy" or settings.has_network_policy)
        ]

    def _patch_flux(self, manifests: list[dict[str, Any]], settings: FluxSettings) -> list[dict[str, Any]]:
        # Without a target, Kustomize fails for a patch of the root objects or of a component that does not run.
        present = {(item.get("kind"), get(item, "metadata", "name")) for item in manifests}
        patches = [
            patch
            for patch in settings.patches
            if patch.get("target")
            or any(
                (item.get("kind"), get(item, "metadata", "name")) in present
                for item in yaml_files.iter_manifests(yaml_files.parse_if_valid(str(patch.get("patch"))))
            )
        ]
        if not patches:
            return manifests
        file = self._make_folder() / "flux.yaml"
        file.write_text(yaml_files.format_documents(manifests), encoding="utf-8")
        return self._build({"resources": [str(file)], "patches": patches})

    def render(self, key: str, entry: str) -> list[dict[str, Any]]:
        """Return the manifests of a file, folder, chart or URL that the setting `key` names."""
        plan, name = self._plan, join_path("", entry)
        if "://" in entry:
            return self._build({"resources": [entry]})
        if name not in plan.copy.names and name not in plan.deployment.repository.files.folders:
            raise UserError(f"{key}: the repository has no {entry}", "correct the path")
        path = plan.copy.root / name
        if (path / "Chart.yaml").is_file():
            self._run(find_helm(), "dependency", "update", str(path))
            options = ("--include-crds", "--skip-tests", f"--namespace={plan.namespace}")
            return _parse(self._run(find_helm(), "template", "argocd", str(path), *options))
        if any((path / file).is_file() for file in KUSTOMIZATION_FILE_NAMES):
            return self._build_folder(path)
        files = (file for file in plan.copy.names if name in {file, folder_of(file)})
        return self._build(
            {
                "resources": [
                    str(plan.copy.root / file)
                    for file in files
                    if file_name_of(file).endswith((".yaml", ".yml", ".json"))
                ]
            }
        )

    def _build(self, kustomization: dict[str, Any]) -> list[dict[str, Any]]:
        folder = self._make_folder()
        (folder / KUSTOMIZATION_FILE_NAMES[0]).write_text(json.dumps(kustomization), encoding="utf-8")
        return self._build_folder(folder)

    def _build_folder(self, path: Path) -> list[dict[str, Any]]:
        options = ["--load-restrictor=LoadRestrictionsNone"]
        if any("helmCharts" in file.read_text(errors="replace") for file in path.glob("[kK]ustomization*")):
            options += ["--enable-helm", f"--helm-command={find_helm()}"]
        return _parse(self._run(*_find_renderer("kustomize"), *options, str(path)))

    def render_chart(
        self, step: FirstStep, definitions: Sequence[Any]
    ) -> tuple[list[str], list[dict[str, Any]]]:
        """Download a chart. Return Helm's arguments for the release, and its manifests in a cluster with these CRDs."""
        folder, helm = self._make_folder(), find_helm()
        try:
            if "://" in step.source or step.repository:
                options = [
                    f"--{key}={value}"
                    for key, value in (("repo", step.repository), ("version", step.version))
                    if value
                ]
                self._run(helm, "pull", *options, f"--destination={folder}", "--", step.source)
                chart = next(folder.glob("*.tgz"))
            elif (chart := self._plan.copy.root / join_path("", step.source)).is_dir():
                self._run(helm, "dependency", "update", str(chart))
            arguments = [step.name, str(chart), f"--namespace={step.namespace or 'default'}"]
            for number, values in enumerate(self._list_values(step)):
                (folder / f"{number}.yaml").write_text(
                    yaml_files.format_documents([values]), encoding="utf-8"
                )
                arguments.append(f"--values={folder}/{number}.yaml")
            versions = (
                f"--api-versions={api},{api}/{get(definition, 'spec', 'names', 'kind')}"
                for definition in definitions
                for version in filter_mappings(get(definition, "spec", "versions"))
                for api in [f"{get(definition, 'spec', 'group')}/{version.get('name')}"]
            )
            return arguments, _parse(
                self._run(helm, "template", *arguments, "--include-crds", "--skip-tests", *versions)
            )
        except UserError as error:
            raise UserError(
                f"the chart {step.source} ({step.place.file}) cannot be prepared: {error.says}",
                "correct it, or remove its step from throwaway.steps",
            ) from None

    def _list_values(self, step: FirstStep) -> list[Any]:
        """Return the layers of a release's values, without outside addresses. The twin's stand for a template."""
        plan, layers = self._plan, list[Any]()
        for layer in step.values:
            if isinstance(layer, str):
                layers += plan.copy.load(join_path("", layer))
            elif layer is not None:
                layers.append(to_builtin_types(layer))
            elif twin := step.twin:
                rewritten = (
                    release
                    for release in plan.deployment.releases
                    if name_release(release) == name_release(twin)
                )
                layers.append(to_builtin_types(next(rewritten, twin).values))
        trimmer = Trimmer(plan.original.list_hosts(), {obj.namespace for obj in plan.original.objects} - {""})
        for layer in layers:
            trimmer.trim(layer)
            self.adapt(layer)
        return layers

    def adapt(self, body: Any) -> None:
        """Fit a manifest or Helm values to the node, like the objects of the controller."""
        adapter = Adapter((), self._plan.storage_classes)
        adapter.labels.update(self._plan.node_labels)
        self.removed.update(adapter.adapt(body))


def _parse(text: str) -> list[dict[str, Any]]:
    return [*yaml_files.iter_manifests(yaml_files.parse(text))]


def _build_namespace(name: str) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}


def apply_manifests(workspace: Workspace, manifests: Iterable[dict[str, Any]]) -> None:
    """Apply manifests, namespaces first, and wait until their CRDs are served. Raises UserError."""

    def run_kubectl(arguments: str, batch: list[dict[str, Any]]) -> None:
        if batch:
            command = ["kubectl", *arguments.split(), "--filename=-"]
            text = yaml_files.format_documents(batch)
            workspace.run(command, workspace.build_environment(), _TIMEOUT_SECONDS, text)

    all_manifests = list(manifests)
    prerequisites = [manifest for manifest in all_manifests if manifest.get("kind") in _FIRST_KINDS]
    definitions = [manifest for manifest in prerequisites if manifest["kind"] == CRD]
    groups = {get(definition, "spec", "group") for definition in definitions}
    rest = [manifest for manifest in all_manifests if manifest.get("kind") not in _FIRST_KINDS]
    apply = "apply --server-side --force-conflicts"
    run_kubectl(
        apply, [*prerequisites, *(manifest for manifest in rest if get_group(manifest) not in groups)]
    )
    names = [
        {"apiVersion": crd["apiVersion"], "kind": CRD, "metadata": {"name": crd["metadata"]["name"]}}
        for crd in definitions
    ]
    run_kubectl(f"wait --for=condition=Established --timeout={_TIMEOUT_SECONDS:g}s", names)
    run_kubectl(apply, [manifest for manifest in rest if get_group(manifest) in groups])
