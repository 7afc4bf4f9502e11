"""Builds pages, observations and the state of a login for the tests that need no browser."""

from dataclasses import replace

from clusterspec.probes.browser.content import Content
from clusterspec.probes.browser.login_engine.observation import Observation
from clusterspec.probes.browser.login_engine.progress import Progress
from clusterspec.probes.browser.screens import Control, Screen
from tests.unit.probes.browser.replay import ReplayedDriver, build_request

APP, PROVIDER = "app.example.org", "id.example.org"
FRONT, AT = f"https://{APP}/", f"https://{PROVIDER}/"
CALLBACK = f"{FRONT}callback"
RETURN = f"{CALLBACK}?code=c&state=s"
NAME = Control(0, "text", "Username", "user", submits=True)
SECRET = Control(0, "password", "Password", "pw", submits=True)
CODE = Control(0, "text", "One-time code", "otp", submits=True)
GO = Control(0, "button", "Go", submits=True)
FORM = (NAME, SECRET, GO)
SIGN_OUT, SIGN_IN = Control(0, "button", "Sign out"), Control(0, "button", "Sign in", url=f"{FRONT}login")
FOOTER = tuple(Control(0, "button", f"Link {number}", url=f"{FRONT}about") for number in range(5))


def authorize(endpoint=f"{AT}auth", redirect_uri=CALLBACK):
    return f"{endpoint}?client_id=app&response_type=code&state=s&redirect_uri={redirect_uri}"


def see(
    url=FRONT, text="Notes", controls=(), *, via=(), status=200, hidden_sign_out=False, content=None, **fields
):
    """Return an observation. `via` are the URLs before the page's own, and "|" separates the lines of `text`."""
    controls = tuple(
        replace(Control(0, "button", each) if isinstance(each, str) else each, index=index)
        for index, each in enumerate(controls)
    )
    screen = Screen(
        url, "Title", tuple(filter(None, text.split("|"))), controls, has_sign_out=hidden_sign_out
    )
    fields.setdefault("visited", (*via, url))
    return Observation(screen, Content(**content or {}), status=status, **fields)


def make_request(url=FRONT, hosts=(APP, PROVIDER), **fields):
    return build_request(url, "anna", hosts, **fields)


def begin(seen, *, has_session=False, **request):
    progress = Progress(make_request(**request), has_session=has_session)
    progress.seen = seen
    return progress


def submit(form, seen, *, navigates=True, **request):
    """Return the state after the password was submitted on `form`. `seen` has only the URLs that followed."""
    progress = begin(form, **request)
    progress.uses_form = not progress.is_at_provider(form.screen)
    progress.note_action(form.screen, len(form.visited))
    progress.last_form, progress.username_host = form.screen, form.screen.host
    progress.note_password(form.screen.url)
    progress.seen = replace(seen, visited=form.visited + seen.visited * navigates)
    return progress


OWN_FORM = see(FRONT, "Welcome", FORM)
PROVIDER_FORM = see(authorize(), "Welcome", FORM, via=[FRONT])


class Script(ReplayedDriver):
    """Shows the next page after each submission, click or `open`. The two sides of a comparison have their own pages.

    A page is an observation with only its own URLs, or a list of them that are shown for 0.3 s each.
    """

    def __init__(self, *pages, anonymous=OWN_FORM, with_session=OWN_FORM, **request):
        super().__init__(make_request(**request), ())
        self.actions, self._pages = [], list(pages)
        self._tabs = {"add a tab without the session": anonymous, "add a tab with the session": with_session}

    def _act(self, action):
        last_action = self.actions[-1] if self.actions else ""
        self.actions.append(action)
        if action in self._tabs:  # the first tab goes on loading meanwhile
            self._first_tab_polls = self._polls[-1:]
        if last_action in self._tabs:
            page, earlier_urls = self._tabs[last_action], ()
            page = page[action.removeprefix("open ")] if isinstance(page, dict) else page
        elif action.startswith(("open", "press", "click", "answer")) and self._pages:
            page, earlier_urls = self._pages.pop(0), self._seen.visited
        else:
            self._polls = self._first_tab_polls if action == "close the tab" else []
            return
        polls = page if isinstance(page, list) else [page]
        self._polls = [(0.3, replace(seen, visited=earlier_urls + seen.visited)) for seen in polls]

    @property
    def clicks(self):
        return [
            action.removeprefix("click ").strip("'") for action in self.actions if action.startswith("click")
        ]
