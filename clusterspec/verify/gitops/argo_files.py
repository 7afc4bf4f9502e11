"""Finds which files of a Git change affect an Argo CD Application, for ``clusterspec verify``.

It also finds changes that Argo CD does not apply by itself: edited sync hooks, removed objects that are not pruned,
and files outside the manifest-generate-paths annotation. A `FileSet` value of None means that the files are unknown.
"""

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from fnmatch import fnmatchcase

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube import argocd
from clusterspec.core.kube.gitops import AppliedObject
from clusterspec.verify.changes import globs
from clusterspec.verify.changes.manifests import KUSTOMIZATION_FILE_NAMES, KustomizeInputs
from clusterspec.verify.gitops.change import Change, FileSet, union_files
from clusterspec.verify.gitops.revision import GitHistory

GENERATE_PATHS = f"argocd.{argocd.GROUP}/manifest-generate-paths"
_MANIFESTS = (".yaml", ".yml", ".json")
_JSONNET_SUFFIXES = (".jsonnet", ".libsonnet")
_HOOK = re.compile(
    r"argocd\.argoproj\.io/hook['\"]?: *['\"]?[\w, ]*Sync|helm\.sh/hook['\"]?: *['\"]?[\w, -]*(?:install|upgrade)"
)
_KIND = re.compile(r"(?m)^kind: *['\"]?(\w+)")


def find_application_files(
    application: argocd.Application, followed: Sequence[argocd.Source], change: Change
) -> FileSet:
    """Return the changed files that affect an Application.

    ``followed`` lists the Application's sources that track the branch containing the change.
    """
    ref_variables = {f"${source.fields['ref']}" for source in followed if source.fields.get("ref")}
    value_files = [
        path.partition("/")[2]
        for source in application.compared
        for path in _value_files(source)
        if path.partition("/")[0] in ref_variables
    ]
    # A source with a ref and no path only provides value files to other sources.
    source_files = (
        _find_source_files(source, change)
        for source in followed
        if source.path or not source.fields.get("ref")
    )
    return union_files((*source_files, change.within(*value_files) if value_files else frozenset()))


def _find_source_files(source: argocd.Source, change: Change) -> FileSet:
    if change.history is None or change.files is None:
        return None
    folder, tree = _resolve_path("", source.path), change.history.tree(change.commit).keys() | change.files
    overrides = change.within(_resolve_path(folder, ".argocd-source*.yaml"))
    if "plugin" in source.fields:
        return change.within(folder) or None
    if _resolve_path(folder, "Chart.yaml") in tree:
        value_files = (
            _resolve_path(folder, path) for path in _value_files(source) if not path.startswith("$")
        )
        return union_files((change.built_from(folder), change.within(*value_files), overrides))
    if any(_resolve_path(folder, name) in tree for name in KUSTOMIZATION_FILE_NAMES):
        components = mapping_or_empty(source.fields, "kustomize").get("components") or ()
        return union_files(
            (
                change.built_from(folder, *(_resolve_path(folder, component) for component in components)),
                overrides,
            )
        )
    # Jsonnet may import from anywhere.
    jsonnet_files = (file for file in change.files if file.endswith(_JSONNET_SUFFIXES))
    has_jsonnet = any(
        file.endswith(_JSONNET_SUFFIXES) and globs.matches_path_or_parent(folder, file) for file in tree
    )
    manifests = (file for file in change.within(folder) or () if _is_included(source, folder, file))
    return frozenset((*manifests, *(jsonnet_files if has_jsonnet else ())))


def _is_included(source: argocd.Source, folder: str, file: str) -> bool:
    options, name = mapping_or_empty(source.fields, "directory"), posixpath.relpath(file, folder)

    def matches_option(key: str) -> bool:
        """Match the ``include`` or ``exclude`` glob, in which a wildcard also matches slashes."""
        pattern = str(options[key])
        return globs.matches(pattern, name) or any(
            fnmatchcase(name, alternative) for alternative in pattern.strip("{}").split(",")
        )

    return (
        name.endswith(_MANIFESTS)
        and ("/" not in name or bool(options.get("recurse")))
        and not (options.get("exclude") and matches_option("exclude"))
        and (not options.get("include") or matches_option("include"))
    )


