"""The dry run of a rebuild takes no copy inside the cluster for a backup."""

import pytest

from clusterspec.bootstrap.rebuild import live
from clusterspec.check.health.backups import table


@pytest.mark.parametrize(
    ("places", "state", "last"),
    [
        (["this cluster"], "no backup outside this cluster", "which is destroyed with the cluster"),
        (["same node", "elsewhere"], "backed up", "elsewhere"),
        ([""], "backed up", "in an unknown location"),
    ],
)
def test_backup_is_listed_with_its_location(places, state, last):
    made = "2026-01-01T03:00:00Z"
    copies = tuple(
        table.Copy("K8up", "Schedule a", "", made, suspended=False, beside="", where=where)
        for where in places
    )
    row = table.Row("PersistentVolumeClaim", "shop", "data", (), "1Gi", 1, "backed up", copies, (), ())
    lines = list(live._describe_row(row))
    assert lines[0] == f"PersistentVolumeClaim shop/data: {state}"
    assert lines[-1] == f"the last copy by K8up: {made}, {last}"


def test_partial_external_backup_does_not_count_as_a_backup_outside_the_cluster():
    copies = tuple(
        table.Copy(
            "K8up",
            "Schedule a",
            "",
            "2026-01-01T03:00:00Z",
            suspended=False,
            beside="",
            where=where,
            part=part,
        )
        for where, part in (("this cluster", ""), ("elsewhere", "the folder settings"))
    )
    row = table.Row("PersistentVolumeClaim", "shop", "data", (), "1Gi", 1, "backed up", copies, (), ())
    assert next(live._describe_row(row)).endswith("no backup outside this cluster")
