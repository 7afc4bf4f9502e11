"""Helpers for POSIX paths relative to the repository root. The root itself is the empty string."""

import os
import posixpath
import re
from collections.abc import Iterator

NOT_APPLIED_PATH = re.compile(
    r"(^|(?<!clusters)(?<!overlays)(?<!envs)(?<!environments)/)"
    r"(\.[^/]+|_?archived?|boilerplate|docs?|examples?|hack|samples?|templates?|testdata|tests?)/",
    re.IGNORECASE,
)
"""Matches folders of examples, templates and archives, which are not meant to be applied."""
HIDDEN_FOLDER = re.compile(r"(^|/)\.[^/]+/")
"""Matches hidden folders, such as CI workflows and editor settings."""
ARTIFACT_STAGING_FOLDER = re.compile(r"\.copies-[0-9a-f]{12}\b/?")
"""Matches the staging folder of a source artifact, which is stripped from messages."""


def folder_of(file: str) -> str:
    """The folder of a file; "" for the root."""
    return file.rpartition("/")[0]


def file_name_of(file: str) -> str:
    """The name of a file without its folder."""
    return file.rpartition("/")[2]


def join_path(folder: str, entry: str) -> str:
    """Resolve ``entry`` relative to a folder. A result outside the root begins with ".." or "/"."""
    path = posixpath.normpath(posixpath.join(folder, entry))
    if not path.isascii():
        # Convert to the filesystem encoding, which differs in a non-UTF-8 locale.
        path = os.fsdecode(path.encode(errors="surrogateescape"))
    return "" if path == "." else path


def to_printable(text: str) -> str:
    """Replace undecodable bytes from file names, so that the text is valid Unicode."""
    return text.encode(errors="surrogateescape").decode(errors="replace")


def is_outside_root(path: str) -> bool:
    """Whether a result of ``join_path`` lies outside of the repository."""
    return path == ".." or path.startswith(("../", "/"))


def is_within(path: str, folder: str) -> bool:
    """Whether a path is the folder, or lies below it."""
    return not folder or path == folder or path.startswith(f"{folder}/")


def walk_parents(path: str) -> Iterator[str]:
    """The folders above a path, the nearest first and the root last."""
    while path:
        path = folder_of(path)
        yield path
