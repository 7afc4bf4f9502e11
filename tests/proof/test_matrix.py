"""Fault x scenario: what must notice does, nothing else does, and the first cause that is named is the one injected.

Faults that cannot be mistaken for each other share a run (`batches.txt`). Scenarios that must notice are run
(`batches.observers`), and some that must not. By default a few faults are proven; `CLUSTERSPEC_PROOF` names others
(`batches.VARIABLE`). The report of each run stays in `reports/out/proof/`, under the name of its first fault.
"""

import os
from collections.abc import Iterable, Iterator, Mapping
from fnmatch import fnmatchcase
from typing import Any

import pytest

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.injection import CannotInject, get_journal_dir, has_symptom, revert_leftovers
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.lab.faults.symptoms import API_UNREACHABLE
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import eventually
from clusterspec.reports.evaluation.pins import UNSUPPORTED
from tests import shared_lab as labs
from tests.proof.batches import VARIABLE, Batch, batches, observers
from tests.proof.entry_counts import ENTRY_LOG, attribute_entries
from tests.proof.specification import PINS, WITHOUT_API, WITNESSES, is_supported
from tests.shared_lab import INVENTORY, Kept, Outcome
from tests.unit.lab.faults.test_catalogue import SCENARIOS
from tests.unit.lab.faults.test_catalogue import TARGET as LAB

FAULTS = {slug: fault for slug, fault in discover().items() if not fault.variant}
"""The tests of a variant in `tests/products` prove its faults."""
BOOTSTRAP, CONFORMANCE, DISRUPTIVE = (
    [name for name, text in SCENARIOS.items() if {profile, "planned"} & text.tags == {profile}]
    for profile in ("bootstrap", "conformance", "disruptive")
)
NAMES = {str(name): name for name in SCENARIOS}
BY_NEXT_NODE = ("backup_running",)
"""It counts only in the profile next-node: `test_next_node.py` proves it."""
BATCHES = batches(
    fault
    for slug, fault in FAULTS.items()
    if slug not in BY_NEXT_NODE and any(map(fault.is_expected_to_fail, CONFORMANCE))
)
SUPPORTED = list(filter(is_supported, CONFORMANCE))
OBSERVERS = observers([*FAULTS.values()], SUPPORTED)
ASKED = os.environ.get(VARIABLE, "")
WANTED = set(FAULTS) if ASKED == "all" else set(filter(None, ASKED.split(",")))
IN_SHORT = ("coredns_absent", "glue_missing store_unauthenticated", "unknown_names_passed_on")
"""One fault for each way to break a target: an object, a machine, a permission, a proxy."""
BY_DISRUPTION = ("mirror_without_upstream snapshots_empty", "vault_server_sealed")
"""What shows best, or only, where something is broken by the scenario itself."""
BY_BOOTSTRAP = "program_crashed"
BY_COLD_START = ("cache_needs_itself", "resolver_in_cluster", "unseal_key_only_in_vault")
"""Proven by `tests/products/test_cold_start.py`."""
WITH_PODS = NAMES["pod-to-pod[a pod on the first control-plane node, second control-plane node]"]
"""A witness that costs as much as all others, so it runs only with the faults of its chapter."""
WORKERS = 24
"""The most processes of one run. Red scenarios wait, so each gets a process."""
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
    """Require a healthy lab without faults after each run; another one is built anew for the next."""
    yield
    with labs.kept() as lab:
        try:
            target = lab.target()
            left = revert_leftovers(target, get_journal_dir(target))
            lab.be_healthy()
        except AssertionError, CannotInject, CannotObserve:
            lab.repair()
            raise
    assert not left, "the run has left these faults in the lab"


def _batch(slugs: str) -> Batch:
    return tuple(FAULTS[slug] for slug in slugs.split())


def _called(batch: Batch) -> str:
    return "+".join(fault.slug for fault in batch)


def _wanted(runs: Iterable[Batch]) -> list[Batch]:
    return [batch for batch in runs if any(fault.slug in WANTED for fault in batch)]


def test_every_fault_is_assigned_to_a_run() -> None:
    assert set(FAULTS) >= WANTED, f"{VARIABLE} names an unknown fault"
    runs = (*BATCHES, *map(_batch, (*BY_DISRUPTION, BY_BOOTSTRAP, *BY_COLD_START, *BY_NEXT_NODE)))
    assert {fault.slug for batch in runs for fault in batch} == set(FAULTS)


@pytest.mark.parametrize("batch", _wanted(BATCHES) if ASKED else [*map(_batch, IN_SHORT)], ids=_called)
def test_fault_fails_its_conformance_scenarios(kept: Kept, batch: Batch) -> None:
    turned = _observing(batch)
    witnesses = [name for name in CONFORMANCE if any(map(name.matches, WITNESSES))]
    witnesses += [WITH_PODS] if any(name.matches("networking/*") for name in turned) else []
    if batch[0].shows is API_UNREACHABLE:
        spared = [NAMES[WITHOUT_API]]
    else:
        spared = [name for name in witnesses if all(fault.must_pass(name) for fault in batch)]
    _prove(kept, batch, [*turned, *spared], workers=min(len(turned), WORKERS))


@pytest.mark.parametrize("batch", _wanted(map(_batch, BY_DISRUPTION)), ids=_called)
def test_fault_fails_its_disruptive_scenarios(kept: Kept, batch: Batch) -> None:
    _prove(kept, batch, _turned(batch, DISRUPTIVE), workers=len(batch))


