"""Find environment variables and options that make a container store data outside any volume.

A snapshot redacts the values of these settings, so this check runs before redaction and records only their names.
"""

import posixpath
import re
from collections.abc import Iterator
from itertools import pairwise

from clusterspec.core.jsonobjects import JsonObject, filter_mappings

UNMOUNTED_DATA_FIELD = "dataOnNoVolume"
"""Field added to a scrubbed container: the variables and options that point outside its volumes."""
DATABASE_SETTING_PATTERN = re.compile(
    r"(?i)PGDATA|--dbpath|--storage\.tsdb\.path|.*(?:\b|_)(?:db|database|sqlite3?)[_.-]+(?:file|path|ur[il])"
)
_DATA = re.compile(
    r"(?i).*(?:\b|_)(?:(?:data|storage|uploads?)[_.-]?(?:dir(?:ectory)?|folder|path)|paths_data)"
)
_DISPOSABLE_DATA = re.compile(
    r"(?i)cache|(?:temp|tmp)[_.-]|geo|mmdb|static|seed|sample|test|schema|/(?:usr/share|run|dev)/"
)
"""Matches data that a program regenerates, or only reads from its image."""
_PATH = re.compile(r"(?:sqlite\w*:///|file:(?://)?)?(/[^\s$?]*)(?:\?.*)?")


def find_unmounted_data_settings(container: JsonObject) -> list[str]:
    """Return the names of a container's data path settings; [] if any of the paths overlaps a volume mount."""
    mounts = [
        _normalize_directory(str(mount.get("mountPath")))
        for mount in filter_mappings(container.get("volumeMounts"))
    ]
    data_paths = {
        name: _normalize_directory(path[1])
        for name, value in _list_settings(container)
        if (path := _PATH.fullmatch(value))
        and (DATABASE_SETTING_PATTERN.fullmatch(name) or _DATA.fullmatch(name))
        and not _DISPOSABLE_DATA.search(f"{name} {value}")
    }
    mounted = any(
        data_path.startswith(mount) or mount.startswith(data_path)
        for data_path in data_paths.values()
        for mount in mounts
    )
    return [] if mounted else [*data_paths]


def _normalize_directory(path: str) -> str:
    return posixpath.join(posixpath.normpath(path), "")


def _list_settings(container: JsonObject) -> Iterator[tuple[str, str]]:
    yield from (
        (str(variable.get("name")), str(variable.get("value")))
        for variable in filter_mappings(container.get("env"))
    )
    words = [str(word) for key in ("command", "args") for word in container.get(key) or ()]
    for word, following in pairwise((*words, "")):
        if option := re.fullmatch(r"(--[a-z.-]+)(?:=(.*))?", word):
            yield option[1], option[2] or following
