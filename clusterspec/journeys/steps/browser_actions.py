"""Browser steps for the keyboard, the mouse and optional dialogs."""

import unicodedata
from contextlib import AbstractContextManager
from functools import partial

from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps.browser_elements import (
    ELEMENT,
    expand_input,
    has_secret,
    reject_blank,
    use_match,
)
from clusterspec.journeys.steps.browser_sessions import UNEXPECTED_PAGE, BrowserSession, BrowserSessions
from clusterspec.journeys.steps.declaration import ACTOR, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.journey import Journey
from clusterspec.probes.browser import elements, interactions
from clusterspec.probes.browser.matches import hover_to_reveal
from clusterspec.probes.waiting import Timeouts

_GOAL = (
    rf"(?P<goal_by_selector>the element )?{capture_quoted('goal')}"
    rf"(?: next to {capture_quoted('goal_near')})?"
)


def _as_action(
    sessions: BrowserSessions, session: BrowserSession, expected: str
) -> AbstractContextManager[None]:
    """Return a context manager that fails the step with the text `expected` if the action in its block fails."""
    fail = partial(
        sessions.require, session.window, UNEXPECTED_PAGE, session.opened_url, expected, holds=False
    )
    return interactions.perform(session.window, "", fail)


@library_step(
    rf"{ACTOR} press(?:es)? {capture_quoted('keys')}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    literal=["keys"],
    examples=['When she presses "Control+Enter"', 'When she presses "Escape"'],
)
def press_keys(browser_sessions: BrowserSessions, user: str | None, keys: str) -> None:
    """Press a [key](https://playwright.dev/python/docs/api/class-keyboard#keyboard-press) in the focused element."""
    session = browser_sessions.get_session(user)
    browser_sessions.check_keys(session, keys)
    with _as_action(browser_sessions, session, f"{keys} can be pressed"):
        interactions.press_keys(session.window.page, keys)


@library_step(
    rf"{ACTOR} types? {capture_quoted('value')}",
    area="Browser",
    effect=Effect.WRITES,
    examples=['When she types "Test {unique}"'],
)
def type_text(journey: Journey, browser_sessions: BrowserSessions, user: str | None, value: str) -> None:
    """Type into the focused element, key by key. A field must take the text, or the page must react to the keys."""
    session = browser_sessions.get_session(user)
    window = session.window
    # A click often moves the focus only after an animation.
    has_field = interactions.wait_briefly(
        window, lambda: interactions.is_editable(interactions.get_focused_element(window.page))
    )
    with _as_action(browser_sessions, session, "the focused element takes the text"):
        if has_secret(journey, value):
            if not has_field:
                raise interactions.ActionFailed("no field has the focus, so the secret was not typed")
            # Single keys could reach the next page, or another host.
            field = interactions.get_focused_element(window.page)
            text = expand_input(journey, window.page, field, value)
            journey.record.add_text(text, "secret")
            field.evaluate(
                "(field, text) => field.ownerDocument.execCommand('insertText', false, text)", text
            )
        elif has_field:
            interactions.type_in_field(window, journey.expand_text(value))
        else:
            interactions.type_outside_field(window, journey.expand_text(value))


@library_step(
    rf"{ACTOR} (?P<gesture>double|right)-clicks? {ELEMENT}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=['When she double-clicks "notes.txt"', 'When she right-clicks "notes.txt"'],
)
def click_with_gesture(
    browser_sessions: BrowserSessions,
    user: str | None,
    gesture: str,
    name: str,
    near: str | None,
    by_selector: str | None,
) -> None:
    """Double-click or right-click what `clicks` would find, or else the element with this label, title or `alt`."""
    with use_match(browser_sessions, user, "element", name, near, by_selector) as (window, match):
        interactions.click(window, match, *(("left", 2) if gesture == "double" else ("right", 1)))


@library_step(
    rf"{ACTOR} hovers? over {ELEMENT}",
    area="Browser",
    effect=Effect.READS,
    validate=reject_blank,
    examples=['When she hovers over "Test {unique}"'],
)
def hover_over_element(
    browser_sessions: BrowserSessions, user: str | None, name: str, near: str | None, by_selector: str | None
) -> None:
    """Move the pointer to an element, for example to show its menu."""
    with browser_sessions.use_element(user, "element", name, near, is_selector=bool(by_selector)) as element:
        element.hover()


@library_step(
    rf"{ACTOR} drags? {ELEMENT} to {_GOAL}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=[
        'When she drags "Test {unique}" to "Done"',
        'When she drags "Test {unique}" to the element "#done"',
    ],
)
def drag_element(
    browser_sessions: BrowserSessions,
    user: str | None,
    name: str,
    near: str | None,
    by_selector: str | None,
    goal: str,
    goal_near: str | None,
    goal_by_selector: str | None,
) -> None:
    """Drag an element to the centre of another with the mouse."""
    with (
        browser_sessions.use_element(user, "element", name, near, is_selector=bool(by_selector)) as source,
        browser_sessions.use_element(
            user, "element", goal, goal_near, is_selector=bool(goal_by_selector), may_be_covered=True
        ) as destination,
    ):
        interactions.drag(source, destination)


@library_step(
    rf"{ACTOR} dismiss(?:es)? the dialog {capture_quoted('name')} if it appears{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=['When she dismisses the dialog "What\'s new" if it appears'],
)
def dismiss_optional_dialog(
    journey: Journey, browser_sessions: BrowserSessions, user: str | None, name: str, within: str | None
) -> None:
    """Close the dialog that has this name or text, with a button such as Close or Cancel, or else with Escape.

    The step passes if no such dialog appears within 2 seconds after the page has loaded, or the time after `within`.
    """
    session, name = browser_sessions.get_session(user), _expand_name(journey, name)
    window = session.window
    if interactions.wait_briefly(
        window, lambda: interactions.find_dialog(window.page, name), _get_seconds(journey, within)
    ):
        with _as_action(browser_sessions, session, f"the dialog {name!r} can be dismissed"):
            if dialog := interactions.find_dialog(window.page, name):
                interactions.dismiss_dialog(window, dialog)


@library_step(
    rf"{ACTOR} clicks? {ELEMENT} if it appears{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.WRITES,
    validate=reject_blank,
    examples=[
        'When she clicks "Accept cookies" if it appears',
        'When she clicks "Skip" if it appears within 10 seconds',
    ],
)
def click_optional_element(
    journey: Journey,
    browser_sessions: BrowserSessions,
    user: str | None,
    name: str,
    near: str | None,
    by_selector: str | None,
    within: str | None,
) -> None:
    """Click an element if it appears within 2 seconds after the page has loaded, or the time after `within`."""
    window = browser_sessions.get_session(user).window
    texts = _expand_name(journey, name), _expand_name(journey, near)

    def is_present() -> bool:
        if near:
            hover_to_reveal(window.page, "button or link", *texts, is_selector=bool(by_selector))
        return bool(
            elements.find_elements(window.page, "button or link", *texts, is_selector=bool(by_selector))
        )

    if interactions.wait_briefly(window, is_present, _get_seconds(journey, within)):
        with use_match(browser_sessions, user, "button or link", name, near, by_selector) as (_, match):
            interactions.click(window, match)


def _expand_name(journey: Journey, template: str | None) -> str:
    return journey.expand_text(unicodedata.normalize("NFC", template or ""))


def _get_seconds(journey: Journey, within: str | None) -> float:
    limit = journey.sentence.timeouts(within, "")
    return limit.within if isinstance(limit, Timeouts) else interactions.QUIET_SECONDS
