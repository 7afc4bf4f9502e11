"""The records of changed objects, the merging of a fault's problems, and the output for a series of changes."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from clusterspec.check.websites import checks
from clusterspec.check.websites.promises import STILL_SERVED
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Cause, NotJudged
from clusterspec.reports.text import console
from clusterspec.verify.gitops import sync_progress
from clusterspec.verify.gitops.consumers import Delivery
from clusterspec.verify.memory import original_values
from clusterspec.verify.memory.change_records import Series
from clusterspec.verify.memory.record_updates import Outcome, update_records
from clusterspec.verify.memory.state_file import OpenProblem, VerificationState
from clusterspec.verify.verdicts import faults, relevance, verification_report
from clusterspec.verify.verdicts.coverage import Coverage, ObjectCoverage
from clusterspec.verify.verdicts.faults import AttributedEntry
from tests.unit.reports.made import at
from tests.unit.verify.states import (
    CHECK,
    CRASH,
    DB,
    ELSEWHERE,
    JOURNEY,
    SETTINGS,
    WEB,
    compare_with,
    fingerprint,
    result,
)
from tests.unit.verify.test_verdict_tables import (
    EMPTY,
    ONLY_READY,
    OOM,
    compare,
    decide,
    entry,
    make_verification,
)

DAY = 24 * 3600


def update(records, baseline, before, now, *, level="ready", is_dormant=False, **outcome):
    comparison, series = compare_with(now=now), Series(records, baseline, before, now)
    comparison.before = before
    refs = {*series.differences, *(change.object for change in comparison.differences)}
    coverage = [ObjectCoverage(ref, level, "", scenarios=(JOURNEY,), is_dormant=is_dormant) for ref in refs]
    return update_records(series, comparison.differences, Outcome(f"{baseline}-run", coverage, **outcome))


def open_record(name=SETTINGS, **options):
    return update((), "1", fingerprint(), fingerprint([name]), **options)


@pytest.mark.parametrize(
    ("now", "options", "is_open"),
    [
        (fingerprint([SETTINGS]), {}, True),
        (fingerprint(), {}, False),
        (fingerprint([SETTINGS]), {"level": "exercised"}, False),
        (fingerprint([SETTINGS]), {"level": "exercised", "is_red": True}, True),
        (fingerprint([SETTINGS]), {"level": "exercised", "is_red": True, "profile": "smoke"}, False),
        (fingerprint([SETTINGS]), {"level": "exercised", "failed_scenarios": [JOURNEY]}, True),
        (fingerprint([SETTINGS]), {"level": "exercised", "blamed": [SETTINGS]}, True),
        (fingerprint([SETTINGS]), {"level": "exercised", "warned": [SETTINGS]}, True),
        (fingerprint([SETTINGS]), {"accepts_changes": True, "warned": [SETTINGS]}, False),
        (fingerprint([SETTINGS]), {"accepts_changes": True, "blamed": [SETTINGS]}, True),
        (replace(fingerprint([SETTINGS]), taken=at(29 * DAY)), {}, True),
        (replace(fingerprint([SETTINGS]), taken=at(31 * DAY)), {}, False),
        (replace(fingerprint([SETTINGS]), taken=at(31 * DAY)), {"is_dormant": True}, True),
        (replace(fingerprint(removed=[SETTINGS]), complete={}), {}, True),
    ],
)
def test_a_change_record_stays_open_until_the_change_is_exercised_reverted_or_accepted(now, options, is_open):
    records = update(open_record(), "2", fingerprint([SETTINGS]), now, **options)
    assert [record.object for record in records] == [SETTINGS] * is_open


def test_an_edit_that_was_undone_and_made_again_is_recorded_only_as_the_new_edit():
    again = fingerprint([SETTINGS])
    assert Series(open_record(), "2", fingerprint(), again).records == {}
    (record,) = update(open_record(), "2", fingerprint(), again)
    assert [edit.baseline for edit in record.edits] == ["2"]


def test_label_change_opens_no_record_and_a_repeated_run_adds_no_edit():
    assert update((), "1", fingerprint(), fingerprint([WEB], field="metadata.labels.team")) == ()
    assert update(open_record(), "1", fingerprint(), fingerprint([SETTINGS])) == open_record()


@pytest.mark.parametrize(
    ("options", "blamed", "selected"),
    [
        ({}, (), ([SETTINGS], [])),
        ({}, (SETTINGS,), ([], [])),
        ({"profile": "readonly"}, (), ([SETTINGS], [])),
        ({"profile": "smoke"}, (), ([], [SETTINGS])),
        ({"profile": "conformance"}, (), ([], [SETTINGS])),
        ({"profile": "conformance", "blamed": [SETTINGS]}, (), ([SETTINGS], [])),
        ({"profile": "conformance", "is_dormant": True}, (), ([SETTINGS], [])),
    ],
)
def test_an_open_object_selects_only_journeys_once_its_scenarios_have_run(options, blamed, selected):
    now = fingerprint([SETTINGS])
    assert Series(open_record(**options), "2", now, now).list_selected("smoke", blamed) == selected


@pytest.mark.parametrize(
    ("before", "after", "now", "is_restored"),
    [
        (fingerprint(), fingerprint([WEB]), fingerprint(), True),
        (fingerprint(), fingerprint([WEB]), fingerprint([WEB], field="spec.other"), True),
        (fingerprint(), fingerprint([WEB]), fingerprint([WEB]), False),
        (fingerprint(), fingerprint([WEB, DB]), fingerprint([DB]), False),
        (fingerprint(removed=[DB]), fingerprint(), fingerprint(removed=[DB]), True),
        (fingerprint(removed=[DB]), fingerprint(), fingerprint(), False),
        (fingerprint([DB]), fingerprint(removed=[DB]), fingerprint([DB]), True),
        (fingerprint([DB]), fingerprint(removed=[DB]), fingerprint(removed=[DB]), False),
        (fingerprint(), fingerprint(), fingerprint(), False),
    ],
)
def test_a_revert_is_recognized_by_the_changed_fields_alone(before, after, now, is_restored):
    comparison = compare_with(now=after)
    comparison.before = before
    values = original_values.read_original_values(before, comparison.differences)
    assert original_values.has_original_values(now, values) is is_restored


@pytest.mark.parametrize(
    ("name", "is_dormant", "cause", "age"),
    [
        (SETTINGS, True, replace(CRASH, since=at(0)), "new"),
        (SETTINGS, True, replace(CRASH, since=at(-1)), "still there"),
        (SETTINGS, True, CRASH, "still there"),
        (SETTINGS, False, replace(CRASH, since=at(5)), "still there"),
        (ELSEWHERE, True, replace(CRASH, since=at(5)), "still there"),
    ],
)
def test_a_problem_is_new_if_it_began_when_an_earlier_change_took_effect(name, is_dormant, cause, age):
    comparison = compare_with(result(CHECK, cause), now=fingerprint([name, DB]))
    comparison.before = comparison.now
    records = (*open_record(name, is_dormant=is_dormant), *open_record(DB))
    comparison.series = Series(records, "2", comparison.now, comparison.now)
    assert comparison.age(CHECK, cause) == age


@pytest.mark.parametrize(
    ("scenario", "name", "age"),
    [(JOURNEY, SETTINGS, "new"), (JOURNEY, DB, "older"), (CHECK, SETTINGS, "older")],
)
def test_journey_failure_is_new_if_it_belongs_to_an_earlier_open_change(scenario, name, age):
    comparison = compare_with(now=fingerprint([name, ELSEWHERE]))
    comparison.before = fingerprint([name])
    comparison.series = Series(open_record(name), "2", comparison.before, comparison.now)
    assert comparison.age(scenario, replace(CRASH, since=at(5))) == age


def blame(cause, objects=(SETTINGS,), commits="a", scenario=JOURNEY, **fields):
    values = {name: {} for name in objects}
    return AttributedEntry(
        cause, (scenario,), original_values=values, commits=(*commits,), **{"is_on_path": True, **fields}
    )


SUSPECT = replace(OOM, suspect=True)


@pytest.mark.parametrize(
    ("first", "second", "count"),
    [
        (blame(CRASH), blame(OOM), 1),
        (blame(CRASH), blame(OOM, (SETTINGS, DB)), 1),
        (blame(CRASH, commits=""), blame(OOM, commits=""), 1),
        (blame(CRASH, ()), blame(OOM, ()), 1),
        (blame(CRASH, (), ""), blame(OOM, (), ""), 2),
        (blame(CRASH), blame(OOM, (DB,)), 2),
        (blame(CRASH), blame(OOM, commits="b"), 2),
        (blame(CRASH), blame(OOM, (SETTINGS, DB), "ab"), 2),
        (blame(CRASH), blame(SUSPECT, (SETTINGS, DB), "ab"), 1),
        (blame(CRASH, (SETTINGS, DB), "ab"), blame(OOM, (SETTINGS, DB), "ab"), 2),
        (blame(CRASH, (SETTINGS, DB), "ab"), blame(replace(CRASH, object=DB), (SETTINGS, DB), "ab"), 1),
        (blame(CRASH), blame(Cause(DB, "VolumeDeleted")), 2),
    ],
)
def test_problems_are_merged_only_if_they_are_attributed_to_the_same_change(first, second, count):
    assert len(faults.merge_by_fault([first, second], [])[0]) == count


def test_findings_about_one_refused_login_are_merged_into_one_entry_with_effects():
    login = Cause("Host git", "LoginRefused", affects=("git",))
    problems = [
        blame(SUSPECT, scenario="admin"),
        blame(Cause("Application git", "LoginFails", blamed=True)),
        blame(login),
    ]
    data_warning = replace(blame(replace(CRASH, warning=True)), scenarios=())
    [problem], warnings = faults.merge_by_fault(problems, [blame(replace(OOM, warning=True)), data_warning])
    assert (problem.cause.object, problem.scenarios, warnings) == (
        "Host git",
        (JOURNEY, "admin"),
        [data_warning],
    )
    assert problem.cause.effects == (
        "Application git (LoginFails)",
        "the failure of admin",
        f"{DB} (OOMKilled)",
    )


def test_a_further_symptom_of_an_open_problem_is_not_new_and_new_problems_come_first():
    other = blame(Cause(ELSEWHERE, "OOMKilled"), (ELSEWHERE,), "b")
    problems, _ = faults.merge_by_fault([blame(OOM), blame(CRASH, is_carried=True), other], [])
    assert [(each.cause.object, each.is_carried) for each in problems] == [(ELSEWHERE, False), (WEB, True)]


@pytest.mark.parametrize(
    ("name", "began", "subject"),
    [
        ("Gitea rejects an altered state", 12, ""),
        ("Gitea rejects an altered state", 9, DB),
        ("A user signs in", 12, DB),
    ],
)
def test_an_error_provoked_by_a_negative_test_is_not_a_suspect(name, began, subject):
    test = replace(result("forgery"), name=name, started=at(10), seconds=5)
    assert (
        faults.dismiss_provoked_suspect(blame(replace(SUSPECT, since=at(began))), [test]).cause.object
        == subject
    )


DRIFT = Cause("User alice", "SettingAdded")


@pytest.mark.parametrize(
    ("before", "problem", "colour"),
    [
        ([], entry(DRIFT, JOURNEY), "green"),
        ([result(JOURNEY)], entry(DRIFT, JOURNEY), "red"),
        ([], entry(CRASH, JOURNEY), "red"),
        ([], entry(DRIFT), "red"),
    ],
)
def test_a_finding_without_an_earlier_result_is_new_only_with_a_related_change(before, problem, colour):
    found = decide(compare_with(*before, now=fingerprint([SETTINGS])), replace(EMPTY, problems=(problem,)))
    assert (found.colour, [each.cause.warning for each in found.warnings]) == (
        colour,
        [True] * (colour == "green"),
    )


def test_a_warning_of_the_baseline_is_reported_while_it_is_open():
    warning = entry(replace(CRASH, warning=True), STILL_SERVED)
    comparison = compare_with(result(STILL_SERVED, warnings=(warning.cause,)))
    comparison.state = VerificationState(warnings=(OpenProblem(warning.cause),))
    assert compare(comparison, warnings=(warning,)).warnings == (warning,)


@pytest.mark.parametrize(
    ("count", "carried", "headline"),
    [(1, 1, "1 problem still open"), (2, 2, "2 problems still open"), (3, 1, "2 new problems, 1 still open")],
)
def test_the_headline_counts_open_problems_separately(count, carried, headline):
    assert make_verification(problems=(entry(CRASH),) * count, carried=carried).headline == headline


def test_json_lists_five_effects_and_counts_the_rest():
    verification = make_verification(problems=(entry(replace(CRASH, effects=tuple("abcdefg"))),))
    assert verification.document()["problems"][0]["effects"] == [*"abcde", "2 more"]


def test_only_gaps_that_are_new_or_concern_the_change_are_shown_by_default():
    visitor = SimpleNamespace(internet=None, workstation=SimpleNamespace(name="this machine"))
    names = {WEB: SimpleNamespace(vantage=visitor.workstation, internal=False)}
    (internet,) = checks.list_internet_gaps(SimpleNamespace(names=names, hosts=names, visitor=visitor))
    old, affected, new = (
        NotJudged(1, "1 log", "old", (DB,)),
        NotJudged(1, "1 log", "near", (WEB,)),
        NotJudged(1, "1 log", "new"),
    )
    comparison = compare_with(result(CHECK, not_judged=(old, affected)), now=fingerprint([SETTINGS]))
    found = decide(comparison, replace(EMPTY, gaps=(internet, old, affected, new)))
    assert found.constant_gaps == (internet, old)
    brief, verbose = (
        "\n".join(verification_report.format_verification(found, console.Style(verbose=flag)))
        for flag in (False, True)
    )
    assert (
        brief.count("not checked:"),
        verbose.count("not checked:"),
        len(found.document()["not_judged"]),
    ) == (2, 4, 4)
    assert ("observed 0 objects" in brief, "observed 0 objects" in verbose) == (False, True)


@pytest.mark.parametrize("command", ["", "x" * 300])
def test_the_verdict_line_has_at_most_100_characters(command):
    verification = make_verification(
        colour="unknown", pending=("x",), failed_command=command, coverage=ONLY_READY
    )
    line = verification_report.format_verification(verification, console.Style())[-1]
    assert line.startswith("unknown: ")
    assert len(line) <= 100


@pytest.mark.parametrize(
    ("kind", "pending", "line"),
    [
        ("Kustomization", "c", "waiting for Flux: 2 of 4 Kustomizations applied"),
        ("Application", "c", "waiting for Argo CD: 2 of 4 Applications synced"),
        ("Kustomization", "web", ""),
        ("HelmRelease", "c", ""),
    ],
)
def test_progress_counts_the_syncs_instead_of_naming_one(kind, pending, line):
    stages = {"a": "applied", "b": "checking", "c": "under way", "d": "behind"}
    deliveries = [Delivery(Ref(kind, "ops", name), "git", stage) for name, stage in stages.items()]
    assert sync_progress.describe_syncs(deliveries, [f"{kind} ops/{pending}"]) == line


@pytest.mark.parametrize(("baseline", "stops"), [("older", False), (compare_with().earlier.run.id, True)])
def test_a_problem_stops_the_scenarios_unless_it_is_open_from_an_earlier_change(baseline, stops):
    comparison = compare_with()
    comparison.state = VerificationState(problems=(OpenProblem(CRASH, (CHECK,), baseline),))
    assert (
        relevance.stops_scenarios(comparison, entry(CRASH)),
        relevance.stops_scenarios(comparison, entry(OOM)),
    ) == (stops, True)


def test_an_affected_object_is_named_once_with_the_signal_that_it_lost():
    lost = Cause(DB, "SignalLost", "its logs: none arrive, although it worked in an earlier run")
    [problem], _ = faults.merge_by_fault([blame(CRASH), blame(Cause(DB, "NewErrorLogged")), blame(lost)], [])
    assert problem.cause.effects == (f"{DB} (NewErrorLogged; its logs: none arrive)",)


@pytest.mark.parametrize(
    ("commit", "shown"), [("a", ("commit a, as above", "")), ("b", ("edit", "git revert"))]
)
def test_a_warning_does_not_repeat_the_change_and_revert_command_of_a_problem(commit, shown):
    change = {"change": "edit", "revert": "git revert"}
    warning = replace(blame(replace(OOM, warning=True, commit=commit, **change)), scenarios=())
    _, [kept] = faults.merge_by_fault([blame(replace(CRASH, commit="a", **change))], [warning])
    assert (kept.cause.change, kept.cause.revert) == shown


def test_advice_that_several_objects_share_is_printed_once():
    rows = [
        (WEB, "is Ready", "Use web. Run all."),
        (DB, "is Ready", "Use db. Run all."),
        (SETTINGS, "is unused", "Use web. Run all."),
    ]
    objects = tuple(ObjectCoverage(Ref.read(name), "ready", detail, step) for name, detail, step in rows)
    assert list(Coverage(objects, advice="Run all.").format_lines()) == [
        f"not exercised: {WEB}: is Ready.",
        f"not exercised: {SETTINGS}: is unused.",
        "For these 2 objects: Use web.",
        f"not exercised: {DB}: is Ready. Use db.",
        "Run all.",
    ]
