"""An allowlist of kind-specific fields that secret redaction (scrubbing) must keep in a snapshot."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from typing import cast

from clusterspec.check.health.snapshots import free_text
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube import argocd, flux

_WORD = re.compile(r"[a-z-]{1,60}")
_URL_USER_INFO = re.compile(r"(?<=://)[^/]*@")


@dataclass(frozen=True, slots=True)
class _KeptFields:
    """An allowlist entry: the fields to keep in objects of some kinds in one API group.

    `paths` are dotted field paths. They traverse lists, and `**` means any depth. If `name` is set, the entry
    applies only to the object with that name. If `only` is set, a value is kept only if it matches that pattern.
    """

    group: str
    kinds: tuple[str, ...]
    paths: tuple[str, ...]
    name: str = ""
    only: re.Pattern[str] | None = None


_ALLOWLIST = (
    _KeptFields(argocd.GROUP, ("Application", "ApplicationSet"), ("**.repoURL", "**.targetRevision")),
    _KeptFields(
        argocd.GROUP, ("Application",), ("**.valueFiles", "**.components", "**.include", "**.exclude")
    ),
    _KeptFields(argocd.GROUP, ("Application",), ("status.**.revisions",)),
    _KeptFields(argocd.GROUP, ("ApplicationSet",), ("**.git.revision", "spec.syncPolicy.applicationsSync")),
    _KeptFields(
        f"source.{flux.FLUX_GROUP}",
        ("GitRepository",),
        (
            "spec.url",
            "spec.ref.commit",
            "spec.include.fromPath",
            "spec.include.toPath",
            "spec.sparseCheckout",
        ),
    ),
    _KeptFields(f"source.{flux.FLUX_GROUP}", ("HelmChart",), ("spec.reconcileStrategy", "spec.valuesFiles")),
    _KeptFields(f"kustomize.{flux.FLUX_GROUP}", ("Kustomization",), ("spec.components",)),
    _KeptFields(
        f"helm.{flux.FLUX_GROUP}",
        ("HelmRelease",),
        ("spec.valuesFrom.valuesKey", "spec.chart.spec.reconcileStrategy", "spec.chart.spec.valuesFiles"),
    ),
    _KeptFields(
        "source.extensions.fluxcd.io",
        ("ArtifactGenerator",),
        (
            "spec.pathPattern",
            "spec.sources.alias",
            *(f"spec.artifacts.{key}" for key in ("revision", "originRevision", "copy.to", "copy.exclude")),
        ),
    ),
    _KeptFields("longhorn.io", ("Setting",), ("value",), name="node-drain-policy", only=_WORD),
    _KeptFields(
        "longhorn.io", ("Volume",), ("spec.dataLocality", "spec.replicaSoftAntiAffinity"), only=_WORD
    ),
    _KeptFields(
        "postgresql.cnpg.io",
        ("Cluster",),
        tuple(
            rf"metadata.annotations.cnpg\.io/{name}" for name in ("skipWalArchiving", "reconciliationLoop")
        ),
        only=_WORD,
    ),
)
_USER_DEFINED_FIELDS = frozenset(
    {"values", "valuesObject", "parameters", "elements", "annotations", "labels", "plugin"}
)
"""Fields whose keys are user-defined. `**` does not descend into them."""


def extract_fields(item: JsonObject) -> list[tuple[JsonObject, str, str | list[str]]]:
    """Remove the allowlisted fields from an object, so that the caller can restore them after scrubbing.

    Each field is returned as (parent mapping, key, value).
    """
    if argocd.is_application(item):
        argocd.store_settings_ids(item)
    return [(parent, key, parent.pop(key)) for parent, key in _locate_fields(item) if key in parent]


def _locate_fields(item: JsonObject) -> list[tuple[JsonObject, str]]:
    group = str(item.get("apiVersion")).rpartition("/")[0]
    return [
        (parent, key)
        for entry in _ALLOWLIST
        if entry.group == group
        and item["kind"] in entry.kinds
        and entry.name in {"", item["metadata"]["name"]}
        for path in entry.paths
        for parent, key in _resolve_path(item, _split_path(path))
        if _is_allowed(parent[key], entry.only)
    ]


@cache
def _split_path(path: str) -> list[str]:
    """Split a path at its dots. A backslash escapes a dot."""
    return [key.replace("\\", "") for key in re.split(r"(?<!\\)\.", path)]


def strip_url_credentials(address: str) -> str:
    """Remove the credentials and the fragment from a URL, and redact any token in its path."""
    return (
        free_text.redact_long_tokens(_URL_USER_INFO.sub("", address).partition("#")[0])
        if "://" in address
        else address
    )


def _resolve_path(node: JsonObject, keys: Sequence[str]) -> Iterator[tuple[JsonObject, str]]:
    first, *rest = keys
    if not rest:
        if first in node:
            yield node, first
        return
    if first == "**":
        yield from _resolve_path(node, rest)
        child_keys, remaining = node.keys() - _USER_DEFINED_FIELDS, keys
    else:
        child_keys, remaining = node.keys() & {first}, rest
    for key in child_keys:
        for inner in filter_mappings(node[key]) or [mapping_or_empty(node, key)]:
            yield from _resolve_path(inner, remaining)


def _is_allowed(value: object, value_pattern: re.Pattern[str] | None) -> bool:
    texts = cast("list[object]", value) if isinstance(value, list) else [value]
    return all(
        isinstance(text, str) and (value_pattern is None or value_pattern.fullmatch(text)) for text in texts
    )
