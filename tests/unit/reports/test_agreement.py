"""Every file, the terminal, the nightly outcome and `clusterspec report` have the same verdict for any saved run."""

import tempfile
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.nightly.judged_run import add_reasons, evaluate_saved_run
from clusterspec.reports import publish
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record import archive, store
from clusterspec.reports.record.attempts import Attempt, recording_failure
from clusterspec.reports.record.model import CHECK, HEALTH, Cause, Conclusion, Entry, Item, Pin, Verdict
from clusterspec.reports.text import console
from tests.agreement import assert_agreement
from tests.unit.reports import made

ACCEPTED = Cause("Deployment shop/web", "CrashLoopBackOff", accepted="until June")
GREEN = made.run(made.scenario("a"), id="20251209T210411Z-0001")
KINDS = [
    *({"verdict": verdict} for verdict in (*Verdict, *[Verdict.PASS] * 6)),
    {"verdict": Verdict.FAIL, "diagnosis": (ACCEPTED,)},
]
SCENARIOS = st.lists(st.sampled_from(KINDS), min_size=1, max_size=3).map(
    lambda kinds: [made.scenario(f"s{number}", id=f"s{number}", **kind) for number, kind in enumerate(kinds)]
)
FLAWS = st.lists(
    st.sampled_from(
        [
            {"problems": ("a bug",)},
            {"doubts": ("a doubt",)},
            {"interrupted": "Ctrl-C"},
            {"finished": ""},
            {"pins": {"gone": Pin("conformance", "run")}},
            {"kind": CHECK, "selection": HEALTH},
        ]
    ),
    max_size=2,
)
ITEMS = st.lists(st.sampled_from([*Verdict, *[Verdict.PASS] * 4]), max_size=3).map(
    lambda verdicts: tuple(Item(f"item {number}", one, "seen") for number, one in enumerate(verdicts))
)


@st.composite
def runs(draw):
    return made.run(*draw(SCENARIOS), **{key: value for flaw in draw(FLAWS) for key, value in flaw.items()})


@st.composite
def verifications(draw):
    conclusion, named = Conclusion(draw(ITEMS)), (Entry(Cause("", "", "0 pods"), ("s0",)),)
    explanation = {"red": {"problems": named}, "unknown": {"unobserved": named}}
    return made.run(
        *draw(SCENARIOS), conclusion=replace(conclusion, **explanation.get(conclusion.verdict.colour, {}))
    )


@settings(derandomize=True, database=None, deadline=None, max_examples=40, phases=[Phase.generate])
@given(runs() | verifications())
def test_all_files_and_the_terminal_agree(run):
    evaluation = evaluate_run(run)
    last_line = console.format_digest(build_digest(run, evaluation), console.Style())[-1]
    with tempfile.TemporaryDirectory() as folder:
        made.save(Path(folder), GREEN)
        assert publish.save_run(Path(folder), run, Redactor()) == ()
        assert_agreement(Path(folder), last_line.partition(":")[0])


@settings(derandomize=True, database=None, deadline=None, max_examples=200)
@given(runs(), st.lists(st.just("It was late."), max_size=1), st.booleans(), st.booleans(), st.booleans())
def test_the_nightly_outcome_is_the_verdict_of_the_run_that_it_stores(
    run, blind, failed, needs_pins, is_unpublished
):
    evaluation = evaluate_saved_run(run, blind, "", failed=failed, needs_pins=needs_pins)
    evaluation = add_reasons(evaluation, ["The bucket is full."][:is_unpublished])
    assert evaluation.outcome.word == evaluate_run(evaluation.run).colour
    if blind or failed or is_unpublished or evaluate_run(run).red or (needs_pins and not run.pins):
        assert evaluation.outcome.word != "green"
        assert evaluation.reasons


@pytest.fixture
def attempt(tmp_path):
    publish.save_run(tmp_path, GREEN, redactor := Redactor())
    assert_agreement(tmp_path, "green")
    return Attempt(tmp_path, GREEN.target, "clusterspec run", redactor)


def test_a_command_that_is_killed_leaves_no_green_result(attempt):
    attempt.begin()
    assert_agreement(attempt.out, "unknown")
    assert store.load(attempt.folder).cluster == GREEN.cluster


def test_an_error_is_recorded_after_the_runs_that_the_command_has_saved_and_without_secrets(attempt):
    attempt.redactor.know("token", "plum-Kettle-7741")
    attempt.begin()
    publish.save_run(attempt.out, replace(GREEN, id=store.new_run_id()), Redactor())
    with pytest.raises(OSError, match="refused"), recording_failure(attempt):
        raise OSError("plum-Kettle-7741 was refused")
    assert_agreement(attempt.out, "unknown")
    assert "[redacted: token] was refused" in (attempt.out / "index.html").read_text()
    assert len(store.list_run_folders(attempt.out)) == 3


def test_a_saved_run_replaces_the_record_of_the_start(attempt):
    with recording_failure(attempt):
        attempt.begin()
        publish.save_run(attempt.out, replace(GREEN, id=store.new_run_id()), Redactor())
    assert not attempt.folder.exists()
    assert_agreement(attempt.out, "green")


def test_a_full_disk_leaves_no_copy_of_the_earlier_result(attempt, monkeypatch):
    def fail(*_, **__):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(store.atomic, "write", fail)
    attempt.begin()
    assert not any((attempt.out / name).exists() for name in publish.DOCUMENTS)


def test_nothing_is_written_to_a_folder_without_runs(tmp_path):
    Attempt(tmp_path, "lab", "clusterspec run", Redactor()).fail("there is no inventory")
    assert list(tmp_path.iterdir()) == []


def test_commands_that_could_not_start_do_not_displace_the_last_evidence(attempt):
    for _ in range(3):
        Attempt(attempt.out, GREEN.target, "clusterspec run", Redactor()).fail("no cluster")
    archive.prune_runs(attempt.out, evidence=2)
    assert [run.id for run in store.iter_tested_runs(attempt.out)] == [GREEN.id]
    assert len(store.list_saved_runs(attempt.out)) == 3
