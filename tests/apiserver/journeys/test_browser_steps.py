"""Run the browser steps in Chromium with two workers, and check each verdict and what the servers received."""

import json
import os
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from unittest import mock
from urllib.parse import quote_plus

import pytest

from clusterspec.core import paths
from tests.apiserver.library_suite import create_suite
from tests.apiserver.notes_app import PAGE_TOKEN, PASSWORD, SEED, NotesApp, serve_notes
from tests.apiserver.server import ApiServer

MANUAL = (paths.ROOT / "docs/journeys/browser.md").read_text(encoding="utf-8")
MANUAL_FILES = dict(re.findall(r"^`(\S+)`:\n\n```\w+\n(.*?)```", MANUAL, re.DOTALL | re.MULTILINE))
APP, WRONG_PASSWORD, SOON = '"{extra.notes.url}"', "not-the-password", "within 1 second"
USER_HOSTS = {
    **dict.fromkeys(
        ("alice", "leaver", "expired", "proxied", "outsider", "barred", "wrong", "totp", "totp-unset"),
        ("provider",),
    ),
    **dict.fromkeys(("local", "named", "terse", "totp-local", "totp-wrong", "forwarded"), ("app",)),
    "both": ("app", "provider"),
    "fallback": ("app", "third_party"),
    "elsewhere": ("third_party",),
}
SEEDS = {"totp": "seed", "totp-local": "seed", "totp-wrong": "wrong-seed"}


def sign_in(user: str, clause: str = "") -> str:
    return f'"{user}" is signed in to {APP} {clause}'.strip()


def open_as_alice(path: str) -> str:
    return f'{sign_in("alice")}; she opens "{path}"'


CASES = {
    "two-users": (
        f"""{open_as_alice("/private/alice")}; {sign_in("local")}; he sees "Notes of local"; he does not see "alice";
        he is denied access to "/private/alice"; he is denied access to "/bare"; "alice" sees "Diary";
        a visitor is denied access to "/private/alice" """,
        "pass",
    ),
    "controls": (
        rf"""{open_as_alice("/controls")}; she selects "High" in "Priority"; she sees "Priority is High";
        she selects "Red" in "Colour"; she sees "Colour is red"; she checks "Private"; she sees "Private is true";
        she unchecks "Private"; she sees "Private is false"; she uploads "upload.txt" to "Browse"; she sees "From disk";
        she uploads "a.txt" containing "{{unique}}" to "attachment"; she sees "{{unique}}";
        she clicks "a/b \"c\" >> (d)"; she sees "Quoted"; she clicks "Delete" next to "Row 1"; she sees "Deleted one";
        she sees "Framed"; she does not see "Concealed"; she does not see "healthy" """,
        "pass",
    ),
    "methods": (
        f"""{sign_in("both")}; {sign_in("both", "with the login form")}; {sign_in("both", "in a fresh session")};
        {sign_in("both", 'with "Family"')}; {sign_in("fallback")}""",
        "pass",
    ),
    "forward-auth": (
        '"proxied" signs in to "{extra.notes.url}/proxied"; she sees "Notes of proxied"',
        "pass",
    ),
    "overrides": (
        f"""the login uses the username field "user"; the login uses the button "Sign in";
        the login uses the refusal message "Wrong password"; {sign_in("named", 'until she sees "Notes of named"')};
        she is denied access to "/admin" with the message "No" """,
        "pass",
    ),
    "page-token": (
        f"""{open_as_alice("/spa")}; she sees "Loaded"; she sends GET to "/api"; the response status is 200;
        the response body contains "Bearer" """,
        "pass",
    ),
    "sent-home": (
        f'{open_as_alice("/staff")}; {sign_in("local")}; he is denied access to "/staff"',
        "pass",
    ),
    "totp": (f'{sign_in("totp")}; {sign_in("totp-local")}; she sees "Notes of totp-local"', "pass"),
    "sign-out": (f"{sign_in('leaver')}; {sign_in('leaver')}; she signs out; she is signed out", "pass"),
    "expired": (
        f'{sign_in("expired")}; she opens "/end"; {sign_in("expired")}; she sees "Notes of expired"',
        "pass",
    ),
    "denied": (f'"outsider" cannot sign in to {APP}; "outsider" cannot sign in to {APP}', "pass"),
    "unproven-denial": (
        f'"barred" cannot sign in to {APP}',
        "fail: only a correct password leads to this text",
    ),
    "wrong-password": (sign_in("wrong"), "fail: refused by"),
    "wrong-password-is-no-denial": (f'"wrong" cannot sign in to {APP}', "fail: refused by"),
    "error-page-is-no-login": (sign_in("terse"), "fail: Wrong password"),
    "wrong-seed": (sign_in("totp-wrong"), "fail: the one-time code was rejected"),
    "no-seed": (sign_in("totp-unset"), "unknown: set users.totp-unset.totp_credential"),
    "other-host": (sign_in("elsewhere"), "fail: not among the user's hosts"),
    "redirected-password": (sign_in("forwarded"), "fail: a credential was withheld"),
    "redirected-key": (
        f"""{open_as_alice("/token")}; she fills in "Key" with "{{credentials.password}}" and presses Enter;
        she sees "Thanks" {SOON}""",
        "fail: ",
    ),
    "typed-text": (f'{open_as_alice("/new")}; she sees "Draft" {SOON}', "fail: the page shows 'Draft'"),
    "shown-cookie": (f'{open_as_alice("/cookie")}; she sees "Nothing" {SOON}', "fail: [redacted: the cookie"),
    "late-text": (
        f'{open_as_alice("/late")}; she does not see "Salary" {SOON}',
        "fail: does not show 'Salary'",
    ),
    "incomplete": (f'{open_as_alice("/incomplete")}; she does not see "x" {SOON}', "fail: does not show 'x'"),
    "absent-on-error": (
        f'{open_as_alice("/typo")}; she does not see "x" {SOON}',
        "fail: so the content cannot be checked",
    ),
    "missing-is-no-denial": (
        f"{open_as_alice('/typo')}; she is denied access {SOON}",
        "fail: only if another user",
    ),
    "outage-is-no-denial": (f'{sign_in("alice")}; she is denied access to "/broken"', "fail: HTTP 500"),
    "not-denied": (f'{sign_in("alice")}; she is denied access to "/new" {SOON}', "fail: Notes of alice"),
    "still-signed-in": (f"{sign_in('leaver')}; she is signed out {SOON}", "fail: offers no login"),
    "upload-outside": (
        f'{sign_in("alice")}; she uploads "../outside.txt" to "x"',
        "unknown: not a file in the suite",
    ),
}
"""The steps of each scenario, and its verdict with a text that its record must contain."""


