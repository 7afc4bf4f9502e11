"""Edit rendered objects by changing the source files that define them."""

import posixpath
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from copy import deepcopy
from functools import partial
from typing import Any

from clusterspec.bootstrap.repository.reading import charts
from clusterspec.bootstrap.repository.reading.argo import Source
from clusterspec.bootstrap.repository.reading.argo_generators import GeneratorExpander
from clusterspec.bootstrap.repository.reading.argo_templates import fill_template
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES, to_builtin_types
from clusterspec.bootstrap.repository.reading.paths import is_within, join_path
from clusterspec.bootstrap.repository.values import Document, RenderedObject, get
from clusterspec.bootstrap.throwaway.planning.deployment import LEFT_OUT_ANNOTATION, Deployment
from clusterspec.bootstrap.throwaway.rewrite import kustomize_patches, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import filter_mappings, walk_values
from clusterspec.target.inventory.problem import UserError

Edit = Callable[[dict[str, Any]], object]
"""Changes a manifest in place. An emptied manifest is removed from its file."""
_CHART_SIDE_FILES = ("Chart.lock", "requirements.lock")


def identify_document(file: str, body: Any) -> tuple[str, ...]:
    """Return (file, kind, namespace, name), which identifies a document even after its line has moved."""
    fields = (get(body, "kind"), get(body, "metadata", "namespace"), get(body, "metadata", "name"))
    return (file, *(str(field or "") for field in fields))


