"""Browser steps that open pages, use their controls and read their text."""

import mimetypes
import time
import unicodedata
from http import HTTPStatus
from pathlib import Path

import pytest
lazy from playwright.sync_api import FilePayload

from clusterspec.core import suites
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps import data_checks
from clusterspec.journeys.steps.browser_access import ACTOR_OR_VISITOR, HOLD_SECONDS
from clusterspec.journeys.steps.browser_elements import ELEMENT, expand_input, reject_blank, use_match
from clusterspec.journeys.steps.browser_sessions import BrowserSessions
from clusterspec.journeys.steps.declaration import ACTOR, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.journey import Journey
from clusterspec.probes.browser import elements, fresh_loads, interactions, page_checks, refused_writes, rows
from clusterspec.probes.browser.data_record import Sighting, WritePattern
from clusterspec.probes.browser.page_text import has_words, may_have_words, read_page_texts, shows_result
from clusterspec.probes.browser.screens import Screen


@library_step(
    rf"{ACTOR_OR_VISITOR} opens? {capture_quoted('url')}",
    area="Browser",
    effect=Effect.READS,
    examples=['When she opens "/team/notes/issues/new"', 'When a visitor opens "https://wiki.example.org/"'],
)
def open_page(
    journey: Journey, browser_sessions: BrowserSessions, user: str | None, visitor: str | None, url: str
) -> None:
    """Open a URL or a path in the user's window. A network or server error fails, but a 4xx page does not.

    A visitor is not signed in. Later steps refer to the visitor as `she`, `he` or `they`.
    """
    browser_sessions.select_user("" if visitor else user)
    url = journey.expand_url(url)
    browser_sessions.open_url(browser_sessions.get_session(None, url), url)


@library_step(
    rf"{ACTOR} reloads? the page",
    area="Browser",
    effect=Effect.READS,
    examples=["When she reloads the page"],
)
def _reload_page(journey: Journey, browser_sessions: BrowserSessions, user: str | None) -> None:
    """Let the page finish saving, and open its URL again. A text that is still there was stored. No form is resent."""
    session = browser_sessions.get_session(user)
    if not journey.is_cleaning_up:
        browser_sessions.require_writes()
    browser_sessions.open_url(session, session.window.page.url, anew=True)


@library_step(
    rf"{ACTOR} clicks? {ELEMENT}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=[
        'When she clicks "Create Issue"',
        'When she clicks "Delete" next to "Test {unique}"',
        'When she clicks the element "#toolbar .trash"',
    ],
)
def click_element(
    browser_sessions: BrowserSessions,
    user: str | None,
    name: str,
    near: str | None,
    by_selector: str | None = None,
) -> None:
    """Click the button, link, text or icon with this whole name or title, and accept a JavaScript confirmation.

    An ambiguous name fails. In every step that names an element, `next to` selects the row or section with a text,
    and `the element "CSS"` can replace the name as a last resort.
    A click on plain text fails if the page does not react.
    """
    with use_match(browser_sessions, user, "button or link", name, near, by_selector) as (window, match):
        interactions.click(window, match)


@library_step(
    rf"{ACTOR} fills? in {ELEMENT} with {capture_quoted('value')}(?P<submit> and press(?:es)? Enter)?",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=[
        'When she fills in "Title" with "Test {unique}"',
        'When she fills in "Search" with "etcd" and presses Enter',
    ],
)
def fill_field(
    journey: Journey,
    browser_sessions: BrowserSessions,
    user: str | None,
    name: str,
    near: str | None,
    value: str,
    submit: str | None,
    by_selector: str | None = None,
) -> None:
    """Replace the text of the field with this label, placeholder or `name` attribute. The field must take the text."""
    with use_match(browser_sessions, user, "field", name, near, by_selector) as (window, match):
        # Unlike a locator, a handle cannot follow a navigation to another host.
        field = match.locator.element_handle()
        interactions.fill(window, field, expand_input(journey, window.page, field, value), match)
        if submit:
            interactions.press_keys(window.page, "Enter", field)


