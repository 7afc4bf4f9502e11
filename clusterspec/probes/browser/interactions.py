"""Perform actions on a page, and detect when a dialog blocks an action or the action has no effect.

A working user journey must pass, so an action fails only on conclusive evidence. Only an action that already looks
ineffective, such as a click on plain text, waits for the page to react.
"""

import re
import time
from collections.abc import Callable, Generator
from contextlib import contextmanager, suppress
from typing import Literal, cast

lazy from playwright.sync_api import ElementHandle, FilePayload, Locator, Page

from clusterspec.core.redaction import excerpts
from clusterspec.probes import deadlines
from clusterspec.probes.browser import accessibility, elements, page_checks
from clusterspec.probes.browser.dom import build_script
from clusterspec.probes.browser.errors import BrowserError, BrowserTimedOut
from clusterspec.probes.browser.matches import Match, accept_dialogs, find_matches, hover_to_reveal
from clusterspec.probes.browser.page_checks import PageCheck
from clusterspec.probes.browser.page_secrets import Field
from clusterspec.probes.browser.page_text import has_words, list_loaded_frames
from clusterspec.probes.browser.urls import format_url
lazy from clusterspec.probes.browser.matches import Kind
lazy from clusterspec.probes.browser.screens import Screen, Window

QUIET_SECONDS = 2.0
"""How long to wait for a loaded page to show an optional element, or to react to an action."""
_MAX_LOADING_SECONDS = 15.0
_SILENT_SECONDS, _MAX_SENDING_SECONDS = 1.5, 5.0
_POLL_MILLISECONDS = 50
_TRIAL_MILLISECONDS = 2000
_SUGGESTION_SECONDS = 1.0
"""The delay before suggestions are first built, and between updates. Reading the accessibility tree is slow."""
_HOVER_DELAY_SECONDS = 0.3
"""A menu that is still opening would close if the pointer moved at once."""
_MAX_NAME_LENGTH, _MAX_LISTED = 80, 4
_SEARCH_FIELD = re.compile(r"search|filter|\bfind\b|^q$", re.IGNORECASE)
_IS_DENIED_FOCUS_SCRIPT = build_script("""(field, isInert) => {
    const dialogs = listDialogs().filter(dialog => !contains(dialog, field));
    field.focus();
    return !contains(field, getFocused()) && (isInert || dialogs.some(dialog => contains(dialog, getFocused())));
}""")
_HAS_ACCEPTED_TEXT_SCRIPT = build_script(r"""(field, [text, previous]) => {
    const simplify = value => value.toLowerCase().replace(/[^\p{L}\p{N}]/gu, "");
    const value = readValue(field), focused = getFocused();
    if (!field.isConnected || simplify(value) === simplify(text)) return true;
    // A mask may rewrite the text, and a search box may hand the focus to another field.
    return value.trim() !== "" && (value !== previous || contains(field, focused))
        || isEditable(focused) && simplify(readValue(focused)).includes(simplify(text));
}""")
_DESCRIBE_FIELD_SCRIPT = build_script("field => describeField(field)")
_HAS_ACCEPTED_KEYS_SCRIPT = build_script("""(field, [text, previous]) => !field.isConnected
    || !contains(field, getFocused())
    || (readValue(field) === previous ? previous === text : !field.validity?.badInput)""")
# True if nothing suggests that the element is clickable. A selected tab or item may rightly ignore another click.
_IS_PLAIN_TEXT_SCRIPT = build_script("""element => getComputedStyle(element).cursor !== "pointer"
    && !element.isContentEditable && !listAncestors(element).some((each, depth) => each.matches(
        "a, button, input, select, textarea, label, summary, canvas, video, audio, [onclick], [draggable=true],"
        + "[tabindex]:not([tabindex='-1']), [aria-selected], [aria-current], [role=button], [role=link], [role=tab],"
        + "[role^=menuitem], [role=option], [role=checkbox], [role=radio], [role=switch], [role=treeitem]"
    ) || depth < 4 && each.matches("[class*=selected i], [class*=active i], [class*=current i]"))""")
