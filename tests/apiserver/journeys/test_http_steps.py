"""The HTTP and clean-up steps in a suite from `clusterspec init`, against servers that log every request."""

import json
import threading
import zipfile
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from urllib.parse import parse_qsl, urlsplit

import pytest

from tests.apiserver.library_suite import create_suite, run_cases

PASSWORD, API_KEY, ISSUED, COOKIE = (
    "correct horse&battery",
    "key-from-the-inventory",
    "issued-by-server",
    "s" * 9 + "ession-value",
)
AWKWARD = "a/b?c=\"d\"&e {unique} `x` 'ü'"
DOCUMENT = {
    "id": 7,
    "name": AWKWARD,
    "items": [{"name": AWKWARD}],
    "access_token": ISSUED,
    "up": "..",
    "lines": "a\nb",
}


class Handler(BaseHTTPRequestHandler):
    def respond(self):
        url = urlsplit(self.path)
        query, body = (
            dict(parse_qsl(url.query)),
            self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(),
        )
        log = self.server.requests
        log.append(
            SimpleNamespace(method=self.command, path=url.path, query=query, headers=self.headers, body=body)
        )
        count = sum(request.path == url.path for request in log)
        if url.path == "/loop":
            query = {"status": "302", "to": "/loop"}
        self.send_response(int(query.get("status", 503 if url.path == "/down" else 200)))
        if "to" in query:
            self.send_header("Location", query["to"])
        if url.path == "/session":
            self.send_header("Set-Cookie", f"sid={COOKIE}")
        if url.path == "/team/notes/issues":
            self.send_header("Set-Cookie", "redirect_to=%2Fteam%2Fnotes%2Fissues")
        self.end_headers()
        self.wfile.write(query.get("text", json.dumps(DOCUMENT | {"count": count})).encode())
        with suppress(OSError):
            while url.path == "/endless":
                self.wfile.write(b" " * 2**20)

    do_GET = do_POST = do_DELETE = respond  # noqa: N815 - named by http.server

    def log_message(self, *_):
        pass


def get(path, rest=""):
    return f'When she sends GET to "{path}"{rest}\n'