@library_step(
    rf"{ACTOR} selects? {capture_quoted('text')} (?:in|from) {ELEMENT}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=['When she selects "High" in "Priority"'],
)
def select_option(
    journey: Journey,
    browser_sessions: BrowserSessions,
    user: str | None,
    text: str,
    name: str,
    near: str | None,
    by_selector: str | None = None,
) -> None:
    """Choose an option of a `<select>` element or of a scripted drop-down list."""
    with browser_sessions.use_element(user, "list", name, near, is_selector=bool(by_selector)) as element:
        if element.evaluate("element => element.localName") == "select":
            element.select_option(journey.expand_text(text))
            return
        element.click()
    with browser_sessions.use_element(user, "option", text) as option:
        option.click()


@library_step(
    rf"{ACTOR} (?P<clear>un)?checks? {ELEMENT}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=['When she checks "Private"', 'When she unchecks "Notify me"'],
)
def set_checkbox(
    browser_sessions: BrowserSessions,
    user: str | None,
    clear: str | None,
    name: str,
    near: str | None,
    by_selector: str | None = None,
) -> None:
    """Set a checkbox, a radio button or a switch."""
    with browser_sessions.use_element(user, "checkbox", name, near, is_selector=bool(by_selector)) as element:
        # A styled label often covers the input. Playwright still verifies the resulting state.
        element.set_checked(not clear, force=True)


@library_step(
    rf"{ACTOR} uploads? {capture_quoted('file')}(?: containing {capture_quoted('content')})? to {ELEMENT}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=[
        'When she uploads "files/photo.jpg" to "Avatar"',
        'When she uploads "{unique}.txt" containing "Hello" to "Attachment"',
    ],
)
def upload_file(
    request: pytest.FixtureRequest,
    journey: Journey,
    browser_sessions: BrowserSessions,
    user: str | None,
    file: str,
    content: str | None,
    name: str,
    near: str | None,
    by_selector: str | None = None,
) -> None:
    """Give a file from the suite's folder, or a generated one, to a file field or to a button that asks for one."""
    path = Path(journey.expand_text(file))
    data = _read_suite_file(request, path) if content is None else journey.expand_text(content).encode()
    media_type = mimetypes.guess_type(path)[0] or "application/octet-stream"
    payload: FilePayload = {"name": path.name, "mimeType": media_type, "buffer": data}
    with browser_sessions.use_element(
        user, "file field", name, near, is_selector=bool(by_selector)
    ) as element:
        journey.record.add_text(path.name)
        interactions.upload(element, payload)


def _read_suite_file(request: pytest.FixtureRequest, path: Path) -> bytes:
    root = next(filter(suites.is_own, request.path.parents), request.config.rootpath).resolve()
    file = root
    # macOS and some archives decompose the accents in names, whereas editors write them composed.
    for part in path.parts:
        siblings = sorted(file.iterdir()) if file.is_dir() and not (file / part).exists() else ()
        name = unicodedata.normalize("NFC", part)
        file = next(
            (entry for entry in siblings if unicodedata.normalize("NFC", entry.name) == name), file / part
        )
    file = file.resolve()
    if not (file.is_relative_to(root) and file.is_file()):
        raise ValueError(f"{path} is not a file in the suite's folder, {root}")
    return file.read_bytes()


@library_step(
    rf"{ACTOR} sees? {capture_quoted('text')}{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.READS,
    validate=reject_blank,
    examples=['Then she sees "Test {unique}"', 'Then "bob" sees "Completed" within 2 minutes'],
)
def check_text_shown(
    journey: Journey, browser_sessions: BrowserSessions, user: str | None, text: str, within: str | None
) -> None:
    """Wait until the page shows a text as whole words, in any case. Text in input fields does not count.

    Neither does a transparent text, a text in a [failed write](browser.md#failed-writes), or a typed text that only
    a message such as "Saving …" or "Unable to …" repeats. When the scenario ends, a
    [fresh load](browser.md#stored-data) confirms that the server has a text that the scenario has typed.
    """
    session, text = browser_sessions.get_session(user), _expand_nonblank(journey, text)

    def find_failed_write() -> refused_writes.Refusal | None:
        # The clean-up must be able to find what the failed scenario has left on the page.
        refusals = () if journey.is_cleaning_up else refused_writes.list_refusals(journey.record)
        if not any(has_words(refusal.write.content, text) for refusal in refusals):
            return None
        return data_checks.find_refusal(session.window)

    def is_shown() -> bool:
        # The status is read last, because Playwright delivers the response event during its calls.
        return (
            shows_result(session.window.page, text, [typed.text for typed in journey.record.typed])
            and session.window.status < HTTPStatus.INTERNAL_SERVER_ERROR
            and not find_failed_write()
        )

    def explain_problem(screen: Screen) -> str:
        failed_write = find_failed_write()
        if failed_write and elements.shows_text(session.window.page, text):
            return f"the page shows that text, but saving it failed with {data_checks.describe_refusal(failed_write)}"
        if is_shown():
            return ""
        is_working = session.window.status < HTTPStatus.INTERNAL_SERVER_ERROR
        if is_working and elements.shows_text(session.window.page, text):
            return f"that text is only in a progress or error message; {page_checks.describe_text(screen)}"
        return page_checks.describe_text(screen)

    browser_sessions.wait_until(session, f"the page shows {text!r}", explain_problem, within, is_met=is_shown)
    if journey.is_cleaning_up:
        is_own = data_checks.names_own_data(journey.record, text, journey.list_saved_values())
        session.follows_own_step |= (
            is_own and fresh_loads.note_sighting(session.window, text).place == "content"
        )
    elif journey.record.typed or journey.record.writes:
        session.sightings.append(fresh_loads.note_sighting(session.window, text, is_expected=True))


