"""What a drill restores, and what it has restored."""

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
    """This backup or application cannot be tried safely (verdict `unsupported`); the text says why."""


@dataclass(frozen=True, slots=True)
class Origin:
    """A row of the table of backups, and the one of its backups that is restored.

    path: a pattern of the path in the backup, if the scenario names one.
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
    """A container in the drill's namespace."""

    pod: str
    container: str


@dataclass(frozen=True, slots=True)
class Watched:
    """A container that watches the disk of a copy, and the class of the copy's volumes."""

    place: Place
    storage_class: Ref


@dataclass(frozen=True, slots=True)
class Server:
    """A database server on a copy. database: the one that a query asks by default; "" for the server's own default."""

    pod: str
    container: str
    engine: Engine
    database: str = ""

    def __str__(self) -> str:
        return f"the database server in the pod {self.pod} is ready"


@dataclass(frozen=True, slots=True)
class Dump:
    """A complete dump. file: below the root of its claim. unpack: the program that prints it, such as "gzip -dc".

    written: its mtime, in seconds since 1970.
    """

    file: str
    unpack: str
    engine: Engine
    database: str = ""
    is_archive: bool = False
    written: int = 0


@dataclass(frozen=True, slots=True)
class Files:
    """A claim in the drill's namespace with restored files.

    reader: has them in ``folder``, until an application needs the claim.
    tools: the spec of a pod whose one container has a shell, and no credential. placement: where the claim can be used.
    sub_path: the folder of the claim that has them, if the backup has only this one.
    owner: the user of all files, if they were not restored by root and so have lost their own; otherwise 0.
    class_name: of the claim. is_dedicated: its volume shares its file system with nothing.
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
    """A restored backup: files, a dump among them, or a running server.

    taken: when the backup was made, in ISO 8601; "" if its store does not say. name: the store's own for it.
    began: when its run began to read the original, or earlier; "" if only the table's runs can tell.
    excluded: patterns for the files that the backup is told to leave out. One that begins with "/" begins at the root
        of the claim, and any other fits at any depth.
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
        what = f"{self.name or 'the newest backup'} of {self.origin.backup.plan}"
        return f"{what}, taken at {self.taken}" if self.taken else what
