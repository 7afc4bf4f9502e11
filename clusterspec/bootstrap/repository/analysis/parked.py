"""Detect "parked" files: manifests that the owner has deliberately disabled, for example by a comment."""

import fnmatch
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from clusterspec.bootstrap.repository.decision import Undetermined, Violation
from clusterspec.bootstrap.repository.reading import argo, flux, history, limits
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import (
    NOT_APPLIED_PATH,
    file_name_of,
    folder_of,
    join_path,
    walk_parents,
)
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.jsonobjects import walk_values

_COMMENTED_ENTRY = re.compile(r"^[ \t]*(?:#[ \t#]*-|-[ \t]*#)[ \t]*[\"']?([\w./-]+)", re.MULTILINE)
_COMMENTED_PATH = re.compile(r"^[ \t]*#[ \t#-]*path:[ \t]*[\"']?([\w./-]+)", re.MULTILINE)
_DISABLED_FOLDER = re.compile(
    r"(?:.*[._-])?(?:deprecated|disabled|inactive|not[_-]?used|retired|unused)(?:[_-].+)?"
)
_SAMPLE_PATH = re.compile(
    r"(?:^|[/._-])(?:debug|example|sample|scaffold|skeleton|template|test|testing)[/._-]"
)

Check = Callable[[Repository], Iterable[Violation | Undetermined]]


def is_parked(repo: Repository, file: str) -> bool:
    """Whether a file is deliberately not applied: it is commented out, named as unused, or long unreferenced."""
    parked = repo.once("parked", lambda: _list_parked_paths(repo))
    is_deliberate = not parked.isdisjoint((file, *walk_parents(file))) or bool(_SAMPLE_PATH.search(file))
    return is_deliberate and not is_applied(repo, file)


def is_applied(repo: Repository, file: str) -> bool:
    """Whether Flux or Argo CD is known to apply a file, or the file contains the values of a Helm release."""
    return file in repo.once("applied", lambda: _list_applied_files(repo))


def is_left_over(repo: Repository, file: str) -> bool:
    """Whether the repository uses Flux or Argo CD, and neither applies this manifest."""

    def files() -> set[str]:
        manifests = (*repo.manifests, *repo.written)
        # Files with Argo CD Applications are exempt, because the root Application is applied manually.
        return {obj.file for obj in manifests} - {obj.file for obj in manifests if argo.is_application(obj)}

    has_applier = bool(repo.clusters or repo.synced)
    return has_applier and file in repo.once("files of manifests", files) and not is_applied(repo, file)


def downgrade_unapplied(check: Check) -> Check:
    """Wrap a check so that its findings are minor in files that are not applied to a cluster."""

    def run_check(repo: Repository) -> Iterator[Violation | Undetermined]:
        for finding in check(repo):
            file = finding.place.file
            yield (
                replace(finding, minor=True) if is_parked(repo, file) or is_left_over(repo, file) else finding
            )

    return run_check


def _list_applied_files(repo: Repository) -> set[str]:
    # `repo.objects` is not used here: without Flux or Argo CD, it contains every manifest.
    objects = (
        *(obj for cluster in repo.clusters for obj in cluster.objects),
        *(obj for synced in repo.synced for obj in synced.objects),
        *(obj for synced in repo.synced if synced.release for obj in synced.release.rendered or ()),
        *(repo.charted if repo.clusters else ()),
    )
    return {obj.file for obj in objects} | {
        layer.at().file for release in repo.releases for layer in release.layers
    }


def _list_parked_paths(repo: Repository) -> set[str]:
    parked = {
        *_list_commented_paths(repo),
        *_list_excluded_folders(repo),
        *(folder for folder in repo.files.folders if _DISABLED_FOLDER.fullmatch(file_name_of(folder))),
    }
    for kustomization in (kustomization for kustomization in repo.kustomizations if not kustomization.rooted):
        file = kustomization.object.file
        if not parked.isdisjoint((file, *walk_parents(file))) or _is_abandoned(repo, file):
            parked.update(filter(None, (file, kustomization.path)))
    return parked


def _is_abandoned(repo: Repository, file: str) -> bool:
    """Whether an unreferenced file has stayed unchanged for many commits.

    Such a file is probably disabled on purpose: the owner would soon notice that a new application is not deployed.
    """
    is_new = repo.earlier is not None and file not in repo.earlier.files
    return not is_new and not NOT_APPLIED_PATH.search(file) and history.is_settled(repo.root, file)


def _list_excluded_folders(repo: Repository) -> Iterator[str]:
    """Yield the folders that ApplicationSet generators exclude."""
    for obj in filter(argo.is_application, repo.written):
        for _, entry in walk_values(obj.get("spec", "generators")):
            if get(entry, "exclude") is True:
                yield from fnmatch.filter(repo.files.folders, str(get(entry, "path")))


def _list_commented_paths(repo: Repository) -> Iterator[str]:
    for file in (file for file in repo.files.names if file_name_of(file) in KUSTOMIZATION_FILE_NAMES):
        for entry in _COMMENTED_ENTRY.findall(repo.files.read_lossy(file) or ""):
            if (path := join_path(folder_of(file), entry)) not in (folder_of(file), ""):
                yield path
    # An Application or a Kustomization that is commented out as a whole.
    for file in repo.files.with_suffixes(".yaml", ".yml"):
        text = repo.files.begin(file, limits.MAX_SOURCE_BYTES)
        if "argoproj.io/" in text or flux.GROUP in text:
            yield from filter(None, (join_path("", path) for path in _COMMENTED_PATH.findall(text)))
