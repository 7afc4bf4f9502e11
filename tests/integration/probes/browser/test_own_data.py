"""Run journeys against a list that stores, refuses or loses an item. The server's own rows are the witness."""

import html
import json
import os
import shutil
import subprocess
from collections import defaultdict
from urllib.parse import parse_qs

import pytest

from clusterspec.core import suites
from tests.unit.probes.browser import data_records
from tests.unit.probes.browser.places import site

OWNER = "Tax records"
FORM = "<form method=post><label>Title <input name=t></label><button>Add</button></form>"
BOX = """<label>Title <input id=t></label><button id=b>Add</button><p id=out></p><script>
const post = (url, body) => fetch(location.pathname + url, {method: "POST", body});
const show = () => document.querySelector("ul").appendChild(document.createElement("li")).textContent = t.value;
%s</script>"""
FULL = "<div role=alert class=error>The table is full</div>"
HIDDEN = (
    "<style>form[action] {position: relative; left: -9999em} li:hover form[action] {position: static}</style>"
)
# The script of each page that saves without a form.
SCRIPTS = {
    "optimistic": "b.onclick = () => { show(); post('/add', t.value) }",
    "lost": "b.onclick = () => { show(); post('/drop', t.value) }",
    "never-sent": "b.onclick = () => out.textContent = t.value",
    "preview": "b.onclick = () => post('/preview', t.value).then(() => out.textContent = t.value)",
    "one-time": "b.onclick = () => post('/drop', t.value).then(() => {"
    "out.role = 'status'; out.append(t.value, ' sent') })",
    "opaque": "b.onclick = () => { show(); post('/large', [...t.value].reverse().join('-')) }",
    "json-error": "b.onclick = () => { show(); post('/locked', t.value) }",
    "sent-to-login": "b.onclick = () => { show(); post('/expired', t.value) }",
    "shared-worker": "const w = new SharedWorker(location.pathname + '/shared.js'); b.hidden = true;"
    "setTimeout(() => b.hidden = false, 2000); b.onclick = () => { show(); w.port.postMessage(t.value) }",
    **dict.fromkeys(
        ("service-worker", "service-worker-refused"),
        "b.hidden = true; navigator.serviceWorker.register(location.pathname + '/service.js', {scope: '/'})"
        ".then(() => navigator.serviceWorker.ready).then(worker => {"
        "b.hidden = false; b.onclick = () => { show(); worker.active.postMessage(t.value) } })",
    ),
}
WORKERS = {
    "shared.js": "onconnect = c => c.ports[0].onmessage = e => fetch('full', {method: 'POST', body: e.data})",
    "service.js": "onmessage = e => fetch(location.href.includes('refused') ? 'full' : 'add',"
    "{method: 'POST', body: e.data})",
}
REPLIES = {
    "drop": (200, {}, "{}"),
    "preview": (200, {}, "{}"),
    "large": (413, {}, "Too large"),
    "full": (507, {}, "Disk is full"),
    "locked": (200, {"Content-Type": "application/json"}, '{"error": "Database is locked"}'),
    "expired": (303, {"Location": "/login"}, ""),
}
ADD = ['she fills in "Title" with "Jar {unique}"', 'she clicks "Add"', 'she sees "Jar {unique}"']
FAIL = 'she sees "Nothing" within 0 seconds'
OPEN, DELETE = 'afterwards, she opens "URL"', 'afterwards, she clicks "Delete" next to "Jar {unique}"'
CLEAN = [OPEN, DELETE, 'afterwards, she does not see "Jar {unique}"']
# The steps, the verdict, the rule of the failure or the warning, and a part of its message.
CASES = {
    "stored": ([*CLEAN, *ADD], "pass", "", ""),
    "hidden-action": ([*CLEAN, *ADD], "pass", "", ""),
    "standing-banner": ([*CLEAN, *ADD], "pass", "", ""),
    "optimistic": ([*CLEAN, *ADD], "pass", "", ""),
    "service-worker": ([*CLEAN, *ADD], "pass", "", ""),
    "deleted-early": ([OPEN, DELETE, *ADD, DELETE.removeprefix("afterwards, ")], "pass", "", ""),
    "search": (ADD, "pass", "", ""),
    "preview": (ADD, "pass", "", ""),
    "one-time": (ADD, "pass", "", ""),
    "expected-error": ([*ADD[:2], 'she sees "The table is full"'], "pass", "", ""),
    "never-sent": (ADD, "pass", "TextNotSent", "no request has carried 'Jar u"),
    "lost": (ADD, "fail", "WriteNotStored", "lists only the other items"),
    "error-echo": ([*CLEAN, *ADD], "fail", "WriteFailed", "The table is full"),
    "opaque": ([*CLEAN, *ADD], "fail", "WriteFailed", "HTTP 413"),
    "json-error": ([*CLEAN, *ADD], "fail", "WriteFailed", "Database is locked"),
    "sent-to-login": (ADD, "fail", "WriteFailed", "a redirect to a login page"),
    "shared-worker": (ADD, "fail", "WriteFailed", "HTTP 507"),
    "service-worker-refused": (ADD, "fail", "WriteFailed", "Disk is full"),
    "missing-control": ([*CLEAN, 'she clicks "New jar"'], "fail", "ControlNotFound", "'New jar'"),
    "fails-before-saving": ([*CLEAN, ADD[0], FAIL], "fail", "UnexpectedPage", "'Nothing'"),
    "fails-after-saving": ([*CLEAN, *ADD, FAIL], "fail", "UnexpectedPage", "'Nothing'"),
    "unnamed-deletion": (
        [OPEN, 'afterwards, she clicks "Delete"', ADD[0], FAIL],
        "fail",
        "UnexpectedPage",
        "'Nothing'",
    ),
    "deletion-refused": ([OPEN, DELETE, *ADD], "unknown", "", "HTTP 403"),
    "wrong-cleanup": (
        [OPEN, DELETE.replace("Delete", "Remove"), *ADD, FAIL],
        "fail",
        "UnexpectedPage",
        "'Nothing'",
    ),
}
LEFT_BEHIND = {"deletion-refused", "wrong-cleanup"}
ROWS = defaultdict(lambda: [OWNER])
SUBMISSIONS = defaultdict(int)


