"""The login engine gives the right verdict on recordings of real applications, and acts only on their login pages."""

from contextlib import ExitStack

import pytest

from tests.unit.probes.browser import replay

CASES = {
    f"{file.stem}, {name}": case
    for file in sorted(replay.FOLDER.glob("*.json"))
    for name, case in replay.load_recordings(file).items()
}


def run_case(name):
    """A case with a session comes `after` the login that has saved it."""
    case = CASES[name]
    driver = replay.ReplayedDriver(replay.build_request(**case["request"]), case["steps"])
    page = run_case(f"{name.partition(',')[0]}, {case['after']}")[2] if case["after"] else None
    with ExitStack() as cleanup:
        return driver, *replay.run_engine(driver, cleanup, has_session=bool(page), signed_out_page=page)


@pytest.mark.parametrize("name", CASES)
def test_a_recorded_login_gets_the_verdict_of_its_setup(name):
    case, (driver, outcome, _) = CASES[name], run_case(name)
    assert replay.classify(outcome) in case["expected"].split(" or "), outcome
    assert driver.remaining_steps == []
    passwords = sum(action.startswith(("type the password", "answer")) for action, _ in case["steps"])
    assert passwords == 1 or (passwords == 0 and "saved session" in name)


def test_no_recorded_login_clicks_after_the_password_except_to_submit_or_consent():
    labels = set()
    for case in CASES.values():
        actions = [action for action, _ in case["steps"]]
        typed_at = [index for index, action in enumerate(actions) if action.startswith("type the password")]
        # The action after the password submits it.
        later_actions = actions[typed_at[0] + 2 :] if typed_at else actions
        labels |= {action for action in later_actions if action.startswith("click")}
    assert labels == {"click 'Accept'"}  # the consent pages of Canaille and LemonLDAP::NG
