"""A run of the matrix that is wrong fails with all its reasons."""

import pytest

from tests.proof import test_matrix as matrix
from tests.shared_lab import Outcome

BATCH = (matrix.FAULTS["refresh_of_three_hours"], matrix.FAULTS["client_public"])
ZONE = {"slug": "soa-refresh-3h", "reason": "", "object": f"Zone {matrix.LAB.inventory.cluster.domain}"}
CLIENT = {"slug": "client-public", "reason": "", "object": "Client gitea"}


def _outcome(witness="pass", client=CLIENT, said=""):
    rows = (
        ("soa-timers", "fail", [ZONE]),
        ("code-needs-client-secret[Gitea]", "fail" if client else "pass", [client] if client else []),
        ("nodes-ready", witness, []),
    )
    results = {
        "scenarios": [
            {"id": name, "verdict": verdict, "diagnosis": causes, "causes": [], "reason": "why"}
            for name, verdict, causes in rows
        ],
        "causes": [{"slug": each["slug"], "seen": True} for each in (ZONE, client) if each],
        "roots": [{"cause": ZONE}],
    }
    return Outcome(1, said, results)


def test_run_that_diagnoses_each_fault_passes():
    assert list(matrix._reasons(_outcome(), BATCH)) == []


@pytest.mark.parametrize(
    ("outcome", "reasons"),
    [
        (_outcome(client={**CLIENT, "object": "Client vault"}), ["of ['Client vault']"]),
        (
            _outcome("fail", None, "✖ A fault of this run was not restored: x"),
            ["not restored: x", "it must be red", "nothing is wrong with it", "does not list client-public"],
        ),
        (
            Outcome(1, "\nTraceback (most recent call last):\nOSError"),
            ["crashed:\nOSError", "no scenario has run"],
        ),
    ],
)
def test_failure_message_lists_every_reason(outcome, reasons):
    with pytest.raises(pytest.fail.Exception) as failure:
        matrix._judge(outcome, BATCH)
    assert [each for each in reasons if each not in str(failure.value)] == []
