"""Finds the changed files that affect an Application, and changes that Argo CD ignores while Synced."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from fnmatch import fnmatchcase

from clusterspec.changes import globs
from clusterspec.changes.manifests import Inputs
from clusterspec.jsonobjects import JsonObject, table, tables
from clusterspec.kube import argocd
from clusterspec.kube.gitops import AppliedObject
from clusterspec.verify.change import Change, Files, together
from clusterspec.verify.revision import History

GENERATE_PATHS = f"argocd.{argocd.GROUP}/manifest-generate-paths"
_KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_MANIFESTS = (".yaml", ".yml", ".json")
_PROGRAMS = (".jsonnet", ".libsonnet")
_HOOK = re.compile(
    r"argocd\.argoproj\.io/hook['\"]?: *['\"]?[\w, ]*Sync|helm\.sh/hook['\"]?: *['\"]?[\w, -]*(?:install|upgrade)"
)
_KIND = re.compile(r"(?m)^kind: *['\"]?(\w+)")


def of_application(
    application: argocd.Application, followed: Sequence[argocd.Source], change: Change
) -> Files:
    """Return the changed files that affect an Application. ``followed`` lists its sources with the change."""
    references = {f"${source.fields['ref']}" for source in followed if source.fields.get("ref")}
    values = [
        path.partition("/")[2]
        for source in application.compared
        for path in _value_files(source)
        if path.partition("/")[0] in references
    ]
    # A source with a ref and no path only provides value files to other sources.
    own = (_of_source(source, change) for source in followed if source.path or not source.fields.get("ref"))
    return together((*own, change.within(*values) if values else frozenset()))


def _of_source(source: argocd.Source, change: Change) -> Files:
    if change.history is None or change.files is None:
        return None
    folder, tree = _joined("", source.path), change.history.tree(change.commit).keys() | change.files
    overrides = change.within(_joined(folder, ".argocd-source*.yaml"))
    if "plugin" in source.fields:
        return change.within(folder) or None
    if _joined(folder, "Chart.yaml") in tree:
        values = (_joined(folder, path) for path in _value_files(source) if not path.startswith("$"))
        return together((change.built_from(folder), change.within(*values), overrides))
    if any(_joined(folder, name) in tree for name in _KUSTOMIZATIONS):
        components = table(source.fields, "kustomize").get("components") or ()
        return together((change.built_from(folder, *(_joined(folder, one) for one in components)), overrides))
    # Jsonnet may import from anywhere.
    programs = (file for file in change.files if file.endswith(_PROGRAMS))
    has_programs = any(file.endswith(_PROGRAMS) and globs.covers(folder, file) for file in tree)
    manifests = (file for file in change.within(folder) or () if _is_taken(source, folder, file))
    return frozenset((*manifests, *(programs if has_programs else ())))


def _is_taken(source: argocd.Source, folder: str, file: str) -> bool:
    options, name = table(source.fields, "directory"), posixpath.relpath(file, folder)

    def fits(key: str) -> bool:
        """Match the ``include`` or ``exclude`` glob, in which a wildcard also matches slashes."""
        pattern = str(options[key])
        return globs.matches(pattern, name) or any(
            fnmatchcase(name, one) for one in pattern.strip("{}").split(",")
        )

    return (
        name.endswith(_MANIFESTS)
        and ("/" not in name or bool(options.get("recurse")))
        and not (options.get("exclude") and fits("exclude"))
        and (not options.get("include") or fits("include"))
    )


def _value_files(source: argocd.Source) -> list[str]:
    helm = table(source.fields, "helm")
    of_parameters = (entry.get("path") for entry in tables(helm.get("fileParameters")))
    return [str(path) for path in (*(helm.get("valueFiles") or ()), *of_parameters)]


def _joined(folder: str, path: str) -> str:
    """Resolve a path against a folder. A leading slash means the repository root."""
    return posixpath.normpath(posixpath.join(folder, path).lstrip("/"))


def is_passed_over(
    application: argocd.Application, followed: Sequence[argocd.Source], change: Change
) -> bool:
    """Whether manifest-generate-paths makes Argo CD reuse the previous revision's manifests."""
    listed = str(table(application.item, "metadata", "annotations").get(GENERATE_PATHS) or "")
    # Argo CD evaluates each source separately, and always re-renders an external chart.
    if not listed or len(application.compared) > 1 or not followed:
        return False
    watched = change.within(*(_joined(followed[0].path, path) for path in listed.split(";") if path))
    return watched is not None and not watched


def changed_hooks(files: Iterable[str], synced: str, change: Change) -> list[str]:
    """Return the files with a sync hook that is new or changed since the last synced commit."""
    if (history := change.history) is None:
        return []
    before = synced if history.has([synced]) else change.since

    def hooks(commit: str, file: str) -> list[object]:
        written = _text(history, commit, file)
        if not _HOOK.search(written):
            return []
        manifests = None if "{{" in written else history.manifests(commit, file)
        return (
            [written] if manifests is None else [one for one in manifests if _HOOK.search(str(_notes(one)))]
        )

    return [
        file
        for file in sorted(files)
        if any(one not in hooks(before, file) for one in hooks(change.commit, file))
    ]


def _notes(manifest: JsonObject) -> JsonObject:
    return table(manifest, "metadata", "annotations")


def removed(
    left_over: Sequence[AppliedObject], files: frozenset[str], folders: Iterable[str], change: Change
) -> list[AppliedObject]:
    """Return the unpruned objects whose manifests this change removed."""
    if (history := change.history) is None:
        return []
    dropped = {
        file
        for folder in folders
        for file in Inputs(history, folder, [change.since]).read
        - Inputs(history, folder, [change.commit]).read
    }
    gone = {*_declared(history, change.since, files | dropped)} - {
        *_declared(history, change.commit, files - dropped)
    }
    # A kustomization may give a name a prefix or a suffix.
    return [
        one
        for one in left_over
        if any(kind == one.kind and (not name or f"-{name}-" in f"-{one.name}-") for kind, name in gone)
    ]


def _declared(history: History, commit: str, files: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield each object's kind and name. For a template, yield only the kinds that it may render."""
    for file in files:
        written = _text(history, commit, file)
        manifests = history.manifests(commit, file)
        if manifests is None or re.search(r"(?m)^  name: .*\{\{", written):
            yield from ((kind, "") for kind in _KIND.findall(written))
            continue
        for manifest in manifests:
            yield str(manifest.get("kind")), str(table(manifest, "metadata").get("name"))
            for field, kind in (("configMapGenerator", "ConfigMap"), ("secretGenerator", "Secret")):
                yield from ((kind, str(entry.get("name"))) for entry in tables(manifest.get(field)))


def _text(history: History, commit: str, file: str) -> str:
    return history.said("cat-file", "blob", f"{commit}:{file}")
