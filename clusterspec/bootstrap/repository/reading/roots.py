"""Find the root Flux Kustomization of each cluster, which directly or indirectly applies all the others.

Roots that Terraform, KSail or Flux Operator declare come first. If none has an existing folder, the gotk-sync.yaml
files are used. Without either, roots are inferred from the Kustomizations that apply themselves or that no other one
applies. Beside a configured root in ``clusters/``, the inferred roots in sibling folders are added too.

In this module, ``written`` holds the Kubernetes objects before rendering, ``blocks`` holds the Terraform blocks,
and ``known`` is the index of kustomization files.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.flux import FluxKustomization
from clusterspec.bootstrap.repository.reading.hcl import Block
from clusterspec.bootstrap.repository.reading.kustomizations import KustomizationIndex, index_documents
from clusterspec.bootstrap.repository.reading.paths import (
    HIDDEN_FOLDER,
    NOT_APPLIED_PATH,
    file_name_of,
    folder_of,
    is_within,
    join_path,
)
from clusterspec.bootstrap.repository.reading.sources import FLUX_SYSTEM, FluxSources, get_source_path
from clusterspec.bootstrap.repository.values import Document, Expression, Map, RenderedObject, get

SYNC_FILE = "gotk-sync.yaml"
"""The file that `flux bootstrap` writes."""
_CLUSTER_FOLDER = re.compile(r"(^|/)clusters/[^/]")


@dataclass(frozen=True, slots=True)
class RootKustomization:
    """The root Kustomization of a cluster.

    ``prefix`` is the repository folder from which its OCI artifact is built, or "". ``guessed`` marks one of several
    inferred roots, which may really be parts of a single cluster.
    """

    kustomization: FluxKustomization
    prefix: str = ""
    guessed: bool = False


def locate_roots(
    written: tuple[RenderedObject, ...],
    documents: Iterable[Document],
    blocks: Iterable[Block],
    known: KustomizationIndex,
    sources: FluxSources,
) -> tuple[RootKustomization, ...]:
    """Find all root Kustomizations, including those whose folder is missing."""
    folders = known.files.folders
    bootstrap_objects = {
        get_source_path(obj): obj
        for obj in written
        if flux.is_kustomization(obj)
        and file_name_of(obj.file) == SYNC_FILE
        and not HIDDEN_FOLDER.search(obj.file)
    }
    declared = {
        path: source
        for path, source in _find_declared_roots(written, documents, blocks)
        if source is not None
        and not (HIDDEN_FOLDER if path in folders else NOT_APPLIED_PATH).search(source.file)
    }
    # The configured root overrides a file from an earlier bootstrap.
    roots = [
        _build_root(
            bootstrap_objects.get(path),
            path,
            declaration,
            _find_artifact_prefix(path, declaration, folders, sources),
        )
        for path, declaration in declared.items()
    ]
    if not any(root.kustomization.path in folders for root in roots):
        roots += [
            _build_root(obj, path, None) for path, obj in bootstrap_objects.items() if path not in declared
        ]
    for root in roots:
        obj = root.kustomization.object
        sources.adopt(obj.get("spec", "sourceRef"), obj)
    paths = [root.kustomization.path or "" for root in roots if root.kustomization.path in folders]
    prefix = next((root.prefix for root in roots), "")
    inferred = list(_infer_roots(written, known, sources, paths, prefix))
    if paths:
        # Beside a configured cluster there may be others, which were bootstrapped by hand.
        parent_folders = {folder_of(path) for path in paths if _CLUSTER_FOLDER.search(path)}
        inferred = [root for root in inferred if folder_of(root.kustomization.path or "") in parent_folders]
    return (*roots, *inferred)


def find(
    written: tuple[RenderedObject, ...],
    documents: Iterable[Document],
    blocks: Iterable[Block],
    folders: frozenset[str],
) -> tuple[FluxKustomization, ...]:
    """The root Kustomizations whose folder exists."""
    all_documents = tuple(documents)
    roots = locate_roots(
        written, all_documents, blocks, index_documents(all_documents), FluxSources(written, folders)
    )
    return tuple(root.kustomization for root in roots if root.kustomization.path in folders)


def is_foreign(written: Iterable[RenderedObject], obj: RenderedObject, root: FluxKustomization) -> bool:
    """Whether the source of a Kustomization is known to be another repository than the root's."""
    sources = FluxSources(written, frozenset())
    sources.adopt(root.object.get("spec", "sourceRef"), root.object)
    return sources.is_foreign(obj.get("spec", "sourceRef"), obj)


def _find_artifact_prefix(
    path: str, declared: Document, folders: frozenset[str], sources: FluxSources
) -> str:
    """Return the folder from which a root's OCI artifact is pushed, or else the only one that has ``path``, or ""."""
    if pushed := sources.pushed.get(declared.at()):
        return pushed
    if _is_ksail_cluster(declared):
        source_folder = get(declared.body, "spec", "workload", "sourceDirectory", default="k8s")
        return join_path(folder_of(declared.file), str(source_folder))
    if path in folders or "oci://" not in str(declared.body):
        return ""
    prefixes = [folder.removesuffix(f"/{path}") for folder in folders if folder.endswith(f"/{path}")]
    return prefixes[0] if len(prefixes) == 1 else ""


