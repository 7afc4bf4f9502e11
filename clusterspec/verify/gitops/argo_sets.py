"""Infers whether an Argo CD ApplicationSet has processed a Git change, for ``clusterspec verify``.

An ApplicationSet reports no revision, so its generated Applications are examined instead. Each folder or file that a
Git generator matches (a "generator path") yields an Application, which must be created, updated or deleted with it.
"""

import posixpath
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from datetime import datetime
from fnmatch import fnmatchcase

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube import argocd
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.gitops import SyncStage
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.text import join_with_and
from clusterspec.verify.changes import globs
from clusterspec.verify.gitops import argo_times
from clusterspec.verify.gitops.change import Change, FileSet

_PARAMETER = re.compile(r"\{\{.*?\}\}")


def determine_stage(
    item: JsonObject,
    generators: Sequence[argocd.GitGenerator],
    applications: Sequence[JsonObject],
    change: Change,
) -> tuple[SyncStage, str, FileSet]:
    """Return an ApplicationSet's stage, the reason, and the changed files that its generators match.

    ``generators`` are the Git generators that read the changed branch.
    """
    if change.history is None or change.files is None:
        return _guess_stage_without_checkout(applications, change)
    paths_before, paths_after = (
        {*_match_generator_paths(generators, change.history.tree(commit))}
        for commit in (change.since, change.commit)
    )
    edited_files = {
        file
        for file in paths_before & paths_after & change.files
        if (old := change.history.manifests(change.since, file)) is None
        or old != change.history.manifests(change.commit, file)
    }
    changed_paths = (paths_before ^ paths_after) | edited_files
    files = frozenset(
        file
        for file in change.files
        if any(globs.matches_path_or_parent(generator_path, file) for generator_path in changed_paths)
    )
    if not files:
        return "applied", "", files
    since = max(filter(None, (argo_times.get_commit_time(change, files), change.earlier)), default=None)
    failure = get_condition(item, "ErrorOccurred")
    if failure.get("status") == "True" and _is_after(failure.get("lastTransitionTime"), since):
        return "failed", f"it fails with {failure.get('reason')}", files

    added, removed = paths_after - paths_before, paths_before - paths_after
    stale = {path for path in removed if _has_application(path, applications, paths_after)}
    policy = str(mapping_or_empty(item, "spec", "syncPolicy").get("applicationsSync") or "sync")
    is_deletion_ignored = stale and policy in {"create-only", "create-update"}
    is_update_ignored = edited_files and policy in {"create-only", "create-delete"}
    if is_deletion_ignored or is_update_ignored:
        ignored = join_with_and(sorted(stale or edited_files))
        return "held", f"the ApplicationSet's policy is {policy}, so {ignored} has no effect", files

    awaited = set(stale)
    # Any write to an Application since then means that the controller has read the whole revision.
    if not _has_controller_written(applications, since):
        awaited |= edited_files
        awaited |= {path for path in added if not _has_application(path, applications, paths_before)}
        # A deletion leaves no timestamp, so it is visible only if Application paths match the generator's paths.
        if not all(_has_application(path, applications, ()) for path in paths_after):
            awaited |= removed
    if not awaited:
        return "applied", "", files
    reason = f"no Application shows that the ApplicationSet has read {join_with_and(sorted(awaited))}"
    return "behind", reason, files


def _guess_stage_without_checkout(
    applications: Sequence[JsonObject], change: Change
) -> tuple[SyncStage, str, FileSet]:
    if _has_controller_written(applications, change.earlier):
        return "applied", "", None
    reason = "without a checkout, it is not known whether the change affects the ApplicationSet's generator"
    return "held", reason, None


def _match_generator_paths(generators: Iterable[argocd.GitGenerator], tree: Collection[str]) -> Iterator[str]:
    """Yield the folders and files from which the generators create Applications."""
    folders = {file[:end] for file in tree for end, letter in enumerate(file) if letter == "/"}
    visible = {folder for folder in folders if "/." not in f"/{folder}"}
    for generator in generators:
        # In a file generator, a wildcard also matches slashes, as in `git ls-files`.
        matches = _matches_file if generator.of_files else globs.matches
        included = [_PARAMETER.sub("*", pattern) for pattern in generator.included]
        for generator_path in tree if generator.of_files else visible:
            if any(matches(glob, generator_path) for glob in included) and not any(
                matches(glob, generator_path) for glob in generator.excluded
            ):
                yield generator_path


def _matches_file(pattern: str, file: str) -> bool:
    return fnmatchcase(file, pattern) or globs.matches(pattern, file)


def _has_application(
    generator_path: str, applications: Iterable[JsonObject], other_generator_paths: Collection[str]
) -> bool:
    """Whether an Application's path lies under a generator path, and not under a more specific other one."""
    folder = _get_folder(generator_path)
    paths = (
        posixpath.normpath(source.path)
        for item in applications
        for source in argocd.Application(item).compared
    )
    nested_folders = [
        other
        for other in map(_get_folder, other_generator_paths)
        if globs.matches_path_or_parent(folder, other)
    ]
    return any(
        globs.matches_path_or_parent(folder, path)
        and not any(globs.matches_path_or_parent(other, path) for other in nested_folders)
        for path in paths
    )


def _get_folder(generator_path: str) -> str:
    if generator_path.endswith((".json", ".yaml", ".yml")):
        return posixpath.dirname(generator_path) or "."
    return generator_path


def _has_controller_written(applications: Iterable[JsonObject], since: datetime | None) -> bool:
    """Whether the ApplicationSet controller has modified any of these Applications since the given time."""
    return any(
        _is_after(write.get("time"), since)
        for item in applications
        for write in filter_mappings(item["metadata"].get("managedFields"))
        if _is_controller_write(write)
    )


def _is_controller_write(managed_fields_entry: JsonObject) -> bool:
    """Whether the ApplicationSet controller made a write. Its manager name varies, but it sets the owner."""
    if "metadata.ownerReferences" in (managed_fields_entry.get("fields") or ()):
        return True
    return "f:ownerReferences" in mapping_or_empty(managed_fields_entry, "fieldsV1", "f:metadata")


def _is_after(stamp: object, since: datetime | None) -> bool:
    time = parse_timestamp(stamp)
    return bool(time and since and time >= since.replace(microsecond=0))
