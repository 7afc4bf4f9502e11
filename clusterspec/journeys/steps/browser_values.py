"""Browser steps that check an element by its CSS selector, or save a part of the page."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from http import HTTPStatus

lazy from playwright.sync_api import Page

from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.browser_access import HOLD_SECONDS
from clusterspec.journeys.steps.browser_elements import NEXT_TO, reject_blank
from clusterspec.journeys.steps.browser_sessions import BrowserSessions
from clusterspec.journeys.steps.declaration import ACTOR, Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.http_client import is_secret_name
from clusterspec.journeys.steps.journey import Journey
from clusterspec.probes.browser import elements, page_checks, page_secrets
from clusterspec.probes.browser.data_record import Sighting
from clusterspec.probes.browser.dom import build_script
from clusterspec.probes.browser.matches import has_row
from clusterspec.probes.browser.page_text import ELEMENT_EDGE, list_loaded_frames, read_page_texts
from clusterspec.probes.browser.screens import Screen
from clusterspec.target.inventory.users import get_origin

_SAVED_AS = (
    rf"is saved as (?P<secret>the secret )?{capture_quoted('save_as')}(?: for {capture_quoted('host')})?"
)
_IS_OPAQUE_SCRIPT = "elements => elements.some(each => each.checkVisibility({opacityProperty: true}))"
_READ_ELEMENT_SCRIPT = build_script("""element => [
    element.matches("input, textarea, select") ? element.value : tidy(readText(element)),
    takesText(element) ? describeField(element) : null,
    location.href,
]""")


@library_step(
    rf"{ACTOR} (?:sees?|(?P<absent>do(?:es)? not see)) the element {capture_quoted('name')}{NEXT_TO}{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.READS,
    validate=reject_blank,
    examples=['Then she sees the element "img.avatar"', 'Then she does not see the element ".spinner"'],
)
def check_element(
    journey: Journey,
    browser_sessions: BrowserSessions,
    user: str | None,
    absent: str | None,
    name: str,
    near: str | None,
    within: str | None,
) -> None:
    """Wait until a visible element matches a CSS selector, or until none does on a fully loaded page.

    The row that `next to` selects must exist in both cases.
    """
    session = browser_sessions.get_session(user)
    window, selector, row_text = session.window, journey.expand_text(name), journey.expand_text(near or "")

    def explain_problem(screen: Screen) -> str:
        matches = elements.find_elements(window.page, "element", selector, row_text, is_selector=True)
        if not absent:
            is_shown = any(match.evaluate_all(_IS_OPAQUE_SCRIPT) for match in matches)
            is_working = is_shown and window.status < HTTPStatus.INTERNAL_SERVER_ERROR
            return "" if is_working else page_checks.describe_text(screen)
        if matches:
            return "the page shows that element"
        if row_text and not has_row(window.page, row_text):
            return f"no row has the text {row_text!r}; to check that it is gone, use `does not see` with that text"
        return page_checks.explain_no_content(
            window, screen, session.opened_url, signed_in=session.is_signed_in
        )

    expected = f"the page {'does not show' if absent else 'shows'} the element {selector!r}"
    browser_sessions.wait_until(session, expected, explain_problem, within, HOLD_SECONDS if absent else 0.0)
    if (
        not (absent or journey.is_cleaning_up) and journey.record.alerts
    ):  # the element may be an expected error
        for match in elements.find_elements(window.page, "element", selector, row_text, is_selector=True)[:1]:
            for text in match.all_inner_texts():
                journey.record.sightings.append(Sighting(text, "message", time.time(), is_expected=True))


def _validate_pattern(arguments: Arguments) -> None:
    if arguments["page_part"] == "text" and not arguments["pattern"]:
        raise ValueError('`the page text` needs `matching "REGEX"`')
    try:
        re.compile(placeholders.expand_text(arguments["pattern"], lambda _name: "x"))
    except re.error as error:
        raise ValueError(f'"{arguments["pattern"]}" is not a regular expression: {error}') from None


@library_step(
    rf"the page (?P<page_part>URL|text)(?: matching {capture_quoted('pattern')})? {_SAVED_AS}",
    area="Browser",
    effect=Effect.READS,
    validate=_validate_pattern,
    examples=[
        'Then the page URL is saved as "address"',
        'Then the page URL matching "/issues/(\\d+)" is saved as "number"',
        'Then the page text matching "Your key: (\\S+)" is saved as the secret "key"',
    ],
)
def save_page_part(
    journey: Journey,
    browser_sessions: BrowserSessions,
    page_part: str,
    pattern: str | None,
    secret: str | None,
    save_as: str,
    host: str | None,
) -> None:
    """Save the current user's URL, or wait for a match in the URL or the text and save its first group, as `{NAME}`.

    Secrets are treated like those from a response.
    """
    session = browser_sessions.get_session(None)
    regex = re.compile(journey.expand_text(pattern or ".+", escape=re.escape))

    def explain_problem(screen: Screen) -> str:
        page = session.window.page
        for text, url in [(page.url, page.url)] if page_part == "URL" else _list_texts(page):
            if (match := regex.search(text)) and (value := match[1 if regex.groups else 0]):
                _save(journey, save_as, value, url, host, is_secret=bool(secret))
                return ""
        return "the URL does not match" if page_part == "URL" else page_checks.describe_text(screen)

    browser_sessions.wait_until(session, f'the page {page_part} matches "{regex.pattern}"', explain_problem)


def _list_texts(page: Page) -> Iterator[tuple[str, str]]:
    """Yield (text, URL) twice per frame: with line breaks, so that `.+` stops at a paragraph's end, and without."""
    for frame, text in zip(list_loaded_frames(page), read_page_texts(page), strict=False):
        lines = [" ".join(line.split()) for line in text.replace(ELEMENT_EDGE, "").splitlines()]
        yield from ((separator.join(filter(None, lines)), frame.url) for separator in "\n ")


@library_step(
    rf"the text of the (?P<source>field|element) {capture_quoted('name')}{NEXT_TO} {_SAVED_AS}",
    area="Browser",
    effect=Effect.READS,
    validate=reject_blank,
    examples=[
        'Then the text of the field "Share link" is saved as "link"',
        'Then the text of the element "code.token" is saved as the secret "token" for "api.example.org"',
    ],
)
def save_element_text(
    journey: Journey,
    browser_sessions: BrowserSessions,
    source: str,
    name: str,
    near: str | None,
    secret: str | None,
    save_as: str,
    host: str | None,
) -> None:
    """Wait until the field with this label, or the element with this CSS selector, has a text, and save it."""
    session = browser_sessions.get_session(None)
    name, row_text = journey.expand_text(name), journey.expand_text(near or "")

    def explain_problem(screen: Screen) -> str:
        matches = elements.find_elements(
            session.window.page, "field", name, row_text, is_selector=source == "element"
        )
        if len(matches) != 1:
            return f"{len(matches)} such elements were found; {page_checks.describe_text(screen)}"
        text, field, url = matches[0].evaluate(_READ_ELEMENT_SCRIPT)
        is_masked = field and page_secrets.Field(*field).is_secret
        if text:
            _save(
                journey, save_as, text, url, host, is_secret=bool(secret or is_masked or is_secret_name(name))
            )
        return "" if text else "it is empty"

    browser_sessions.wait_until(session, f"the {source} {name!r} has a text", explain_problem)


def _save(journey: Journey, name: str, value: str, url: str, host: str | None, *, is_secret: bool) -> None:
    hosts = [get_origin(url), *([journey.sentence.text(host)] if host else [])]
    journey.save(name, value, secret_for=hosts if is_secret or host or is_secret_name(name) else None)
