"""Check the folder paths in Flux Kustomizations and Argo CD Applications.

A missing folder is normally only listed in ``repo.unread``. This module reports a violation when there is evidence that
the path is wrong.
"""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import spelling
from clusterspec.bootstrap.repository.decision import Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject


def find_wrong_paths(repo: Repository) -> Iterator[Violation]:
    """Report paths that are a typo of an existing folder, or whose folder existed before the checked Git change."""
    for referrer, path, place in _list_referenced_paths(repo):
        unread = next((unread for unread in repo.unread if unread.place == place), None)
        if unread is None or unread.elsewhere or path in repo.files.folders:
            continue
        similar = sorted(folder for folder in repo.files.folders if spelling.is_one_edit_away(path, folder))
        if similar or (repo.earlier and path in repo.earlier.files.folders):
            message = f"its path {path} is not a folder in the repository" + "".join(
                f"; similar name: {folder}" for folder in similar[:1]
            )
            yield Violation(place, str(referrer), message, "the path of a folder", cause=path, unread=unread)


def _list_referenced_paths(repo: Repository) -> Iterator[tuple[RenderedObject, str, FileLocation]]:
    for kustomization in repo.kustomizations:
        if kustomization.rooted and kustomization.path:
            yield kustomization.object, kustomization.path, kustomization.object.at("spec", "path")
    for source in (synced.source for synced in repo.synced):
        yield source.object, source.path, source.at("path")