def _value_files(source: argocd.Source) -> list[str]:
    helm = mapping_or_empty(source.fields, "helm")
    parameter_files = (entry.get("path") for entry in filter_mappings(helm.get("fileParameters")))
    return [str(path) for path in (*(helm.get("valueFiles") or ()), *parameter_files)]


def _resolve_path(folder: str, path: str) -> str:
    """Resolve a path against a folder. A leading slash means the repository root."""
    return posixpath.normpath(posixpath.join(folder, path).lstrip("/"))


def is_skipped_by_generate_paths(
    application: argocd.Application, followed: Sequence[argocd.Source], change: Change
) -> bool:
    """Whether manifest-generate-paths makes Argo CD reuse the previous revision's manifests."""
    annotation = str(mapping_or_empty(application.item, "metadata", "annotations").get(GENERATE_PATHS) or "")
    # Argo CD evaluates each source separately, and always re-renders an external chart.
    if not annotation or len(application.compared) > 1 or not followed:
        return False
    watched = change.within(
        *(_resolve_path(followed[0].path, path) for path in annotation.split(";") if path)
    )
    return watched is not None and not watched


def changed_hooks(files: Iterable[str], synced: str, change: Change) -> list[str]:
    """Return the files with a sync hook that is new or changed since the last synced commit."""
    if (history := change.history) is None:
        return []
    base_commit = synced if history.has([synced]) else change.since

    def read_hooks(commit: str, file: str) -> list[object]:
        content = _read_file(history, commit, file)
        if not _HOOK.search(content):
            return []
        manifests = None if "{{" in content else history.manifests(commit, file)
        return (
            [content]
            if manifests is None
            else [manifest for manifest in manifests if _HOOK.search(str(_get_annotations(manifest)))]
        )

    return [
        file
        for file in sorted(files)
        if any(manifest not in read_hooks(base_commit, file) for manifest in read_hooks(change.commit, file))
    ]


def _get_annotations(manifest: JsonObject) -> JsonObject:
    return mapping_or_empty(manifest, "metadata", "annotations")


def find_removed_objects(
    left_over: Sequence[AppliedObject], files: frozenset[str], folders: Iterable[str], change: Change
) -> list[AppliedObject]:
    """Return the objects in ``left_over`` (live but no longer in Git) whose manifests this change removed."""
    if (history := change.history) is None:
        return []
    dropped = {
        file
        for folder in folders
        for file in KustomizeInputs(history, folder, [change.since]).read
        - KustomizeInputs(history, folder, [change.commit]).read
    }
    removed_objects = {*_list_declared_objects(history, change.since, files | dropped)} - {
        *_list_declared_objects(history, change.commit, files - dropped)
    }
    # A kustomization may give a name a prefix or a suffix.
    return [
        resource
        for resource in left_over
        if any(
            kind == resource.kind and (not name or f"-{name}-" in f"-{resource.name}-")
            for kind, name in removed_objects
        )
    ]


def _list_declared_objects(
    history: GitHistory, commit: str, files: Iterable[str]
) -> Iterator[tuple[str, str]]:
    """Yield each object's kind and name. For a template, yield only the kinds that it may render."""
    for file in files:
        content = _read_file(history, commit, file)
        manifests = history.manifests(commit, file)
        if manifests is None or re.search(r"(?m)^  name: .*\{\{", content):
            yield from ((kind, "") for kind in _KIND.findall(content))
            continue
        for manifest in manifests:
            yield str(manifest.get("kind")), str(mapping_or_empty(manifest, "metadata").get("name"))
            for field, kind in (("configMapGenerator", "ConfigMap"), ("secretGenerator", "Secret")):
                yield from ((kind, str(entry.get("name"))) for entry in filter_mappings(manifest.get(field)))


def _read_file(history: GitHistory, commit: str, file: str) -> str:
    return history.git_output("cat-file", "blob", f"{commit}:{file}")