OK = "Then the response status is 200\n"
KEY = 'Given the request header "X-Auth" is "{credentials.key}"\n'
BASIC = 'Given "alice" uses basic authentication\n'
FOLLOW = " following redirects"
LOGIN = 'When she sends POST to "/login?status=401" with the form:\n| pass | {credentials.key} |\n'
FORGED = get("/a?status=403&text=CSRF+token+invalid") + "Then the response status is 403\n"
CASES = {
    "status": (get("/a?status=502") + OK, "fail: HTTP 502"),
    "outage": (get("/a?status=502") + "Then the response status is not 200", "fail: HTTP 502"),
    "field": (get("/a") + 'Then the response field "id" is 8', 'fail: the field "id" is 7'),
    "missing": (get("/a") + 'Then the response field "di" is not 8', "fail: without the field"),
    "missing-after-error": (
        get("/a?status=405&text=read-only") + 'Then the response header "Location" exists',
        "fail: “read-only”",
    ),
    "return-cookie": (
        get("/team/notes/issues") + "Then the response status is 404",
        "fail: /team/notes/issues is 404",
    ),
    "html": (get("/a?text=hello") + 'Then the response field "id" does not exist', "fail: not JSON"),
    "body": (get("/a") + 'Then the response body contains "absent"', "fail: the body is “{"),
    "header": (
        get("/session") + 'Then the response header "Set-Cookie" contains "Secure"',
        "fail: (not shown)",
    ),
    "error-page": (get("/a?status=404") + 'Then the response body does not contain "zz"', "fail: an absence"),
    "intended": (
        get("/a?status=404") + 'Then the response status is 404\nAnd the response body does not contain "zz"',
        "pass",
    ),
    "escaped": (get("/a") + "Then the response body does not contain \"'ü'\"", "fail: another spelling"),
    "forgery": (FORGED, "unknown: CSRF protection"),
    "forgery-expected": (f'{FORGED}And the response body contains "CSRF"', "pass"),
    "slow": (get("/a") + "Then the response time is at most 0 ms", "fail: at most 0 ms"),
    "waits": (get("/waits") + 'Then the response field "count" is 3 within 5 minutes', "pass"),
    "unsaved": (get("/a") + 'Then the response field "none" is saved as "x"', "fail: has a value"),
    "unfollowed": (get("/a?status=302&to=/login") + OK, "fail: HTTP 302 to “/login”"),
    "data": (
        get("/a")
        + 'Then the response field "name" is saved as "name"\nAnd the response field "id" is saved as "id"\n'
        "And the response field \"length(items[?name=='{name}'])\" is 1\n"
        'And "{extra.app.url}/shared?q={name}" answers\n'
        'When she sends POST to "/data?q={name}" with the JSON:\n"""\n{"name": "{name}", "id": {id}}\n"""\n'
        + OK,
        "pass",
    ),
    "parent": (
        get("/a") + 'Then the response field "up" is saved as "up"\n' + get("/a/{up}"),
        "unknown: the path",
    ),
    "line-break": (
        get("/a")
        + 'Then the response field "lines" is saved as "v"\nGiven the request header "A" is "{v}"\n'
        + get("/a"),
        "unknown: line break",
    ),
    "near": (KEY + BASIC + get("/a?status=302&to=/near", FOLLOW) + OK, "pass"),
    "far": (KEY + BASIC + get("/session?status=302&to={extra.app.other}/far", FOLLOW) + OK, "pass"),
    "far-key": (KEY + get("{extra.app.other}/key") + OK, "unknown: credentials.key.hosts allows"),
    "far-basic": (BASIC + get("{extra.app.other}/basic") + OK, "unknown: users.alice.hosts allows"),
    "far-token": (
        get("/a")
        + 'Then the response field "access_token" is saved as "t"\nGiven the request header "A" is "{t}"\n'
        + get("/token")
        + get("{extra.app.other}/token"),
        "unknown: {t} was not sent",
    ),
    "far-body": (
        f'When she sends POST to "/a?status=307&to={{extra.app.other}}/b"{FOLLOW}\n{OK}',
        "fail: HTTP 307",
    ),
    "users": (
        KEY
        + BASIC
        + "And she also sends cookies\n"
        + get("/session")
        + get("/alice")
        + 'And "bob" sends GET to "/bob"\n'
        'And an anonymous user sends GET to "/anonymous"\n' + OK,
        "pass",
    ),
    "redirect-loop": (get("/loop", FOLLOW) + OK, "fail: unusable response: more than 10 redirects"),
    "endless-status": (get("/endless") + OK, "pass"),
    "endless-field": (get("/endless") + 'Then the response field "a" exists', "unknown: the limit of 16 MiB"),
    "deep-field": (
        get(f"/a?text={'[' * 101}{']' * 101}") + 'Then the response field "a" exists',
        "unknown: the limit of 100 levels",
    ),
    "login-1": (LOGIN + OK, "fail: HTTP 401"),
    "login-2": (LOGIN + "Then the response status is 401", "unknown: not sent again"),
    "basic-1": (
        'Given "bob" uses basic authentication\n' + get("/refused?status=401") + OK,
        "fail: HTTP 401",
    ),
    "basic-2": ('Given "bob" uses basic authentication\n' + get("/refused") + OK, "unknown: not sent again"),
    "clean": (
        'Given afterwards, she sends DELETE to "/clean/last?status=404"\n'
        + BASIC
        + 'And afterwards, she sends DELETE to "/clean/{id}?status=500"\n'
        'And afterwards, she sends DELETE to "/clean/second"\n'
        'When "bob" sends POST to "/create?status=500"\nThen the response field "id" is saved as "id"\n'
        'And afterwards, she sends DELETE to "/clean/{late}"\nAnd the base URL is "{extra.app.other}"\n'
        + OK
        + 'And the response body is saved as "late"',
        "fail: HTTP 500",
    ),
    "unclean": (
        'Given afterwards, she sends DELETE to "/a?status=500"\n' + get("/a") + OK,
        "unknown: clean-up failed",
    ),
    "clean-up-at-login": (
        'Given afterwards, she sends DELETE to "/a?status=302&to=/login"\n' + get("/a") + OK,
        "unknown: clean-up failed",
    ),
    "clean-up-signs-out": (
        'Given afterwards, she sends POST to "/logout?status=302&to=/login"\n' + get("/a") + OK,
        "pass",
    ),
    "denied-without-login": (
        'When "bob" sends GET to "/a?status=403"\nThen the response status is 403',
        "fail: sent no credential",
    ),
    "overridden-method": (
        'Given the request header "X-HTTP-Method-Override" is "DELETE"\n'
        + get("/a")
        + "Then the response status is 204 within 5 seconds",
        "unknown: would repeat a request",
    ),
    "own-step": (get("/a") + "Then the response status is 999", "pass"),
    "optional": ('When "zed" sends GET to "/a"\n' + OK, "not-run: [users.zed]"),
}
OWN_STEP = '\nfrom pytest_bdd import then\n@then("the response status is 999")\ndef own(request):\n    assert request\n'
MISTAKES = {
    'When she sends POST to "/a"\n' + OK: "cannot be @readonly",
    'Given afterwards, she sends DELETE to "/a"\n' + get("/a") + OK: '"/a"”: this step can write',
    'When she sends PUT to "/a"\nThen the response status is 200 within 5 seconds': "would repeat a request",
    get("/a") + "Then the respnse status is 200": "did you mean “Then the response status is 200”",
    'When she sends get to "/a"\n' + OK: 'did you mean “When she sends GET to "/a"”',
    'Given afterwards, she snds GET to "/a"\n' + OK: "needs a library step; did you mean",
    get("{extra.app.ulr}") + OK: "did you mean extra.app.url?",
    get("{extra.ap.url}") + OK: "did you mean app?",
    'Then "https://wiki.{cluster.domaine}/" answers': "did you mean cluster.domain?",
    'When "alcie" sends GET to "/a"\n' + OK: "did you mean alice?",
    get("/{uniqe}") + OK: "did you mean unique?",
    get("/{credentials.key}") + OK: "only in a header",
    KEY.replace(".key", ".password") + get("/a") + OK: "needs `hosts",
    get("/a") + 'Then the response field "$.id" is 1': "not a JMESPath expression",
    get("/a") + 'Then the response body matches "("': "not a regular expression",
    get("/a", ' with the JSON:\n"""\n{"a": }\n"""') + OK: "not valid JSON",
    get("/a", "\n| a | b |") + OK: "needs `with the form:`",
    'Then she sends GET to "/a"': "checks nothing",
    OK: "no earlier step sends a request",
}


