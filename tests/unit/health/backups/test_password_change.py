"""A repository password that changes after a backup has read it makes that backup uncertain."""

import pytest

from clusterspec.findings.ref import Ref
from clusterspec.health.backups.model import Copied
from clusterspec.health.backups.objects import check_password_change

SECRET = Ref("Secret", "home", "repository")
BEFORE, START, DURING, END, AFTER = (f"2026-01-01T03:00:{second}0Z" for second in range(5))


@pytest.mark.parametrize(
    ("created", "written", "is_uncertain"),
    [
        (BEFORE, BEFORE, False),
        (BEFORE, START, False),
        (BEFORE, DURING, True),
        (BEFORE, END, True),
        (BEFORE, AFTER, True),
        (DURING, DURING, False),
        (AFTER, AFTER, True),
    ],
)
def test_a_password_changed_after_the_backup_read_it_causes_a_warning(created, written, is_uncertain):
    metadata = {
        "creationTimestamp": created,
        "managedFields": [{"fields": ["data.password"], "time": written}],
    }
    backup = Copied(
        Ref("PersistentVolumeClaim", "home", "data"), Ref("Backup", "home", "nightly"), START, END
    )
    warning = check_password_change({SECRET: {"metadata": metadata}}, SECRET, "password", backup)
    assert ("may no longer decrypt" in warning) == is_uncertain