def render(name):
    items = "".join(
        f"<li><b>{html.escape(title)}</b>"
        f"<form method=post action='/{name}/delete/{index}'><button>Delete</button></form>"
        for index, title in enumerate(ROWS[name])
    )
    is_alerting = name == "standing-banner" and ROWS[name][1:]
    extra = (
        HIDDEN
        if name == "hidden-action"
        else "<p role=alert class=error>Cron has failed</p>" * bool(is_alerting)
    )
    form = (
        BOX % SCRIPTS[name] if name in SCRIPTS else FORM.replace("post", "get") if name == "search" else FORM
    )
    return f"<div>{extra}{form}<ul>{items}</ul></div>"


def respond(method, path, body):
    path, _, query = path.partition("?")
    name, verb, index = (*path[1:].split("/"), "", "")[:3]
    back = 303, {"Location": f"/{name}"}, ""
    if verb in WORKERS:
        return 200, {"Content-Type": "text/javascript", "Service-Worker-Allowed": "/"}, WORKERS[verb]
    if method == "GET":
        return (
            200,
            {},
            render(name) + "".join(f"<p>No results for {text}" for text in parse_qs(query).get("t", ())),
        )
    if verb == "delete":
        return (403, {}, "Not yours") if name == "deletion-refused" else ROWS[name].pop(int(index)) and back
    SUBMISSIONS[name] += 1
    title = body if verb else parse_qs(body)["t"][0]
    if name in {"error-echo", "expected-error"}:
        return 200, {}, f"{FULL}<code>{title}</code>"
    if verb not in REPLIES:
        ROWS[name].append(title)
    return REPLIES.get(verb) or ((201, {}, "") if verb else back)


@pytest.fixture(scope="module")
def scenarios(tmp_path_factory):
    folder = tmp_path_factory.mktemp("own-data")
    (folder / "features").mkdir()
    with site(respond) as port:
        lines = ["@conformance", "Feature: Shelf"]
        for name, (steps, *_) in CASES.items():
            url = f"http://127.0.0.1:{port}/{name}"
            lines += [f"@id:{name}", f"Scenario: {name}", f'Given a visitor opens "{url}"']
            lines += [f"Then {step.replace('URL', url)}" for step in steps]
        files = {
            "conftest.py": f'pytest_plugins = ["clusterspec.plugin", "{data_records.__name__}"]',
            "inventory.toml": '[cluster]\nname = "app"\nprovider = "none"\n[timeouts]\nwebsite_answers = "6s"',
            "features/shelf.feature": "\n".join(lines),
        }
        for name, content in files.items():
            (folder / name).write_text(content, encoding="utf-8")
        command = [*suites.get_python_command(), "-m", "clusterspec", "run", "-n", "0"]
        environment = {**os.environ, "XDG_STATE_HOME": str(folder / "state")}
        process = subprocess.run(
            command, cwd=folder, env=environment, capture_output=True, text=True, check=False
        )
    records = list(folder.rglob("runs/*/run.json"))
    assert records, process.stdout + process.stderr
    if os.environ.get("RECORD"):
        shutil.copytree(folder / "records", data_records.FOLDER, dirs_exist_ok=True)
    return {scenario["id"]: scenario for scenario in json.loads(records[0].read_bytes())["scenarios"]}


@pytest.mark.parametrize("name", CASES)
def test_the_verdict_and_its_rule_follow_what_happened_to_the_data(scenarios, name):
    scenario, (_, verdict, rule, message) = scenarios[name], CASES[name]
    causes = [*scenario.get("diagnosis", ()), *(scenario.get("warnings", ()) if verdict == "pass" else ())]
    assert scenario["verdict"] == verdict, scenario.get("reason")
    assert [cause["reason"] for cause in causes] == [rule] * bool(rule), causes
    assert message in (scenario.get("reason") or str(causes))


@pytest.mark.parametrize("name", CASES)
def test_the_owner_keeps_her_item_and_only_real_leftovers_are_reported(scenarios, name):
    assert ROWS[name][0] == OWNER
    assert (
        bool(ROWS[name][1:])
        is ("left behind" in scenarios[name].get("clean_up", ""))
        is (name in LEFT_BEHIND)
    )
    assert SUBMISSIONS[name] <= 1
