"""A maintenance window has a beginning and an end that mean the same on every machine."""

from datetime import UTC, datetime
from pathlib import Path

import pytest

from clusterspec.core import paths
from clusterspec.target.inventory import InventoryErrors, ParsedInventory, load, write

START = "2027-01-09T18:00:00+01:00"
BEGINS = datetime(2027, 1, 9, 17, tzinfo=UTC).timestamp()


def with_window(folder: Path, keys: str) -> ParsedInventory:
    file = folder / "lab.toml"
    file.write_text(
        f'{write(load(paths.LAB_INVENTORY))}\n[[nightly.maintenance]]\nreason = "disks"\n{keys}\n'.replace(
            "maintenance = []\n", ""
        )
    )
    return load(file)


@pytest.mark.parametrize("end", ["2027-01-09T19:00:00Z", '"2027-01-09 14:00-05:00"'])
def test_run_that_partly_overlaps_a_maintenance_window_counts_as_inside_it(tmp_path: Path, end: str) -> None:
    inventory = with_window(tmp_path, f"start = {START}\nend = {end}")
    (window,) = inventory.nightly.maintenance
    nights = [(-9, -1), (-9, 0), (60, 120), (7199, 9000), (7200, 9000)]
    assert [window.touches(BEGINS + one, BEGINS + other) for one, other in nights] == [
        False,
        True,
        True,
        True,
        False,
    ]
    (tmp_path / "again.toml").write_text(write(inventory))
    assert load(tmp_path / "again.toml").nightly == inventory.nightly


@pytest.mark.parametrize(
    ("end", "error"),
    [
        ("", r"maintenance\[0\]\.end"),
        (f"end = {START}", "a time after start"),
        ("end = 2027-01-24T00:00:00Z", "at most 14 days later"),
        ("end = 9999-12-31T23:59:59-12:00", "at most 14 days later"),
        ("end = 2027-01-10T12:00:00", "with its offset from UTC"),
        ("end = 2027-01-10", "with its offset from UTC"),
        ('end = "never"', "with its offset from UTC"),
        ("end = 1799600000", "with its offset from UTC"),
    ],
)
def test_maintenance_window_with_an_invalid_end_is_rejected(tmp_path: Path, end: str, error: str) -> None:
    with pytest.raises(InventoryErrors, match=error):
        with_window(tmp_path, f"start = {START}\n{end}")
