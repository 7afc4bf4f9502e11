"""Runs the login engine on a recording instead of a browser. `python -m tests.products.logins` makes the recordings.

A recording is a list of steps. Each has an action, and the polls that followed it as [count, seconds, observation].
"""

import json
import math
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path

from clusterspec.probes.browser.content import Content
from clusterspec.probes.browser.login_engine.engine import Engine
from clusterspec.probes.browser.login_engine.observation import Observation
from clusterspec.probes.browser.login_engine.request import BASE_WAIT_SECONDS, LoginRequest
from clusterspec.probes.browser.outcomes import Arrived, Refused
from clusterspec.probes.browser.screens import Control, Screen
from clusterspec.probes.browser.session import host_and_port_of, strip_query

FOLDER = Path(__file__).with_name("logins")
PASSWORD, SEED = "replayed-password", "JBSWY3DPEHPK3PXP" * 2
_POLL_SECONDS = 0.3


def describe_fill(request, control, text):
    value = {request.username: "username", request.password: "password"}.get(text, "code")
    return f"type the {value} into {control.label or control.hints!r}"


def classify(outcome):
    if isinstance(outcome, Refused) and outcome.access_denied:
        return "denied"
    return "signed in" if isinstance(outcome, Arrived) else "failed"


def build_request(url, username, hosts, password=PASSWORD, **fields):
    if "buttons" in fields:
        fields["buttons"] = tuple(fields["buttons"])
    return LoginRequest(url, username, password, lambda each: host_and_port_of(each) in hosts, **fields)


class ReplayedDriver:
    """Returns the polls of the current step, and then repeats the last one. An action must be the recorded one."""

    is_built_in, blocked_urls = False, ()

    def __init__(self, request, steps):
        self.request, self.remaining_steps, self.now = request, list(steps), 0.0
        self.inputs = []
        """Each click and typed text, with the URL of its page."""
        self._polls, self._seen = [], Observation()

    def _act(self, action):
        expected, runs = self.remaining_steps.pop(0) if self.remaining_steps else ("nothing more", ())
        assert action == expected, f"the login would {action}, but the recording has: {expected}"
        self._polls = [
            (seconds / polls, seen)
            for count, seconds, seen in runs
            # Fewer and longer polls give the same idle time.
            for polls in [min(count, max(2, math.ceil(seconds / _POLL_SECONDS)))]
            for _ in range(polls)
        ]

    def read_clock(self):
        return self.now

    def wait_for_document(self):
        upcoming = self._polls[0][1] if self._polls else self._seen
        if upcoming.is_navigating and upcoming.screen is None:
            return self.observe()
        return replace(upcoming, screen=None, is_navigating=False)

    def observe(self):
        seconds, self._seen = self._polls.pop(0) if self._polls else (_POLL_SECONDS, self._seen)
        self.now += seconds
        return self._seen

    def begin_action(self):
        return len(self._seen.visited)

    def guard_secret(self, secret, delay_seconds=0.0):
        pass

    def forget_login_messages(self):
        pass

    def open(self, url):
        self._act(f"open {strip_query(url)}")

    def fill(self, control, text):
        action = describe_fill(self.request, control, text)
        self.inputs.append((action, self._seen.screen.url))
        was_validated = bool(self.remaining_steps) and self.remaining_steps[0][0].endswith(", validated")
        self._act(action + ", validated" * was_validated)
        return was_validated

    def prepare_enter(self, _control):
        return lambda: self._act("press Enter")

    def click(self, button):
        self.inputs.append((f"click {button.label!r}", self._seen.screen.url))
        self._act(f"click {button.label!r}")

    def answer_challenge(self, _url):
        self._act("answer the prompt")

    @contextmanager
    def open_tab(self, *, has_session):
        seen = self._seen
        self._act(f"add a tab {'with' if has_session else 'without'} the session")
        yield self
        self._act("close the tab")
        self._seen = seen


def run_engine(driver, cleanup, *, has_session=False, is_public=None, signed_out_page=None):
    """Return the outcome, and how the application looks without a session, as `user_login.sign_in` remembers it."""
    engine = Engine(driver, cleanup, BASE_WAIT_SECONDS, has_session=has_session)
    engine.progress.signed_out_page = signed_out_page
    return engine.run(is_public), engine.progress.signed_out_page or Observation()


def replay(driver, **options):
    with ExitStack() as cleanup:
        return run_engine(driver, cleanup, **options)[0]


def _decode_page(page):
    screen, content = (
        {name: tuple(value) if isinstance(value, list) else value for name, value in part.items()}
        for part in page
    )
    screen["controls"] = tuple(
        Control(index, **each) for index, each in enumerate(screen.get("controls", ()))
    )
    return {"screen": Screen(**screen), "content": Content(**content)}


def load_recordings(file):
    """Return the cases of one site by name. Their steps have become (action, polls)."""
    document = json.loads(file.read_text(encoding="utf-8"))
    pages, urls = list(map(_decode_page, document["pages"])), document["urls"]

    def decode(page=None, visited=(), texts=(), **fields):
        page_fields = {} if page is None else pages[page]
        return Observation(
            visited=tuple(urls[index] for index in visited), texts=tuple(texts), **page_fields, **fields
        )

    for case in document["cases"].values():
        case["steps"] = [
            (action, [(count, seconds, decode(**seen)) for count, seconds, seen in polls])
            for action, polls in case["steps"]
        ]
    return document["cases"]
