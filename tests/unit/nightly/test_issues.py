"""One issue is open while nights are red. `tests/products` runs these tests against a real Gitea too."""

from dataclasses import dataclass, replace
from typing import Any

import pytest
import requests

from clusterspec.nightly import issues
from clusterspec.nightly.delivery import NotDelivered
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.target.inventory import Issues
from clusterspec.target.secret import Secret
from tests.unit.nightly.services import READER, TOKEN, Services
from tests.unit.nightly.test_channels import GREEN, RED


@dataclass(frozen=True)
class Forge:
    """A repository without issues, a token with the scope write:issue, and one with read:issue."""

    tracker: Issues
    writer: Secret
    reader: Secret

    def hears(self, *nights: NightlyRun) -> None:
        for night in nights:
            issues.open_or_close_issue(self.tracker, self.writer, night)

    def ask(self, method: str, path: str = "", **body: str) -> Any:
        url = f"{self.tracker.url}/api/v1/repos/{self.tracker.repository}/issues{path}"
        headers = {"Authorization": f"token {self.writer.reveal()}"}
        answer = requests.request(method, url, headers=headers, json=body or None, timeout=60)
        assert answer.ok, answer.text
        return answer.json()

    def states(self) -> list[tuple[str, str]]:
        """The titles and states of the newest issues, oldest first."""
        found = sorted(self.ask("GET", "?state=all"), key=lambda each: each["number"])
        return [(each["title"], each["state"]) for each in found]


@pytest.fixture
def forge(watchers: Services) -> Forge:
    return Forge(Issues(watchers.url, "ops/cluster", "a"), Secret("a", TOKEN), Secret("a", READER))


def test_red_runs_keep_one_issue_open_until_a_green_run(forge: Forge) -> None:
    title = "The nights of core are red (conformance)"
    forge.hears(GREEN, RED, RED, replace(RED, outcome=Outcome.UNKNOWN))
    assert forge.states() == [(title, "open")]
    forge.hears(GREEN, RED)
    assert forge.states() == [(title, "closed"), (title, "open")]


def test_green_run_closes_the_issues_of_the_profiles_that_it_covers(forge: Forge) -> None:
    forge.hears(replace(RED, profile="smoke"), replace(RED, profile="all"), GREEN)
    assert [state for _, state in forge.states()] == ["closed", "open"]


def test_open_issue_is_found_on_the_second_page(forge: Forge) -> None:
    forge.hears(RED)
    for number in range(50):
        forge.ask("POST", title=f"The nights of core are red (conformance), and {number}")
    forge.hears(RED)
    assert issues.find_open_issues(
        forge.tracker, forge.writer, "The nights of core are red (conformance)"
    ) == [1]


def test_access_check_rejects_read_only_token_and_creates_no_issue(forge: Forge) -> None:
    with pytest.raises(NotDelivered, match=r"403.*write:issue"):
        issues.check_access(forge.tracker, forge.reader)
    with pytest.raises(NotDelivered, match="404"):
        issues.check_access(replace(forge.tracker, repository="ops/absent"), forge.writer)
    issues.check_access(forge.tracker, forge.writer)
    assert forge.states() == []


def test_cluster_text_is_quoted_as_a_code_block(forge: Forge) -> None:
    night = replace(RED, reasons=("got <nil>\n```\n@ada, see #1",))
    forge.hears(night)
    assert forge.ask("GET", "?state=open")[0]["body"] == f"````text\n{night.text}\n````"
