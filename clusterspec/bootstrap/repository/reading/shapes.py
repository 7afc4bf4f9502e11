"""Type-check the manifest fields that the repository rules read.

The API server would reject a field of the wrong type. Here the field is reported as an ``UnreadFile``. The notation of
the schema strings is described at ``_SCHEMAS``.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from clusterspec.bootstrap.repository.values import RenderedObject, UnreadFile

_POD_SCHEMA = """
spec{} spec.containers[] spec.containers.*{} spec.containers.*.image" spec.containers.*.env[] spec.containers.*.env.*{}
spec.initContainers[] spec.initContainers.*{} spec.initContainers.*.image" spec.volumes[] spec.volumes.*{}
"""
_ESO_SCHEMA = (
    "spec{} spec.secretStoreRef{} spec.data[] spec.data.*{} spec.dataFrom[] spec.dataFrom.*{} spec.target{}"
)
_FLUX_COMMON_SCHEMA = 'spec{} spec.dependsOn[] spec.dependsOn.*{} spec.timeout" spec.interval"'
_FLUX_SOURCE_SCHEMA = 'spec{} spec.url" spec.ref{}'


def _build_pod_schema(*prefix: str) -> str:
    levels = [".".join(prefix[: index + 1]) for index in range(len(prefix))]
    return " ".join(
        (*(f"{path}{{}}" for path in levels), *(".".join((*prefix, path)) for path in _POD_SCHEMA.split()))
    )


_SCHEMAS: Mapping[tuple[str, str], str] = {
    ("", "ConfigMap"): "data{}",
    ("", "PersistentVolumeClaim"): 'spec{} spec.accessModes[] spec.storageClassName"',
    ("", "Pod"): _build_pod_schema(),
    ("", "Secret"): "data{} stringData{}",
    ("", "Service"): "spec{} spec.ports[]",
    ("apps", "DaemonSet"): _build_pod_schema("spec", "template"),
    ("apps", "Deployment"): _build_pod_schema("spec", "template") + " spec.strategy{}",
    ("apps", "StatefulSet"): _build_pod_schema("spec", "template") + " spec.volumeClaimTemplates[]",
    ("argoproj.io", "Application"): "spec{} spec.source{} spec.source.helm{} spec.sources[] spec.sources.*{}",
    ("argoproj.io", "ApplicationSet"): "spec{} spec.generators[] spec.template{} spec.template.spec{}",
    ("batch", "CronJob"): _build_pod_schema("spec", "jobTemplate", "spec", "template"),
    ("batch", "Job"): _build_pod_schema("spec", "template"),
    ("cert-manager.io", "Certificate"): "spec{} spec.issuerRef{}",
    ("external-secrets.io", "ExternalSecret"): _ESO_SCHEMA,
    ("helm.toolkit.fluxcd.io", "HelmRelease"): _FLUX_COMMON_SCHEMA
    + " spec.chart{} spec.chart.spec{} spec.chart.spec.sourceRef{} spec.chartRef{} spec.values{} spec.valuesFrom[]",
    ("kustomize.toolkit.fluxcd.io", "Kustomization"): _FLUX_COMMON_SCHEMA
    + ' spec.path" spec.sourceRef{} spec.healthChecks[] spec.healthChecks.*{} spec.components[] spec.images[]'
    + " spec.patches[] spec.patches.*{} spec.postBuild{} spec.postBuild.substitute{} spec.postBuild.substituteFrom[]",
    ("metallb.io", "IPAddressPool"): "spec{} spec.addresses[]",
    ("source.toolkit.fluxcd.io", "GitRepository"): _FLUX_SOURCE_SCHEMA,
    ("source.toolkit.fluxcd.io", "OCIRepository"): _FLUX_SOURCE_SCHEMA,
}
"""Expected types by group and kind. A path ends in {} (mapping), [] (list) or " (string); * is any item."""
_TYPES: Mapping[str, type] = {"}": dict, "]": list, '"': str}
_TYPE_NAMES: Mapping[type, str] = {dict: "a mapping", list: "a list", str: "a text", bool: "a boolean"}
_PARSED_SCHEMAS = {
    kind: [(spec.rstrip('{}[]"').split("."), _TYPES[spec[-1]]) for spec in f"metadata{{}} {text}".split()]
    for kind, text in _SCHEMAS.items()
}


def find_type_errors(objects: Iterable[RenderedObject]) -> Iterator[UnreadFile]:
    """Yield an ``UnreadFile`` for each field that has the wrong type."""
    for obj in objects:
        for steps, expected_type in _PARSED_SCHEMAS.get((obj.group, obj.kind), ()):
            for path, value in _select_values(obj.body, steps, ()):
                is_unresolved = isinstance(value, str) and any(
                    marker in value for marker in ("${", "{{", "ENC[")
                )
                if value is not None and not isinstance(value, expected_type) and not is_unresolved:
                    actual_type = next(
                        (word for kind, word in _TYPE_NAMES.items() if isinstance(value, kind)), "a number"
                    )
                    reason = (
                        f"{'.'.join(map(str, path))} of {obj} is {actual_type}, but this field must be "
                        f"{_TYPE_NAMES[expected_type]}"
                    )
                    text = f"apiVersion: {obj.api_version}\nkind: {obj.kind}\n{value}"
                    yield UnreadFile(obj.at(*path), "rendered", reason, text, renderer=obj.renderer)


def _select_values(
    value: Any, steps: list[str], path: tuple[str | int, ...]
) -> Iterator[tuple[tuple[str | int, ...], Any]]:
    if not steps:
        yield path, value
    elif steps[0] == "*" and isinstance(value, list):
        for index, inner in enumerate(value):
            yield from _select_values(inner, steps[1:], (*path, index))
    elif isinstance(value, dict) and steps[0] in value:
        yield from _select_values(value[steps[0]], steps[1:], (*path, steps[0]))