# Returns the element that receives a click at the centre of this one, after scrolling; null outside the window.
_GET_HIT = """element => {
    element.scrollIntoViewIfNeeded();
    const {x, y, width, height} = element.getBoundingClientRect();
    return element.getRootNode().elementFromPoint(x + width / 2, y + height / 2);
}"""
_EXPLAIN_MISS_SCRIPT = build_script(f"""element => {{
    const hit = ({_GET_HIT})(element);
    if (contains(element, hit)) return window === top ? "" : "a part of the page covers its frame";
    return !hit ? "it is outside the window, and scrolling does not reach it"
        : contains(hit, element) ? `it is clipped or ignores the pointer, so ${{describeTag(hit)}} would get the click`
        : `it is covered by ${{describeTag(hit)}}`;
}}""")
_IS_MISSED_SCRIPT = build_script(f"element => !contains(element, ({_GET_HIT})(element))")
# Returns the lines of the smallest ancestor that has other text than the element's.
_LIST_NEIGHBOURS_SCRIPT = build_script(r"""element => listAncestors(element).slice(1)
    .map(each => listDescendants(each).filter(part => !part.children.length && !contains(element, part)
        && isShown(part))
        .map(part => tidy(readText(part, "textarea, select, button"))).filter(Boolean))
    .find(texts => texts.length)?.slice(0, 20) ?? []""")
# A label that is not connected to its file field opens no chooser, so the only such field beside it counts too.
_GET_FILE_FIELD_SCRIPT = build_script(f"""element => {{
    const hit = element.type === "file" ? element : ({_GET_HIT})(element);
    if (hit?.type === "file") return hit;
    const groups = element.closest("a, button, [role=button]") ? [] : listAncestors(element).slice(1, 3);
    return groups.map(group => group.querySelectorAll("input[type=file]")).find(fields => fields.length === 1)?.[0];
}}""")
_NAME_DIALOGS_SCRIPT = build_script("() => listDialogs().map(nameDialog)")
_NAME_DIALOG_BUTTONS_SCRIPT = build_script("""() => listDialogs().slice(0, 1).flatMap(listDescendants)
    .filter(each => each.matches("button, [role=button]") && isShown(each))
    .map(each => tidy(readText(each))).filter(Boolean).slice(0, 6)""")
_NAME_EMPTY_FIELDS_SCRIPT = build_script("""button => {
    const form = button.form ?? listDialogs().find(dialog => contains(dialog, button));
    return (form ? listDescendants(form) : [])
        .filter(each => each.matches(":is(input, textarea, select):is(:required, [aria-required=true]):enabled"))
        .filter(each => !each.value && isShown(each))
        .map(each => tidy(each.labels[0]?.innerText || each.ariaLabel || each.placeholder || each.name))
        .filter(Boolean).slice(0, 6);
}""")
_READ_DIALOGS_SCRIPT = build_script(
    r"() => listDialogs().map(dialog => `${nameDialog(dialog)}\n${readText(dialog)}`)"
)
_GET_DIALOG_SCRIPT = build_script("index => listDialogs()[index]")
_IS_OPEN_SCRIPT = build_script("dialog => listDialogs().includes(dialog)")
_FIND_BUTTON_SCRIPT = build_script("""(dialog, pattern) => listDescendants(dialog).find(each =>
    each.matches("button, a, [role=button], input[type=button]") && isShown(each)
    && [each.ariaLabel, readText(each), each.title, each.value].some(name => RegExp(pattern, "i").test(tidy(name))))""")
_CLOSE_NAMES = r"^((close|dismiss)( (this )?(dialog|modal|window))?|[x\u00d7\u2715\u2716])$"
_DECLINE_NAMES = r"^(cancel|skip( tour)?|not now|(maybe |remind me )?later|no,? thanks|got it)[.!]?$"
_GET_FOCUSED_SCRIPT = build_script("() => getFocused()")
_IS_EDITABLE_SCRIPT = build_script("element => isEditable(element)")


class ActionFailed(Exception):
    """An action had no effect. The text says what was observed."""


