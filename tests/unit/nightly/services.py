"""The services that watch over nights, as their documentation and source describe them, on loopback.

`tests/products/nightly/test_nightly_issues.py` runs the tests of issues against a real Gitea too.
"""

import html
import json
import re
import ssl
import threading
import uuid
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, urlsplit

from tests.unit.probes.servers import serving

CHECK = "5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278"
TOKEN = "potato-of-the-nights"
READER = "potato-that-only-reads"
PUSH_TOKEN = "potatoOfTheWiki"
GATUS = "/api/v1/endpoints/core_nights/external"


class Reply(NamedTuple):
    status: int
    body: str = ""
    headers: tuple[tuple[str, str], ...] = ()


class Asked(NamedTuple):
    """A request. head: the bytes of its first line and headers."""

    method: str
    path: str
    query: dict[str, str]
    token: str
    body: bytes
    head: int


TRICKLE = Reply(200, "one byte at a time, for ever")
LOST = Reply(504, "the service has got the request, and its proxy no answer")


@dataclass
class Services:
    """What was sent. ``pings``: (event, body); ``results``: (success, error); ``issues``: those of Gitea.

    ``hooks``: of web hooks; ``chats``: texts by service; ``objects``: of S3. ``proxy``: what a proxy answers to the
    next requests, None to pass one on. ``hosted``: Healthchecks is hc-ping.com. ``running``: the id of the run that it
    waits for. ``unended``: those that a success with another id has left running, so that they raise an alarm.
    """

    port: int = 0
    hosted: bool = False
    proxy: list[Reply | None] = field(default_factory=list)
    asked: list[Asked] = field(default_factory=list)
    pings: list[tuple[str, str]] = field(default_factory=list)
    runs: list[str] = field(default_factory=list)
    running: str | None = None
    unended: list[str] = field(default_factory=list)
    results: list[tuple[bool, str]] = field(default_factory=list)
    issues: list[dict[str, Any]] = field(default_factory=list)
    hooks: list[dict[str, Any]] = field(default_factory=list)
    chats: dict[str, str] = field(default_factory=dict)
    objects: dict[str, bytes] = field(default_factory=dict)

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def answer(self, asked: Asked) -> Reply:
        self.asked.append(asked)
        instead = self.proxy.pop(0) if self.proxy else None
        if instead is not None and instead is not LOST:
            return instead
        routes = {
            "/api/v1/endpoints/": self._gatus,
            "/api/push/": self._uptime_kuma,
            "/api/v1/repos/": self._gitea,
            "/hook": self._hook,
            "/reports/": self._s3,
            "/discord.com/": self._discord,
            "/api.pushover.net/": self._pushover,
            "/api.telegram.org/": self._telegram,
            "/": self._healthchecks,
        }
        own = next(route for start, route in routes.items() if asked.path.startswith(start))(asked)
        return instead or own

    def _hook(self, asked: Asked) -> Reply:
        self.hooks.append({"path": asked.path, **json.loads(asked.body)})
        return Reply(200)

    def _s3(self, asked: Asked) -> Reply:
        self.objects[asked.path] = asked.body
        return Reply(200, "", (("ETag", '"1"'),))

    def _healthchecks(self, asked: Asked) -> Reply:
        """hc/api/views.py; the hosted service answers 200 to a UUID that it does not know."""
        match = re.fullmatch(r"/([0-9a-f-]{36}|key/\w+)(?:/(start|fail|log|\d+))?", asked.path)
        if match and self.hosted and match[1] != CHECK and "/" not in match[1]:
            return Reply(200, "OK (not found)")
        if match is None or match[1] not in {CHECK, "key/nights", "key/twice"}:
            return Reply(404, "not found")
        if match[1] == "key/twice":
            return Reply(409, "ambiguous slug")
        if (run := asked.query.get("rid")) is not None:
            try:
                uuid.UUID(run)
            except ValueError:
                return Reply(400, "invalid uuid format")
            self.runs.append(run)
        self._note_run(match[2], run)
        self.pings.append((match[2] or "success", asked.body[:10_000].decode(errors="replace")))
        return Reply(200, "OK", (("Ping-Body-Limit", "10000"),))

    def _note_run(self, event: str | None, run: str | None) -> None:
        """Check.ping in hc/api/models.py: a failure ends any run; a success only its own, or any if it has no id."""
        if event == "start":
            self.running = run
        elif event is None and self.running and run not in {None, self.running}:
            self.unended.append(self.running)
        elif event != "log":
            self.running = None

    def _gatus(self, asked: Asked) -> Reply:
        """api/external_endpoint.go, with the smallest buffer of config/web/web.go. It never reads the body."""
        query, duration = asked.query, r"(\d+(\.\d+)?(ns|us|ms|s|m|h))+"
        refusals = (
            (asked.head > 4096, Reply(431, "Request Header Fields Too Large")),
            (query.get("success") not in {"true", "false"}, Reply(400, "invalid success")),
            (not asked.token.startswith("Bearer "), Reply(401, "invalid Authorization header")),
            (asked.path != GATUS, Reply(404, "not found")),
            (asked.token != f"Bearer {TOKEN}", Reply(401, "invalid token")),
            (not re.fullmatch(duration, query.get("duration", "0s")), Reply(400, "invalid duration")),
        )
        if refusal := next((reply for wrong, reply in refusals if wrong), None):
            return refusal
        well = query["success"] == "true"
        self.results.append((well, "" if well else query.get("error", "")))
        return Reply(200)

    def _uptime_kuma(self, asked: Asked) -> Reply:
        """server/routers/api-router.js. Version 1 has only GET, and a push without a status is a success."""
        if asked.method != "GET":
            return Reply(404, "<pre>Cannot POST</pre>")
        if asked.path != f"/api/push/{PUSH_TOKEN}":
            return Reply(404, '{"ok":false,"msg":"Monitor not found or not active."}')
        self.results.append((asked.query.get("status", "up") == "up", asked.query.get("msg", "OK")))
        return Reply(200, '{"ok":true}')

    def _gitea(self, asked: Asked) -> Reply:
        """The issues of Gitea's API: the scope is checked before the form, and a page has 50 at most."""
        match = re.fullmatch(r"/api/v1/repos/ops/cluster/issues(?:/(\d+)(/comments)?)?", asked.path)
        if asked.token not in {f"token {TOKEN}", f"token {READER}"}:
            return Reply(401, '{"message": "invalid username, password or token"}')
        if match is None:
            return Reply(404, '{"message": "not found"}')
        if asked.method == "GET":
            found = [each for each in self.issues[::-1] if asked.query.get("state") in {"all", each["state"]}]
            size, page = min(int(asked.query.get("limit", 30)), 50), int(asked.query.get("page", 1))
            more = (("Link", f'<{self.url}?page={page + 1}>; rel="next"'),) * (page * size < len(found))
            return Reply(200, json.dumps(found[(page - 1) * size : page * size]), more)
        if asked.token != f"token {TOKEN}":
            return Reply(403, '{"message": "required=[write:issue]"}')
        return self._written(match[1], json.loads(asked.body), comment=bool(match[2]))

    def _written(self, number: str | None, sent: dict[str, str], *, comment: bool) -> Reply:
        if number is None:
            if not sent.get("title"):
                return Reply(422, '{"message": "[Title]: Required"}')
            self.issues.append({"number": len(self.issues) + 1, "state": "open", "comments": [], **sent})
            return Reply(201, json.dumps(self.issues[-1]))
        issue = self.issues[int(number) - 1]
        if comment:
            issue["comments"].append(sent["body"])
            return Reply(201, json.dumps({"id": len(issue["comments"]), **sent}))
        issue |= sent
        return Reply(201, json.dumps(issue))

    def _discord(self, asked: Asked) -> Reply:
        """Execute Webhook: `content` has up to 2,000 characters."""
        return self._chat("discord", json.loads(asked.body)["content"], 2000, Reply(204))

    def _pushover(self, asked: Asked) -> Reply:
        """messages.json: `message` has up to 1,024 characters."""
        said = dict(parse_qsl(asked.body.decode()))["message"]
        return self._chat("pushover", said, 1024, Reply(200, '{"status": 1}'))

    def _telegram(self, asked: Asked) -> Reply:
        """sendMessage: 4,096 characters after the entities are parsed, and no tag but its own."""
        sent = json.loads(asked.body)
        bare = re.sub(r"</?(b|i|u|s|code|pre)>", "", sent["text"])
        if sent["parse_mode"] != "HTML" or "<" in bare:
            return Reply(400, '{"ok": false, "description": "can\'t parse entities"}')
        return self._chat("telegram", html.unescape(bare), 4096, Reply(200, '{"ok": true, "result": {}}'))

    def _chat(self, name: str, said: str, longest: int, accepted: Reply) -> Reply:
        if len(said) > longest:
            return Reply(400, '{"description": "too long"}')
        self.chats[name] = said
        return accepted


