"""The lab starts by itself after a power cut, and each fault that prevents that is named."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from clusterspec.lab.faults.kinds.secrets import trigger_secret_sync
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Verdict
from tests import shared_lab as labs
from tests.proof import choosing
from tests.proof.test_matrix import BY_COLD_START, FAULTS
from tests.shared_lab import Kept

MODULE = "steps/platform/cold_start.py"
BOTH = ("cold-start", "cold-start-without-internet")
LONGEST = 240
"""Seconds after which a wait of a run with a fault fails; a healthy lab needs half of them."""
BACKS_OFF = Timeouts(within=300.0, every=2.0)
"""A kubelet retries a failed pod after up to five minutes."""


@pytest.fixture
def blackout(kept: Kept) -> Iterator[Path]:
    """The lab's own inventory, with the capability. A lab that has not started again is built anew."""
    file = kept.folder / "blackout.toml"
    file.write_text(labs.INVENTORY.read_text().replace("blackout = false", "blackout = true"))
    yield file
    try:
        kept.be_healthy(BACKS_OFF)
        target = kept.target()
        # While Vault is sealed, External Secrets backs off for longer than the next run would wait.
        eventually(
            lambda: trigger_secret_sync(target),
            lambda failing: not failing,
            expected="every ExternalSecret is synced",
            timeouts=BACKS_OFF,
        )
    except AssertionError:
        kept.repair()


def test_the_lab_starts_after_both_power_cuts(kept: Kept, blackout: Path) -> None:
    outcome = kept.specification(MODULE, inventory=blackout, out=labs.REPORTS / "cold_start")
    assert outcome.verdicts == dict.fromkeys(BOTH, "pass"), outcome.end


@pytest.mark.parametrize(
    ("fault", "scenario"),
    [(fault, one) for fault in BY_COLD_START for one in BOTH if one in FAULTS[fault].must_fail],
)
def test_each_cold_start_fault_fails_its_scenario_with_the_expected_cause(
    kept: Kept, blackout: Path, monkeypatch: pytest.MonkeyPatch, fault: str, scenario: str
) -> None:
    monkeypatch.setenv(choosing.VARIABLE, str(LONGEST))
    outcome = kept.specification(MODULE, faults=[fault], only=[scenario], inventory=blackout)
    found = outcome.scenarios[scenario]
    assert (found["verdict"], found["causes"][:1]) == ("fail", [FAULTS[fault].cause]), outcome.end
    assert _power_cut(labs.REPORTS / fault) is Verdict.PASS, "it was red before the power cut"


def _power_cut(reports: Path) -> Verdict:
    """The verdict of that step in the newest run."""
    (scenario,) = store.load(store.find(reports)).scenarios
    (step,) = (each for each in scenario.steps if each.text.startswith("all nodes lose power"))
    return step.verdict
