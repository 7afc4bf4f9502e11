"""Finds a database dump among the files that a restore test restored, and checks that it is complete.

The check is needed because database clients load truncated dumps without an error.
"""

import re
from collections.abc import Mapping
from fnmatch import fnmatchcase
from typing import NamedTuple

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores import rules
from clusterspec.journeys.restores.access import RESTORE_COMMAND_ADVICE
from clusterspec.journeys.restores.model import CannotDrill, DatabaseEngine, Dump
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, Shell

_DUMP_FILE_NAME = re.compile(
    r"(?:\.(?:sql|psql|pgsql|dump|dmp|pgdump|backup)|/stdin)(?:\.(?:gz|zst|xz|bz2))?$|\.(?:gz|zst)$"
)
_UNPACKERS: Mapping[str, str] = {
    "1f8b": "gzip -dc",
    "28b5": "zstd -dc",
    "fd37": "xz -dc",
    "425a": "bzip2 -dc",
}
"""Decompression commands by the first two bytes of a file."""
_DUMP_MARKERS: tuple[tuple[DatabaseEngine, str, str], ...] = (
    ("postgresql", "-- PostgreSQL database cluster dump\n", "-- PostgreSQL database cluster dump complete"),
    ("postgresql", "-- PostgreSQL database dump\n", "-- PostgreSQL database dump complete"),
    ("mariadb", "-- MariaDB dump ", "-- Dump completed"),
    ("mariadb", "-- MySQL dump ", "-- Dump completed"),
    # With --skip-comments.
    ("mariadb", "SET @OLD_SQL_NOTES=", "SET SQL_NOTES=@OLD_SQL_NOTES"),
    ("mariadb", "SET @OLD_NOTE_VERBOSITY=", "SET NOTE_VERBOSITY=@OLD_NOTE_VERBOSITY"),
)
"""The engine, start marker and end marker of each dump format."""
_DATABASE_HEADER = re.compile(r"^-- Host: .* Database: (\S+)$", re.MULTILINE)
_LIST_FILES_SCRIPT = 'cd "$1" && find . -type f -exec stat -c "%Y %s %n" {} +'
_MAGIC_AND_TIME = 'od -An -tx1 -N2 "$1"; stat -c :%Y "$1"'
_HEAD_SCRIPT = '$1 <"$2" 2>/dev/null | head -c 2000'
_TAIL_SCRIPT = 'command -v "${1%% *}" >/dev/null || exit 127; { $1 <"$2" || echo failed >&2; } | tail -c 400'


class _File(NamedTuple):
    mtime: int
    path: str
    size: int


def find_newest_dump(shell: Shell, plan: Ref, folder: str, pattern: str = "") -> tuple[str, int, int]:
    """Return the relative path, Unix mtime and size in bytes of the newest dump in a folder.

    Raises:
        Found: the folder has no file.
        CannotDrill: no file is named like a dump.

    """
    lines = (line.split(" ", 2) for line in shell(_LIST_FILES_SCRIPT, folder).stdout.splitlines())
    files = [_File(int(words[0]), words[2].removeprefix("."), int(words[1])) for words in lines if words[2:]]
    if not files:
        raise rules.build_failure(plan, rules.BACKUP_MISSING, "there is no file where it stores its dumps")
    if pattern:
        dump_files = [file for file in files if fnmatchcase(file.path, f"*{pattern}")]
        if not dump_files:
            message = f"none of the backup's {len(files)} files matches {pattern}"
            raise rules.build_failure(plan, rules.BACKUP_MISSING, message)
    else:
        dump_files = [file for file in files if _DUMP_FILE_NAME.search(file.path)]
        if not dump_files and len(files) > 1:
            raise CannotDrill(f'no file of {plan} is named like a dump: add `from "PATTERN"` to the step')
    newest = max(dump_files or files)
    return newest.path.lstrip("/"), newest.mtime, newest.size


def verify_dump(shell: Shell, plan: Ref, folder: str, file: str) -> Dump:
    """Verify that a dump is complete and return its description.

    Raises:
        Found: the dump is empty or truncated.
        CannotDrill: the format is unknown or has no end marker.

    """
    path = f"{folder}/{file}"
    magic, _, mtime = shell(_MAGIC_AND_TIME, path).stdout.partition(":")
    unpack, modified_at = _UNPACKERS.get("".join(magic.split()), "cat"), int(mtime.strip() or 0)
    tail = shell(_TAIL_SCRIPT, unpack, path)
    if tail.returncode == EXIT_PROGRAM_MISSING:
        raise CannotDrill(f"the image of {plan} has no {unpack.split()[0]} to unpack {file}")
    if tail.stderr.strip():
        raise rules.build_failure(plan, rules.DUMP_TRUNCATED, f"the dump {file} cannot be fully decompressed")
    if not tail.stdout.strip():
        raise rules.build_failure(plan, rules.BACKUP_EMPTY, f"the dump {file} is empty")
    head = shell(_HEAD_SCRIPT, unpack, path).stdout
    if head.startswith("PGDMP"):
        # The custom archive format needs no check here, because pg_restore detects truncation.
        return Dump(file, unpack, "postgresql", is_archive=True, written=modified_at)
    for engine, beginning, end in _DUMP_MARKERS:
        if beginning in head:
            if end not in tail.stdout:
                message = f"the dump {file} is truncated: it does not end with “{end}”"
                raise rules.build_failure(plan, rules.DUMP_TRUNCATED, message)
            database = _DATABASE_HEADER.search(head)
            return Dump(file, unpack, engine, database[1] if database else "", written=modified_at)
    raise CannotDrill(
        f"{file} is not a MariaDB, MySQL or PostgreSQL dump with a known end marker: {RESTORE_COMMAND_ADVICE}"
    )