def _is_ksail_cluster(document: Document) -> bool:
    """Whether a document configures KSail, which pushes a folder as the OCI artifact of the root Kustomization."""
    is_ksail = str(get(document.body, "apiVersion")).startswith("ksail.io/")
    return is_ksail and get(document.body, "spec", "cluster", "gitOpsEngine") == "Flux"


def _find_declared_roots(
    written: Iterable[RenderedObject], documents: Iterable[Document], blocks: Iterable[Block]
) -> Iterator[tuple[str, Document | None]]:
    """Yield each root path that Terraform, KSail, a FluxInstance or its Helm values declare, with its document."""
    candidates: list[tuple[object, Document | None]] = [
        (block.body.get("path"), Document(block.file, block.line, block.body))
        for block in blocks
        if block.kind == "resource" and block.labels[:1] == ("flux_bootstrap_git",)
    ]
    for obj in written:
        if obj.source and _is_ksail_cluster(obj.source):
            candidates.append((obj.get("spec", "workload", "kustomizationFile"), obj.source))
        elif obj.kind == "FluxInstance":
            candidates.append((obj.get("spec", "sync", "path"), obj.source))
        elif obj.kind == "HelmRelease":
            candidates.append((obj.get("spec", "values", "instance", "sync", "path"), obj.source))
    candidates += [(get(document.body, "instance", "sync", "path"), document) for document in documents]
    for path, source in candidates:
        if isinstance(path, str) and not isinstance(path, Expression) and not re.search(r"\$\{|\{\{", path):
            yield join_path("", path.lstrip("/")), source


def _build_root(
    root_object: RenderedObject | None, path: str, source: Document | None, prefix: str = ""
) -> RootKustomization:
    """Build a root from the object in gotk-sync.yaml, or else synthesize the object that Flux Operator creates."""
    if root_object is None:
        body = Map(source.line if source else 1)
        body.update(
            apiVersion=f"{flux.GROUP}/v1",
            kind="Kustomization",
            metadata={"name": FLUX_SYSTEM, "namespace": FLUX_SYSTEM},
            spec={"path": f"./{path}"},
        )
        body.lines = dict.fromkeys(body, body.line)
        document = Document(source.file, source.line, body) if source else None
        root_object = RenderedObject(
            body["apiVersion"], "Kustomization", FLUX_SYSTEM, FLUX_SYSTEM, body, document, generated_in=path
        )
    return RootKustomization(
        flux.parse_kustomization(root_object, join_path(prefix, path), rooted=True), prefix
    )


def _infer_roots(
    written: tuple[RenderedObject, ...],
    known: KustomizationIndex,
    sources: FluxSources,
    configured_paths: list[str],
    prefix: str,
) -> Iterator[RootKustomization]:
    """Infer roots: Kustomizations that apply themselves, or else the folders of unreferenced Kustomizations."""
    kustomizations = [
        obj for obj in written if flux.is_kustomization(obj) and not NOT_APPLIED_PATH.search(obj.file)
    ]
    if configured_paths and not any(_CLUSTER_FOLDER.search(root_path) for root_path in configured_paths):
        return  # further clusters are only looked for beside a configured one in `clusters/`
    paths = {
        id(obj): join_path(prefix if path == get_source_path(obj) or not sources.pushed else "", path)
        for obj in kustomizations
        if (path := sources.path(obj)) is not None
    }
    applied = {*paths.values(), *configured_paths} & known.files.folders
    files_by_path = {path: known.reach(path).files for path in applied}
    self_applying: dict[str, RenderedObject] = {}
    for obj in kustomizations:
        path = paths.get(id(obj))
        if path is not None and obj.file in files_by_path.get(path, ()):
            self_applying[path] = obj
    if self_applying and not configured_paths:
        for path, obj in self_applying.items():
            yield RootKustomization(flux.parse_kustomization(obj, path, rooted=True))
        return
    included = {name for names in files_by_path.values() for name in names}
    # A file in an applied folder that its kustomization does not list is unreachable, not a root.
    unreferenced = [
        obj
        for obj in kustomizations
        if obj.file not in included and not any(is_within(obj.file, path) for path in applied if path)
    ]
    if unreferenced:
        yield from _build_folder_roots(unreferenced, known, prefix)


def _build_folder_roots(
    unreferenced: list[RenderedObject], index: KustomizationIndex, prefix: str
) -> Iterator[RootKustomization]:
    """Yield a root for each outermost folder that has these Kustomizations, preferring folders in clusters/."""
    files_by_top_folder = {top: index.reach(top).files for top in index.tops()}
    candidates: dict[str, RenderedObject] = {}
    for obj in unreferenced:
        including_folders = [top for top, names in files_by_top_folder.items() if obj.file in names]
        for folder in including_folders or [folder_of(obj.file)]:
            candidates.setdefault(folder, obj)
    cluster_folders = [folder for folder in candidates if _CLUSTER_FOLDER.search(folder)]
    outermost: list[str] = []
    for folder in sorted(cluster_folders or candidates):
        if not any(is_within(folder, parent) for parent in outermost):
            outermost.append(folder)
    for folder in outermost:
        root = _build_root(None, folder, candidates[folder].source)
        yield RootKustomization(
            root.kustomization, prefix, guessed=not cluster_folders and len(outermost) > 1
        )
