"""Type-check the fields that rules read. The API server rejects wrong types; here they are reported as unread."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from clusterspec.repository.values import Object, Unread

_POD = """
spec{} spec.containers[] spec.containers.*{} spec.containers.*.image" spec.containers.*.env[] spec.containers.*.env.*{}
spec.initContainers[] spec.initContainers.*{} spec.initContainers.*.image" spec.volumes[] spec.volumes.*{}
"""
_EXTERNAL = (
    "spec{} spec.secretStoreRef{} spec.data[] spec.data.*{} spec.dataFrom[] spec.dataFrom.*{} spec.target{}"
)
_DEPENDS = 'spec{} spec.dependsOn[] spec.dependsOn.*{} spec.timeout" spec.interval"'
_SOURCE = 'spec{} spec.url" spec.ref{}'


def _pod(*above: str) -> str:
    levels = [".".join(above[: at + 1]) for at in range(len(above))]
    return " ".join(
        (*(f"{each}{{}}" for each in levels), *(".".join((*above, each)) for each in _POD.split()))
    )


_WRITTEN: Mapping[tuple[str, str], str] = {
    ("", "ConfigMap"): "data{}",
    ("", "PersistentVolumeClaim"): 'spec{} spec.accessModes[] spec.storageClassName"',
    ("", "Pod"): _pod(),
    ("", "Secret"): "data{} stringData{}",
    ("", "Service"): "spec{} spec.ports[]",
    ("apps", "DaemonSet"): _pod("spec", "template"),
    ("apps", "Deployment"): _pod("spec", "template") + " spec.strategy{}",
    ("apps", "StatefulSet"): _pod("spec", "template") + " spec.volumeClaimTemplates[]",
    ("argoproj.io", "Application"): "spec{} spec.source{} spec.source.helm{} spec.sources[] spec.sources.*{}",
    ("argoproj.io", "ApplicationSet"): "spec{} spec.generators[] spec.template{} spec.template.spec{}",
    ("batch", "CronJob"): _pod("spec", "jobTemplate", "spec", "template"),
    ("batch", "Job"): _pod("spec", "template"),
    ("cert-manager.io", "Certificate"): "spec{} spec.issuerRef{}",
    ("external-secrets.io", "ExternalSecret"): _EXTERNAL,
    ("helm.toolkit.fluxcd.io", "HelmRelease"): _DEPENDS
    + " spec.chart{} spec.chart.spec{} spec.chart.spec.sourceRef{} spec.chartRef{} spec.values{} spec.valuesFrom[]",
    ("kustomize.toolkit.fluxcd.io", "Kustomization"): _DEPENDS
    + ' spec.path" spec.sourceRef{} spec.healthChecks[] spec.healthChecks.*{} spec.components[] spec.images[]'
    + " spec.patches[] spec.patches.*{} spec.postBuild{} spec.postBuild.substitute{} spec.postBuild.substituteFrom[]",
    ("metallb.io", "IPAddressPool"): "spec{} spec.addresses[]",
    ("source.toolkit.fluxcd.io", "GitRepository"): _SOURCE,
    ("source.toolkit.fluxcd.io", "OCIRepository"): _SOURCE,
}
"""Expected types by group and kind. A path ends in {} (mapping), [] (list) or " (string); * is any item."""
_TYPES: Mapping[str, type] = {"}": dict, "]": list, '"': str}
_WORDS: Mapping[type, str] = {dict: "a mapping", list: "a list", str: "a text", bool: "a boolean"}
_SHAPES = {
    kind: [(spec.rstrip('{}[]"').split("."), _TYPES[spec[-1]]) for spec in f"metadata{{}} {text}".split()]
    for kind, text in _WRITTEN.items()
}


def wrong(objects: Iterable[Object]) -> Iterator[Unread]:
    """Yield an ``Unread`` for each field that has the wrong type."""
    for one in objects:
        for steps, wanted in _SHAPES.get((one.group, one.kind), ()):
            for path, value in _at(one.body, steps, ()):
                is_open = isinstance(value, str) and any(each in value for each in ("${", "{{", "ENC["))
                if value is not None and not isinstance(value, wanted) and not is_open:
                    said = next(
                        (word for kind, word in _WORDS.items() if isinstance(value, kind)), "a number"
                    )
                    why = f"{'.'.join(map(str, path))} of {one} is {said}, where {_WORDS[wanted]} belongs"
                    text = f"apiVersion: {one.api_version}\nkind: {one.kind}\n{value}"
                    yield Unread(one.at(*path), "rendered", why, text, renderer=one.renderer)


def _at(
    value: Any, steps: list[str], path: tuple[str | int, ...]
) -> Iterator[tuple[tuple[str | int, ...], Any]]:
    if not steps:
        yield path, value
    elif steps[0] == "*" and isinstance(value, list):
        for at, inner in enumerate(value):
            yield from _at(inner, steps[1:], (*path, at))
    elif isinstance(value, dict) and steps[0] in value:
        yield from _at(value[steps[0]], steps[1:], (*path, steps[0]))
