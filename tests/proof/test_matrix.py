"""Fault x scenario: what must notice does, nothing else does, and the first cause that is named is the one injected.

Faults that cannot be mistaken for each other share a run (`batches.txt`). Scenarios that must notice are run
(`batches.observers`), and some that must not. By default a few faults are proven; `CLUSTERSPEC_PROOF=all` proves every
fault. The report of each run stays in `reports/out/proof/`, under the name of its first fault.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from fnmatch import fnmatchcase
from typing import Any

import pytest

from clusterspec.diagnosis.scenario import Name
from clusterspec.faults.fault import Fault, discover
from clusterspec.faults.injection import shows
from clusterspec.faults.symptoms import API_SILENT
from clusterspec.faults.words import filled
from clusterspec.fixtures import pins
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import eventually
from clusterspec.reports.pins import UNSUPPORTED
from tests import shared_lab as labs
from tests.proof.batches import Batch, batches, observers
from tests.shared_lab import INVENTORY, Kept, Outcome
from tests.unit.faults.test_catalogue import SCENARIOS
from tests.unit.faults.test_catalogue import TARGET as LAB

FAULTS = {slug: fault for slug, fault in discover().items() if not fault.variant}
"""The tests of a variant in `tests/products` prove its faults."""
BOOTSTRAP, CONFORMANCE, DISRUPTIVE = (
    [name for name, text in SCENARIOS.items() if {profile, "planned"} & text.tags == {profile}]
    for profile in ("bootstrap", "conformance", "disruptive")
)
NAMES = {str(name): name for name in SCENARIOS}
PINS = pins.parse(INVENTORY.with_suffix(pins.SUFFIX).read_text(encoding="utf-8"))
BY_NEXT_NODE = ("backup_running",)
"""It counts only in the profile next-node: `test_next_node.py` proves it."""
BATCHES = batches(
    fault for slug, fault in FAULTS.items() if slug not in BY_NEXT_NODE and any(map(fault.turns, CONFORMANCE))
)
SUPPORTED = [name for name in CONFORMANCE if PINS[str(name)].expected != UNSUPPORTED]
OBSERVERS = observers([*FAULTS.values()], SUPPORTED)
ALL = os.environ.get("CLUSTERSPEC_PROOF") == "all"
at_length = pytest.mark.skipif(not ALL, reason="proven with CLUSTERSPEC_PROOF=all")
IN_SHORT = ("coredns_absent", "glue_missing store_unauthenticated", "unknown_names_passed_on")
"""One fault for each way to break a target: an object, a machine, a permission, a proxy."""
BY_DISRUPTION = ("mirror_without_upstream snapshots_empty", "vault_server_sealed")
"""What shows best, or only, where something is broken by the scenario itself."""
BY_BOOTSTRAP = "program_crashed"
BY_COLD_START = ("cache_needs_itself", "resolver_in_cluster", "unseal_key_only_in_vault")
"""Proven by `tests/products/test_cold_start.py`."""
WITHOUT_API = "sealing-key-strong"
WITNESSES = (
    "storage-class-default",
    "pools-as-planned",
    "vps-route-over-tailnet",
    "component-has-leader",
    "nodes-ready",
    WITHOUT_API,
)
"""Fast scenarios of each chapter that run with every fault: those that it does not concern must pass."""
WITH_PODS = NAMES["pod-to-pod[a pod on the first control-plane node, second control-plane node]"]
"""A witness that costs as much as all others, so it runs only with the faults of its chapter."""
WORKERS = 14
"""The most processes of one run. Red scenarios wait, so each gets a process; more would only cost their start."""
AFTERWARDS = (
    "pod-to-service[DNS name]",
    "services-pool-auto-assigned",
    "nodes/nodes",
    "nodes/control_plane",
    "risks/drift",
    "risks/losses",
)
"""The scenarios that run without a fault at the end. The settings show a fault that has come back."""
RED = frozenset({"fail", "unknown"})


@pytest.fixture(autouse=True)
def healthy() -> Iterator[None]:
    """Require a healthy lab after each run; one that is not is repaired for the next."""
    yield
    with labs.kept() as lab:
        try:
            lab.be_healthy()
        except (AssertionError, CannotObserve):
            lab.repair()
            raise


def _batch(slugs: str) -> Batch:
    return tuple(FAULTS[slug] for slug in slugs.split())


def _called(batch: Batch) -> str:
    return "+".join(fault.slug for fault in batch)


def test_no_fault_is_left_out() -> None:
    runs = (*BATCHES, *map(_batch, (*BY_DISRUPTION, BY_BOOTSTRAP, *BY_COLD_START, *BY_NEXT_NODE)))
    assert {fault.slug for batch in runs for fault in batch} == set(FAULTS)


@pytest.mark.parametrize("batch", BATCHES if ALL else [*map(_batch, IN_SHORT)], ids=_called)
def test_conformance_notices(kept: Kept, batch: Batch) -> None:
    # A fault may add what a scenario needs, which is unsupported without it.
    turned = [name for fault in batch for name in OBSERVERS[fault.slug] or _turned([fault], CONFORMANCE)]
    witnesses = [name for name in CONFORMANCE if any(map(name.matches, WITNESSES))]
    witnesses += [WITH_PODS] if any(name.matches("networking/*") for name in turned) else []
    if batch[0].shows is API_SILENT:
        spared = [NAMES[WITHOUT_API]]
    else:
        spared = [name for name in witnesses if all(fault.must_pass(name) for fault in batch)]
    _prove(kept, batch, [*turned, *spared], workers=min(len(turned), WORKERS))


@at_length
@pytest.mark.parametrize("batch", [*map(_batch, BY_DISRUPTION)], ids=_called)
def test_disruptive_scenarios_notice(kept: Kept, batch: Batch) -> None:
    _prove(kept, batch, _turned(batch, DISRUPTIVE), workers=len(batch))


@at_length
def test_harmless_faults_leave_all_other_scenarios_green(kept: Kept) -> None:
    """It also shows that the short patience of these runs turns no scenario red by itself."""
    _prove(kept, tuple(each for each in FAULTS.values() if each.harmless), CONFORMANCE, workers=4)


def test_it_is_all_well_in_the_end(kept: Kept) -> None:
    outcome = kept.specification("-m", "conformance", only=AFTERWARDS, workers=4)
    assert {name for name, verdict in outcome.verdicts.items() if verdict != "pass"} == set(), outcome.end
    assert outcome.code == 0, outcome.end


@at_length
def test_the_bootstrap_notices() -> None:
    """The first test (`conftest.py`): the others use the lab that this run builds."""
    batch = _batch(BY_BOOTSTRAP)
    only = map(str, _turned(batch, BOOTSTRAP))
    outcome = labs.planned().specification("--keep", faults=[BY_BOOTSTRAP], only=only, inventory=INVENTORY)
    _judge(outcome, batch)


def _turned(faults: Iterable[Fault], names: Iterable[Name]) -> list[Name]:
    return [name for name in names if any(fault.turns(name) for fault in faults)]


def _prove(kept: Kept, batch: Batch, names: list[Name], workers: int) -> None:
    """Run these scenarios with the faults in the lab, and judge the run."""
    modules, only = sorted({f"steps/{name.feature}.py" for name in names}), set(map(str, names))
    _settle(kept, batch)
    outcome = kept.specification(*modules, faults=[each.slug for each in batch], only=only, workers=workers)
    assert set(outcome.verdicts) == only, outcome.end
    _judge(outcome, batch)


def _settle(kept: Kept, batch: Batch) -> None:
    """Alerts and metrics lag behind the objects, so a healthy lab may still show the last run's symptom."""
    target = kept.target()
    eventually(
        lambda: [fault.slug for fault in batch if shows(fault, target)],
        lambda left: not left,
        expected="the symptoms of the last run have passed",
        timeouts=labs.MENDED,
    )


