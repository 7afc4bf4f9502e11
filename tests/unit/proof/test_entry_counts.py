"""The share of faults that print exactly one problem."""

import pytest

from tests.proof import test_matrix as matrix
from tests.proof.entry_counts import EntryCount, EntryLog, attribute_entries

BATCH = (matrix.FAULTS["refresh_of_three_hours"], matrix.FAULTS["client_public"])
ZONE, CLIENT = "soa-timers", "code-needs-client-secret[Gitea]"


@pytest.mark.parametrize(
    ("entries", "expected"),
    [
        ([[ZONE], [CLIENT]], [True, True]),
        ([[ZONE], [ZONE]], [False, False]),
        ([[ZONE], [CLIENT], [CLIENT]], [True, False]),
        ([[ZONE, CLIENT]], [False, False]),
        ([[ZONE], [CLIENT], ["nodes-ready"]], [False, False]),
    ],
)
def test_a_fault_in_a_batch_passes_only_with_exactly_one_unshared_report_entry(entries, expected):
    results = {"roots": [{"shown": scenarios, "consequences": []} for scenarios in entries]}
    count = attribute_entries(results, BATCH, matrix.NAMES)
    assert [count.has_one_entry(fault.slug) for fault in BATCH] == expected


@pytest.mark.parametrize(("resume", "share"), [(True, "2 of 3 (67%)"), (False, "1 of 1 (100%)")])
def test_only_a_resumed_session_includes_the_earlier_runs(tmp_path, resume, share):
    earlier = EntryLog(tmp_path / "entries", resume=False)
    earlier.record(EntryCount(["a", "b"], [["a"], ["b"], ["b"]]))
    earlier.record(EntryCount(["c"], []))
    log = EntryLog(tmp_path / "entries", resume=resume)
    log.record(EntryCount(["c"], [["c"]]))
    assert share in [*log.format_summary()][-1]