@contextmanager
def services(tls: ssl.SSLContext | None = None) -> Iterator[Services]:
    """All of them on one port."""
    made, ended = Services(), threading.Event()

    class Handler(BaseHTTPRequestHandler):
        def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - its name there
            pass

        def _any(self) -> None:
            url, body = urlsplit(self.path), self.rfile.read(int(self.headers.get("Content-Length") or 0))
            token, head = self.headers.get("Authorization", ""), len(f"{self.requestline}{self.headers}")
            reply = made.answer(Asked(self.command, url.path, dict(parse_qsl(url.query)), token, body, head))
            self.send_response(reply.status)
            for name, value in reply.headers:
                self.send_header(name, value)
            self.send_header("Content-Length", str(2**20 if reply is TRICKLE else len(reply.body.encode())))
            self.end_headers()
            with suppress(OSError):
                self.wfile.write(reply.body.encode())
                while reply is TRICKLE and not ended.wait(0.05):
                    self.wfile.write(b".")

        do_GET = do_PATCH = do_POST = do_PUT = _any  # noqa: N815 - their names there

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    if tls is not None:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    with serving(server) as port:
        made.port = port
        try:
            yield made
        finally:
            ended.set()
    assert made.unended == [], (
        "a success has another id than the start before it: Healthchecks would raise an alarm"
    )
