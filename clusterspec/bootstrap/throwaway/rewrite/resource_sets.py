"""Replace the ResourceSets that have static inputs by Kustomizations, because Flux Operator does not run.

The generated objects become files of the copy, so they are rewritten like any other manifest. Each step of a
ResourceSet becomes a Kustomization that depends on the previous one. A first, empty one waits for `dependsOn`.
"""

import contextlib
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.repository.reading import flux, resource_sets
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.reading.programs import ProgramRunner
from clusterspec.bootstrap.repository.reading.pushed_folders import FOLDER_ANNOTATION
from clusterspec.bootstrap.repository.reading.resource_sets import GROUP, KIND
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import filter_mappings

_FOLDER = "clusterspec-resource-sets"
_REPLACES = "clusterspec/replaces"
_SUFFIX = "-resourceset"
_FLUX_API = f"{flux.GROUP}/v1"


def get_replaced_name(obj: RenderedObject) -> str:
    """Return the name of the ResourceSet that a Kustomization stands for, or ""."""
    return str(obj.get("metadata", "annotations", _REPLACES, default=""))


def convert(copy: Copy, objects: Sequence[RenderedObject]) -> bool:
    """Rewrite the ResourceSets among a cluster's objects. Return whether the copy has changed."""
    # One manifest cannot point to several expansions.
    uses = Counter(obj.source for obj in objects if resource_sets.is_resource_set(obj))
    candidates = [
        obj
        for obj in objects
        if obj.source
        and uses[obj.source] == 1
        and resource_sets.is_resource_set(obj)
        and obj.get("metadata", "name") == get(obj.source.body, "metadata", "name")
        and not resource_sets.is_disabled(obj.body)
    ]
    if not candidates:
        return False
    with (
        tempfile.TemporaryDirectory(dir=copy.root.parent) as scratch,
        contextlib.closing(ProgramRunner(Path(scratch))) as runner,
    ):
        outputs = {
            obj: [*resource_sets.render_steps(obj, objects, runner, Path(scratch))] for obj in candidates
        }
    expanded = {obj: steps for obj, steps in outputs.items() if not any(step.error for step in steps)}
    converted: set[tuple[str, str]] = set()
    for obj, steps in expanded.items():
        manifests = [[*_list_manifests(obj, step.text, objects)] for step in steps]
        if _replace_manifest(copy, obj, _build_replacements(copy, obj, manifests)):
            converted.add((obj.namespace, obj.name))
            for provider in resource_sets.list_providers(obj, objects):
                _replace_manifest(copy, provider, [])
    if converted:
        copy.write(".sourceignore", f"{copy.read('.sourceignore')}\n/{_FOLDER}/\n")
        _redirect_health_checks(copy, converted)
    return bool(converted)


def _list_manifests(owner: RenderedObject, text: str, objects: Sequence[RenderedObject]) -> Iterator[Any]:
    """Yield the generated objects as Flux Operator applies them: each once, with common metadata and copied data."""
    seen: set[str] = set()
    for manifest in yaml_files.iter_manifests(yaml_files.parse_if_valid(text)):
        metadata = yaml_files.ensure_mapping(manifest, "metadata")
        key = f"{manifest.get('kind')} {metadata.get('namespace')}/{metadata.get('name')}"
        if key in seen or resource_sets.is_disabled(manifest):
            continue
        seen.add(key)
        for part, entries in owner.get("spec", "commonMetadata", default={}).items():
            yaml_files.ensure_mapping(metadata, part).update(get(entries, default={}))
        origin = f"{manifest.get('kind')} {get(metadata, 'annotations', f'{GROUP}/copyFrom')}"
        for body in (obj.body for obj in objects if str(obj) == origin):
            manifest |= {
                part: to_builtin_types(body[part]) for part in {"data", "stringData", "type"} & body.keys()
            }
        yield manifest


def _build_replacements(copy: Copy, obj: RenderedObject, steps: list[list[Any]]) -> list[dict[str, Any]]:
    """Write the generated objects, and return the source and the Kustomizations that apply them."""
    name, folder = f"{obj.name}{_SUFFIX}", f"{_FOLDER}/{obj.namespace}/{obj.name}"
    checks = [
        {key: entry[key] for key in ("apiVersion", "kind", "name", "namespace") if key in entry}
        for entry in filter_mappings(obj.get("spec", "dependsOn"))
        if entry.get("ready") is True or entry.get("kind") == "CustomResourceDefinition"
    ]
    source: dict[str, Any] = {
        "apiVersion": "source.toolkit.fluxcd.io/v1",
        "kind": "GitRepository",
        "metadata": {"name": name, "namespace": obj.namespace, "annotations": {FOLDER_ANNOTATION: folder}},
        "spec": {"url": "https://copy.invalid/resource-sets"},  # `Redirection` sets the real URL
    }
    replacements, steps = [source], [[], *steps] if checks else steps
    for number, manifests in enumerate(steps, 1):
        is_last = number == len(steps)
        (copy.root / folder / str(number)).mkdir(parents=True, exist_ok=True)
        files = {f"{index}.yaml": manifest for index, manifest in enumerate(manifests)}
        for file, manifest in (files | {"kustomization.yaml": {"resources": [*files]}}).items():
            copy.save(f"{folder}/{number}/{file}", [manifest])
        spec: dict[str, Any] = {"interval": "10m", "prune": True, "path": f"./{number}"}
        spec["sourceRef"] = {"kind": "GitRepository", "name": name}
        if checks and number == 1:
            spec["healthChecks"] = checks
        else:
            spec["wait"] = not is_last or obj.get("spec", "wait") is True
        if number > 1:
            spec["dependsOn"] = [{"name": f"{name}-{number - 1}"}]
        if account := obj.get("spec", "serviceAccountName"):
            spec["serviceAccountName"] = account
        metadata: dict[str, Any] = {
            "name": name if is_last else f"{name}-{number}",
            "namespace": obj.namespace,
        }
        if is_last:
            metadata["annotations"] = {_REPLACES: str(obj)}
        replacements.append(
            {"apiVersion": _FLUX_API, "kind": "Kustomization", "metadata": metadata, "spec": spec}
        )
    return replacements


def _replace_manifest(copy: Copy, obj: RenderedObject, replacements: list[dict[str, Any]]) -> bool:
    """Kustomize drops a manifest with this annotation only after patching it, so patches still find their target."""
    documents = copy.load(obj.file)
    for manifest in yaml_files.iter_manifests(documents):
        if (manifest.get("kind"), get(manifest, "metadata", "name")) == (obj.kind, obj.name):
            annotations = yaml_files.ensure_mapping(manifest, "metadata", "annotations")
            if "config.kubernetes.io/local-config" not in annotations:
                annotations["config.kubernetes.io/local-config"] = "true"
                copy.save(obj.file, [*documents, *replacements])
                return True
    return False


def _redirect_health_checks(copy: Copy, converted: set[tuple[str, str]]) -> None:
    """Make the health checks for converted ResourceSets wait for their Kustomizations."""
    for file in [name for name, text in copy.iter_texts() if "healthChecks" in text and KIND in text]:
        documents, has_changed = copy.load(file), False
        for manifest in yaml_files.iter_manifests(documents):
            for check in filter_mappings(get(manifest, "spec", "healthChecks")):
                names = {
                    name for namespace, name in converted if check.get("namespace", namespace) == namespace
                }
                if check.get("kind") == KIND and check.get("name") in names:
                    check.update(apiVersion=_FLUX_API, kind="Kustomization", name=f"{check['name']}{_SUFFIX}")
                    has_changed = True
        if has_changed:
            copy.save(file, documents)