@pytest.mark.skipif(not ASKED, reason=f"proven with {VARIABLE}=all")
def test_harmless_faults_leave_all_other_scenarios_green(kept: Kept) -> None:
    """It also shows that the short timeouts of these runs turn no scenario red by themselves."""
    harmless = tuple(each for each in FAULTS.values() if each.harmless)
    needed = _observing([*harmless, *(fault for batch in _wanted(BATCHES) for fault in batch)])
    _prove(kept, harmless, CONFORMANCE if _wanted([harmless]) else needed, workers=6)


def test_lab_is_green_after_all_faults_are_reverted(kept: Kept) -> None:
    outcome = kept.specification("-m", "conformance", only=AFTERWARDS, workers=4)
    assert {name for name, verdict in outcome.verdicts.items() if verdict != "pass"} == set(), outcome.end
    assert outcome.code == 0, outcome.end


@pytest.mark.skipif(BY_BOOTSTRAP not in WANTED, reason=f"proven with {VARIABLE}=all")
def test_fault_fails_its_bootstrap_scenarios() -> None:
    """The first test (`conftest.py`): the others use the lab that this run builds."""
    batch = _batch(BY_BOOTSTRAP)
    only = map(str, _turned(batch, BOOTSTRAP))
    outcome = labs.planned().specification("--keep", faults=[BY_BOOTSTRAP], only=only, inventory=INVENTORY)
    ENTRY_LOG.record(attribute_entries(outcome.results, batch, NAMES))
    _judge(outcome, batch)


def _turned(faults: Iterable[Fault], names: Iterable[Name]) -> list[Name]:
    return [name for name in names if any(fault.is_expected_to_fail(name) for fault in faults)]


def _observing(faults: Iterable[Fault]) -> list[Name]:
    # A fault may add what a scenario needs, which is unsupported without it.
    return [name for fault in faults for name in OBSERVERS[fault.slug] or _turned([fault], CONFORMANCE)]


def _prove(kept: Kept, batch: Batch, names: list[Name], workers: int) -> None:
    """Run these scenarios with the faults in the lab, and judge the run."""
    modules, only = sorted({f"steps/{name.feature}.py" for name in names}), set(map(str, names))
    _settle(kept, batch)
    if canaries := [str(name) for name in names if "canary" in SCENARIOS[name].tags]:
        # A canary can only notice a loss if it existed before the fault.
        before = kept.specification("steps/platform/canaries.py", only=canaries)
        assert before.code == 0, before.end
    outcome = kept.specification(*modules, faults=[each.slug for each in batch], only=only, workers=workers)
    ENTRY_LOG.record(attribute_entries(outcome.results, batch, NAMES))
    _judge(outcome, batch)
    assert set(outcome.verdicts) == only, outcome.end


def _settle(kept: Kept, batch: Batch) -> None:
    """Alerts and metrics lag behind the objects, so a healthy lab may still show the last run's symptom."""
    target = kept.target()
    eventually(
        lambda: [fault.slug for fault in batch if has_symptom(fault, target)],
        lambda left: not left,
        expected="the symptoms of the last run have passed",
        timeouts=labs.MENDED,
    )


def _judge(outcome: Outcome, batch: Batch) -> None:
    """Check that every scenario has the verdict that the faults promise, and the cause of its fault."""
    if reasons := list(_reasons(outcome, batch)):
        pytest.fail("\n".join([*reasons, *outcome.said.splitlines()[-2:]]), pytrace=False)


def _reasons(outcome: Outcome, batch: Batch) -> Iterator[str]:
    """Yield all that is wrong with a run, so that one trial is enough to mend it."""
    # A crash has the status of a red run.
    _, crashed, trace = outcome.said.partition("\nTraceback (most recent call last):")
    if crashed:
        yield f"it has crashed:{trace[:3000]}"
    yield from (line.strip() for line in outcome.said.splitlines() if "was not restored" in line)
    if not set(outcome.verdicts.values()) - {"not-run"}:
        yield f"no scenario has run:\n{outcome.end}"
        return
    yield from (f"{known}: {why}" for known in outcome.scenarios if (why := _mismatch(outcome, known, batch)))
    for fault in batch:
        if fault.cause not in outcome.causes:
            yield f"{fault.slug}: the report does not list {fault.cause}"
    first = [root["cause"] for root in outcome.results.get("roots", ())[:1]]
    if not any(_named(fault, {"diagnosis": first}) for fault in batch):
        yield f"the first cause of the report is that of no fault: {first}"
    if outcome.code == 0:
        yield "it has ended with the status 0"


def _named(fault: Fault, scenario: Mapping[str, Any]) -> bool:
    """Whether the report names the fault's cause, and its object."""
    wanted = expand_text(LAB, fault.object)
    return any(
        fault.cause in {each["slug"], each["reason"]} and fnmatchcase(each["object"], wanted)
        for each in scenario["diagnosis"]
    )


def _mismatch(outcome: Outcome, known: str, batch: Batch) -> str:
    scenario, name = outcome.scenarios[known], NAMES[known]
    verdict, called = scenario["verdict"], scenario["causes"]
    causes = {fault.slug: fault.cause for fault in batch if fault.is_expected_to_fail(name)}
    if verdict == PINS[known].expected == UNSUPPORTED or (verdict == "pass" and not causes):
        return ""
    if verdict not in RED:
        return f"{verdict}, although it must be red because of {causes}" if causes else verdict
    if causes and not any(_named(fault, scenario) for fault in batch if fault.is_expected_to_fail(name)):
        objects = [each["object"] for each in scenario["diagnosis"]]
        return f"red because of {causes}, and called {called} of {objects}: {scenario['reason']}"
    if all(fault.must_pass(name) for fault in batch):
        return f"{verdict}, although nothing is wrong with it: {scenario['reason']}"
    return ""