class ElementSearch:
    """Looks for exactly one usable element. After `is_complete` has returned True, `match` is that element."""

    match: Match

    def __init__(
        self, window: Window, kind: Kind, name: str, near: str, *, is_selector: bool, may_be_covered: bool
    ) -> None:
        self._window, self._name, self._near = window, name, near
        self._kind: Kind = kind
        self._is_selector, self._may_be_covered = is_selector, may_be_covered
        self._problem = self._hints = ""
        self._hinted_at = time.monotonic()
        self._hover_at = time.monotonic() + _HOVER_DELAY_SECONDS

    def is_complete(self) -> bool:
        """Search the page once. Raises BrowserError during a navigation."""
        page, self._problem = self._window.page, page_checks.STILL_LOADING
        page.wait_for_load_state("domcontentloaded")
        matches = find_matches(page, self._kind, self._name, self._near, is_selector=self._is_selector)
        is_hidden = not matches or (
            len(matches) == 1
            and matches[0].may_be_out_of_reach
            and not (matches[0].dialog or self._may_be_covered)
            and matches[0].locator.evaluate(_IS_MISSED_SCRIPT)
        )
        if is_hidden and (matches or time.monotonic() >= self._hover_at):
            hover_to_reveal(page, self._kind, self._name, self._near, is_selector=self._is_selector)
            self._hover_at = time.monotonic() + _SUGGESTION_SECONDS
            matches = find_matches(page, self._kind, self._name, self._near, is_selector=self._is_selector)
        if len(matches) == 1:
            self.match = matches[0]
            self._problem = "" if self._may_be_covered else _explain_obstacle(self.match, self._kind)
            return not self._problem
        verb = "match" if self._is_selector else "have that name"
        self._problem = (
            f"{len(matches)} elements {verb}: {_tell_apart(matches, self._near)}" if matches else ""
        )
        return False

    def explain_problem(self, screen: Screen) -> str:
        """Explain why the last search failed."""
        if self._problem:
            return self._problem
        if time.monotonic() - self._hinted_at >= _SUGGESTION_SECONDS:
            self._hints, self._hinted_at = self._build_hints(), time.monotonic()
        details = self._hints or f"; {page_checks.describe_text(screen)}"
        return f"no such element was found{details}"

    def _build_hints(self) -> str:
        page = self._window.page
        if self._near and find_matches(page, self._kind, self._name, is_selector=self._is_selector):
            return f" in the row or section of {self._near!r}, only elsewhere"
        suggestions = (
            "" if self._is_selector else accessibility.suggest_controls(page, self._kind, self._name)
        )
        if not suggestions and self._kind == "button or link":
            # Some libraries hide an open dialog from the accessibility tree.
            buttons = ", ".join(map(_quote, page.evaluate(_NAME_DIALOG_BUTTONS_SCRIPT)))
            suggestions = buttons and f"its buttons are {buttons}"
        return describe_open_dialog(page) + (f"; {suggestions}" if suggestions else "")


def _tell_apart(matches: list[Match], near: str) -> str:
    """List the first matches, each with a text that only its own surroundings have."""
    texts: list[list[str]] = [
        match.locator.evaluate(_LIST_NEIGHBOURS_SCRIPT) for match in matches[:_MAX_LISTED]
    ]
    choices: list[str] = []
    for match, own in zip(matches, texts, strict=False):
        others = {text for other in texts if other is not own for text in other[: len(own)]}
        nearest = next((text for text in own if text != near and text not in others), "")
        choices.append(f"{match.tag} next to {_quote(nearest)}" if nearest else match.tag)
    return f'{", ".join(choices)}; choose one with `next to "TEXT"` or `the element "CSS"`'


def _explain_obstacle(match: Match, kind: Kind) -> str:
    """Return why a user cannot use an element, or "".

    `match` only shows that the element looks blocked, for example by an open dialog. The browser must confirm this: a
    field is blocked if it cannot get the focus, and a button or link if a trial click or hover times out.
    """
    if kind == "field":
        if match.is_disabled:
            return "the field is disabled or read-only"
        looks_blocked = match.dialog or match.is_inert
        is_blocked = looks_blocked and match.locator.evaluate(_IS_DENIED_FOCUS_SCRIPT, match.is_inert)
    elif kind == "checkbox":
        is_blocked = match.is_inert and not match.locator.is_checked()
    elif match.tag.startswith("select") or (kind == "file field" and _find_file_field(match.locator)):
        is_blocked = False
    else:
        is_disabled = match.is_disabled and kind != "element"
        miss = match.locator.evaluate(_EXPLAIN_MISS_SCRIPT) if match.may_be_out_of_reach else ""
        looks_blocked = miss or match.cover or match.is_inert or is_disabled
        is_blocked = looks_blocked and not _accepts_pointer(match.locator, kind)
        if is_blocked and is_disabled and not match.is_inert:
            empty_fields = ", ".join(map(_quote, match.locator.evaluate(_NAME_EMPTY_FIELDS_SCRIPT)))
            hint = f"; these required fields are empty: {empty_fields}" if empty_fields else ""
            return f"the element is disabled{hint}"
        if is_blocked and miss and not (match.dialog or match.is_inert):
            return miss
    return _describe_blocker(match, kind) if is_blocked else ""


def _find_file_field(element: Locator) -> ElementHandle | None:
    """Return the element if it is a file field, or else the file field that covers it or that it labels."""
    return element.evaluate_handle(_GET_FILE_FIELD_SCRIPT).as_element()


