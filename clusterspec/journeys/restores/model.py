"""Data types for the sources and results of a restore test."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Literal

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject
lazy from clusterspec.check.health.backups.objects import PvcUsers

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.check.health.backups.data import Data
    from clusterspec.check.health.backups.model import Backup
    from clusterspec.check.health.snapshot import Snapshot

DatabaseEngine = Literal["mariadb", "postgresql"]
"""The supported database engines. "mariadb" includes MySQL, because the same client works for both."""


class CannotDrill(Exception):
    """The backup or application cannot be tested safely (verdict `unsupported`); the message gives the reason."""


@dataclass(frozen=True, slots=True)
class RestoreSource:
    """A production PVC or database, and the backup to restore it from.

    `backup.plan` is the object that defines the backup, such as a CronJob. `path` is a glob pattern for a path within
    the backup, if the scenario specifies one.
    """

    snapshot: Snapshot = field(repr=False)
    data: Data
    backup: Backup
    path: str = ""

    @property
    def applications(self) -> list[Ref]:
        """The workloads that mount the data, excluding CronJobs."""
        workloads = self.snapshot.derived(PvcUsers).workloads.get(self.data.ref, {})
        return [workload for workload in workloads if workload.kind != "CronJob"]


@dataclass(frozen=True, slots=True)
class ContainerRef:
    """A container in the restore test's namespace."""

    pod: str
    container: str


@dataclass(frozen=True, slots=True)
class DiskWatchdog:
    """A disk watchdog container and the StorageClass of the volumes that it monitors."""

    place: ContainerRef
    storage_class: Ref


@dataclass(frozen=True, slots=True)
class RestoredServer:
    """A database server that runs on restored data.

    Queries use `database` unless they name another one; "" means the server's default database.
    """

    pod: str
    container: str
    engine: DatabaseEngine
    database: str = ""

    def __str__(self) -> str:
        return f"the database server in the pod {self.pod} is ready"


@dataclass(frozen=True, slots=True)
class Dump:
    """A complete database dump.

    Attributes:
        file: The path of the dump, relative to the PVC root.
        unpack: The command that prints the uncompressed dump, such as "gzip -dc".
        database: The database name in the dump's header, or "".
        is_archive: Whether the dump has PostgreSQL's custom format, which needs pg_restore.
        written: The file's mtime as a Unix timestamp.

    """

    file: str
    unpack: str
    engine: DatabaseEngine
    database: str = ""
    is_archive: bool = False
    written: int = 0


@dataclass(frozen=True, slots=True)
class RestoredFiles:
    """A PVC with restored files in the test namespace.

    Attributes:
        claim: The name of the PVC.
        reader: The container through which the files are read. It changes when an application takes over the PVC.
        folder: The path of the files in the reader container.
        tools: A pod spec for helper containers, with one container that has a shell and no credentials.
        placement: The node constraints for pods that mount the PVC.
        sub_path: The PVC directory that holds the files, if the backup covers only that directory.
        owner: The UID of all files if a non-root restore lost their ownership; otherwise 0.
        is_dedicated: Whether the volume has its own file system, rather than a directory on a shared disk.

    """

    claim: str
    reader: ContainerRef
    folder: str
    tools: JsonObject = field(repr=False)
    placement: JsonObject = field(repr=False)
    sub_path: str = ""
    owner: int = 0
    class_name: str = ""
    is_dedicated: bool = False


@dataclass(frozen=True, slots=True)
class RestoredBackup:
    """A restored backup: files, a dump file, or a running server.

    Attributes:
        taken: The time of the backup in ISO 8601; "" if it is unknown.
        name: The backup's name in storage, as shown in messages.
        began: A time no later than when the backup started to read data; "" if the start must be looked up in
            the backup's runs.
        excluded: The backup's exclusion patterns. A leading "/" anchors a pattern at the PVC root; other patterns
            match at any depth.

    """

    origin: RestoreSource
    taken: str = ""
    name: str = ""
    files: RestoredFiles | None = None
    dump: Dump | None = None
    server: RestoredServer | None = None
    began: str = ""
    excluded: tuple[str, ...] = ()

    def __str__(self) -> str:
        description = f"{self.name or 'the newest backup'} of {self.origin.backup.plan}"
        return f"{description}, taken at {self.taken}" if self.taken else description
