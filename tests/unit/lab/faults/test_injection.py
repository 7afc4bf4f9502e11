"""A fault is recorded before its injection, reverted at every exit, and found by the next run."""

import json
import os
from functools import partial
from pathlib import Path

import pytest

from clusterspec.lab.faults import injection, journal
from clusterspec.lab.faults.injection import CannotInject, inject_fault, revert_leftovers
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.target import Target
from tests.unit.lab.faults.made import Recording, fault, shows, target
from tests.unit.probes.test_waiting import FakeClock

ROOT = Path(__file__).parents[4]


@pytest.fixture(autouse=True)
def _impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(injection, "eventually", partial(eventually, clock=FakeClock()))
    monkeypatch.setattr(injection, "SYMPTOM_TIMEOUTS", Timeouts(within=1.0, every=0.01))
    monkeypatch.setattr(injection, "REVERT_TIMEOUTS", Timeouts(within=1.0, every=0.01))


def test_journal_entry_exists_while_the_fault_is_injected(tmp_path: Path) -> None:
    kind = Recording()
    with inject_fault(fault(kind), target(), tmp_path / "faults"):
        (file,) = (tmp_path / "faults").glob("*.json")
        assert json.loads(file.read_text())["memo"] == {"was": 7}
        assert kind.broken
    assert kind.done == ["before", "break 7", "mend 7"]
    assert not (tmp_path / "faults").exists()


def test_exception_during_a_fault_reverts_it_and_propagates(tmp_path: Path) -> None:
    kind = Recording()
    with pytest.raises(ZeroDivisionError), inject_fault(fault(kind), target(), tmp_path):
        raise ZeroDivisionError
    assert not kind.broken


def test_partly_injected_fault_is_reverted(tmp_path: Path) -> None:
    kind = Recording(break_fails=True)
    with pytest.raises(CannotInject, match="half way"), inject_fault(fault(kind), target(), tmp_path):
        pytest.fail("it was not broken as said")
    assert kind.done[-1] == "mend 7"


def test_unavailable_fault_is_not_injected(tmp_path: Path) -> None:
    kind = Recording(why_not="there is nothing to break")
    with (
        pytest.raises(CannotInject, match="there is nothing to break"),
        inject_fault(fault(kind), target(), tmp_path),
    ):
        pytest.fail("it cannot be there")
    assert kind.done == []


def test_fault_that_would_change_nothing_is_not_injected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def before(_self: Recording, _target: Target) -> dict[str, int]:
        raise LookupError("nothing that would change")

    monkeypatch.setattr(Recording, "before", before)
    kind = Recording()
    with (
        pytest.raises(CannotInject, match="nothing that would change"),
        inject_fault(fault(kind), target(), tmp_path),
    ):
        pytest.fail("it cannot be there")
    assert kind.done == []


def test_failed_revert_is_retried(tmp_path: Path) -> None:
    kind = Recording(mend_fails=2)
    with inject_fault(fault(kind), target(), tmp_path):
        pass
    assert kind.done.count("mend 7") == 3
    assert not kind.broken


def test_fault_that_cannot_be_reverted_stays_in_the_journal(tmp_path: Path) -> None:
    kind = Recording(mend_fails=1000)
    with pytest.raises(CannotObserve, match="not now"), inject_fault(fault(kind), target(), tmp_path):
        pass
    assert [file.name for file in tmp_path.glob("*.json")] == ["something_broken.json"]


def test_fault_without_its_symptom_is_rejected_and_reverted(tmp_path: Path) -> None:
    kind = Recording()
    with (
        pytest.raises(CannotInject, match="had no effect"),
        inject_fault(fault(kind, shows([False])), target(), tmp_path),
    ):
        pytest.fail("nothing hurts")
    assert not kind.broken


def test_fault_is_not_injected_if_its_symptom_already_exists(tmp_path: Path) -> None:
    kind = Recording()
    with (
        pytest.raises(CannotInject, match="exists already: it hurts"),
        inject_fault(fault(kind, shows([True])), target(), tmp_path),
    ):
        pytest.fail("it hurt before")
    assert kind.done == []


def test_symptom_must_disappear_after_the_revert(tmp_path: Path) -> None:
    with inject_fault(fault(Recording(), shows([False, False, True, True, True, False])), target(), tmp_path):
        pass
    with (
        pytest.raises(AssertionError, match="the symptom has gone: it hurts"),
        inject_fault(fault(Recording(), shows([False, True])), target(), tmp_path),
    ):
        pass


def test_injecting_a_fault_that_is_already_injected_is_refused(tmp_path: Path) -> None:
    outer, inner = Recording(), Recording()
    with inject_fault(fault(outer), target(), tmp_path):
        with (
            pytest.raises(CannotInject, match="is already injected"),
            inject_fault(fault(inner), target(), tmp_path),
        ):
            pytest.fail("it is there twice")
        assert outer.broken
    assert "mend 7" not in inner.done


def test_leftover_cleanup_skips_a_fault_that_is_still_in_use(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    kind = Recording()
    monkeypatch.setattr(injection, "discover", lambda: {"something_broken": fault(kind)})
    with inject_fault(fault(kind), target(), tmp_path):
        assert revert_leftovers(target(), tmp_path) == ()
        assert kind.broken


def test_fault_name_with_path_traversal_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(ValueError, match="not a valid fault name"), journal.write_entry(tmp_path, "../x", {}):
        pass
    assert list(tmp_path.iterdir()) == []


def test_partly_written_journal_entry_is_ignored(tmp_path: Path) -> None:
    (tmp_path / f".something_broken.{os.getpid() + 1}").write_text('{"fault": ')
    with journal.lock_abandoned_entries(tmp_path) as entries:
        assert entries == ()


def test_a_leftover_network_condition_is_reverted_by_the_next_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    slug, reverted = "icmp_dropped_at_gateway", []
    monkeypatch.setattr(injection, "revert", lambda condition, *_, **__: reverted.append(condition.slug))
    with journal.write_entry(tmp_path, slug, {"parts": [{"was": {}, "held": []}] * 2}):
        pass
    assert revert_leftovers(target(), tmp_path) == (slug,)
    assert reverted == [slug]