@pytest.fixture(scope="module")
def servers():
    with ExitStack() as stack:
        pair = [
            stack.enter_context(ThreadingHTTPServer((host, 0), Handler))
            for host in ("127.0.0.1", "127.0.0.2")
        ]
        for server in pair:
            server.requests = []
            threading.Thread(target=server.serve_forever, daemon=True).start()
            stack.callback(server.shutdown)
        yield pair


@pytest.fixture(scope="module")
def suite(apiserver, servers, tmp_path_factory):
    url, other = ("http://{}:{}".format(*server.server_address) for server in servers)
    inventory = (
        f'[extra.app]\nurl = "{url}"\nother = "{other}"\n'
        f'[credentials.password]\nfile = "password"\n[credentials.key]\nfile = "key"\nhosts = ["{url}"]\n'
    ) + "".join(
        f'[users.{name}]\npassword_credential = "password"\nhosts = ["{url}"]\n' for name in ("alice", "bob")
    )
    files = {
        "inventory.toml": inventory,
        "password": f"{PASSWORD}\n",
        "key": API_KEY,
        "conftest.py": OWN_STEP,
    }
    return create_suite(apiserver, tmp_path_factory.mktemp("home"), files)


@pytest.fixture(scope="module")
def result(suite):
    return run_cases(
        suite, {name: 'Given the base URL is "{extra.app.url}"\n' + case[0] for name, case in CASES.items()}
    )


@pytest.fixture
def received(result, servers):
    assert result.get("scenarios"), result
    return lambda path: [request for request in servers[0].requests if request.path.startswith(path)]