class Editor:
    """Collects edits to the objects of one render of the copy, and writes them to the files."""

    def __init__(self, copy: Copy, deployment: Deployment) -> None:
        self._copy, self._deployment = copy, deployment
        self._document_edits = defaultdict[tuple[str, ...], list[Edit]](list)
        self._template_edits = defaultdict[str, defaultdict[str, list[Edit]]](lambda: defaultdict(list))
        self._removed_fields: set[kustomize_patches.Field] = set()  # patches must stop referring to them
        self._new_manifests = defaultdict[str, dict[str, Any]](dict)  # by file and name
        self._removed_files: set[str] = set()
        self._late_patches = defaultdict[str, list[dict[str, Any]]](list)  # by kustomization file

    def edit_document(self, document: Document, edit: Edit) -> None:
        """Change a document, and so every object that is rendered from it."""
        self._document_edits[identify_document(document.file, document.body)].append(edit)

    def edit(self, obj: RenderedObject, edit: Edit) -> bool:
        """Change an object. Return False if Kustomize generates it, so that it has no manifest."""
        if obj.template:
            self._template_edits[obj.file][str(obj)].append(edit)
        elif obj.source:
            self.edit_document(obj.source, edit)
        return bool(obj.template or obj.source)

    def edit_inputs(self, obj: RenderedObject, releases: Iterable[HelmRelease], edit: Edit) -> None:
        """Change the manifest of an object, and the values files of its releases or of the chart that renders it."""
        if obj.source and obj.api_version:
            self.edit_document(obj.source, edit)
        parents = (
            release
            for release in self._deployment.releases
            if obj.template and obj in (release.rendered or ())
        )
        files = {layer.at().file for release in (*releases, *parents) for layer in release.layers}
        for document in self._deployment.repository.documents:
            if document.file in files and (
                get(document.body, "helmCharts") or not get(document.body, "kind")
            ):
                self.edit_document(document, edit)

    def edit_rendered(self, obj: RenderedObject, edit: Edit) -> None:
        """Change an object after all overlays, by a patch in the folder that renders it."""
        before, after = to_builtin_types(obj.body), to_builtin_types(obj.body)
        edit(after)
        if before == after:
            return
        if obj.template:
            self.edit(obj, edit)
            return
        is_ambiguous = any(
            (other.kind, other.name, other.renderer) == (obj.kind, obj.name, obj.renderer) and other != obj
            for other in self._deployment.objects
        )
        patch = kustomize_patches.build_patch(obj, before, after, by_namespace=is_ambiguous)
        cluster = self._deployment.cluster
        namespace, _, name = obj.renderer.partition("/")
        owner = cluster.by_key.get((namespace, name)) if cluster else None
        folder = (owner.path or "") if owner else obj.renderer
        files = [join_path(folder, name) for name in KUSTOMIZATION_FILE_NAMES]
        file = next((file for file in files if file in self._copy.names), "")
        if owner and not file:
            self.edit(owner.object, lambda manifest: _append(manifest["spec"], "patches", patch))
        elif file:
            self._late_patches[file].append(patch)

    def leave_out_generated(self, application_set: RenderedObject, name: str) -> None:
        """Keep an ApplicationSet from generating one Application, by a selector on its generators. Raises UserError."""
        files = self._deployment.repository.files
        template = application_set.get("spec", "template", "metadata", "name")
        for index, generator in enumerate(filter_mappings(application_set.get("spec", "generators"))):
            labels = defaultdict[bool, list[dict[str, str]]](list)
            for parameters in GeneratorExpander(files.folders, files).parameters([generator]):
                values = {".".join(map(str, path)): value for path, value in walk_values(parameters)}
                if not application_set.get("spec", "goTemplate"):
                    values.pop("path.path", None)  # Argo CD then has another name for it
                labels[str(fill_template(template, parameters)) == name].append(
                    {key: value for key, value in values.items() if isinstance(value, str)}
                )
            for own in labels[True]:
                keys = [key for key in own if all(other.get(key) != own[key] for other in labels[False])]
                keys.sort(key=lambda key: (key not in {"path.basename", "name"}, key.startswith("path.")))
                if not keys and labels[False]:
                    raise UserError(
                        f"Application {name} cannot be left out: no parameter of {application_set} identifies it",
                        "remove it from the generator in throwaway.patches",
                    )
                for key in keys[:1]:
                    self.edit(application_set, partial(_exclude, index=index, key=key, value=own[key]))

    def leave_out(self, obj: RenderedObject) -> bool:
        """Keep an object from being deployed. Return False if Kustomize generates it."""
        # Kustomize fails if the target of a patch is missing, but drops an annotated object after patching it.
        return self.edit(obj, dict.clear if obj.template else mark_left_out)

    def leave_out_release(self, release: HelmRelease) -> None:
        """Omit a release's object or, for a chart without one, its entry in `dependencies` or `helmCharts`."""
        obj = release.object
        outputs = self._deployment.repository.synced
        if source := next((output.source for output in outputs if output.release is release), None):
            self._remove_source(source)
        elif release.local and obj.kind == "Chart" and obj.file == release.local.document.file:
            self._remove_chart(release.local.folder)
        elif obj.api_version or obj.source is None:
            self.leave_out(obj)
        else:
            self._remove_chart_entry(release)

    def _remove_source(self, source: Source) -> None:
        """Omit a chart of an Application. Its other sources may have what others need, such as a Gateway or a PVC."""
        obj, outputs = source.object, self._deployment.repository.synced
        has_others = any(
            output.source.object is obj and output.source.name == source.name and output.source is not source
            for output in outputs
            if output.objects or output.release
        )
        if obj.kind == "ApplicationSet":
            self.leave_out_generated(obj, source.name)
            if has_others and not obj.template:
                manifest = {
                    "apiVersion": obj.api_version,
                    "kind": "Application",
                    **to_builtin_types(source.application),
                }
                manifest["metadata"] |= {"namespace": obj.namespace} if obj.namespace else {}
                _drop_source(self._new_manifests[obj.file].setdefault(source.name, manifest), source)
        elif has_others:
            self.edit(obj, partial(_drop_source, source=source))
        else:
            self.leave_out(obj)

    def _remove_chart(self, folder: str) -> None:
        """Empty a chart that no known Application deploys. A generator that cannot be read may still do so."""
        own = (name for name in self._copy.names if is_within(name, join_path(folder, "templates")))
        self._removed_files.update(own, (join_path(folder, name) for name in _CHART_SIDE_FILES))
        for document in self._deployment.repository.documents:
            if document.file == join_path(folder, charts.CHART_FILE):
                self.edit_document(document, lambda chart: chart.pop("dependencies", None))

    def _remove_chart_entry(self, release: HelmRelease) -> None:
        obj = release.object

        def remove_entry(manifest: dict[str, Any]) -> None:
            for key in {"dependencies", "helmCharts"} & manifest.keys():
                manifest[key] = [
                    entry
                    for entry in filter_mappings(manifest[key])
                    if (entry.get("name"), entry.get("releaseName", release.release_name))
                    != (release.chart, release.release_name)
                ]
            if "helmCharts" in manifest:
                kustomize_patches.add_targets(self._copy, obj.file, manifest)

        folder = posixpath.dirname(obj.file)
        for document in self._deployment.repository.documents:
            if document.file in {obj.file, posixpath.join(folder, "requirements.yaml")}:
                self.edit_document(document, remove_entry)
        vendored = posixpath.join(folder, "charts", release.chart)
        locks = [posixpath.join(folder, name) for name in _CHART_SIDE_FILES]
        self._removed_files.update(
            name for name in self._copy.names if name in locks or _is_archive_of(name, vendored)
        )

    def save(self) -> bool:
        """Write the edits. Return whether there were any."""
        has_edits = bool(self._document_edits or self._template_edits or self._late_patches)
        while self._template_edits:
            self._save_template(*self._template_edits.popitem())
        for file in {key[0] for key in self._document_edits} & {*self._copy.names}:
            self._save_file(file)
        kustomize_patches.drop_operations(self._copy, self._removed_fields)
        for file, manifests in self._new_manifests.items():
            self._copy.save(file, [*self._copy.load(file), *manifests.values()])
        for file, patches in self._late_patches.items():
            kustomize_patches.add_last_patches(self._copy, file, patches)
        for name in self._removed_files & {*self._copy.names}:
            self._copy.names.remove(name)
            (self._copy.root / name).unlink()
        return has_edits

    def _save_file(self, file: str) -> None:
        # A file with a syntax error has no documents; no controller can apply it either.
        documents = self._copy.load(file)
        unedited = deepcopy(documents)
        lists: list[Any] = [document for document in documents if isinstance(document, list)]
        for manifest in (*yaml_files.iter_manifests(documents), *lists):
            key, before = identify_document(file, manifest), deepcopy(manifest)
            for edit in self._document_edits.get(key, ()):
                edit(manifest)
            _, kind, _, name = key
            for path, _, new in yaml_files.iter_differences(before, manifest):
                if new is yaml_files.MISSING:
                    self._removed_fields.add(kustomize_patches.Field(kind, name, path))
        if documents != unedited:
            self._copy.save(file, documents)

    def _save_template(self, file: str, edits: Mapping[str, list[Edit]]) -> None:
        """Replace a Helm template by its edited output if that is the same in all releases; else omit them."""
        releases = [
            release
            for release in self._deployment.releases
            if any(obj.file == file for obj in release.rendered or ())
        ]
        outputs = [_edit_output(release, file, edits) for release in releases]
        is_template = posixpath.basename(file) != charts.CHART_FILE
        if is_template and outputs and all(output == outputs[0] for output in outputs):
            self._copy.write(file, yaml_files.format_documents(outputs[0]).replace("{{", '{{ "{{" }}'))
            return
        for release in releases:
            if any(str(obj) in edits for obj in release.rendered or ()):
                self.leave_out_release(release)


