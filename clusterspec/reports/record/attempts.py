"""Records that a command has begun, so that an earlier result never passes for the newest one.

The record has no scenario, and its verdict is unknown. The command's own run replaces it. It stays if the command is
killed, and gets the reason if the command ends without a result.
"""

import contextlib
import shutil
from collections.abc import Generator
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor, SecretFound
from clusterspec.reports import publish
from clusterspec.reports.record import history, store
from clusterspec.reports.record.model import Run


class Attempt:
    """A command that is to save a run in the folder ``out``. Nothing is written if that folder has no runs yet.

    Attributes:
        cluster: The name of the cluster. Until it is known, that of the newest run of the same ``target`` is used.

    """

    def __init__(self, out: Path, target: str, command: str, redactor: Redactor, run_id: str = "") -> None:
        self.out, self.cluster, self.redactor = out, "", redactor
        started = text.format_timestamp(datetime.now(UTC))
        self._run = Run(run_id or store.new_run_id(), "", target, started, command=command)
        self._record: bytes | None = None

    @property
    def folder(self) -> Path:
        """The folder of the record."""
        return store.run_folder(self.out, self._run.id)

    @property
    def is_replaced(self) -> bool:
        """Whether the command has saved its own run under the same id."""
        return self._read_record() not in {None, self._record}

    def begin(self) -> None:
        """Replace the newest report with one that has no result."""
        self._write()

    def fail(self, reason: str) -> None:
        """Record why the command has ended without a result."""
        if store.has_newer(self.out, self._run.id):  # such as the baseline of a verification
            self.withdraw()
            self._run = replace(self._run, id=store.new_run_id())
        self._run = replace(self._run, interrupted=reason)
        self._write()

    def withdraw(self) -> None:
        """Delete the record, because the command has saved another run."""
        if not self.is_replaced:
            shutil.rmtree(self.folder, ignore_errors=True)

    def _write(self) -> None:
        if not (self.out / "runs").is_dir():
            return
        run = self._run
        latest = history.list_runs(self.out, without=run.id)
        previous = next(
            (past for past in latest if past.target == run.target and self.cluster in {"", past.cluster}),
            None,
        )
        run = replace(
            run,
            cluster=self.cluster or (previous.cluster if previous else run.target),
            selection=previous.selection if previous else "",
        )
        try:
            publish.save_run(self.out, run, self.redactor)
        except OSError, SecretFound:
            # The command reports this itself. Even a full disk allows deleting the copies of the earlier result.
            for name in publish.DOCUMENTS:
                with contextlib.suppress(OSError):
                    (self.out / name).unlink()
        self._record = self._read_record()

    def _read_record(self) -> bytes | None:
        try:
            return (self.folder / store.RUN_FILE).read_bytes()
        except OSError:
            return None


@contextlib.contextmanager
def recording_failure(attempt: Attempt) -> Generator[Attempt]:
    """Record the error that ends the block. Otherwise delete the record, if the block has saved a run."""
    try:
        yield attempt
    except BaseException as error:
        if _has_later_attempt(attempt):  # pytest has recorded the same error
            attempt.withdraw()
        else:
            attempt.fail(describe_error(error))
        raise
    if store.has_newer(attempt.out, attempt.folder.name):
        attempt.withdraw()


def describe_error(error: BaseException) -> str:
    """Return the reason to record for an exception."""
    return str(error) or ("Ctrl-C" if isinstance(error, KeyboardInterrupt) else type(error).__name__)


def _has_later_attempt(attempt: Attempt) -> bool:
    with contextlib.suppress(store.UnreadableRun):
        newest = store.find(attempt.out)
        return newest.name > attempt.folder.name and store.load(newest).is_attempt
    return False
