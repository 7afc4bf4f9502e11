"""What an owner has commented out, or has put aside, and so has switched off on purpose."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.repository.reading import flux, limits
from clusterspec.repository.reading.kustomizations import NAMES
from clusterspec.repository.reading.paths import base_of, folder_of, join, parents
from clusterspec.repository.repository import Repository

_COMMENTED_ENTRY = re.compile(r"^[ \t]*(?:#[ \t#]*-|-[ \t]*#)[ \t]*[\"']?([\w./-]+)", re.MULTILINE)
_COMMENTED_PATH = re.compile(r"^[ \t]*#[ \t#-]*path:[ \t]*[\"']?([\w./-]+)", re.MULTILINE)
_ASIDE = re.compile(r"[._]?(?:deprecated|disabled|inactive|retired|unused)")


def is_parked(repo: Repository, file: str) -> bool:
    """Whether nothing applies a file, and a comment has it or what leads to it."""
    parked = repo.once("parked", lambda: _paths(repo))
    return not parked.isdisjoint((file, *parents(file))) and file not in repo.once(
        "applied", lambda: _applied(repo)
    )


def _applied(repo: Repository) -> set[str]:
    # Without Flux or Argo CD, all that is written counts among the objects.
    objects = (
        *(one for cluster in repo.clusters for one in cluster.objects),
        *(one for synced in repo.synced for one in synced.objects),
    )
    return {one.file for one in objects} | {
        layer.at().file for release in repo.releases for layer in release.layers
    }


def _paths(repo: Repository) -> set[str]:
    found = {
        *_commented(repo),
        *(folder for folder in repo.files.folders if _ASIDE.fullmatch(base_of(folder))),
    }
    for kustomization in repo.kustomizations:
        file = kustomization.object.file
        if not kustomization.rooted and kustomization.path and not found.isdisjoint((file, *parents(file))):
            found.add(kustomization.path)
    return found


def _commented(repo: Repository) -> Iterator[str]:
    for file in (file for file in repo.files.names if base_of(file) in NAMES):
        for entry in _COMMENTED_ENTRY.findall(repo.files.glance(file) or ""):
            if (path := join(folder_of(file), entry)) not in (folder_of(file), ""):
                yield path
    # An Application or a Kustomization that is commented out as a whole.
    for file in repo.files.ending(".yaml", ".yml"):
        text = repo.files.begin(file, limits.LARGEST_SOURCE)
        if "argoproj.io/" in text or flux.GROUP in text:
            yield from filter(None, (join("", path) for path in _COMMENTED_PATH.findall(text)))
