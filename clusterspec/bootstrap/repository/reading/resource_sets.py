"""Expand Flux Operator's ResourceSets whose inputs are all in the repository.

Their templates are Go templates with the Sprig functions, like Helm's, so Helm evaluates them.
"""

import itertools
import json
import math
import re
import tempfile
import zlib
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import yaml

from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.reading.programs import ProgramRunner, RenderOutput
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings

GROUP, KIND, PROVIDER_KIND = "fluxcd.controlplane.io", "ResourceSet", "ResourceSetInputProvider"
_MAX_INPUTS = 1000
_ACTION = re.compile(r"<<(.*?)>>|\{\{", re.DOTALL)
_INPUTS_FUNCTION = re.compile(r'"(?:[^"\\]|\\.)*"|(?<![\w.$])(inputs)\b')


def is_resource_set(obj: RenderedObject) -> bool:
    """Whether an object is a ResourceSet."""
    return (obj.group, obj.kind) == (GROUP, KIND)


def is_disabled(manifest: Any) -> bool:
    """Whether an annotation keeps Flux Operator from applying an object."""
    return get(manifest, "metadata", "annotations", f"{GROUP}/reconcile") == "disabled"


def list_providers(resource_set: RenderedObject, objects: Sequence[RenderedObject]) -> list[RenderedObject]:
    """Return the input providers that a ResourceSet names or selects."""
    return [
        provider
        for provider in objects
        if (provider.kind, provider.namespace) == (PROVIDER_KIND, resource_set.namespace)
        and any(
            _selects(entry, provider) for entry in filter_mappings(resource_set.get("spec", "inputsFrom"))
        )
    ]


def _selects(entry: dict[str, Any], provider: RenderedObject) -> bool:
    if "name" in entry:
        return entry["name"] == provider.name
    labels = provider.get("metadata", "labels", default={})
    return get(entry, "selector", "matchLabels", default={}).items() <= labels.items() and all(
        (
            labels.get(str(term.get("key"))) in term["values"]
            if term.get("values")
            else term.get("key") in labels
        )
        == (term.get("operator") in ("In", "Exists"))
        for term in filter_mappings(get(entry, "selector", "matchExpressions"))
    )


def _list_inputs(resource_set: RenderedObject, objects: Sequence[RenderedObject]) -> list[Any] | None:
    """Return the input sets, or None if some of them exist only in a cluster."""
    providers = list_providers(resource_set, objects)
    entries = filter_mappings(resource_set.get("spec", "inputsFrom"))
    if any(provider.get("spec", "type") != "Static" for provider in providers) or not all(
        any(_selects(entry, provider) for provider in providers) for entry in entries
    ):
        return None
    exported = [(resource_set, filter_mappings(resource_set.get("spec", "inputs")))]
    exported += ((obj, [obj.get("spec", "defaultValues", default={})]) for obj in providers)
    by_provider = {
        re.sub(r"\W+", "_", obj.name.lower()): [
            {
                "id": str(zlib.adler32(f"{obj}{index}".encode())),
                "provider": {"kind": obj.kind, "name": obj.name, "namespace": obj.namespace},
                **values,
            }
            for index, values in enumerate(sets)
        ]
        for obj, sets in exported
        if sets
    }
    if resource_set.get("spec", "inputStrategy", "name") != "Permute":
        return [*itertools.chain.from_iterable(by_provider.values())] or [{}]
    if math.prod(map(len, by_provider.values())) > _MAX_INPUTS:
        return None
    return [
        {"id": str(number), **dict(zip(by_provider, combination, strict=True))}
        for number, combination in enumerate(itertools.product(*by_provider.values()))
    ]


def render_steps(
    resource_set: RenderedObject, objects: Sequence[RenderedObject], runner: ProgramRunner, scratch: Path
) -> Iterator[RenderOutput]:
    """Yield the manifests of each step; most ResourceSets have one. ``objects`` has the input providers."""
    if (inputs := _list_inputs(resource_set, objects)) is None:
        yield RenderOutput(error="its inputs are not static")
        return
    for step in filter_mappings(resource_set.get("spec", "steps")) or [resource_set.get("spec", default={})]:
        resources = to_builtin_types(filter_mappings(step.get("resources")))
        text = f"{yaml.safe_dump_all(resources, width=math.inf)}\n---\n{step.get('resourcesTemplate') or ''}"
        chart = Path(tempfile.mkdtemp(prefix="resource-set-", dir=scratch))
        (chart / "templates").mkdir()
        template = "{{ range $inputs := .Values.inputs }}\n---\n" + _ACTION.sub(_convert_action, text)
        for name, content in (
            ("Chart.yaml", "{apiVersion: v2, name: resource-set, version: 1.0.0}"),
            ("values.yaml", json.dumps({"inputs": inputs}, default=str, ensure_ascii=False)),
            ("templates/all.yaml", template + "\n{{ end }}"),
        ):
            (chart / name).write_text(content, encoding="utf-8")
        yield runner.run("helm", [str(chart)])


def _convert_action(match: re.Match[str]) -> str:
    if match[1] is None:
        return '{{ "{{" }}'
    return "{{" + _INPUTS_FUNCTION.sub(lambda word: "$inputs" if word[1] else word[0], match[1]) + "}}"
