"""Signs in with a real browser, and keeps each action and observation without its secrets."""

import hashlib
import json
import random
import re
import time
from collections.abc import Callable
from contextlib import ExitStack, contextmanager
from dataclasses import MISSING, dataclass, field, fields, replace

from clusterspec.probes.browser.login_engine.driver import Driver
from clusterspec.probes.browser.screens import Window
from clusterspec.probes.browser.session import strip_query
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.browser import replay

_PARAMETER = re.compile(r"(?<=[?&#])(?!(?:redirect_uri|rd|url|next|error)=)([\w.-]+)=([^&#]{16,})")
_LONGEST_POLL_SECONDS = 0.3


@dataclass(frozen=True)
class Case:
    """One login. `expected` follows from how the case was set up, never from the login's outcome.

    `session` is "saved" or "expired" to start with the state of the site's last successful login. `sabotage` runs when
    the password has been typed. `overrides` are further fields of the request.
    """

    name: str
    expected: str
    url: str
    username: str
    password: str
    hosts: tuple[str, ...]
    session: str = ""
    sabotage: Callable[[], object] | None = None
    overrides: dict[str, object] = field(default_factory=dict)


class Loopback(LocalVantage):
    def dial(self, host, port, *, timeout=5.0):
        address = {"trac.example.test": "127.0.0.3", "pgadmin.example.test": "127.0.0.4"}.get(
            host, "127.0.0.1"
        )
        return super().dial(address, port, timeout=timeout)


class _RecordingDriver:
    def __init__(self, driver, steps, sabotage):
        self._driver, self._steps, self._sabotage = driver, steps, sabotage

    def __getattr__(self, name):
        return getattr(self._driver, name)

    def _add_action(self, action):
        self._steps.append([action, []])

    def _add_poll(self, seen, started_at):
        polls, seconds = self._steps[-1][1], min(time.monotonic() - started_at, _LONGEST_POLL_SECONDS)
        if not polls or repr(_encode(polls[-1][2])) != repr(_encode(seen)):
            polls.append([0, 0.0, seen])
        polls[-1][:2] = polls[-1][0] + 1, round(polls[-1][1] + seconds, 3)

    def wait_for_document(self):
        started_at, seen = time.monotonic(), self._driver.wait_for_document()
        if seen.is_navigating:
            self._add_poll(seen, started_at)
        return seen

    def observe(self):
        started_at, seen = time.monotonic(), self._driver.observe()
        self._add_poll(seen, started_at)
        return seen

    def open(self, url):
        self._add_action(f"open {strip_query(url)}")
        self._driver.open(url)

    def fill(self, control, text):
        was_validated = self._driver.fill(control, text)
        self._add_action(replay.describe_fill(self.request, control, text) + ", validated" * was_validated)
        if self._sabotage and text == self.request.password:
            self._sabotage()
        return was_validated

    def prepare_enter(self, control):
        press_enter = self._driver.prepare_enter(control)
        return lambda: (self._add_action("press Enter"), press_enter())

    def click(self, button):
        self._add_action(f"click {button.label!r}")
        self._driver.click(button)

    def answer_challenge(self, url):
        self._add_action("answer the prompt")
        self._driver.answer_challenge(url)

    @contextmanager
    def open_tab(self, *, has_session):
        self._add_action(f"add a tab {'with' if has_session else 'without'} the session")
        with self._driver.open_tab(has_session=has_session) as tab:
            yield _RecordingDriver(tab, self._steps, None)
        self._add_action("close the tab")


def _encode(value):
    """Return JSON data without default values. Equal codes, states and nonces in URLs get equal substitutes."""
    if isinstance(value, str):
        return _PARAMETER.sub(
            lambda match: f"{match[1]}={hashlib.sha256(match[2].encode()).hexdigest()[:6]}", value
        )
    if isinstance(value, tuple):
        return list(map(_encode, value))
    if not hasattr(value, "__dataclass_fields__"):
        return value
    return {
        each.name: _encode(getattr(value, each.name))
        for each in fields(value)
        if each.name != "index" and (each.default is MISSING or getattr(value, each.name) != each.default)
    }


def _expire(state):
    """Return a session that the server does not know, as after its expiry."""

    def alter(text, length=16):
        return re.sub(
            f"[A-Za-z0-9]{{{length},}}", lambda match: "".join(random.sample(match[0], len(match[0]))), text
        )

    return {
        "cookies": [cookie | {"value": alter(cookie["value"], 8)} for cookie in state["cookies"]],
        "origins": [
            {
                "origin": origin["origin"],
                "localStorage": [item | {"value": alter(item["value"])} for item in origin["localStorage"]],
            }
            for origin in state["origins"]
        ],
    }


class SiteRecorder:
    """Collects the cases of one site."""

    def __init__(self, browser):
        self._browser, self._secrets = browser, set()
        self._saved_by, self._state, self._signed_out_page = "", None, None
        self._pages, self._urls, self._cases = [], [], {}

    def record(self, case):
        """Run a case, and return its outcome."""
        request = replay.build_request(case.url, case.username, case.hosts, case.password, **case.overrides)
        state = self._state if case.session else None
        state = _expire(state) if state and case.session == "expired" else state
        steps = []
        with self._browser.visitor(Loopback("the sandbox"), state) as visitor, ExitStack() as cleanup:
            driver = _RecordingDriver(Driver(Window(visitor), request, cleanup), steps, case.sabotage)
            outcome, page = replay.run_engine(
                driver, cleanup, has_session=bool(state), signed_out_page=state and self._signed_out_page
            )
            self._secrets |= {request.password, request.totp_seed, *(value for _, value in visitor.secrets())}
            if replay.classify(outcome) == "signed in" and not state:
                self._saved_by, self._signed_out_page = case.name, page
                self._state = visitor.context.storage_state()
        overrides = case.overrides | ({"totp_seed": replay.SEED} if request.totp_seed else {})
        self._cases[case.name] = {
            "expected": case.expected,
            "after": self._saved_by if state else "",
            "request": {"url": case.url, "username": case.username, "hosts": case.hosts, **overrides},
            "steps": [
                [action, [[count, seconds, self._encode_poll(seen)] for count, seconds, seen in polls]]
                for action, polls in steps
            ],
        }
        return outcome

    def _encode_poll(self, seen):
        def intern(table, value):
            if value not in table:
                table.append(value)
            return table.index(value)

        poll = _encode(replace(seen, screen=None, visited=()))
        content = poll.pop("content")
        if seen.screen:
            poll["page"] = intern(self._pages, [_encode(seen.screen), content])
        return poll | {"visited": [intern(self._urls, _encode(url)) for url in seen.visited]}

    def save(self, file, folder):
        """Write one line for each page and case. `folder` is the sandbox, whose path may be on an error page."""

        def format_lines(lines):
            return ",\n".join(lines) + "\n"

        def dump(value):
            return json.dumps(value, ensure_ascii=False, separators=(",", ":"))

        text = (
            f'{{"urls":{dump(self._urls)},\n"pages":[\n{format_lines(map(dump, self._pages))}],\n"cases":{{\n'
            f"{format_lines(f'{dump(name)}:{dump(case)}' for name, case in self._cases.items())}}}}}\n"
        )
        for secret in sorted(self._secrets, key=len, reverse=True):
            text = text.replace(secret, "redacted") if len(secret) > 12 else text
        file.write_text(text.replace(str(folder), "/srv"), encoding="utf-8")
