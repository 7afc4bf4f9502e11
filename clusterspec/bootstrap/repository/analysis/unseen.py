"""Find inputs that were not rendered but may define a missing object.

Examples are the values of remote charts, Terraform resources, scripts, and files that could not be read. If such an
input exists, the result is ``Undetermined``, unless the name is clearly a typo.
"""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import layers, spelling
from clusterspec.bootstrap.repository.decision import Undetermined, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import UnreadFile

CRD_KIND = "CustomResourceDefinition"
_CRD_ONLY_URL = re.compile(r"crd|gateway-api", re.IGNORECASE)
"""Matches URLs that contain only CRDs."""
_EMBEDDING_KINDS = {"Composition", "Object", "ResourceSet"}
"""Kinds that hold the manifests of other objects."""


def unless_source_unread(
    repo: Repository, violation: Violation, kind: str, name: str
) -> Violation | Undetermined:
    """Return a missing-object violation, or ``Undetermined`` if an unrendered input may define the object."""
    if (creator := next(find_unrendered_creators(repo, kind, name), None)) is None:
        return violation
    if spelling.find_intended_name(repo, name, {obj.name for obj in repo.kinds(kind)}, violation.place.file):
        return violation
    reason = f"cannot determine whether {creator} creates the {kind} {name}"
    return Undetermined(violation.place, violation.object, reason, cause=f"{kind} {name}")


def find_unrendered_creators(repo: Repository, kind: str, name: str) -> Iterator[str]:
    """Yield a description of each unrendered input that may define the object."""
    name_pattern = re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-])")
    manifest_pattern = re.compile(rf"kind\W{{1,6}}{re.escape(kind)}\b.{{0,300}}?metadata", re.DOTALL)
    for description, text in repo.once("not rendered", lambda: tuple(_list_unrendered_texts(repo))):
        if kind in text and manifest_pattern.search(text) and (name_pattern.search(text) or "<<" in text):
            yield description
    for unread in repo.unread:
        # In a Flux repository, an input that Flux does not apply counts only if it mentions the name.
        is_unapplied = bool(repo.clusters) and not unread.renderer
        if may_define(unread, kind, name) and (
            not is_unapplied or unread.text is None or name_pattern.search(unread.text)
        ):
            yield f"the unread input at {unread.place.file}"


def may_define(unread: UnreadFile, kind: str, name: str) -> bool:
    """Whether an unreadable input could define an object.

    ``unread.text`` is the input's content, or None if unknown. For a remote input (``elsewhere``), it is the URL.
    """
    if unread.kind not in ("yaml", "rendered") or unread.text == "":
        return False
    if unread.text is None:
        return True
    if unread.elsewhere:
        return kind == CRD_KIND or not _CRD_ONLY_URL.search(unread.text)
    return kind in unread.text and (name in unread.text or bool(re.search(r"name: .?[{$]", unread.text)))


def _list_unrendered_texts(repo: Repository) -> Iterator[tuple[str, str]]:
    yield from ((str(release), str(release.values)) for release in repo.releases if release.rendered is None)
    yield from ((str(obj), str(obj.body)) for obj in repo.objects if obj.kind in _EMBEDDING_KINDS)
    yield from (
        (str(block), f"{block.body} {layers.join_block_strings(block)}")
        for block in repo.blocks
        if block.kind == "resource"
    )
    yield from ((script.place.file, script.text) for script in repo.scripts)