def _drop_source(application: dict[str, Any], source: Source) -> None:
    application["spec"]["sources"] = [
        entry
        for entry in filter_mappings(application["spec"].get("sources"))
        if "ref" in entry
        or any(str(entry.get(key) or "") != source.text(key) for key in ("repoURL", "chart", "path"))
    ]


def _append(parent: dict[str, Any], key: str, entry: object) -> None:
    parent[key] = [*get(parent, key, default=[]), entry]


def _exclude(application_set: dict[str, Any], index: int, key: str, value: str) -> None:
    selector = yaml_files.ensure_mapping(application_set["spec"]["generators"][index], "selector")
    _append(selector, "matchExpressions", {"key": key, "operator": "NotIn", "values": [value]})


def _is_archive_of(name: str, chart: str) -> bool:
    return bool(re.fullmatch(rf"{re.escape(chart)}-v?\d[^/]*\.tgz", name))


def _edit_output(release: HelmRelease, file: str, edits: Mapping[str, list[Edit]]) -> list[dict[str, Any]]:
    manifests: list[dict[str, Any]] = []
    for obj in (obj for obj in release.rendered or () if obj.file == file):
        manifest = to_builtin_types(obj.body)
        for edit in edits.get(str(obj), ()):
            if manifest:
                edit(manifest)
        manifests += [manifest] if manifest else []
    return manifests


def mark_left_out(manifest: dict[str, Any]) -> None:
    """Annotate a manifest so that neither Kustomize nor Argo CD applies it."""
    yaml_files.ensure_mapping(manifest, "metadata", "annotations").update(
        {
            LEFT_OUT_ANNOTATION: "true",
            "config.kubernetes.io/local-config": "true",
            "argocd.argoproj.io/hook": "Skip",
        }
    )


def merge_fields(target: dict[str, Any], fields: Mapping[str, Any]) -> None:
    """Merge tables recursively, and lists of tables by name."""
    for key, value in fields.items():
        existing = target.get(key)
        if isinstance(value, Mapping) and isinstance(existing, dict):
            merge_fields(existing, value)
        elif isinstance(existing, list) and _is_named_list(value):
            for entry in value:
                if same_name := next((old for old in existing if get(old, "name") == entry["name"]), None):
                    merge_fields(same_name, entry)
                else:
                    existing.append(to_builtin_types(entry))
        else:
            target[key] = to_builtin_types(value)


def _is_named_list(value: Any) -> bool:
    return bool(value) and isinstance(value, list) and all(get(entry, "name") for entry in value)


def remove_field(manifest: dict[str, Any], pointer: str) -> bool:
    """Remove the field at a JSON pointer (RFC 6901). Return whether it existed."""
    parent: Any = manifest
    steps = kustomize_patches.split_pointer(pointer)
    for number, step in enumerate(steps, 1):
        is_index = isinstance(parent, list) and step.isdecimal() and int(step) < len(parent)
        if not (is_index or (isinstance(parent, dict) and step in parent)):
            return False
        key: Any = int(step) if is_index else step
        parent = parent.pop(key) if number == len(steps) else parent[key]
    return True
