"""Between two nodes of an upgrade, on a lab that is red for something else. A cordon stands for the first node."""

from tests.shared_lab import Kept, Outcome

UNRELATED = ("next_pod_lacks_config", "image_withdrawn")
"""Both concern a CronJob, which no drain moves."""
RED_BEFORE = "next-pods-have-objects"
MODULES = (
    "steps/nodes/control_plane.py",
    "steps/nodes/etcd.py",
    "steps/risks/next_node.py",
    "steps/risks/restart.py",
)


def _between_nodes(kept: Kept, *faults: str) -> Outcome:
    """Run the profile, and one scenario that shows the unrelated fault."""
    outcome = kept.specification("-m", "next-node or health", *MODULES, faults=[*faults, *UNRELATED])
    assert outcome.verdicts[RED_BEFORE] == "fail", outcome.end
    return outcome


def _stopping(outcome: Outcome) -> dict[str, list[str]]:
    """Return the scenarios of the profile that do not let the upgrade go on, with their reasons."""
    profile = {
        name: scenario for name, scenario in outcome.scenarios.items() if "next-node" in scenario["tags"]
    }
    assert sum(scenario["verdict"] == "pass" for scenario in profile.values()) >= 7, outcome.end
    return {
        name: [cause["reason"] for cause in scenario["diagnosis"]]
        for name, scenario in profile.items()
        if scenario["verdict"] not in {"pass", "unsupported"}
    }


def test_the_second_node_waits_while_the_first_is_cordoned(kept: Kept) -> None:
    stopping = _stopping(_between_nodes(kept, "node_cordoned"))
    assert "nodes-in-service" in stopping
    assert stopping.keys() <= {"nodes-in-service", "moved-pods-start"}


def test_the_second_node_may_be_drained_once_the_first_is_back(kept: Kept) -> None:
    assert _stopping(_between_nodes(kept)) == {}


def test_a_fault_after_the_first_node_stops_the_second(kept: Kept) -> None:
    assert _stopping(_between_nodes(kept, "backup_running", "volume_degraded")) == {
        "no-backup-running": ["BackupRunning"],
        "storage-not-degraded": ["StorageDegraded"],
    }
