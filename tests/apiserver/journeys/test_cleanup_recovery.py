"""A run is killed with SIGKILL, and later runs finish or name its clean-up."""

import json
import signal

from tests.apiserver.journeys.test_http_steps import API_KEY, COOKIE, ISSUED, PASSWORD, servers  # noqa: F401 - a fixture
from tests.apiserver.library_suite import create_suite, run_cases

LITERAL = "written-in-the-feature"
KILL_STEP = """
import os
from pytest_bdd import then

@then("the run is killed")
def kill_run():
    assert os.kill(os.getpid(), 9)
"""
FEATURE = f'''@conformance
Feature: Killed
  @id:killed
  Scenario: Killed
    Given the base URL is "{{extra.app.url}}"
    And "alice" uses basic authentication
    And the request header "X-Auth" is "{{credentials.key}}" for "alice"
    And afterwards, she sends DELETE to "/undo/{{id}}/{{unique}}"
    And afterwards, she sends POST to "{{extra.app.url}}/undo/form" with the form:
      | id | {{id}} |
    When she sends POST to "/create/{{unique}}"
    And afterwards, she sends DELETE to "/undo/refused?status=500"
    And the response field "id" is saved as "id"
    And afterwards, she sends POST to "/manual/secret" with the form:
      | value | {{token}} |
    And the response field "access_token" is saved as the secret "token"
    And afterwards, she sends POST to "/manual/literal" with the JSON:
      """
      {{"password": "{LITERAL}"}}
      """
    And the response status is 200
    And afterwards, she sends DELETE to "/manual/{{later}}"
    And "bob" sends GET to "/session"
    And afterwards, he sends DELETE to "/manual/cookie"
    And the response status is 200
    And afterwards, she clicks "Delete {{unique}}"
    Then the run is killed
    And the response field "id" is saved as "later"
'''
READING = 'When the client sends GET to "{extra.app.url}/a"\nThen the response status is 200'
WRITING = f'Given afterwards, she sends DELETE to "{{extra.app.url}}/own"\n{READING}'


def test_next_writing_run_retries_cleanup_and_lists_the_rest(apiserver, servers, tmp_path, monkeypatch):  # noqa: F811 - the fixture
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    url, other_url = ("http://{}:{}".format(*server.server_address) for server in servers)
    settings = (
        f'[extra.app]\nurl = "{url}"\n[credentials.password]\nfile = "password"\n'
        f'[credentials.key]\nfile = "key"\nhosts = ["{url}"]\n'
    ) + "".join(
        f'[users.{name}]\npassword_credential = "password"\nhosts = ["{url}"]\n' for name in ("alice", "bob")
    )
    files = {"inventory.toml": settings, "password": PASSWORD, "key": API_KEY, "conftest.py": KILL_STEP}
    owner = create_suite(apiserver, tmp_path, files | {"features/killed.feature": FEATURE})

    def list_requests(prefix):
        return [
            request for server in servers for request in server.requests if request.path.startswith(prefix)
        ]

    def run_for_notes(steps, tags="@conformance"):
        result = run_cases(owner, {"next": steps}, tags)
        assert result["exit_status"] == 0, result["said"]
        return " ".join(result["said"].split())

    killed = owner.start("clusterspec", "run", "killed")
    assert killed.returncode == -signal.SIGKILL, killed.stdout + killed.stderr
    (entry,) = (tmp_path / "state").rglob("*-cleanups/*")
    assert [
        secret for secret in (PASSWORD, API_KEY, ISSUED, COOKIE, LITERAL) if secret in entry.read_text()
    ] == []
    # The process can also die between writing one revision and removing the previous one.
    older = json.loads(entry.read_text())
    older["fault"] = f"{older['fault'].partition('_')[0]}_000000"
    entry.with_stem(older["fault"]).write_text(json.dumps(older))
    (owner.folder / "features/killed.feature").unlink()

    assert "this run only reads" in run_for_notes(READING, "@conformance @readonly")
    inventory = (owner.folder / "inventory.toml").read_text()
    owner.write("inventory.toml", inventory.replace(f'url = "{url}"', f'url = "{other_url}"'))
    assert "extra.app.url differs" in run_for_notes(WRITING)
    assert list_requests("/undo") == []

    owner.write("inventory.toml", inventory)
    notes = run_for_notes(WRITING)
    (creation,), (refused, deletion, form) = list_requests("/create"), list_requests("/undo")
    unique = creation.path.rpartition("/")[2]
    assert (refused.path, deletion.path, form.body) == ("/undo/refused", f"/undo/7/{unique}", "id=7")
    assert deletion.headers["Authorization"] == creation.headers["Authorization"]
    assert deletion.headers["X-Auth"] == API_KEY
    assert (notes.count("Cleaned up"), notes.count("Clean up manually"), list_requests("/manual")) == (
        1,
        6,
        [],
    )
    for text in (
        "HTTP 500",
        "the secret {token}",
        "{later} was not saved",
        "session cookie",
        f"Delete {unique}",
    ):
        assert text in notes
    assert list(entry.parent.iterdir()) == []