@pytest.mark.parametrize("name", CASES)
def test_each_http_step_case_gets_the_expected_verdict_and_reason(result, name):
    (scenario,) = (scenario for scenario in result["scenarios"] if scenario["id"] == name)
    verdict, _, reason = CASES[name][1].partition(": ")
    assert scenario["verdict"] == verdict, scenario["reason"]
    assert reason in scenario["reason"]


def test_redirect_loop_reason_does_not_say_observed_unusable(result):
    (scenario,) = (scenario for scenario in result["scenarios"] if scenario["id"] == "redirect-loop")
    assert "observed unusable" not in scenario["reason"]


def test_special_characters_in_values_are_sent_unchanged(received):
    (request,) = received("/data")
    assert request.query == received("/shared")[0].query == {"q": AWKWARD}
    assert json.loads(request.body) == {"name": AWKWARD, "id": 7}


def list_credential_headers(request):
    return {"Authorization", "Cookie", "X-Auth", "A"} & {name.title() for name in request.headers}


def test_credentials_reach_only_their_hosts(received, servers):
    assert list_credential_headers(*received("/near")) == {"Authorization", "X-Auth"}
    assert received("/token")[0].headers["A"] == ISSUED
    assert "/far" in {request.path for request in servers[1].requests}
    assert {(request.method, *list_credential_headers(request)) for request in servers[1].requests} == {
        ("GET",)
    }


def test_each_user_has_a_separate_session(received):
    assert list_credential_headers(*received("/alice")) == {"Authorization", "Cookie", "X-Auth"}
    assert list_credential_headers(*received("/bob")) == {"X-Auth"}
    assert list_credential_headers(*received("/anonymous")) == set()


def test_writes_and_refused_passwords_are_sent_once(received):
    assert sum(request.method == "POST" for request in received("/create")) == 1
    assert sum(request.method == "POST" for request in received("/login")) == 1
    assert sum("Authorization" in request.headers for request in received("/refused")) == 1


def test_cleanup_runs_after_a_failure_as_the_user_who_registered_it(received):
    assert [(request.path, "Authorization" in request.headers) for request in received("/clean")] == [
        ("/clean/7", True),
        ("/clean/second", True),
        ("/clean/last", False),
    ]


def test_no_secret_reaches_the_output_or_the_report(suite, result):
    contents = [json.dumps(result).encode()]
    for file in (file for file in (suite.folder / "reports").rglob("*") if file.is_file()):
        contents.append(file.read_bytes())
        if zipfile.is_zipfile(file):
            with zipfile.ZipFile(file) as archive:
                contents += map(archive.read, archive.namelist())
    assert any(b"HTTP 502" in content for content in contents[1:])
    assert [
        secret for secret in (PASSWORD, API_KEY, ISSUED, COOKIE) if secret.encode() in b"".join(contents)
    ] == []


def test_mistakes_are_reported_before_anything_runs(suite, servers):
    request_count = len(servers[0].requests)
    cases = {f"case-{number}": steps for number, steps in enumerate((*MISTAKES, get("{extra.app.url}") + OK))}
    refused = run_cases(suite, cases, "@conformance @readonly")
    output = "\n".join(map(str, refused.values()))
    assert [message for message in MISTAKES.values() if message not in output] == [], output
    assert refused["exit_status"] != 0
    assert len(servers[0].requests) == request_count


def test_a_failed_write_is_traced_to_its_cause_in_the_cluster(suite, servers, apiserver):
    backend = {"service": {"name": "gone", "port": {"number": 80}}}
    rule = {"host": "localhost", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
    ingress = {"metadata": {"name": "shop"}, "spec": {"rules": [rule]}}
    ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses"
    apiserver.request("POST", ingresses, ingress)
    url = f"http://localhost:{servers[0].server_port}/down"
    try:
        failed = run_cases(suite, {"down": f'When she sends POST to "{url}"\n{OK}'})
    finally:
        apiserver.request("DELETE", f"{ingresses}/shop")
    assert "observed HTTP 503" in failed["said"]
    assert f"expected: the status of POST {url} is 200" in failed["said"]
    assert "default/gone" in json.dumps(failed["roots"]), failed["said"]
    assert [request.method for request in servers[0].requests if request.path == "/down"].count("POST") == 1
