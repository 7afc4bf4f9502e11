"""The root Kustomization of each cluster: from the bootstrap configuration, else inferred from references."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from clusterspec.repository.reading import flux
from clusterspec.repository.reading.flux import FluxKustomization
from clusterspec.repository.reading.hcl import Block
from clusterspec.repository.reading.kustomizations import Index, of_documents
from clusterspec.repository.reading.paths import HIDDEN, NOT_APPLIED, base_of, folder_of, join, within
from clusterspec.repository.reading.sources import SYSTEM, Sources, path_of
from clusterspec.repository.values import Document, Expression, Map, Object, get

SYNC = "gotk-sync.yaml"
"""The file that `flux bootstrap` writes."""
_OF_A_CLUSTER = re.compile(r"(^|/)clusters/[^/]")


@dataclass(frozen=True, slots=True)
class Root:
    """The root Kustomization of a cluster.

    ``prefix`` is the folder that an OCI artifact was made of. ``guessed``: the folder may be a part of a cluster.
    """

    kustomization: FluxKustomization
    prefix: str = ""
    guessed: bool = False


def located(
    written: tuple[Object, ...],
    documents: Iterable[Document],
    blocks: Iterable[Block],
    known: Index,
    sources: Sources,
) -> tuple[Root, ...]:
    """Find all root Kustomizations, including those whose folder is missing."""
    folders = known.files.folders
    synced = {
        path_of(one): one
        for one in written
        if flux.is_kustomization(one) and base_of(one.file) == SYNC and not HIDDEN.search(one.file)
    }
    declared = {
        path: source
        for path, source in _declared(written, documents, blocks)
        if source is not None and not (HIDDEN if path in folders else NOT_APPLIED).search(source.file)
    }
    # The configured root overrides a file from an earlier bootstrap.
    found = [_root(synced.get(path), path, by, _prefix(path, by, folders)) for path, by in declared.items()]
    if not any(root.kustomization.path in folders for root in found):
        found += [_root(one, path, None) for path, one in synced.items() if path not in declared]
    for root in found:
        one = root.kustomization.object
        sources.adopt(one.get("spec", "sourceRef"), one)
    paths = [root.kustomization.path or "" for root in found if root.kustomization.path in folders]
    prefix = next((root.prefix for root in found), "")
    inferred = list(_inferred(written, known, sources, paths, prefix))
    if paths:
        # Beside a configured cluster there may be others, which were bootstrapped by hand.
        beside = {folder_of(path) for path in paths if _OF_A_CLUSTER.search(path)}
        inferred = [each for each in inferred if folder_of(each.kustomization.path or "") in beside]
    return (*found, *inferred)


def find(
    written: tuple[Object, ...],
    documents: Iterable[Document],
    blocks: Iterable[Block],
    folders: frozenset[str],
    children: Callable[[Object], Iterable[Object]] | None = None,  # noqa: ARG001 - nothing is rendered to find them
) -> tuple[FluxKustomization, ...]:
    """The root Kustomizations whose folder exists."""
    every = tuple(documents)
    found = located(written, every, blocks, of_documents(every), Sources(written, folders))
    return tuple(each.kustomization for each in found if each.kustomization.path in folders)


def of_artifact(written: Iterable[Object], name: str, path: str) -> str | None:
    """Return the repository folder that an ArtifactGenerator copies to ``path`` in its artifact."""
    return Sources(written, frozenset()).of_artifact(name, path)


def is_foreign(written: Iterable[Object], one: Object, root: FluxKustomization) -> bool:
    """Whether the source of a Kustomization is known to be another repository than the root's."""
    sources = Sources(written, frozenset())
    sources.adopt(root.object.get("spec", "sourceRef"), root.object)
    return sources.is_foreign(one.get("spec", "sourceRef"), one)


def _prefix(path: str, declared: Document, folders: frozenset[str]) -> str:
    """For a root in an OCI artifact, the only folder below which its path exists."""
    if path in folders or "oci://" not in str(declared.body):
        return ""
    found = [each.removesuffix(f"/{path}") for each in folders if each.endswith(f"/{path}")]
    return found[0] if len(found) == 1 else ""


def _declared(
    written: Iterable[Object], documents: Iterable[Document], blocks: Iterable[Block]
) -> Iterator[tuple[str, Document | None]]:
    """The root folders in Terraform, in a FluxInstance or in the values of its chart."""
    found: list[tuple[object, Document | None]] = [
        (block.body.get("path"), Document(block.file, block.line, block.body))
        for block in blocks
        if block.kind == "resource" and block.labels[:1] == ("flux_bootstrap_git",)
    ]
    for one in written:
        if one.kind == "FluxInstance":
            found.append((one.get("spec", "sync", "path"), one.source))
        elif one.kind == "HelmRelease":
            found.append((one.get("spec", "values", "instance", "sync", "path"), one.source))
    found += [(get(each.body, "instance", "sync", "path"), each) for each in documents]
    for path, source in found:
        if isinstance(path, str) and not isinstance(path, Expression) and not re.search(r"\$\{|\{\{", path):
            yield join("", path.lstrip("/")), source


def _root(synced: Object | None, path: str, source: Document | None, prefix: str = "") -> Root:
    """The root as `flux bootstrap` wrote it, or as the operator will create it."""
    if synced is None:
        body = Map(source.line if source else 1)
        body.update(
            apiVersion=f"{flux.GROUP}/v1",
            kind="Kustomization",
            metadata={"name": SYSTEM, "namespace": SYSTEM},
            spec={"path": f"./{path}"},
        )
        body.lines = dict.fromkeys(body, body.line)
        own = Document(source.file, source.line, body) if source else None
        synced = Object(body["apiVersion"], "Kustomization", SYSTEM, SYSTEM, body, own, generated_in=path)
    return Root(flux.kustomization(synced, join(prefix, path), rooted=True), prefix)


def _inferred(
    written: tuple[Object, ...], known: Index, sources: Sources, rooted: list[str], prefix: str
) -> Iterator[Root]:
    """Infer roots: Kustomizations that apply themselves, or else the folders of unreferenced Kustomizations."""
    every = [one for one in written if flux.is_kustomization(one) and not NOT_APPLIED.search(one.file)]
    if rooted and not any(_OF_A_CLUSTER.search(each) for each in rooted):
        return
    paths = {id(one): join(prefix, path) for one in every if (path := sources.path(one)) is not None}
    applied = {*paths.values(), *rooted} & known.files.folders
    reached = {path: known.reach(path).files for path in applied}
    own = {paths[id(one)]: one for one in every if one.file in reached.get(paths.get(id(one), "/"), ())}
    if own and not rooted:
        yield from (Root(flux.kustomization(one, path, rooted=True)) for path, one in own.items())
        return
    included = {name for names in reached.values() for name in names}
    # A file in an applied folder that its kustomization does not list is unreachable, not a root.
    outer = [
        one
        for one in every
        if one.file not in included and not any(within(one.file, path) for path in applied if path)
    ]
    tops = {top: known.reach(top).files for top in known.tops()} if outer else {}
    found: dict[str, Object] = {}
    for one in outer:
        for folder in [top for top, names in tops.items() if one.file in names] or [folder_of(one.file)]:
            found.setdefault(folder, one)
    usual = [folder for folder in found if _OF_A_CLUSTER.search(folder)]
    chosen: list[str] = []
    for folder in sorted(usual or found):
        if not any(within(folder, above) for above in chosen):
            chosen.append(folder)
    for folder in chosen:
        made = _root(None, folder, found[folder].source)
        yield Root(made.kustomization, prefix, guessed=not usual and len(chosen) > 1)
