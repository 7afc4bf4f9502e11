"""The login engine gives the right verdict on recordings of real applications, and acts only on their login pages."""

import pytest

from tests.unit.probes.browser import replay

CASES = {
    f"{file.stem}, {name}": case
    for file in sorted(replay.FOLDER.glob("*.json"))
    for name, case in replay.load_recordings(file).items()
}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_recorded_login_gets_the_verdict_of_its_setup(case):
    driver = replay.ReplayedDriver(replay.build_request(**case["request"]), case["steps"])
    outcome = replay.replay(driver, has_session=case["has_session"])
    assert replay.classify(outcome) in case["expected"].split(" or "), outcome
    assert driver.remaining_steps == []
    assert sum("type the password" in action for action, _ in driver.inputs) <= 1


def test_no_recorded_login_clicks_after_the_password_except_to_submit_or_consent():
    labels = set()
    for case in CASES.values():
        actions = [action for action, _ in case["steps"]]
        typed_at = [index for index, action in enumerate(actions) if action.startswith("type the password")]
        # The action after the password submits it.
        later_actions = actions[typed_at[0] + 2 :] if typed_at else actions
        labels |= {action for action in later_actions if action.startswith("click")}
    assert labels == {"click 'Accept'"}  # the consent pages of Canaille and LemonLDAP::NG
