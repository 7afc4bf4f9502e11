"""Run the action steps in Chromium without a cluster, and check each verdict and what a failure says."""

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core import suites
from tests.unit.probes.browser.places import Reply, site

KEY, UNSAVED_SECRET = "correct-horse-key", "prefilled-battery"
OUTPUT = "<p id=out></p><script>const show = text => out.innerText = text</script>"
MODAL = """<div id=host><h2>What's new</h2><button onclick="dialog.close()">Close</button></div><script>
host.attachShadow({mode: "open"}).innerHTML = "<dialog><slot></slot></dialog>";
const dialog = host.shadowRoot.firstChild; dialog.showModal()</script>"""
FORM = """<input aria-label="Add item" onkeydown="if (event.key == 'Enter') show('Added ' + value), value = ''">
<button onclick="show('Saved')">Save</button>"""
PAGES = {
    "/gestures": """<input id=search onkeydown="event.ctrlKey && event.key == 'Enter' && show('Sent ' + value)">
        <p ondblclick="show('Opened')" oncontextmenu="show('Menu')">notes.txt</p>
        <style>.row button { display: none } .row:hover button { display: inline }</style>
        <p class=row><span>Row</span> <button onclick="confirm('Sure?') && show('Removed')">Remove</button></p>
        <p draggable=true>Card</p>
        <ul aria-label=Done ondragover="event.preventDefault()" ondrop="show('Dropped')"><li>Old</ul>
        <p onclick="history.pushState(0, '', '/issues/42?tab=files')">Next</p><p>Order <b>A-7</b></p>
        <input aria-label=Link readonly value=shared>
        <b>Export</b> <style>i::before { content: "\\f019" }</style>
        <a href=# title=Export onclick="show('Exported')"><i></i></a>""",
    "/fields": """<input aria-label=Phone oninput="value = '(' + value.slice(0, 3) + ') …'">
        <input aria-label=Tags oninput="show('Tag ' + value), value = ''">
        <input aria-label=Find onfocus="other.focus()"><input id=other>
        <div role=dialog aria-label=Hint style="position: fixed; right: 0; bottom: 0">Not modal</div>
        <span id=late>Later</span>
        <script>late.addEventListener("click", () => setTimeout(show, 300, "Done"))</script>""",
    "/modal": FORM + MODAL,
    "/trap": f"""{FORM}<div role=dialog aria-label=Tour id=tour tabindex=-1 style="position: fixed; inset: 0">Hi</div>
        <script>addEventListener("focusin", () => tour.focus())</script>""",
    "/inert": """<b>Help</b><input aria-label=Stuck oninput="value = ''"><input type=checkbox><input name=_subject>
        <button>Apply</button><button>Back</button><button>Cancel</button><button>Delete</button><button>Edit</button>
        <button>Find</button><button>Go</button><button aria-label="Sidebar menu toggle"></button>
        <label><input type=checkbox>Guest mode</label>
        <table><tr><td>Key<td><input type=password value=prefilled-battery></table>
        <a href="/x?token=t0p-value">Feed</a><code>0123456789abcdef0123456789</code>""",
    "/mail": """<nav>Compose Contacts</nav><main>Draft <button onclick="send()">Send</button></main><div id=host></div>
        <p class=error hidden>Template</p><header class="aria-invalid:ring">Badge</header>
        <script>host.attachShadow({mode: "open"});
        const send = () => fetch("/optional").then(() => fetch("/api", {method: "POST"})).then(() => {
            host.shadowRoot.innerHTML = "<div role=alert>SMTP said <b>451</b></div>";
            show("Idle");
        })</script>""",
    "/leaving": """<button onclick="out.innerHTML = '<b role=alert>Quota reached</b>';
        location = '/inert'">Go</button>""",
    "/framed": """<iframe srcdoc="<button onclick=&quot;alert('Quota reached');
        fetch('/graphql', {method: 'POST'}).then(r => r.json()).then(() => innerText = 'Idle')&quot;>Go</button>">
        </iframe>""",
    "/shortcuts": """<b>Create</b> <a href=# aria-label="Create [e]" onclick="show('Created')">+</a>
        <button onclick="show('Saved')">Save (Ctrl+S)</button><button>Save as Ctrl+Shift+S</button>
        <p role=menuitem onclick="show('Renamed')">Rename... <span>F2</span></p><button>Model F1</button>
        <form><label>Path <input required></label><input name=note><button disabled>Add</button></form>""",
    "/echo": """<input aria-label=Name oninput="show('Creating ' + value)">
        <input aria-label=Note oninput="show(value)">""",
    "/hidden": """<div aria-hidden=true><div role=dialog aria-label=Sure><button>Remove</button></div></div>""",
    "/optimistic": """<input aria-label=Title id=box><script>const save = path => fetch(path,
        {method: "POST", body: JSON.stringify({title: box.value})}).then(() => show(box.value))</script>
        <button onclick="save('/api')">Save</button><button onclick="save('/key')">Retry</button><h1>Title</h1>""",
    "/reach": """<div title="New folder" style="height: 20px" onclick="show('Created')"></div>
        <span style="position: relative"><span>Attach</span><input type=file onchange="show(files[0].name)"
        style="position: absolute; inset: 0; opacity: 0"></span>
        <button style="position: fixed; left: -500px">Away</button>
        <div style="height: 2000px"></div><p style="position: relative"><button>Below</button>
        <span id=veil style="position: absolute; inset: 0"></span></p>""",
    "/noisy": """<p class="alert alert-success">Welcome back</p><button onclick="fetch('/handshake', {method: 'POST'})
        .then(() => fetch('/handshake', {method: 'POST', body: 'again'})).then(() => show('Idle'))">Go</button>""",
    "/closing": """<iframe srcdoc="<button onclick=&quot;const request = new XMLHttpRequest();
        request.onloadend = request.onreadystatechange = () => request.readyState == 4 && frameElement.remove();
        request.open('POST', '/api'); request.send()&quot;>Save</button>"></iframe>""",
    "/key": f"""<button onclick="show('Key: {KEY}')">Generate</button><input aria-label=Note>""",
}
JSON = {"Content-Type": "application/json", "Cache-Control": "no-store"}
REPLIES: dict[str, Reply] = {
    "/api": (507, JSON, '{"error": {"message": "Disk is full"}, "token": "t0p-value"}'),
    "/graphql": (200, JSON, '{"errors": [{"message": "Database is locked"}]}'),
    "/admin/admin/pages": (404, {}, "Not found"),
    "/optional": (501, {}, "Unsupported"),
    "/broken": (500, {}, "<!DOCTYPE HTML><html><nav>Home</nav><h1>Storage is read-only</h1>"),
}
SCENARIOS = {
    "gestures": r"""/gestures; she clicks the element "#search"; she types "abc"; she presses "Control+Enter";
        she sees "Sent abc"; she double-clicks "notes.txt"; she sees "Opened"; she right-clicks "notes.txt";
        she sees "Menu"; she hovers over "Row"; she clicks "Remove"; she sees "Removed"; she drags "Card" to "Done";
        she sees "Dropped"; she clicks "Export"; she sees "Exported"; she clicks "Next";
        the page URL matching "/issues/(\d+)" is saved as "number";
        the page text matching "Order (.+)" is saved as "id";
        the text of the field "Link" is saved as "link"; the text of the element "#out" is saved as "last";
        she fills in the element "#search" with "{number} {id} {link} {last}"; she presses "Control+Enter";
        she sees "Sent 42 A-7 shared Exported";
        she sees the element "#out"; she does not see the element ".row > i" """,
    "unusual-fields": """/fields; she fills in "Phone" with "5551234"; she fills in "Tags" with "red";
        she sees "Tag red"; she fills in "Find" with "x"; she clicks "Later"; she sees "Done" """,
    "dismissed": """/modal; she dismisses the dialog "What's new" if it appears;
        she fills in "Add item" with "Milk" and presses Enter; she sees "Added Milk"; she clicks "Save" if it appears;
        she sees "Saved"; she clicks "Absent" if it appears within 0 seconds;
        she dismisses the dialog "What's new" if it appears within 0 seconds""",
    "shortcuts": """/shortcuts; she clicks "Create"; she sees "Created"; she clicks "Save"; she sees "Saved";
        she clicks "Rename"; she sees "Renamed" """,
    "title-and-file": """/reach; she clicks "New folder"; she sees "Created";
        she uploads "a.txt" containing "Hello" to "Attach"; she sees "a.txt" """,
    "closed-frame": '/closing; she clicks "Save"; she sees "Saved"',
    "off-screen": '/reach; she clicks "Away"',
    "covered-below": '/reach; she clicks "Below"',
    "recovered": '/noisy; she clicks "Go"; she sees "Idle"; she sees "Done"',
    "not-stored": """/echo#new; she fills in "Note" with "Milk"; she sees "Milk"; she reloads the page;
        she sees "Milk" """,
    "unbound": '/shortcuts; afterwards, she clicks "Save"; she sees "Create"',
    "retried-write": """/optimistic; she fills in "Title" with "Café"; she clicks "Save"; she sees "Title";
        she clicks "Retry"; she sees "Café" """,
    "failed-write": '/optimistic; she fills in "Title" with "Café"; she clicks "Save"; she sees "Café"',
    "echo": """/echo; she fills in "Note" with "Saving money"; she sees "money"; she fills in "Name" with "a.txt";
        she sees "Creating a.txt"; she sees "a.txt" """,
    "no-shortcut": '/shortcuts; she clicks "Model"',
    "empty-field": '/shortcuts; she clicks "Add"',
    "hidden-dialog": '/hidden; she clicks "Delete"',
    "modal-field": '/modal; she fills in "Add item" with "Milk" and presses Enter',
    "trapped-field": '/trap; she fills in "Add item" with "Milk"',
    "covered-button": '/trap; she clicks "Save"',
    "plain-text": '/inert; she clicks "Help"',
    "rejected-text": '/inert; she fills in "Stuck" with "x"',
    "wrong-button": '/inert?_task=mail&code=abc; she clicks "Menu"',
    "wrong-checkbox": '/inert; she checks "Guests"',
    "wrong-field": '/inert; she fills in "Subject" with "x"',
    "wrong-selector": '/inert; she clicks the element "a["',
    "wrong-key": '/inert; she presses "Ctrl+Enter"',
    "toast": '/mail; she clicks "Send"; she sees "Idle"; she opens "/mail"; she sees "Sent"',
    "toast-at-navigation": '/leaving; she clicks "Go"; she sees "Help" within 60 seconds; she sees "Sent"',
    "frame": """/framed; she sees "Go" within 60 seconds; she clicks "Go"; she sees "Idle";
        the client sends GET to "/broken"; the response status is 200""",
    "leftover": """/inert; afterwards, she clicks "Delete {unique}"; afterwards, she sees "Deleted";
        the client sends POST to "/made"; she sees "Nothing" """,
    "secret": """/key; she clicks "Generate"; she sees "Key";
        the page text matching "Key: (.+)" is saved as the secret "key";
        she opens "/key"; she clicks the element "input"; she types "{key}"; she sees "Generate" """,
}
FAILURES = {
    "closed-frame": "HTTP 507 for POST /api “Disk is full”",
    "off-screen": "it is outside the window",
    "covered-below": "it is covered by span#veil",
    "recovered": "the page reads",
    "not-stored": "/echo",
    "failed-write": "the page shows that text, but saving it failed with HTTP 507 for POST /api",
    "echo": "that text is only in a progress or error message",
    "no-shortcut": "the most similar are 'Model F1', ",
    "empty-field": "the element is disabled; these required fields are empty: 'Path'",
    "hidden-dialog": "the dialog 'Sure' is open; its buttons are 'Remove'",
    "modal-field": """the dialog "What's new" blocks it""",
    "trapped-field": "the dialog 'Tour' blocks it",
    "covered-button": "the dialog 'Tour' blocks it",
    "plain-text": "that is plain text (b), and the click caused no request",
    "rejected-text": "the field did not take the text",
    "wrong-button": "the most similar are 'Sidebar menu toggle', ",
    "wrong-checkbox": "the most similar are 'Guest mode'; 1 without a name",
    "wrong-field": "the most similar are '_subject', 'Stuck'",
    "wrong-selector": "'a[' is not a valid CSS selector",
    "wrong-key": "'Ctrl+Enter' is not a key",
    "toast": "the page reads 'Draft Send Badge Compose Contacts'",
    "toast-at-navigation": "the message “Quota reached”",
    "frame": "HTTP 500: “Storage is read-only”",
}


