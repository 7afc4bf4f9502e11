"""Run journeys in Chromium against pages whose writes fail, and against healthy pages that look alike."""

import json
import os
import subprocess
import threading
import time
import unicodedata
from collections import Counter
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from clusterspec.core import suites

TOKEN = "aL3rt9Token8Value7Qq6Ww"
PAGE = """<meta charset=utf-8><label>Item <input id=item></label><label>Count <input type=number></label>
<p><label>File</label> <input type=file id=file></p><p id=out></p><p id=problem role=alert></p>
<button onclick="out.textContent = item.value || 'Done'; add(item.value)">Add</button>
<button onclick="remove()">Undo</button><p>Milk <i class=trash>x</i></p><p><b>Oats</b></p>
<p style="opacity: 0">Ghost</p><script>
const post = (url, body) => fetch(url, {method: "POST", body}).catch(() => ({}));
const remove = () => post("/removed" + location.pathname);
const pause = ms => new Promise(resolve => setTimeout(resolve, ms));
let add = text => post("/200", text);
%s</script>"""
ADD = ['she fills in "Item" with "Test {unique}"', 'she clicks "Add"', 'she sees "Test {unique}"']
CLICK = ['she clicks "Add"', 'she sees "Done"']
QUEUE = """const queue = ["layout"]; add = text => queue.push(text); setInterval(async () => {
    if (!queue.length) return;
    const reply = await post("/%d", queue[0]);
    reply.ok ? queue.shift() : problem.textContent = "Saving failed: " + await reply.text(); }, 300)"""
RPC = "const call = method => post(method == 'delete' ? '/rpc?fail' : '/rpc', JSON.stringify({method}));"
UPLOAD = """file.onchange = () => { const form = new FormData(); form.append("f", file.files[0]);
    out.textContent = "Got " + file.files[0].size + " bytes"; post("/%d", form); }"""
# The page's script, the steps, and a part of the failure's message. A path of digits answers with that status.
CASES = {
    "saved": ("", ADD, ""),
    "refused": ("add = text => post('/403', text)", ADD, "HTTP 403 for POST /403 “Refused”"),
    "dropped": ("add = text => post('/drop', text)", ADD, "for POST /drop"),
    "refused-late": ("add = text => pause(700).then(() => post('/422', text))", ADD, "HTTP 422"),
    "server-error": ("add = () => post('/500')", CLICK, 'add `a write to "/500" may fail`'),
    "client-error-without-text": ("add = text => post('/409').then(() => post('/200', text))", ADD, ""),
    "retried": ("add = async text => { while (!(await post('/flaky', text)).ok) await pause(300) }", ADD, ""),
    "error-is-reported": ("add = text => post('/507', text).then(() => post('/200', text))", ADD, "HTTP 507"),
    "other-operation": (f"{RPC} add = () => call('delete').then(() => call('list'))", CLICK, "HTTP 500"),
    "blocked-queue": (QUEUE % 507, ADD, "Saving failed: Disk is full"),
    "refused-queue": (QUEUE % 403, ADD, "Saving failed: Refused"),
    "own-validation": ("post('/404'); add = () => problem.textContent = 'Invalid name'", ADD, ""),
    "working-queue": (QUEUE % 200, ADD, ""),
    "background": ("post('/503'); setInterval(post, 100, '/503')", ADD, ""),
    "background-and-filter": ("post('/503'); setInterval(post, 100, '/503'); add = () => {}", ADD, ""),
    "background-and-text": ("post('/503'); add = text => post('/503', text)", ADD, "HTTP 503"),
    "telemetry": ("add = text => post('/200', text).then(() => post(`${OTHER}/500`, text))", ADD, ""),
    "api-on-other-host": ("add = text => post(`${OTHER}/500`, text)", ADD, "HTTP 500"),
    "aborted": (
        "add = () => fetch('/slow', {method: 'POST', signal: AbortSignal.timeout(50)}).catch(() => {})",
        CLICK,
        "",
    ),
    "long-poll": (
        "post('/poll').then(() => out.append(' Polled')); add = () => post('/release')",
        ['she clicks "Add"', 'she sees "Polled"'],
        "",
    ),
    "slow-write": ("add = () => post('/slow')", CLICK, "HTTP 504"),
    "ignored": (
        "add = text => post('/500', text)",
        ['a write to "/5*" may fail', *ADD, 'she does not see "Saved"'],
        "",
    ),
    "other-is-ignored": ("add = () => post('/500')", ['a write to "PUT /500" may fail', *CLICK], "HTTP 500"),
    "expected": ("add = text => post('/403', text)", [*ADD[:2], 'a write to "/403" fails with HTTP 403'], ""),
    "other-status": ("add = () => post('/500')", [*CLICK, 'a write to "*" fails with HTTP 403'], "HTTP 500"),
    "expected-in-vain": ("", [*ADD, 'a write to "*" fails'], "no write failed after an action"),
    "last-step-is-deferred": (
        "add = () => post('/500')",
        [*CLICK, 'afterwards, she clicks "Undo"'],
        "HTTP 500",
    ),
    "upload": (UPLOAD % 200, ['she uploads "fötos/café.txt" to "File"', 'she sees "Got 5 bytes"'], ""),
    "upload-too-large": (UPLOAD % 413, ['she uploads "a.txt" containing "x" to "File"'], "HTTP 413"),
    "digits": ("", ['she clicks the element "[type=number]"', 'she types "42"'], ""),
    "letters": ("", ['she clicks the element "[type=number]"', 'she types "many"'], "did not take the text"),
    "row-without-element": ("", ['she does not see the element ".edit" next to "Oats"'], ""),
    "missing-row": (
        "",
        ['she does not see the element ".edit" next to "oatz"'],
        "no row has the text 'oatz'",
    ),
    "transparent": ("", ['she sees "Ghost"'], "the page reads"),
    "token": (
        f"problem.textContent = 'Your token: {TOKEN}'",
        ['she sees "Created"'],
        "Your token: (not shown)",
    ),
    "escapes": ("", ['she sends GET to "/escapes"', "the response status is 200"], "HTTP 500"),
}
REQUESTS, RELEASED = Counter(), threading.Event()


