"""After a run was killed with a fault in the target, the next run reverts the fault first."""

from clusterspec.lab.faults.injection import get_journal_dir
from clusterspec.probes.waiting import Timeouts, eventually
from tests.shared_lab import Kept

FAULT = "node_role_missing"
LONG, TURNED = "nodes-ready", "nodes-have-roles"


def test_fault_left_by_a_killed_run_is_reverted_by_the_next_run(kept: Kept) -> None:
    journal = get_journal_dir(kept.target()) / f"{FAULT}.json"
    run = kept.begin("-m", "conformance", faults=[FAULT], only=[LONG])
    try:
        eventually(
            journal.exists, bool, expected="the fault is there", timeouts=Timeouts(within=60.0, every=0.05)
        )
    finally:
        run.kill()
        run.communicate()
    assert journal.exists(), "the killed run has had no time to mend"
    after = kept.specification("-m", "conformance", only=[TURNED])
    assert after.verdicts == {TURNED: "pass"}, after.end
    assert not journal.exists()