@dataclass
class FinishedRun:
    url: str
    folder: Path
    output: str
    scenarios: dict[str, Any]

    def get_last_step(self, name: str) -> dict[str, Any]:
        return self.scenarios[name]["steps"][-1]


def respond(_method: str, path: str, body: str) -> Reply:
    path = path.partition("?")[0]
    if path == "/handshake" and not body:
        return 409, {}, "Send it again"
    return REPLIES.get(path) or (200, {}, OUTPUT + PAGES.get(path, ""))


def build_feature(url: str) -> str:
    lines = ["@conformance", "Feature: Actions"]
    for name, steps in SCENARIOS.items():
        path, *others = (step.strip() for step in steps.split(";"))
        lines += [f"@id:{name}", f"Scenario: {name}", f'Given a visitor opens "{url}{path}"']
        # A passing wait may be slow, but a failing one takes its whole limit.
        limit = "" if name in {*FAILURES, "leftover"} else " within 60 seconds"
        lines += [f"Then {step}{limit * step.startswith('she sees')}" for step in others]
    lines += ["@id:repeated-path", "Scenario: repeated-path", f'Given the base URL is "{url}/admin/"']
    lines += ['Then a visitor opens "/admin/pages"']
    return "\n".join(lines).replace('"Idle"', '"Idle" within 60 seconds')


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> FinishedRun:
    folder = tmp_path_factory.mktemp("actions")
    (folder / "features").mkdir()
    with site(respond) as port:
        url = f"http://127.0.0.1:{port}"
        files = {
            "conftest.py": 'pytest_plugins = ["clusterspec.plugin"]',
            "inventory.toml": '[cluster]\nname = "app"\nprovider = "none"\n[timeouts]\nwebsite_answers = "2s"',
            "features/actions.feature": build_feature(url),
        }
        for name, content in files.items():
            (folder / name).write_text(content, encoding="utf-8")
        command = [*suites.get_python_command(), "-m", "clusterspec", "run", "-n", "0"]
        environment = {**os.environ, "XDG_STATE_HOME": str(folder / "state")}
        process = subprocess.run(
            command, cwd=folder, env=environment, capture_output=True, text=True, check=False
        )
    output, records = process.stdout + process.stderr, list(folder.rglob("runs/*/run.json"))
    assert records, output
    (records[0].parent / "output.txt").write_text(output, encoding="utf-8")
    scenarios = {scenario["id"]: scenario for scenario in json.loads(records[0].read_bytes())["scenarios"]}
    return FinishedRun(url, records[0].parent, " ".join(output.split()), scenarios)


