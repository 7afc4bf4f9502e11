"""Find unrendered inputs that may define a missing object. Such an object is never reported as a violation."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.repository.decision import Unsure, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _layers, _spelling
from clusterspec.repository.values import Unread

DEFINITION = "CustomResourceDefinition"
_DEFINITIONS = re.compile(r"crd|gateway-api", re.IGNORECASE)
"""Matches URLs that contain only CRDs."""
_MAKERS = {"Composition", "Object", "ResourceSet"}
"""Kinds that hold the manifests of other objects."""


def unless_source_unread(repo: Repository, violation: Violation, kind: str, name: str) -> Violation | Unsure:
    """Return a missing-object violation, or ``Unsure`` if an unrendered input may define the object."""
    if (maker := next(makers(repo, kind, name), None)) is None:
        return violation
    if _spelling.meant(repo, name, {one.name for one in repo.kinds(kind)}, violation.place.file):
        return violation
    why = f"whether {maker} makes the {kind} {name}"
    return Unsure(violation.place, violation.object, why, cause=f"{kind} {name}")


def makers(repo: Repository, kind: str, name: str) -> Iterator[str]:
    """The charts, generators, Terraform, scripts and unread files that may define an object."""
    named = re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-])")
    defined = re.compile(rf"kind\W{{1,6}}{re.escape(kind)}\b.{{0,300}}?metadata", re.DOTALL)
    for said, text in repo.once("not rendered", lambda: tuple(_texts(repo))):
        if kind in text and defined.search(text) and (named.search(text) or "<<" in text):
            yield said
    for each in repo.unread:
        # In a Flux repository, an input that Flux does not apply counts only if it mentions the name.
        beside = bool(repo.clusters) and not each.renderer
        if may_define(each, kind, name) and (not beside or each.text is None or named.search(each.text)):
            yield f"what is unread at {each.place.file}"


def may_define(unread: Unread, kind: str, name: str) -> bool:
    """Whether an unreadable input could define an object."""
    if unread.kind not in ("yaml", "rendered") or unread.text == "":
        return False
    if unread.text is None:
        return True
    if unread.elsewhere:
        return kind == DEFINITION or not _DEFINITIONS.search(unread.text)
    return kind in unread.text and (name in unread.text or bool(re.search(r"name: .?[{$]", unread.text)))


def _texts(repo: Repository) -> Iterator[tuple[str, str]]:
    yield from ((str(each), str(each.values)) for each in repo.releases if each.rendered is None)
    yield from ((str(each), str(each.body)) for each in repo.objects if each.kind in _MAKERS)
    yield from (
        (str(each), f"{each.body} {_layers.text_of(each)}") for each in repo.blocks if each.kind == "resource"
    )
    yield from ((each.place.file, each.text) for each in repo.scripts)