def _judge(outcome: Outcome, batch: Batch) -> None:
    """Check that every scenario has the verdict that the faults promise, and the cause of its fault."""
    assert set(outcome.verdicts.values()) - {"not-run"}, outcome.end
    assert "was not restored" not in outcome.said, outcome.end
    # A crash has the status of a red run.
    assert "\nTraceback (most recent call last):" not in outcome.said, outcome.end
    wrong = [f"{known}: {why}" for known in outcome.scenarios if (why := _mismatch(outcome, known, batch))]
    assert not wrong, "\n".join([*wrong, outcome.end])
    assert {fault.cause for fault in batch} <= set(outcome.causes)
    first = {"diagnosis": [outcome.results["roots"][0]["cause"]]}
    assert any(_named(fault, first) for fault in batch), first
    assert outcome.code != 0


def _named(fault: Fault, scenario: Mapping[str, Any]) -> bool:
    """Whether the report names the fault's cause, and its object."""
    wanted = filled(LAB, fault.object)
    return any(
        fault.cause in {each["slug"], each["reason"]} and fnmatchcase(each["object"], wanted)
        for each in scenario["diagnosis"]
    )


def _mismatch(outcome: Outcome, known: str, batch: Batch) -> str:
    scenario, name = outcome.scenarios[known], NAMES[known]
    verdict, called = scenario["verdict"], scenario["causes"]
    causes = {fault.cause for fault in batch if fault.turns(name)}
    if verdict == PINS[known].expected == UNSUPPORTED or (verdict == "pass" and not causes):
        return ""
    if verdict not in RED:
        return f"{verdict}, although it must be red because of {causes}" if causes else verdict
    if causes and not any(_named(fault, scenario) for fault in batch if fault.turns(name)):
        objects = [each["object"] for each in scenario["diagnosis"]]
        return f"red because of {causes}, and called {called} of {objects}: {scenario['reason']}"
    if all(fault.must_pass(name) for fault in batch):
        return f"{verdict}, although nothing is wrong with it: {scenario['reason']}"
    return ""