@pytest.mark.parametrize(
    "name",
    ["gestures", "unusual-fields", "dismissed", "secret", "shortcuts", "retried-write", "title-and-file"],
)
def test_a_working_journey_passes(run: FinishedRun, name: str) -> None:
    assert run.scenarios[name]["verdict"] == "pass", run.scenarios[name].get("reason")


@pytest.mark.parametrize("name", FAILURES)
def test_a_failure_names_its_cause_at_its_step(run: FinishedRun, name: str) -> None:
    assert FAILURES[name] in run.get_last_step(name).get("error", ""), run.scenarios[name].get("reason")


def test_a_path_that_repeats_the_base_path_fails_at_once(run: FinishedRun) -> None:
    assert "the base URL, which already ends with /admin" in run.get_last_step("repeated-path")["error"]


def test_the_failed_step_is_printed_before_the_failed_cleanup(run: FinishedRun) -> None:
    assert run.output.index('Step: Then she sees "Nothing"') < run.output.index(
        "Step: Then afterwards, she clicks"
    )


def test_a_failure_message_starts_with_the_earlier_toast_and_error_response(run: FinishedRun) -> None:
    quoted, _, _ = run.get_last_step("toast")["observed"].partition("; then ")
    assert set(quoted.split(", ")) == {
        "HTTP 507 for POST /api “Disk is full”",
        "the message “SMTP said 451”",
    }
    assert "Disk is full" in run.output


