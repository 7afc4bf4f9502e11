"""The evidence that a login requires for a denial and for an outage."""

from types import SimpleNamespace

import pytest

from clusterspec.probes.browser._login import verdicts
from clusterspec.probes.browser._login.progress import Progress
from clusterspec.probes.browser._login.request import LoginRequest
from clusterspec.probes.browser.outcomes import Refused
from clusterspec.probes.browser.screens import Screen

URL = "https://app.example.org/"


def send_password(status, challenge_url="", rejection=""):
    window = SimpleNamespace(visited=[URL], status=status, failure="")
    traffic = SimpleNamespace(challenge_url=challenge_url, rejection=rejection)
    progress = Progress(window, LoginRequest(URL, "anna", "pw", lambda _: True), traffic, has_session=False)
    progress.note_password(URL)
    window.visited.append(URL)
    return progress


def test_a_repeated_login_prompt_is_not_a_denial_even_if_it_says_access_denied():
    outcome = verdicts.assess(send_password(401, URL), Screen(URL, lines=("Access denied",))).outcome
    assert isinstance(outcome, Refused)
    assert not outcome.access_denied


@pytest.mark.parametrize(
    ("status", "rejection", "is_outage"),
    [(500, "", True), (200, "HTTP 503 for POST", True), (200, "HTTP 500 for POST", False), (401, "", False)],
)
def test_only_an_unavailable_server_counts_as_an_outage(status, rejection, is_outage):
    assert send_password(status, rejection=rejection).has_outage is is_outage
