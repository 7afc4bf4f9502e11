"""The rebuild journal. Each step is on disk before the next begins, so that another process can resume.

Each rebuild has a folder with `journal.jsonl`, the saved Terraform plans, and Terraform's JSON logs (streams). A
journal entry is a JSON object whose "what" key holds the entry type and whose "at" key holds the time. The main types
are "consent" (a confirmed plan), "begins" and "done" (a phase), "process" (the process group of the running command,
or 0) and "built" (the identity of the new cluster).
"""

import contextlib
import fcntl
import json
import os
from collections.abc import Generator, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, cast

from clusterspec.core.state.formats import Format
lazy from clusterspec.target import watched_commands
lazy from clusterspec.target.inventory.problem import UserError, reject_unreadable_files

JournalEntry = Mapping[str, Any]
_PRIVATE_FOLDER_MODE = 0o700
FORMAT = Format("journal of a rebuild")
"""The format version is stored in the first entry."""
AGREEMENT_FILE = "agreement.json"
"""The confirmed plan, which has the identity of the cluster that it destroys."""
COMPLETE_ENTRY = "complete"
UNDONE_ENTRY = "undone"
"""The entry that marks a completed phase for repetition."""
DESTROY_ENTRY_PREFIX = "applies "
"""Prefix of the entry written before a layer's destroy plan or the destroy command runs."""
NO_DESTROY_ENTRY = f"{DESTROY_ENTRY_PREFIX}no plan"
"""The entry that starts the rebuild of a cluster that was already destroyed. No layer can have this name."""


def journals_dir(cluster: str) -> Path:
    """The folder with the journals of one cluster. Its plans and streams contain secrets."""
    base = os.environ.get("XDG_STATE_HOME") or str(Path.home() / ".local/state")
    return Path(base, "clusterspec", "rebuild", cluster)


def create_journals_dir(cluster: str) -> Path:
    """Create the cluster's journal folder, readable only by its owner."""
    journals_dir(cluster).mkdir(parents=True, exist_ok=True)
    journals_dir(cluster).chmod(_PRIVATE_FOLDER_MODE)
    return journals_dir(cluster)