def upload(element: Locator, file: FilePayload) -> None:
    """Give a file to a file field, to the one that covers an element, or to the chooser that a click opens."""
    if field := _find_file_field(element):
        field.set_input_files(file)
    else:
        elements.choose_file(element, file)


def _describe_blocker(match: Match, kind: Kind) -> str:
    if match.dialog and (match.is_dialog_blocking or kind == "field"):
        return f"the dialog {_quote(match.dialog)} blocks it; add a step that closes the dialog"
    obstacle = f"it is covered by {match.cover}" if match.cover else "that part of the page is inert"
    return f"{obstacle}; the dialog {_quote(match.dialog)} is open" if match.dialog else obstacle


def _accepts_pointer(element: Locator, kind: Kind) -> bool:
    try:
        attempt = element.hover if kind == "element" else element.click
        attempt(trial=True, timeout=deadlines.scale_timeout(_TRIAL_MILLISECONDS))
    except BrowserTimedOut:
        return False
    return True


def _quote(name: str) -> str:
    return repr(excerpts.make_page_excerpt(name, _MAX_NAME_LENGTH))


def describe_open_dialog(page: Page) -> str:
    """Return a clause that names the topmost dialog, or ""."""
    for frame in list_loaded_frames(page):
        with suppress(BrowserError):
            if names := frame.evaluate(_NAME_DIALOGS_SCRIPT):
                return f"; the dialog {_quote(names[0])} is open"
    return ""


@contextmanager
def perform(window: Window, description: str, fail: Callable[[PageCheck], None]) -> Generator[None]:
    """Record the action in the block and wait for its writes. Call `fail` if it fails or has no effect."""
    window.activity.begin_action()
    try:
        yield
        window.wait_for_writes()
    except (BrowserError, ActionFailed) as error:
        problem = str(error).partition("\n")[0]  # later lines quote the typed text
    else:
        window.activity.end_action(window.page, description)
        return
    fail(PageCheck(format_url(window.page.url), window.status, problem + describe_open_dialog(window.page)))


def wait_briefly(window: Window, is_met: Callable[[], object], seconds: float = QUIET_SECONDS) -> bool:
    """Wait for a condition, and return whether it was met. `seconds` count from when the page has loaded."""
    started_at = loading_at = time.monotonic()
    while True:
        is_last_poll = time.monotonic() - loading_at >= deadlines.scale_timeout(seconds)
        with suppress(BrowserError):  # the page is navigating
            if is_met():
                return True
        if is_last_poll:
            return False
        window.page.wait_for_timeout(_POLL_MILLISECONDS)
        if window.is_awaiting_content and time.monotonic() - started_at < _MAX_LOADING_SECONDS:
            loading_at = time.monotonic()


def wait_for_websockets(window: Window) -> None:
    """Wait until the page has stopped sending over WebSockets. Unlike a request, such a write has no visible end."""
    activity = window.activity
    if activity.sent_at:
        ended_at = time.time()
        wait_briefly(
            window,
            lambda: time.time() - max(ended_at, activity.sent_at) >= _SILENT_SECONDS,
            _MAX_SENDING_SECONDS,
        )


def click(window: Window, match: Match, button: Literal["left", "right"] = "left", count: int = 1) -> None:
    """Click an element. Raises ActionFailed if it is plain text and the page does not react."""
    page = window.page
    is_plain_text = match.is_text and match.locator.evaluate(_IS_PLAIN_TEXT_SCRIPT)
    with accept_dialogs(page):
        match.locator.click(button=button, click_count=count)
    if is_plain_text and not wait_briefly(window, lambda: window.activity.has_reacted(page)):
        suggestions = accessibility.suggest_controls(page, "button or link", match.name)
        problem = f"that is plain text ({match.tag}), and the click caused no request, navigation or change"
        raise ActionFailed(f"{problem}; {suggestions}" if suggestions else problem)


def fill(window: Window, field: ElementHandle, text: str, match: Match) -> None:
    """Replace a field's text. Raises ActionFailed if the field does not take it and the page does not react."""
    _note_text(window, text, Field(match.value, match.names, match.is_marked_secret))
    field.fill(text)
    _require_text_taken(window, field, _HAS_ACCEPTED_TEXT_SCRIPT, text, match.value)


def _note_text(window: Window, text: str, field: Field) -> None:
    is_search = any(map(_SEARCH_FIELD.search, field.names))
    window.activity.record.add_text(text, "secret" if field.is_secret else "search" if is_search else "text")


