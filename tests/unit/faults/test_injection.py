"""A fault is recorded before its injection, reverted at every exit, and found by the next run."""

from __future__ import annotations

import json
import os
from functools import partial
from pathlib import Path

import pytest

from clusterspec.faults import injection, journal
from clusterspec.faults.injection import CannotInject, inject_fault, revert_leftovers
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.provisioning.target import Target
from tests.unit.faults.made import Recording, fault, shows, target
from tests.unit.probes.test_waiting import FakeClock

ROOT = Path(__file__).parents[3]


@pytest.fixture(autouse=True)
def _impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(injection, "eventually", partial(eventually, clock=FakeClock()))
    monkeypatch.setattr(injection, "SYMPTOM_TIMEOUTS", Timeouts(within=1.0, every=0.01))
    monkeypatch.setattr(injection, "REVERT_TIMEOUTS", Timeouts(within=1.0, every=0.01))


def test_the_journal_has_the_fault_for_as_long_as_it_is_there(tmp_path: Path) -> None:
    kind = Recording()
    with inject_fault(fault(kind), target(), tmp_path / "faults"):
        (file,) = (tmp_path / "faults").glob("*.json")
        assert json.loads(file.read_text())["memo"] == {"was": 7}
        assert kind.broken
    assert kind.done == ["before", "break 7", "mend 7"]
    assert not (tmp_path / "faults").exists()


def test_an_error_in_between_is_mended_and_passed_on(tmp_path: Path) -> None:
    kind = Recording()
    with pytest.raises(ZeroDivisionError), inject_fault(fault(kind), target(), tmp_path):
        raise ZeroDivisionError
    assert not kind.broken


def test_half_a_fault_is_mended(tmp_path: Path) -> None:
    kind = Recording(break_fails=True)
    with pytest.raises(CannotInject, match="half way"), inject_fault(fault(kind), target(), tmp_path):
        pytest.fail("it was not broken as said")
    assert kind.done[-1] == "mend 7"


def test_what_is_not_available_is_not_touched(tmp_path: Path) -> None:
    kind = Recording(why_not="there is nothing to break")
    with (
        pytest.raises(CannotInject, match="there is nothing to break"),
        inject_fault(fault(kind), target(), tmp_path),
    ):
        pytest.fail("it cannot be there")
    assert kind.done == []


def test_what_would_change_nothing_cannot_be_injected(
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


def test_mending_is_tried_again(tmp_path: Path) -> None:
    kind = Recording(mend_fails=2)
    with inject_fault(fault(kind), target(), tmp_path):
        pass
    assert kind.done.count("mend 7") == 3
    assert not kind.broken


def test_what_cannot_be_mended_stays_in_the_journal(tmp_path: Path) -> None:
    kind = Recording(mend_fails=1000)
    with pytest.raises(CannotObserve, match="not now"), inject_fault(fault(kind), target(), tmp_path):
        pass
    assert [file.name for file in tmp_path.glob("*.json")] == ["something_broken.json"]


def test_a_fault_that_is_not_felt_is_none(tmp_path: Path) -> None:
    kind = Recording()
    with (
        pytest.raises(CannotInject, match="had no effect"),
        inject_fault(fault(kind, shows([False])), target(), tmp_path),
    ):
        pytest.fail("nothing hurts")
    assert not kind.broken


def test_a_symptom_that_is_there_before_proves_nothing(tmp_path: Path) -> None:
    kind = Recording()
    with (
        pytest.raises(CannotInject, match="exists already: it hurts"),
        inject_fault(fault(kind, shows([True])), target(), tmp_path),
    ):
        pytest.fail("it hurt before")
    assert kind.done == []


def test_the_symptom_must_be_gone_in_the_end(tmp_path: Path) -> None:
    with inject_fault(fault(Recording(), shows([False, False, True, True, True, False])), target(), tmp_path):
        pass
    with (
        pytest.raises(AssertionError, match="the symptom has gone: it hurts"),
        inject_fault(fault(Recording(), shows([False, True])), target(), tmp_path),
    ):
        pass


def test_the_same_fault_twice_is_refused(tmp_path: Path) -> None:
    outer, inner = Recording(), Recording()
    with inject_fault(fault(outer), target(), tmp_path):
        with (
            pytest.raises(CannotInject, match="is already injected"),
            inject_fault(fault(inner), target(), tmp_path),
        ):
            pytest.fail("it is there twice")
        assert outer.broken
    assert "mend 7" not in inner.done


def test_what_somebody_looks_after_is_left_alone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    kind = Recording()
    monkeypatch.setattr(injection, "discover", lambda: {"something_broken": fault(kind)})
    with inject_fault(fault(kind), target(), tmp_path):
        assert revert_leftovers(target(), tmp_path) == ()
        assert kind.broken


def test_a_slug_cannot_lead_out_of_the_folder(tmp_path: Path) -> None:
    with pytest.raises(ValueError, match="not a valid fault name"), journal.write_entry(tmp_path, "../x", {}):
        pass
    assert list(tmp_path.iterdir()) == []


def test_nobody_sees_half_an_entry(tmp_path: Path) -> None:
    (tmp_path / f".something_broken.{os.getpid() + 1}").write_text('{"fault": ')
    with journal.lock_abandoned_entries(tmp_path) as entries:
        assert entries == ()


def test_the_next_run_reverts_an_adverse_condition(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    slug, reverted = "icmp_dropped_at_gateway", []
    monkeypatch.setattr(injection, "revert", lambda condition, *_, **__: reverted.append(condition.slug))
    with journal.write_entry(tmp_path, slug, {"parts": [{"was": {}, "held": []}] * 2}):
        pass
    assert revert_leftovers(target(), tmp_path) == (slug,)
    assert reverted == [slug]
