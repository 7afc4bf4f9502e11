"""The gate of Velero's first Backup."""

from types import SimpleNamespace

import pytest

from clusterspec.lab.variants.backups import velero

ERROR = 'level=error msg="Error backing up item" backup=velero/photos-first error="repository is not ready"'
LOG = f'level=info msg="Backing up item" backup=velero/photos-first\nlevel=error msg="no lease"\n{ERROR}\n'


@pytest.mark.parametrize(
    ("phase", "is_ready", "reason"),
    [
        ("InProgress", False, None),
        ("Completed", True, None),
        ("PartiallyFailed", False, f"the Backup is PartiallyFailed\n{ERROR}"),
    ],
)
def test_only_a_failed_backup_ends_the_wait_and_quotes_its_errors(phase, is_ready, reason):
    lab = SimpleNamespace(
        api=lambda: SimpleNamespace(get=lambda *_, **__: {"status": {"phase": phase}}),
        kubectl=lambda *_, **__: SimpleNamespace(stdout=LOG),
    )
    gate = next(unit.gate for unit in velero.UNITS if unit.name == "velero_backup")
    assert (gate.holds(lab), gate.abort_if(gate.observe(lab))) == (is_ready, reason)
