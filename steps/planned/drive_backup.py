"""Steps that check that a CronJob backs up Google Drive to a volume and keeps deleted files."""

import secrets
from typing import Protocol

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import DATA_NOT_STORED, FILE_LOST
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.wiring import Wait

scenarios("planned/drive_backup.feature")


class Backup(Protocol):
    """A CronJob that backs up Google Drive, and one test file in that Drive."""

    namespace: str
    cron_job: str

    def put(self, text: str) -> None:
        """Upload the test file to Google Drive with this content."""
        ...

    def delete(self) -> None:
        """Delete the test file from Google Drive."""
        ...

    def take(self) -> str:
        """Start a backup now and return the name of its Job."""
        ...

    def state(self, job: str) -> str:
        """Return the Job's state: "Complete", "Failed" or "running"."""
        ...

    def copies(self) -> tuple[str, ...]:
        """Return the content of each copy of the test file on the backup volume."""
        ...


def _get_cron_job_ref(backup: Backup) -> Ref:
    return Ref("CronJob", backup.namespace, backup.cron_job)


@when("the backup runs")
def backup_runs(eventually: Wait, drive_backup: Backup) -> None:
    job = drive_backup.take()
    with blaming(DATA_NOT_STORED, _get_cron_job_ref(drive_backup)):
        eventually(
            lambda: drive_backup.state(job),
            lambda state: state == "Complete",
            expected="a backup run has completed",
            timeouts="snapshot_taken",
            abort_if=lambda state: "the run has failed" if state == "Failed" else None,
        )


@given("the CronJob that copies Google Drive")
def cron_job_exists(drive_backup: Backup | None) -> None:
    require_any("CronJob that copies a Drive by rclone", drive_backup, Ref("CronJob", "", ""))


@when("a file is put into the Drive", target_fixture="text")
def file_is_put(drive_backup: Backup) -> str:
    text = secrets.token_hex(16)
    drive_backup.put(f"{text}\n")
    return text


@when("the file is deleted in the Drive")
def file_is_deleted(drive_backup: Backup) -> None:
    drive_backup.delete()


@then(parsers.re("the backup's volume (?P<still>still )?has the file"))
def volume_has_file(record: Recorder, drive_backup: Backup, text: str, still: str | None) -> None:
    with blaming(FILE_LOST if still else DATA_NOT_STORED, _get_cron_job_ref(drive_backup)):
        assert text in record("the copies of the file", drive_backup.copies()), (
            "the test file is missing from the backup volume"
        )