def test_a_failure_is_printed_once_in_the_layout_of_watch_mode(run: FinishedRun) -> None:
    expected, reported, observed, *_ = run.get_last_step("toast")["error"].splitlines()
    assert f"{expected} {reported} {observed}" in run.output
    assert run.output.partition(" app: ")[0].count("SMTP said 451") == 1  # the summary adds one line
    assert "<dt>The application reported</dt>" in (run.folder / "index.html").read_text(encoding="utf-8")


def test_recovered_requests_and_success_messages_are_not_quoted(run: FinishedRun) -> None:
    assert "the application reported" not in run.get_last_step("recovered")["error"]


def test_only_a_cleanup_without_the_own_data_gets_a_warning(run: FinishedRun) -> None:
    warned = [
        name for name, scenario in run.scenarios.items() if "CleanupNotBound" in str(scenario.get("warnings"))
    ]
    assert warned == ["unbound"]


def test_the_report_leads_with_the_failure_before_the_cleanup(run: FinishedRun) -> None:
    page = (run.folder / "index.html").read_text(encoding="utf-8")
    assert page.index("“leftover” failed: ") < page.index("The clean-up of “leftover” failed")


def test_a_failed_http_step_quotes_the_errors_from_an_iframe(run: FinishedRun) -> None:
    assert run.get_last_step("frame")["observed"].startswith(
        "HTTP 200 for POST /graphql “Database is locked”, the JavaScript alert “Quota reached”; then "
    )


