"""Expand ApplicationSet generators into the parameters of each generated Application.

Some Argo CD generators, such as those that query a cluster, cannot be evaluated from the repository alone. Their
parameter sets contain the marker key ``PARTIAL_MARKER``, which means that further, unknown parameters may exist.
"""

import fnmatch
from collections.abc import Iterable, Iterator
from typing import Any

from clusterspec.bootstrap.repository.reading import limits, yamls
from clusterspec.bootstrap.repository.reading.argo_templates import (
    PARTIAL_MARKER,
    TEMPLATE_OPEN,
    fill_template,
    normalize_name,
)
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.helm import merge
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, join_path
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.jsonobjects import filter_mappings, walk_values
from clusterspec.core.kube.selectors import selector_matches

MAX_APPLICATIONS = 2000
"""Maximum number of Applications per ApplicationSet."""
Parameters = dict[str, Any]
_UNKNOWN: Parameters = {PARTIAL_MARKER: True}


class GeneratorExpander:
    """Expands generators against a repository's folders. Git file generators also need ``files``."""

    def __init__(self, folders: Iterable[str], files: CheckoutFiles | None = None) -> None:
        self._folders = sorted(folders)
        self._files = files

    def parameters(self, generators: Any) -> list[Parameters]:
        """Return each Application's parameters. A generator that queries a server yields one partial set."""
        parameter_sets = [
            parameters
            for generator in filter_mappings(generators)
            for parameters in self._expand_and_filter(generator)
        ]
        return parameter_sets[:MAX_APPLICATIONS] if any(filter_mappings(generators)) else [_UNKNOWN]

    def _expand_and_filter(self, generator: dict[str, Any]) -> list[Parameters]:
        selector = get(generator, "selector", default={})
        return [
            parameters
            for parameters in self._expand_generator(generator)
            if not selector or PARTIAL_MARKER in parameters or _is_selected(selector, parameters)
        ]

    def _expand_generator(self, generator: dict[str, Any]) -> list[Parameters]:
        if "list" in generator:
            open_ended = [_UNKNOWN] if get(generator, "list", "elementsYaml") else []
            return [*filter_mappings(get(generator, "list", "elements")), *open_ended]
        if "matrix" in generator:
            return self._expand_matrix(filter_mappings(get(generator, "matrix", "generators")))
        if "merge" in generator:
            return self._expand_merge(get(generator, "merge", default={}))
        git = get(generator, "git", default={})
        # A pattern that matches nothing here is probably meant for another repository.
        parameter_sets = [*self._expand_directories(git), *self._expand_files(git)] or [_UNKNOWN]
        values = get(git, "values") or get(generator, "clusters", "values")
        return (
            [parameters | {"values": fill_template(values, parameters)} for parameters in parameter_sets]
            if values
            else parameter_sets
        )

    def _expand_matrix(self, generators: list[dict[str, Any]]) -> list[Parameters]:
        first, second, *_ = *generators, {}, {}
        parameter_sets: list[Parameters] = []
        for outer in self._expand_and_filter(first):
            # The second generator may use the parameters of the first.
            parameter_sets += (
                merge(inner, outer) for inner in self._expand_and_filter(fill_template(second, outer))
            )
            if len(parameter_sets) >= MAX_APPLICATIONS:
                break
        return parameter_sets

    def _expand_merge(self, spec: dict[str, Any]) -> list[Parameters]:
        keys = [str(key).split(".") for key in get(spec, "mergeKeys", default=[])]
        parameter_sets: list[Parameters]
        parameter_sets, *overrides = [
            self._expand_and_filter(inner) for inner in filter_mappings(spec.get("generators"))
        ] or [[_UNKNOWN]]

        def identity(parameters: Parameters) -> str:
            return str([parameters.get(".".join(key), get(parameters, *key)) for key in keys])

        for override in overrides:
            if any(PARTIAL_MARKER in parameters for parameters in (*parameter_sets, *override)):
                return [_UNKNOWN]
            by_identity = {identity(parameters): parameters for parameters in override}
            parameter_sets = [
                merge(parameters, by_identity.get(identity(parameters), {})) for parameters in parameter_sets
            ]
        return parameter_sets

    def _expand_directories(self, git: dict[str, Any]) -> Iterator[Parameters]:
        patterns = filter_mappings(git.get("directories"))
        for folder in self._folders if patterns else ():
            # A wildcard does not match a slash here.
            same_depth = [entry for entry in patterns if _pattern(entry).count("/") == folder.count("/")]
            if folder and _matches_patterns(folder, same_depth) and not file_name_of(folder).startswith("."):
                yield _with_path({}, git, folder)

    def _expand_files(self, git: dict[str, Any]) -> Iterator[Parameters]:
        patterns = filter_mappings(git.get("files"))
        if self._files is None or not patterns:
            return
        # By default Argo CD runs `git ls-files`, whose wildcards match slashes.
        for name in (name for name in self._files.names if _matches_patterns(name, patterns)):
            try:
                documents, parse_error = yamls.parse_documents(name, self._files.text(name).expandtabs(2))
            except OSError, UnicodeDecodeError, limits.LimitExceeded:
                documents, parse_error = (), True
            body: Any = _UNKNOWN if parse_error else documents[0].body if documents else {}
            for content in filter_mappings(body if isinstance(body, list) else [body]):
                yield _with_path(content, git, folder_of(name), file_name_of(name))


def _pattern(entry: dict[str, Any]) -> str:
    return join_path("", str(entry.get("path")))


def _matches_patterns(path: str, patterns: list[dict[str, Any]]) -> bool:
    matching = [
        entry
        for entry in patterns
        if TEMPLATE_OPEN not in (pattern := _pattern(entry)) and fnmatch.fnmatchcase(path, pattern)
    ]
    return bool(matching) and not any(entry.get("exclude") for entry in matching)


def _with_path(content: Parameters, git: dict[str, Any], folder: str, filename: str = "") -> Parameters:
    path = {
        "path": folder or ".",
        "basename": file_name_of(folder),
        "basenameNormalized": normalize_name(file_name_of(folder)),
        "segments": folder.split("/"),
    }
    if filename:
        path |= {"filename": filename, "filenameNormalized": normalize_name(filename)}
    prefix = git.get("pathParamPrefix")
    return {**content, **({str(prefix): {"path": path}} if prefix else {"path": path})}


def _is_selected(selector: dict[str, Any], parameters: Parameters) -> bool:
    labels = {
        ".".join(map(str, path)): str(value).lower() if isinstance(value, bool) else str(value)
        for path, value in walk_values(parameters)
        if not isinstance(value, dict | list)
    }
    try:
        return selector_matches(selector, labels)
    except KeyError, TypeError, AttributeError, ValueError:
        return True  # A selector of the wrong shape hides no Application from the rules.
