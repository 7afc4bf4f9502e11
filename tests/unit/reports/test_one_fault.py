"""One fault is one entry, and the lines around the entries stay short."""

from dataclasses import replace

import pytest

from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Cause, Verdict
from clusterspec.reports.text import console
from clusterspec.reports.text.observed import introduce_value
from tests.unit.reports import made

SETTINGS = {
    "relying_parties.gitea.client_id": "forge",
    "relying_parties.gitea.redirect_uri": "https://git.example.org/callback",
    "relying_parties.vault.client_id": "vault",
    "relying_parties.vault.redirect_uri": "https://vault.example.org/callback",
}
REJECTED = Cause("Client forge", "LoginRejected", "invalid_scope", affects=("git.example.org",))
REFUSED = Cause("Application gitea", "LoginRefused", "the account is locked")
AT_PROVIDER = replace(REFUSED, object="IdentityProvider id.example.org")
NO_CODE = Cause("Client forge", "CodeNotIssued", blamed=True)
NOT_COMPLETED = Cause("Host git.example.org", "LoginNotCompleted", blamed=True)
LOGGED = Cause("Deployment git/gitea", "ErrorLogged", suspect=True, since="2025-12-10T21:04:21Z")


def fail(number, *causes, **more):
    names = tuple(cause.reason for cause in causes)
    name = f"Login {number} to Gitea"
    return made.scenario(name, Verdict.FAIL, diagnosis=causes, causes=names, root=names[0], **more)


def summarize(*scenarios, settings=SETTINGS, by_fault=True):
    run = made.run(*scenarios, settings=settings)
    return build_digest(run, evaluate_run(run), by_fault=by_fault)


def test_four_findings_about_one_broken_login_are_merged_into_one_problem():
    scenarios = [fail(*each) for each in enumerate((NOT_COMPLETED, AT_PROVIDER, REFUSED, REJECTED))]
    (entry,) = summarize(*scenarios).problems
    assert (entry.cause.object, len(entry.scenarios)) == ("Client forge", 4)
    assert set(entry.cause.effects) == {
        "IdentityProvider id.example.org (LoginRefused)",
        "Application gitea (LoginRefused)",
        "Host git.example.org (LoginNotCompleted)",
    }
    assert len(summarize(*scenarios, by_fault=False).problems) == 4


@pytest.mark.parametrize(
    ("first", "second", "count"),
    [
        (NOT_COMPLETED, NO_CODE, 1),
        (NOT_COMPLETED, REFUSED, 1),
        (REFUSED, replace(REFUSED, object="Application git.example.org"), 1),
        (REFUSED, replace(REFUSED, object="Client gitea", message="invalid_client"), 2),
        (REFUSED, replace(NOT_COMPLETED, reason="LoginNotStarted"), 2),
        (REJECTED, replace(NOT_COMPLETED, object="Host vault.example.org"), 2),
        (REJECTED, replace(NOT_COMPLETED, reason="InvalidLoginNotRejected"), 2),
        (REJECTED, replace(REJECTED, reason="CallbackNotServed"), 2),
        (REJECTED, Cause("Deployment git/gitea", "OOMKilled"), 2),
    ],
)
def test_logins_are_merged_only_if_one_failure_explains_the_other(first, second, count):
    assert len(summarize(fail(1, first), fail(2, second)).problems) == count


@pytest.mark.parametrize(("error", "count"), [("the page says 'the account is locked'", 1), ("timed out", 2)])
def test_custom_login_scenarios_are_merged_only_if_they_get_the_same_error(error, count):
    steps = (made.step("Then she is signed in", Verdict.FAIL, error=error),)
    scenarios = fail(1, REFUSED, is_custom=True), fail(2, NOT_COMPLETED, is_custom=True, steps=steps)
    assert len(summarize(*scenarios).problems) == count


def test_login_failures_are_not_merged_by_a_host_that_two_applications_share():
    settings = {**SETTINGS, "relying_parties.vault.redirect_uri": "https://git.example.org/vault"}
    assert len(summarize(fail(1, REFUSED), fail(2, NOT_COMPLETED), settings=settings).problems) == 2


@pytest.mark.parametrize(
    ("name", "started", "suspect", "is_kept"),
    [
        ("Gitea rejects an altered state", 10.4, LOGGED, False),
        ("Gitea rejects an altered state", 11, LOGGED, True),
        ("Gitea rejects an altered state", 10, replace(LOGGED, reason="OOMKilled"), True),
        ("Gitea rejects an altered state", 10, replace(LOGGED, suspect=False), True),
        ("A user signs in", 10, LOGGED, True),
    ],
)
def test_an_error_that_a_negative_test_provoked_is_not_a_suspect(name, started, suspect, is_kept):
    digest = summarize(made.scenario(name, started=made.at(started), seconds=2), fail(1, suspect))
    assert (digest.colour, [entry.cause.object for entry in digest.problems]) == (
        "red",
        [suspect.object if is_kept else ""],
    )
    assert is_kept or digest.problems[0].rule_name == "StepFailed"


def test_the_headline_is_limited_to_100_characters_and_no_count_is_lost():
    unproved = "10 partly checked, 100 unsupported, 100 planned, 10 known to fail"
    digest = replace(
        summarize(made.scenario("holds")),
        place=f"{'cluster-' * 12}end",
        scope="1,000 scenarios of conformance",
        to_pin="12 new scenarios to pin: run `clusterspec report pin`",
        unproved=unproved,
        passes=f"1,000 of 1,000 scenarios passed; {unproved}",
    )
    lines = console.format_digest(digest, console.Style())
    assert lines[0].endswith("end: no problems in 1,000 scenarios of conformance")
    assert lines[1] == f"  {digest.to_pin}"
    assert lines[-2:] == [f"other scenarios: {unproved}", "green: 1,000 of 1,000 scenarios passed"]
    assert len(lines[0]) == 100


@pytest.mark.parametrize(
    ("observed", "is_value"),
    [
        *((value, True) for value in ("20", "3 days", "nothing", "HTTP 503: “busy”", "the alert “Full”")),
        ("Matrix does not return the file", False),
        ("Gitea lost the attachment", False),
        ("2 of 3 nodes are Ready", False),
        ("https://wiki.example.org/ (HTTP 200): the page reads 'Help'", False),
    ],
)
def test_the_word_observed_precedes_a_value_but_not_a_sentence(observed, is_value):
    assert introduce_value(observed) == f"{'observed ' * is_value}{observed}"