def test_the_expected_value_of_a_failed_step_includes_the_current_url(run: FinishedRun) -> None:
    assert run.get_last_step("wrong-button")["expected"].endswith(f"at {run.url}/inert?_task=mail&…")


def test_a_failed_cleanup_is_red_at_its_step_and_names_the_leftover(run: FinishedRun) -> None:
    scenario = run.scenarios["leftover"]
    assert [step["verdict"] for step in scenario["steps"]] == ["pass", "unknown", "not-run", "pass", "fail"]
    assert "'Nothing'" in scenario["reason"]
    assert "window 1 (anonymous).png" in json.dumps(scenario["steps"][1])
    unique = scenario["clean_up"].rpartition(" was ")[2].rstrip(".")
    assert scenario["steps"][1]["error"].startswith(f'The clean-up failed: she clicks "Delete {unique}"')
    assert len(scenario["clean_up"]) < 300
    for text in (run.output, (run.folder / "index.html").read_text(encoding="utf-8")):
        assert f"Data may be left behind; {{unique}} was {unique}" in text


def test_each_action_has_a_screenshot_unless_it_shows_a_secret_that_is_registered_later(
    run: FinishedRun,
) -> None:
    steps = run.scenarios["secret"]["steps"]
    names = [[attachment["name"] for attachment in step.get("attachments", ())] for step in steps]
    picture, withheld = ["after the action.jpg"], ["no picture of the action"]
    assert names == [picture, withheld, [], [], picture, picture, picture, []]
    assert steps[5]["observations"][-1]["value"] == "input"


def test_the_accessibility_tree_is_saved_without_secrets(run: FinishedRun) -> None:
    attachments = run.get_last_step("wrong-button")["attachments"]
    (tree,) = (
        attachment for attachment in attachments if attachment["name"].startswith("accessibility tree")
    )
    assert 'button "Sidebar menu toggle"' in tree["text"]
    assert "0123456789abcdef" not in tree["text"]
    for file in filter(Path.is_file, run.folder.rglob("*")):
        assert not [
            secret for secret in (KEY, UNSAVED_SECRET, "t0p-value") if secret.encode() in file.read_bytes()
        ], file
