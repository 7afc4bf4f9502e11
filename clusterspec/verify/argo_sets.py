"""Infers whether an Argo CD ApplicationSet has processed a Git change, for ``clusterspec verify``.

An ApplicationSet reports no revision, so its generated Applications are examined instead. The resulting stage is
"applied", "failed", "behind" (not processed yet) or "held" (waiting will not help). `Change.since` is the commit
before the change, and `Change.earlier` is the start time of the last run before it.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from datetime import datetime
from fnmatch import fnmatchcase

from clusterspec.changes import globs
from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import parse_timestamp
from clusterspec.jsonobjects import JsonObject, table, tables
from clusterspec.kube import argocd
from clusterspec.kube.conditions import condition
from clusterspec.kube.gitops import Stage
from clusterspec.text import join_with_and
from clusterspec.verify import argo_times
from clusterspec.verify.change import Change, Files

_PARAMETER = re.compile(r"\{\{.*?\}\}")


def owns(ref: Ref, application: JsonObject) -> bool:
    """Whether an ApplicationSet generated an Application."""
    owners = tables(application["metadata"].get("ownerReferences"))
    return application["metadata"].get("namespace") == ref.namespace and any(
        (owner.get("kind"), owner.get("name")) == (argocd.SET, ref.name) for owner in owners
    )


def determine_stage(
    item: JsonObject,
    generators: Sequence[argocd.GitGenerator],
    applications: Sequence[JsonObject],
    change: Change,
) -> tuple[Stage, str, Files]:
    """Return an ApplicationSet's stage, the reason, and the changed files that its generators match.

    ``generators`` are the Git generators that read the changed branch.
    """
    if change.history is None or change.files is None:
        unknown = "without a checkout, it is not known whether the change affects its generator"
        return (
            ("applied", "", None) if _has_written(applications, change.earlier) else ("held", unknown, None)
        )
    before, after = (
        {*_match_generator_paths(generators, change.history.tree(commit))}
        for commit in (change.since, change.commit)
    )
    rewritten = {
        file
        for file in before & after & change.files
        if (old := change.history.manifests(change.since, file)) is None
        or old != change.history.manifests(change.commit, file)
    }
    changed_paths = (before ^ after) | rewritten
    files = frozenset(
        file
        for file in change.files
        if any(globs.covers(generator_path, file) for generator_path in changed_paths)
    )
    if not files:
        return "applied", "", files
    since = max(filter(None, (argo_times.get_commit_time(change, files), change.earlier)), default=None)
    # Any write to an Application since then means that the controller has read the whole revision.
    has_reconciled = _has_written(applications, since)
    stale = [
        generator_path
        for generator_path in before - after
        if _has_application(generator_path, applications, after)
    ]
    not_created = [
        generator_path
        for generator_path in after - before
        if not _has_application(generator_path, applications, before)
    ]
    policy = str(table(item, "spec", "syncPolicy").get("applicationsSync") or "sync")
    failure = condition(item, "ErrorOccurred")
    if failure.get("status") == "True" and _is_after(failure.get("lastTransitionTime"), since):
        return "failed", f"it fails with {failure.get('reason')}", files
    if (stale and policy in {"create-only", "create-update"}) or (
        rewritten and policy in {"create-only", "create-delete"}
    ):
        return (
            "held",
            f"its policy is {policy}, so {join_with_and(sorted(stale or rewritten))} has no effect",
            files,
        )
    # A deletion leaves no timestamp, so it is visible only if Application paths match the generator's paths.
    unverifiable = (
        before - after
        if not all(_has_application(generator_path, applications, ()) for generator_path in after)
        else set[str]()
    )
    if awaited := sorted({*stale, *(() if has_reconciled else (*not_created, *rewritten, *unverifiable))}):
        return "behind", f"no Application shows that it has read {join_with_and(awaited)}", files
    return "applied", "", files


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
    generator_path: str, applications: Iterable[JsonObject], others: Collection[str]
) -> bool:
    """Whether an Application's path lies under a generator path, and not under a more specific other one."""
    folder = _get_folder(generator_path)
    paths = (
        posixpath.normpath(source.path)
        for item in applications
        for source in argocd.Application(item).compared
    )
    nested_folders = [other for other in map(_get_folder, others) if globs.covers(folder, other)]
    return any(
        globs.covers(folder, path) and not any(globs.covers(other, path) for other in nested_folders)
        for path in paths
    )


def _get_folder(generator_path: str) -> str:
    return (
        posixpath.dirname(generator_path) or "."
        if generator_path.endswith((".json", ".yaml", ".yml"))
        else generator_path
    )


def _has_written(applications: Iterable[JsonObject], since: datetime | None) -> bool:
    """Whether the ApplicationSet controller has modified any of these Applications since the given time."""
    return any(
        _is_after(write.get("time"), since)
        for item in applications
        for write in tables(item["metadata"].get("managedFields"))
        if _is_controller_write(write)
    )


def _is_controller_write(write: JsonObject) -> bool:
    """Whether the ApplicationSet controller made a write. Its manager name varies, but it sets the owner."""
    scrubbed = "metadata.ownerReferences" in (write.get("fields") or ())
    return scrubbed or "f:ownerReferences" in table(write, "fieldsV1", "f:metadata")


def _is_after(stamp: object, since: datetime | None) -> bool:
    time = parse_timestamp(stamp)
    return bool(time and since and time >= since.replace(microsecond=0))
