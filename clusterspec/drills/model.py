"""Data types for the sources and results of a restore test."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from clusterspec.findings.ref import Ref
from clusterspec.health.backups.data import Data
from clusterspec.health.backups.model import Backup
from clusterspec.health.backups.objects import Users
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject

Engine = Literal["mariadb", "postgresql"]
"""MariaDB's client also serves MySQL."""


class CannotDrill(Exception):
    """The backup or application cannot be tested safely (verdict `unsupported`); the message gives the reason."""


@dataclass(frozen=True, slots=True)
class Origin:
    """A PVC or database, and the backup to restore it from.

    path: a pattern for a path within the backup, if the scenario specifies one.
    """

    snapshot: Snapshot = field(repr=False)
    data: Data
    backup: Backup
    path: str = ""

    @property
    def applications(self) -> list[Ref]:
        """The workloads that mount the data, without those that run on a schedule."""
        users = self.snapshot.derived(Users).workloads.get(self.data.ref, {})
        return [user for user in users if user.kind != "CronJob"]


@dataclass(frozen=True, slots=True)
class Place:
    """A container in the restore test's namespace."""

    pod: str
    container: str


@dataclass(frozen=True, slots=True)
class Watched:
    """A disk watchdog container and the StorageClass of the volumes that it monitors."""

    place: Place
    storage_class: Ref


@dataclass(frozen=True, slots=True)
class Server:
    """A database server on restored data. database: the default for queries; "" for the server's default."""

    pod: str
    container: str
    engine: Engine
    database: str = ""

    def __str__(self) -> str:
        return f"the database server in the pod {self.pod} is ready"


@dataclass(frozen=True, slots=True)
class Dump:
    """A complete database dump.

    file: the path relative to the PVC root. unpack: the command that prints the dump, such as "gzip -dc".
    written: the file's mtime as a Unix timestamp.
    """

    file: str
    unpack: str
    engine: Engine
    database: str = ""
    is_archive: bool = False
    written: int = 0


@dataclass(frozen=True, slots=True)
class Files:
    """A PVC with restored files in the test namespace.

    reader: the container that mounts the files at ``folder`` until an application needs the PVC.
    tools: a pod spec with one container that has a shell and no credentials. placement: the PVC's node constraints.
    sub_path: the PVC directory that holds the files, if the backup covers only that directory.
    owner: the UID of all files if a non-root restore lost their ownership; otherwise 0.
    class_name: the PVC's StorageClass. is_dedicated: the volume has its own file system.
    """

    claim: str
    reader: Place
    folder: str
    tools: JsonObject = field(repr=False)
    placement: JsonObject = field(repr=False)
    sub_path: str = ""
    owner: int = 0
    class_name: str = ""
    is_dedicated: bool = False


@dataclass(frozen=True, slots=True)
class Copy:
    """A restored backup: files, a dump file, or a running server.

    taken: the backup time in ISO 8601; "" if unknown. name: the backup's name in storage.
    began: a time no later than the backup's first read; "" if it must be derived from the backup's runs.
    excluded: the backup's exclusion patterns. A leading "/" anchors a pattern at the PVC root; other patterns match
    at any depth.
    """

    origin: Origin
    taken: str = ""
    name: str = ""
    files: Files | None = None
    dump: Dump | None = None
    server: Server | None = None
    began: str = ""
    excluded: tuple[str, ...] = ()

    def __str__(self) -> str:
        description = f"{self.name or 'the newest backup'} of {self.origin.backup.plan}"
        return f"{description}, taken at {self.taken}" if self.taken else description