@library_step(
    rf"{ACTOR} do(?:es)? not see {capture_quoted('text')}{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.READS,
    validate=reject_blank,
    examples=['Then she does not see "Site Administration"'],
)
def check_text_absent(
    journey: Journey, browser_sessions: BrowserSessions, user: str | None, text: str, within: str | None
) -> None:
    """Wait until a fully loaded page lacks a text as whole words, in any case and spelling.

    An error page, an empty page or a lost session fails.
    """
    session, text = browser_sessions.get_session(user), _expand_nonblank(journey, text)

    def explain_problem(screen: Screen) -> str:
        page_texts = read_page_texts(session.window.page, with_generated=True)
        is_shown = any(may_have_words(page_text, text) for page_text in page_texts)
        # After a deletion, a message often names the item.
        if is_shown and not (
            journey.is_cleaning_up and rows.locate_text(session.window.page, text)[0] == "message"
        ):
            return "the page shows that text"
        return page_checks.explain_no_content(
            session.window, screen, session.opened_url, signed_in=session.is_signed_in
        )

    browser_sessions.wait_until(
        session, f"the page does not show {text!r}", explain_problem, within, HOLD_SECONDS
    )
    journey.record.sightings.append(
        Sighting(text, "nowhere", time.time(), is_expected=not journey.is_cleaning_up)
    )


@library_step(
    rf"a write to {capture_quoted('text')} (?:(?P<is_optional>may fail)|fails)"
    rf"(?: with HTTP (?P<status>[45]\d\d))?{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.READS,
    validate=reject_blank,
    examples=[
        'Given a write to "/api/usage/*" may fail',
        'Then a write to "PUT /api/notes" fails with HTTP 403',
    ],
)
def _allow_failed_write(
    journey: Journey,
    browser_sessions: BrowserSessions,
    text: str,
    is_optional: str | None,
    status: str | None,
    within: str | None,
) -> None:
    """Let the scenario pass despite a [failed write](browser.md#failed-writes). With `fails`, wait for one.

    The argument is a path or a URL, optionally after a method. `*` stands for any text.
    """
    pattern = WritePattern(_expand_nonblank(journey, text), int(status or 0))
    journey.record.allowed.append(pattern)
    if is_optional:
        return
    session = browser_sessions.get_session(None)

    def explain_problem(_screen: Screen) -> str:
        writes = [write for write in journey.record.writes if write.action and write.failure]
        refusals = [
            *map(refused_writes.Refusal, writes),
            *refused_writes.list_refusals(journey.record, with_allowed=True),
        ]
        if any(pattern.matches(refusal.write) for refusal in refusals):
            return ""
        return f"the last failed write is {refusals[-1]}" if refusals else "no write failed after an action"

    expected = f"a write to {pattern.target} fails{f' with HTTP {status}' if status else ''}"
    browser_sessions.wait_until(session, expected, explain_problem, within)


def _expand_nonblank(journey: Journey, written: str) -> str:
    text = journey.expand_text(unicodedata.normalize("NFC", written)).strip()
    reject_blank({"text": text})
    return text
