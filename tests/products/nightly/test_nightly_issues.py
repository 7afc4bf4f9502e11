"""Issues and commit statuses on a real Gitea, and what its Markdown makes of text from the cluster."""

import os
import secrets
import subprocess
from dataclasses import replace

import pytest
import requests

from clusterspec.cli.workflows import commit_statuses
from clusterspec.nightly.delivery import NotDelivered, Rejected
from clusterspec.target.inventory import Issues
from clusterspec.target.programs import conda
from clusterspec.target.secret import Secret
from tests.ports import free_port
from tests.products.conftest import await_page, running
from tests.unit.nightly.test_channels import GREEN, RED
from tests.unit.nightly.test_issues import (
    Forge,
    test_access_check_rejects_read_only_token_and_creates_no_issue,
    test_cluster_text_is_quoted_as_a_code_block,
    test_green_run_closes_the_issues_of_the_profiles_that_it_covers,
    test_open_issue_is_found_on_the_second_page,
    test_red_runs_keep_one_issue_open_until_a_green_run,
)

__all__ = [
    "test_access_check_rejects_read_only_token_and_creates_no_issue",
    "test_cluster_text_is_quoted_as_a_code_block",
    "test_green_run_closes_the_issues_of_the_profiles_that_it_covers",
    "test_open_issue_is_found_on_the_second_page",
    "test_red_runs_keep_one_issue_open_until_a_green_run",
]

PASSWORD = secrets.token_hex()
SETTINGS = """
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
"""


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    """A Gitea with the user ops."""
    folder, port = tmp_path_factory.mktemp("gitea"), free_port()
    (folder / "app.ini").write_text(SETTINGS.format(port=port))
    environment = {"PATH": os.environ["PATH"], "GITEA_WORK_DIR": str(folder), "HOME": str(folder)}
    gitea = (conda.programs("gitea") / "gitea", "--config", folder / "app.ini")
    ops = (
        "--username=ops",
        f"--password={PASSWORD}",
        "--email=ops@example.org",
        "--must-change-password=false",
    )
    for command in (["migrate"], ["admin", "user", "create", *ops]):
        done = subprocess.run(
            [*gitea, *command], env=environment, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
    with running(folder, *gitea, "web", environment=environment):
        await_page(f"http://127.0.0.1:{port}/api/healthz")
        yield f"http://127.0.0.1:{port}"


def as_ops(method, url, **body):
    answer = requests.request(method, url, json=body, auth=("ops", PASSWORD), timeout=120)
    assert answer.ok, answer.text
    return answer.json()


@pytest.fixture(scope="module")
def tokens(url):
    scopes = ("write:issue", "read:issue")
    made = [as_ops("POST", f"{url}/api/v1/users/ops/tokens", name=each, scopes=[each]) for each in scopes]
    return [Secret("issues", each["sha1"]) for each in made]


@pytest.fixture
def forge(url, tokens):
    made = as_ops("POST", f"{url}/api/v1/user/repos", name=secrets.token_hex(4))
    return Forge(Issues(url, made["full_name"], "issues"), *tokens)


def test_text_from_the_cluster_mentions_nobody_and_links_nothing(forge, url):
    said = "got <nil> from @ops, see #1 and https://example.org/\n```\n@ops"
    forge.ask("POST", title="another")
    forge.hears(replace(RED, reasons=(said,)))

    def rendered(body):
        asked = {"Text": body, "Mode": "comment", "Context": f"/{forge.tracker.repository}"}
        return requests.post(f"{url}/api/v1/markup", json=asked, auth=("ops", PASSWORD), timeout=120).text

    page = rendered(forge.ask("GET", "/2")["body"])
    assert "&lt;nil&gt;" in page
    assert "<a " not in page
    assert "<a " in rendered(said), "as Markdown, the same text has links"
    assert not forge.ask("GET", "/1/timeline")
    forge.hears(GREEN)
    assert [each["body"] for each in forge.ask("GET", "/2/comments")] == [GREEN.text]


def test_renamed_repository_is_a_delivery_error_and_gets_no_issue(forge, url):
    name = as_ops("PATCH", f"{url}/api/v1/repos/{forge.tracker.repository}", name="renamed")["full_name"]
    with pytest.raises(NotDelivered, match="a redirect"):
        forge.hears(RED)
    assert replace(forge, tracker=replace(forge.tracker, repository=name)).states() == []


def test_a_verification_sets_the_status_of_its_commit(url, tokens):
    made = as_ops("POST", f"{url}/api/v1/user/repos", name=secrets.token_hex(4), auto_init=True)
    commit = as_ops("GET", f"{made['url']}/branches/main")["commit"]["id"]
    token = as_ops("POST", f"{url}/api/v1/users/ops/tokens", name="statuses", scopes=["write:repository"])
    forge = commit_statuses.Forge.from_url(made["html_url"], {commit_statuses.TOKEN_VARIABLE: token["sha1"]})
    forge.set(commit, "home", "pending", "waiting")
    forge.set(commit, "home", "failure", "1 new problem: " + "x" * 300)
    (status,) = as_ops("GET", f"{made['url']}/commits/{commit}/status")["statuses"]
    assert (status["context"], status["status"]) == ("clusterspec/verify (home)", "failure")
    assert len(status["description"]) <= 140
    with pytest.raises(Rejected, match="the token needs permission to write statuses"):
        replace(forge, token=tokens[0]).set(commit, "home", "success", "")
    with pytest.raises(NotDelivered):
        forge.set("0" * 39 + "1", "home", "success", "")
