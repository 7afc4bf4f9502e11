"""A problem is resolved, and a commit is a fix, only if the problem was checked again and has gone."""

import json
from dataclasses import replace

import pytest

from clusterspec.check.websites import promises
from clusterspec.reports.record.model import Cause, Observation, Scenario, Step, Verdict
from clusterspec.verify.memory import state_file
from tests.integration.verify.test_pushes import Operator, list_blame
from tests.unit.verify.story import named

ERROR = Cause("Deployment shop/wiki", "NewErrorLogged", "container app: it keeps logging a new error")


@pytest.fixture
def operator(tmp_path):
    return Operator(tmp_path)


def compare_signals(*causes, lost=None):
    """Return the comparison with the earlier run. `lost` is the recorded state of the container's log, if any."""
    signals = (
        () if lost is None else (Observation("container app", "", fact={"source": "log", "lost": lost}),)
    )
    verdict = Verdict.FAIL if causes else Verdict.PASS
    steps = (Step("Then", "", verdict, observations=signals),)
    return Scenario(promises.STILL_SERVED, "", "", verdict, steps=steps, diagnosis=causes)


def test_a_fault_beside_an_open_canary_keeps_its_revert_command(operator):
    data = operator.commit(("break", "wiki", "data"))
    operator.push()
    login = operator.commit(("break", "blog", "login"))
    result = operator.push()
    assert list_blame(result) == [(("blog", "login"), login, True), (("wiki", "data"), data, True)]
    assert (result.mended, operator.load_state().fixes) == ((), ())


def test_a_wrong_fix_is_not_recorded_and_the_right_one_is(operator):
    operator.commit(("break", "wiki", "login"))
    operator.push()
    operator.commit(("break", "wiki", "login"))
    assert (operator.push().mended, operator.load_state().fixes) == ((), ())
    fix, _ = operator.commit(("fix", "wiki", "login")), operator.commit(("fix", "wiki", "theme"))
    assert named(operator.push().mended) == ["Deployment shop/wiki: LoginRefused"]
    assert operator.load_state().fixes == (fix,)


@pytest.mark.parametrize(("action", "is_fix"), [("fix", True), ("break", False)])
def test_the_revert_of_an_attempted_fix_is_withheld_until_the_attempt_is_seen_to_fail(
    action, is_fix, operator
):
    operator.commit(("break", "wiki", "login"))
    operator.push()
    both = operator.commit((action, "wiki", "login"), ("break", "blog", "route"))
    assert list_blame(operator.push())[0] == (("blog", "route"), both, False)
    assert operator.load_state().fixes == ()
    operator.commit()
    assert (("blog", "route"), both, not is_fix) in list_blame(operator.push())
    assert operator.load_state().fixes == (both,) * is_fix


def test_a_journey_that_ends_before_the_failed_step_does_not_resolve_its_problem(operator):
    operator.commit(("break", "wiki", "data"))
    operator.push()
    route = operator.commit(("break", "wiki", "route"))
    operator.push()
    operator.commit()
    result = operator.push()
    assert (result.headline, result.mended) == ("2 problems still open", ())
    assert (("wiki", "route"), route, True) in list_blame(result)


def test_a_commit_after_a_passing_run_is_not_the_fix(operator):
    operator.commit(("fix", "wiki", "theme"))
    failure = replace(
        operator.run_canary("wiki"), verdict=Verdict.FAIL, diagnosis=(Cause("Secret a", "Expired"),)
    )
    operator.push(journeys=lambda _: [failure])
    operator.workstation.check(operator.build_site(), operator.run_canary("wiki"))
    route = operator.commit(("break", "blog", "route"))
    result = operator.push()
    assert (list_blame(result), named(result.mended)) == (
        [(("blog", "route"), route, True)],
        ["Secret a: Expired"],
    )


@pytest.mark.parametrize("lost", [None, "", "2030-01-01T00:00:00Z"], ids=["absent", "paused", "unobserved"])
def test_an_error_is_not_resolved_by_an_unrelated_commit_while_its_fault_is_open(lost, operator):
    operator.workstation.check(operator.build_site(), compare_signals(lost=""))
    operator.commit(("break", "wiki", "data"))
    assert operator.push(compare_signals(ERROR), *operator.run_journeys(["wiki"])).headline == "1 new problem"
    operator.commit(("fix", "blog", "theme"))
    result = operator.push(compare_signals(lost=lost))
    assert (result.headline, result.mended, operator.load_state().fixes) == ("1 problem still open", (), ())


@pytest.mark.parametrize(
    ("lost", "colour", "resolved"), [("", "green", 1), ("2030-01-01T00:00:00Z", "red", 0)]
)
def test_an_error_is_resolved_only_if_its_log_was_read_again(lost, colour, resolved, operator):
    operator.workstation.check(operator.build_site(), compare_signals(lost=""))
    operator.commit(("fix", "wiki", "theme"))
    operator.push(compare_signals(ERROR))
    operator.commit(("fix", "wiki", "login"))
    result = operator.push(compare_signals(lost=lost))
    assert (result.colour, len(result.mended)) == (colour, resolved)


def test_a_revert_without_a_result_is_reported_as_not_checked_again(operator):
    operator.commit(("break", "wiki", "data"))
    operator.push()
    operator.commit(("revert", "wiki", "data"))
    result = operator.push(journeys=None)
    assert (result.colour, result.mended, result.document()["reverted"]) == (
        "green",
        (),
        ["Application wiki: DataLost"],
    )
    assert "reverted, not checked again: Application wiki: DataLost" in result.remarks()


def test_the_wrong_fixes_of_an_earlier_release_are_dropped_and_the_others_are_kept(operator):
    operator.commit(("break", "blog", "login"))
    operator.push()
    fix = operator.commit(("fix", "blog", "login"))
    operator.push()
    operator.commit(("break", "wiki", "data"))
    operator.push()
    wrong = operator.commit(("break", "blog", "route"))
    operator.push()
    # Release 0.4.0 wrote these keys. No saved run has the last commit.
    file, unknown = state_file.locate_state(operator.workstation.out, "cluster"), "f" * 40
    state = json.loads(file.read_text()) | {"fixes": [fix, wrong, unknown]}
    del state["possible_fixes"]
    for problem in state["problems"]:
        del problem["attempts"]
    file.write_text(json.dumps(state))
    operator.commit()
    assert (("blog", "route"), wrong, True) in list_blame(operator.push())
    assert operator.load_state().fixes == (fix, unknown)
