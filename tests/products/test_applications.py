"""The examples with a canary pass against the real applications, and quote their errors under a fault. Needs root.

No cluster is involved. Each application runs in a network namespace that has only loopback. Installing Home Assistant
needs g++ on this machine.
"""

import shutil
import sqlite3
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path

from tests.products.applications import servers
from tests.products.applications.suite import Suite
from tests.products.sso.sandbox import Sandbox, open_sandbox


@contextmanager
def open_suite(application: str) -> Iterator[Suite]:
    # Dovecot's unprivileged processes could not enter pytest's temporary folders.
    with tempfile.TemporaryDirectory(prefix="clusterspec-application-") as folder:
        Path(folder).chmod(0o711)
        with open_sandbox(Path(folder)) as sandbox:
            yield Suite(sandbox, application)


def expect_example_passes(suite: Suite) -> None:
    assert len(suite.run_scenarios("pass", "examples", "--create-canaries")) == 2


def expect_failures(suite: Suite, texts_by_id: Mapping[str, str]) -> None:
    reasons = suite.run_scenarios("fail", "examples")
    assert reasons.keys() == texts_by_id.keys()
    for scenario_id, text in texts_by_id.items():
        assert text in reasons[scenario_id], reasons


def make_read_only(sandbox: Sandbox, folder: Path) -> None:
    """Permissions would not stop a server that runs as root."""
    sandbox.run(["mount", "--bind", "--read-only", folder, folder])


def test_changedetection_passes_and_detects_a_missing_page_and_a_lost_watch() -> None:
    with open_suite("changedetection") as suite:
        servers.start_changedetection(suite.sandbox)
        suite.create()
        expect_example_passes(suite)
        sandbox = suite.sandbox
        (watch_id,) = servers.call_changedetection(sandbox, "GET", "watch")  # the journey has removed its own
        servers.call_changedetection(sandbox, "DELETE", f"watch/{watch_id}")
        shutil.rmtree(sandbox.folder / "site")
        expect_failures(
            suite,
            {
                "changedetection-watches-page": "Error - 404 (Page not found) received",
                "changedetection-canary": "No watch exists with the UUID",
            },
        )


def test_homeassistant_passes_and_detects_a_dialog_read_only_storage_and_a_lost_item() -> None:
    with open_suite("homeassistant") as suite:
        token = servers.start_homeassistant(suite.sandbox)
        suite.create()
        shutil.copy(Path(servers.__file__).with_name("dialog.feature"), suite.folder / "features")
        blocked_reason = suite.run_scenarios("fail", "dialog-ignored")["dialog-ignored"]
        blocked_steps = suite.read_step_verdicts("dialog-ignored")
        suite.run_scenarios("pass", "dialog-confirmed")
        expect_example_passes(suite)

        (item,) = servers.call_homeassistant(suite.sandbox, "/api/shopping_list", token)  # only the canary
        removal = {"entity_id": "todo.shopping_list", "item": item["name"]}
        servers.call_homeassistant(suite.sandbox, "/api/services/todo/remove_item", token, removal)
        make_read_only(suite.sandbox, suite.sandbox.folder / "config")
        # Home Assistant has no error message for a lost item.
        expect_failures(
            suite, {"homeassistant-adds-item": "Read-only file system", "homeassistant-canary": item["name"]}
        )
        steps = suite.read_step_verdicts("homeassistant-adds-item")
    assert [verdict for text, verdict in steps.items() if text.startswith("afterwards")] == ["unknown"]
    assert "Confirm new HTTP server configuration" in blocked_reason
    assert blocked_steps['she fills in "Add item" with "Milk {unique}" and presses Enter'] == "fail"


def test_radicale_passes_and_detects_read_only_storage_and_a_lost_calendar() -> None:
    with open_suite("radicale") as suite:
        servers.start_radicale(suite.sandbox)
        suite.create()
        expect_example_passes(suite)
        collections = suite.sandbox.folder / "store/collection-root"
        (calendar,) = collections.glob("alice/[!.]*")  # the journey has removed its own
        shutil.rmtree(calendar)
        make_read_only(suite.sandbox, collections)
        expect_failures(
            suite,
            {
                "radicale-keeps-event": "A server error occurred",
                "radicale-canary": "The requested resource could not be found",
            },
        )


def test_roundcube_passes_and_detects_a_stopped_smtp_server_and_lost_contacts() -> None:
    with open_suite("roundcube") as suite:
        servers.start_roundcube(suite.sandbox)
        suite.create()
        expect_example_passes(suite)
        suite.sandbox.stop_server("smtp")
        with closing(sqlite3.connect(suite.sandbox.folder / "roundcube.db")) as database, database:
            database.execute("DELETE FROM contacts")
        expect_failures(
            suite, {"roundcube-delivers-mail": "SMTP Error", "roundcube-canary": "No contacts found"}
        )