class Handler(BaseHTTPRequestHandler):
    def reply(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Access-Control-Allow-Origin", "*")
        self.send_header("Content-Length", str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        if self.path == "/escapes":
            self.reply(500, "\x1b]0;title\x07\x1b[2Jbroken\x1b[31m")
        else:
            script = CASES.get(self.path[1:], ("",))[0]
            self.reply(200, PAGE % f"const OTHER = '{self.server.other_url}'; {script}")

    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        REQUESTS[self.path] += 1
        if self.path == "/release":
            RELEASED.set()
        if self.path == "/slow" or (self.path == "/poll" and RELEASED.wait(60)):
            time.sleep(1.5)
        statuses = {
            "/slow": 504,
            "/poll": 504,
            "/rpc?fail": 500,
            "/flaky": 503 if REQUESTS["/flaky"] < 3 else 200,
        }
        status = int(self.path[1:]) if self.path[1:].isdigit() else statuses.get(self.path, 200)
        if self.path != "/drop":
            self.reply(status, "Disk is full" if status == 507 else "Refused")

    def log_message(self, *_):
        pass


@contextmanager
def serve(other_url=""):
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.other_url, server.handle_error = other_url, lambda *_: None
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def build_feature(url):
    lines = ["@conformance", "Feature: Writes"]
    for name, (_, steps, failure) in CASES.items():
        lines += [f"@id:{name}", f"Scenario: {name}", f'Given a visitor opens "{url}/{name}"']
        # A passing wait may be slow, but a failing one takes its whole limit.
        lines += [
            f"Then {step}{' within 60 seconds' * (not failure and step.startswith(('she sees', 'she does')))}"
            for step in steps
        ]
    return "\n".join(lines)


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    folder = tmp_path_factory.mktemp("writes")
    with serve() as other_url, serve(other_url) as url:
        files = {
            "conftest.py": 'pytest_plugins = ["clusterspec.plugin"]',
            "inventory.toml": '[cluster]\nname = "app"\nprovider = "none"\n[timeouts]\nwebsite_answers = "2s"',
            "features/writes.feature": build_feature(url),
            unicodedata.normalize("NFD", "fötos/café.txt"): "hello",
        }
        for name, content in files.items():
            (folder / name).parent.mkdir(exist_ok=True)
            (folder / name).write_text(content, encoding="utf-8")
        command = [*suites.get_python_command(), "-m", "clusterspec", "run", "-v", "-n", "0"]
        environment = {**os.environ, "XDG_STATE_HOME": str(folder / "state")}
        process = subprocess.run(
            command, cwd=folder, env=environment, capture_output=True, text=True, check=False
        )
    output, records = process.stdout + process.stderr, list(folder.rglob("runs/*/run.json"))
    assert records, output
    (records[0].parent / "output.txt").write_text(output, encoding="utf-8")
    return records[0].parent


def read_scenario(run, name):
    scenarios = json.loads((run / "run.json").read_bytes())["scenarios"]
    return next(scenario for scenario in scenarios if scenario["id"] == name)


@pytest.mark.parametrize("name", CASES)
def test_a_journey_fails_only_with_its_cause(run, name):
    scenario, failure = read_scenario(run, name), CASES[name][2]
    assert scenario["verdict"] == ("fail" if failure else "pass"), scenario.get("reason")
    assert failure in " ".join(step.get("error", "") for step in scenario["steps"])


def test_a_request_that_fails_before_any_action_is_a_warning(run):
    assert "HTTP 503 for POST /503" in read_scenario(run, "background")["warnings"][0]["message"]
    assert "WriteFailed" not in str(read_scenario(run, "saved").get("warnings"))


def test_a_failed_write_does_not_prevent_a_clean_up_at_the_end(run):
    steps = read_scenario(run, "last-step-is-deferred")["steps"]
    assert [step["verdict"] for step in steps] == ["pass", "pass", "fail", "pass"]
    assert REQUESTS["/removed/last-step-is-deferred"] == 1


def test_a_token_that_no_step_has_saved_is_in_no_file(run):
    assert [file for file in run.rglob("*") if file.is_file() and TOKEN.encode() in file.read_bytes()] == []


def test_the_terminal_gets_no_escape_from_a_response(run):
    output = (run / "output.txt").read_text(encoding="utf-8")
    assert "broken" in output
    assert "\x1b" not in output