@dataclass
class FinishedRun:
    app: NotesApp
    folder: Path
    scenarios: dict[str, Any]


def build_inventory(app: NotesApp) -> str:
    lines = ["", f'[extra.notes]\nurl = "{app.urls["app"]}"']
    for name in ("password", "wrong-password", "seed", "wrong-seed"):
        variable = f"NOTES_{name.upper().replace('-', '_')}"
        lines.append(f'[credentials.{name}]\nenvironment = "{variable}"\nhosts = ["{app.urls["app"]}"]')
    for user, servers in USER_HOSTS.items():
        lines += [
            f"[users.{user}]\nhosts = {json.dumps([app.urls[server] for server in servers])}",
            f'password_credential = "{"wrong-password" if user in {"wrong", "terse"} else "password"}"',
            f'totp_credential = "{SEEDS[user]}"' if user in SEEDS else "",
        ]
    return "\n".join(lines)


def build_feature() -> str:
    lines = ["@conformance", "Feature: Journeys"]
    for name, (steps, _) in CASES.items():
        lines += [
            f"  @id:{name}",
            f"  Scenario: {name}",
            *(f"    Then {step.strip()}" for step in steps.split(";")),
        ]
    return "\n".join(lines)


@pytest.fixture(scope="module")
def run(apiserver: ApiServer, tmp_path_factory: pytest.TempPathFactory) -> FinishedRun:
    folder = tmp_path_factory.mktemp("journeys")
    environment = {
        "NOTES_PASSWORD": PASSWORD,
        "NOTES_WRONG_PASSWORD": WRONG_PASSWORD,
        "NOTES_SEED": SEED,
        "NOTES_WRONG_SEED": SEED[::-1],
    }
    with serve_notes() as app, mock.patch.dict(os.environ, environment):
        files = {
            **MANUAL_FILES,
            "inventory.toml": build_inventory(app),
            "features/journeys.feature": build_feature(),
            "upload.txt": "From disk",
            "../outside.txt": "Private",
        }
        owner = create_suite(apiserver, folder, files)
        process = owner.start("clusterspec", "run", "-n", "2", "notes", "heading", "journeys")
    output = process.stdout + process.stderr
    (folder / "output.txt").write_text(output, encoding="utf-8")
    records = list(folder.rglob("runs/*/run.json"))
    assert records, output
    scenarios = {scenario["id"]: scenario for scenario in json.loads(records[0].read_bytes())["scenarios"]}
    return FinishedRun(app, folder, scenarios)


@pytest.mark.parametrize("name", CASES)
def test_each_browser_step_case_gets_the_expected_verdict(run: FinishedRun, name: str) -> None:
    verdict, _, text = CASES[name][1].partition(": ")
    scenario = run.scenarios[name]
    assert not [step["error"] for step in scenario["steps"][:-1] if step.get("error")]
    assert scenario["verdict"] == verdict, scenario["steps"][-1]
    assert text in json.dumps(scenario)


@pytest.mark.parametrize("name", ["notes-create", "notes-heading"])
def test_manual_example_passes(run: FinishedRun, name: str) -> None:
    assert run.scenarios[name]["verdict"] == "pass", run.scenarios[name]


@pytest.mark.parametrize(
    ("user", "servers"),
    [
        ("alice", ["provider"]),
        ("wrong", ["provider"]),
        ("terse", ["app"]),
        ("fallback", ["app"]),
        ("both", ["provider", "app", "provider", "provider"]),
        ("leaver", ["provider"] * 3),
        ("expired", ["provider"] * 2),
        ("elsewhere", []),
    ],
)
def test_password_is_submitted_only_to_the_expected_servers(
    run: FinishedRun, user: str, servers: list[str]
) -> None:
    assert [login.split()[0] for login in run.app.logins if login.split()[1] == user] == servers


def test_no_credential_follows_a_redirect(run: FinishedRun) -> None:
    assert run.app.third_party_requests == []


def test_failure_has_a_screenshot(run: FinishedRun) -> None:
    assert "window 1 (alice).png" in json.dumps(run.scenarios["not-denied"])
    assert "after the action.jpg" in json.dumps(run.scenarios["shown-cookie"])
    assert "image/png" in json.dumps(run.scenarios["shown-cookie"])


def test_no_file_contains_a_secret(run: FinishedRun) -> None:
    secrets = [PASSWORD, quote_plus(PASSWORD), WRONG_PASSWORD, SEED, PAGE_TOKEN, *run.app.sessions]
    for file in filter(Path.is_file, run.folder.rglob("*")):
        content = file.read_bytes()
        assert not [secret for secret in secrets if secret.encode() in content], file