def type_in_field(window: Window, text: str) -> None:
    """Type into the focused field. Raises ActionFailed if it takes none of the text and the page does not react."""
    field = get_focused_element(window.page)
    facts = Field(*field.evaluate(_DESCRIBE_FIELD_SCRIPT))
    _note_text(window, text, facts)
    window.page.keyboard.type(text)
    if text.strip():
        _require_text_taken(window, field, _HAS_ACCEPTED_KEYS_SCRIPT, text, facts.value)


def _require_text_taken(window: Window, field: ElementHandle, script: str, text: str, previous: str) -> None:
    def has_taken_text() -> bool:
        with suppress(BrowserError):  # the field has submitted its form
            # A field for tags or recipients moves the text into new elements.
            return field.evaluate(script, [text, previous]) or window.activity.has_reacted(
                window.page, ignore_attributes=True
            )
        return True

    if not wait_briefly(window, has_taken_text):
        raise ActionFailed("the field did not take the text")


def get_focused_element(page: Page) -> ElementHandle:
    """Return the element that receives the keys, in any frame or shadow root."""
    frame = page.main_frame
    while True:
        element = cast("ElementHandle", frame.evaluate_handle(_GET_FOCUSED_SCRIPT))
        if (inner := element.content_frame()) is None or not inner.url:
            return element
        frame = inner


def is_editable(element: ElementHandle) -> bool:
    """Return whether an element accepts text."""
    return element.evaluate(_IS_EDITABLE_SCRIPT)


def press_keys(page: Page, keys: str, element: ElementHandle | None = None) -> None:
    """Press a key combination. Unlike `page.keyboard`, an element waits for the navigation that this starts."""
    try:
        with accept_dialogs(page):
            (element or get_focused_element(page)).press(keys)
    except BrowserError as error:
        if "Unknown key" in str(error):
            raise ValueError(
                f"{keys!r} is not a key; write a name such as Enter, Escape, ArrowDown or Control+a, or use `clicks`"
            ) from None
        raise


def type_outside_field(window: Window, text: str) -> None:
    """Type shortcuts. Raises ActionFailed if the page does not react, unless it may have drawn on a canvas."""
    page = window.page
    page.keyboard.type(text)
    if not wait_briefly(window, lambda: window.activity.has_reacted(page) or page.locator("canvas").count()):
        raise ActionFailed("no field has the focus, and the keys caused no request, navigation or change")


def drag(source: Locator, target: Locator) -> None:
    """Drag in several moves. Drag-and-drop libraries ignore a single jump, and put a preview under the pointer."""
    mouse = source.page.mouse
    source.hover()
    start = _get_centre(source)
    with accept_dialogs(source.page):
        mouse.down()
        try:
            # The preview can repeat the target's name, so the target is resolved before the drag begins.
            handle = target.element_handle()
            mouse.move(start[0] + 10, start[1] + 10, steps=3)
            handle.scroll_into_view_if_needed()
            x, y = _get_centre(handle)
            mouse.move(x, y + 1, steps=8)
            # Libraries look for the drop zone on a timer.
            source.page.wait_for_timeout(2 * _POLL_MILLISECONDS)
            mouse.move(x, y)
        finally:
            mouse.up()


def _get_centre(element: Locator | ElementHandle) -> tuple[float, float]:
    if (box := element.bounding_box()) is None:
        raise ActionFailed("the element has disappeared")
    return box["x"] + box["width"] / 2, box["y"] + box["height"] / 2


def find_dialog(page: Page, name: str) -> ElementHandle | None:
    """Return the topmost open dialog whose name or text has these words."""
    for frame in list_loaded_frames(page):
        for index, text in enumerate(frame.evaluate(_READ_DIALOGS_SCRIPT)):
            if has_words(text, name):
                return frame.evaluate_handle(_GET_DIALOG_SCRIPT, index).as_element()
    return None


def dismiss_dialog(window: Window, dialog: ElementHandle) -> None:
    """Close a dialog without agreeing to anything. Raises ActionFailed if it stays open."""

    def is_closed() -> bool:
        with suppress(BrowserError):  # the page has navigated
            return not dialog.evaluate(_IS_OPEN_SCRIPT)
        return True

    for names in (_CLOSE_NAMES, _DECLINE_NAMES):
        if button := dialog.evaluate_handle(_FIND_BUTTON_SCRIPT, names).as_element():
            button.click()
            if wait_briefly(window, is_closed):
                return
    window.page.keyboard.press("Escape")
    if not wait_briefly(window, is_closed):
        raise ActionFailed('neither a close button nor Escape closes it; use `clicks "NAME" if it appears`')