@dataclass(slots=True)
class Journal:
    """The folder of one rebuild: `journal.jsonl`, and its plans and streams."""

    folder: Path
    entries: list[JournalEntry] = field(default_factory=list[JournalEntry])

    @classmethod
    def new(cls, cluster: str) -> Journal:
        """Begin a journal."""
        folder = create_journals_dir(cluster) / f"{datetime.now(UTC):%Y%m%dT%H%M%S%f}"
        folder.mkdir(mode=_PRIVATE_FOLDER_MODE)
        return cls(folder)

    @classmethod
    def all(cls, cluster: str) -> list[Journal]:
        """Every journal of a cluster, oldest first."""
        return cls.below(journals_dir(cluster))

    @classmethod
    def below(cls, folder: Path) -> list[Journal]:
        """Every journal below a folder, oldest first."""
        return [cls._read(path.parent) for path in sorted(folder.rglob("journal.jsonl"))]

    @classmethod
    def _read(cls, folder: Path) -> Journal:
        # A killed process may leave an incomplete last line.
        complete = (folder / "journal.jsonl").read_text(encoding="utf-8").rpartition("\n")[0]
        entries: list[JournalEntry] = []
        for line in complete.splitlines():
            # Skip a truncated line that a later process has appended to.
            with contextlib.suppress(json.JSONDecodeError):
                entries.append(cast("JournalEntry", json.loads(line)))
        with reject_unreadable_files():
            FORMAT.current(entries[0] if entries else {}, folder / "journal.jsonl")
        return cls(folder, entries)

    @property
    def phases(self) -> Path:
        """The file with an event for each phase and resource (`target.events.read`)."""
        return self.folder / "phases.jsonl"

    @property
    def working(self) -> int:
        """The process group of a command that still runs, even if its rebuild was killed; else 0."""
        entry = self.last("process") or {"group": 0}
        # Processes left by a finished command are daemons. After a reboot, the group ID belongs to another process.
        has_exited = "status" in entry and (self.folder / entry["status"]).exists()
        if (
            has_exited
            or entry.get("boot", watched_commands.read_boot_id()) != watched_commands.read_boot_id()
        ):
            return 0
        return entry["group"] if entry["group"] and watched_commands.is_group_running(entry["group"]) else 0

    def write(self, what: str, **more: Any) -> None:
        """Append an entry of type `what` with the additional fields `more`, and flush it to disk."""
        version = {} if self.entries else FORMAT.add_version({})
        entry = {**version, "what": what, "at": datetime.now(UTC).isoformat(), **more}
        if what == "process":  # a process group ID is valid only until the next reboot
            entry.setdefault("boot", watched_commands.read_boot_id())
        path = self.folder / "journal.jsonl"
        is_truncated = path.exists() and not path.read_bytes().endswith(b"\n")
        with watched_commands.open_private(path) as file:
            os.write(file, (b"\n" if is_truncated else b"") + json.dumps(entry).encode() + b"\n")
            os.fsync(file)
        self.entries.append(entry)

    def last(self, what: str) -> JournalEntry | None:
        """The last entry of this kind."""
        return next((entry for entry in reversed(self.entries) if entry["what"] == what), None)

    def done(self, phase: str) -> bool:
        """Whether a phase has completed successfully, and has not been marked for repetition since."""
        for entry in reversed(self.entries):
            if entry.get("phase") == phase and entry["what"] in {"done", UNDONE_ENTRY}:
                return entry["what"] == "done"
        return False

    def begun(self, phase: str) -> bool:
        """Whether a phase was begun."""
        return any(entry["what"] == "begins" and entry["phase"] == phase for entry in self.entries)

    @property
    def applied(self) -> bool:
        """Whether the old cluster may be gone: its destroy was started, or there was nothing to destroy."""
        return any(entry["what"].startswith(DESTROY_ENTRY_PREFIX) for entry in self.entries)

    @property
    def incomplete(self) -> bool:
        """Whether the destroy was started and the rebuild has not finished all its phases."""
        return self.applied and self.last(COMPLETE_ENTRY) is None

    @property
    def warnings(self) -> list[str]:
        """Events that did not stop the rebuild, but that the user should know."""
        return [entry["text"] for entry in self.entries if entry["what"] == "warning"]

    @property
    def seconds(self) -> Mapping[str, float]:
        """The duration of each successful phase, across all attempts."""
        return {entry["phase"]: entry["seconds"] for entry in self.entries if entry["what"] == "done"}


def find_unfinished(cluster: str) -> Journal | None:
    """The last rebuild, if it can be resumed."""
    newest = next((journal for journal in reversed(Journal.all(cluster)) if journal.applied), None)
    return newest if newest and newest.incomplete else None


def find_unconverged(cluster: str) -> Journal | None:
    """Return the rebuild that destroyed the cluster, if the new cluster's nodes are not all ready yet."""
    interrupted = find_unfinished(cluster)
    return None if interrupted is None or interrupted.done("converge") else interrupted


def list_predecessors(identity: str) -> tuple[str, ...]:
    """Return the identities that a cluster had before its confirmed rebuilds, newest first.

    All journals are searched, because `clusterspec check` knows a cluster by the name of its context.
    """
    # Most machines have no journal. A check on them then need not import the inventory's modules.
    if not journals_dir("").exists():
        return ()
    chain = [identity]
    # The history of a run is not worth an error. The rebuild itself reports an unreadable journal.
    with contextlib.suppress(OSError, ValueError, LookupError, UserError):
        for journal in sorted(Journal.all(""), key=lambda journal: journal.folder.name, reverse=True):
            plan = journal.folder / AGREEMENT_FILE
            if (journal.last("built") or {}).get("identity") == chain[-1] and plan.exists():
                chain.append(json.loads(plan.read_bytes())["identity"])
    return tuple(name for name in dict.fromkeys(chain) if name and name != identity)


def read_last_server_url(cluster: str) -> str:
    """The URL of the API server when the last rebuild began; "" if there was none."""
    entries = (journal.last("consent") or {} for journal in reversed(Journal.all(cluster)))
    return next((entry["server"] for entry in entries if "server" in entry), "")


@contextlib.contextmanager
def lock_directory(root: Path) -> Generator[None]:
    """Hold the lock on the user's checkout; the kernel releases it with this process. Raises UserError."""
    folder = os.open(root, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    except BlockingIOError:
        raise UserError(f"another rebuild uses {root}", "wait until the other process has finished") from None
    finally:
        os.close(folder)
