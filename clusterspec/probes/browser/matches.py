"""Resolve a name or a CSS selector to elements, and inspect them in the same round trip."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from functools import reduce
from typing import TYPE_CHECKING, Literal

lazy from playwright.sync_api import Dialog, Frame, Page

from clusterspec.probes.browser import rows
from clusterspec.probes.browser.dom import build_script
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_text import list_loaded_frames
from clusterspec.probes.web.readings import INVISIBLE, LOOKALIKES, simplify_typography

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from playwright.sync_api import Locator

Kind = Literal["button or link", "field", "list", "checkbox", "file field", "option", "element"]
"""An "element" is a button or link, or else anything with that label, title, alternative text or placeholder."""
_DECORATION = rf"[\s*:+.\u2026\ue000-\uf8ff{INVISIBLE}]*"
"""Includes the private use area, in which icon fonts have their glyphs."""
_SHORTCUT = r"\s*[(\[]?(?:(?:Ctrl|Control|Alt|Shift|Cmd|Meta)\s*[+-]\s*)+\S{1,9}\s*"
_ACCESS_KEY = r"\s*\[\w\]\s*"
_MENU_KEY = r"\s+(?:F\d\d?|Del|Esc)\s*"
"""Without a modifier, a key could also be the last word of a name. It therefore counts only in a menu."""
_OTHER_CLICKABLE_ROLES = ("tab", "menuitem", "option", "checkbox", "radio", "switch")
_EDITABLE = "input, textarea, [contenteditable]"
_ROWS = "tr, li, article, section, form, fieldset, dialog, div"
_INVALID_SELECTOR = re.compile(r"while parsing (?:css )?selector|not a valid selector|Unknown engine")
_ROW_CONTROLS = frozenset({"button or link", "element", "checkbox"})
_MAX_HOVERS, _HOVER_MS = 3, 1000
_FIND_HOVERABLE_SCRIPT = build_script("""element => listAncestors(element).slice(0, -2).find(each => {
    if (!isShown(each)) return false;
    each.scrollIntoViewIfNeeded();
    const {x, y, width, height} = each.getBoundingClientRect();
    return contains(each, each.getRootNode().elementFromPoint(x + width / 2, y + height / 2));
})""")
_INSPECT_SCRIPT = build_script("""elements => elements.map((element, index) => {
    const facts = {href: element.getAttribute("href"), tag: describeTag(element)};
    if (index > 0) return facts;
    const {x, y, width, height} = element.getBoundingClientRect(), ancestors = listAncestors(element);
    const hit = element.getRootNode().elementFromPoint(x + width / 2, y + height / 2);
    const dialogs = listDialogs(), others = dialogs.filter(each => !ancestors.includes(each));
    const blocking = others.find(each => hit && contains(each, hit))
        ?? others.find(each => each.matches(":modal, [aria-modal=true], .modal"));
    const dialog = blocking ?? others[0], modals = dialogs.filter(each => each.matches(":modal"));
    const cover = hit ? !contains(element, hit) && !contains(hit, element) && hit : dialog;
    return {
        ...facts,
        is_text: !element.matches("a, button, input, select, textarea, [role=button], [role=link]"),
        is_disabled: element.matches(":disabled, :is(input, textarea)[readonly]"),
        is_inert: modals.length ? modals.every(each => others.includes(each)) : ancestors.some(each => each.inert),
        dialog: dialog ? nameDialog(dialog) : "",
        is_dialog_blocking: !!blocking,
        cover: cover ? describeTag(cover) : hit && dialog && !contains(element, hit) ? describeTag(dialog) : "",
        may_be_out_of_reach: !contains(element, hit) || window !== top,
        value: readValue(element),
        names: takesText(element) ? [...listFieldNames(element), element.type ?? "", element.role ?? ""] : [],
        is_marked_secret: isMarkedSecret(element),
    };
})""")


@dataclass(frozen=True, slots=True)
class Match:
    """An element that a search found. The fields after `href` are set only for the first match.

    Attributes:
        tag: The element as a selector, such as `button#save.primary`.
        is_text: Whether the element is plain text rather than a link, button or field.
        dialog: The name of an open dialog that does not contain the element, or "".
        is_dialog_blocking: Whether that dialog is modal, or lies over the element.
        cover: The element that may receive a click instead, or "".
        may_be_out_of_reach: Whether a click at the element's centre is not known to reach it without scrolling.
        names: For a field, its labels, its name, its type and its role.

    """

    locator: Locator
    name: str
    tag: str
    href: str | None = field(repr=False)
    is_text: bool = False
    is_disabled: bool = False
    is_inert: bool = False
    dialog: str = ""
    is_dialog_blocking: bool = False
    cover: str = ""
    value: str = field(default="", repr=False)
    may_be_out_of_reach: bool = False
    names: Sequence[str] = ()
    is_marked_secret: bool = False


def find_matches(
    page: Page, kind: Kind, name: str, near: str = "", *, is_selector: bool = False
) -> list[Match]:
    """Implement `elements.find_elements`. Raises ValueError for an invalid selector."""
    try:
        for frame in list_loaded_frames(page):
            for locator in [_select(frame, kind, name)] if is_selector else _list_locators(frame, kind, name):
                matches = _inspect(
                    _restrict_to_row(frame, locator, kind, name, near) if near else locator, name
                )
                if matches:
                    return matches
    except BrowserError as error:  # usually, the page is navigating
        if is_selector and _INVALID_SELECTOR.search(str(error)):
            raise ValueError(f"{name!r} is not a valid CSS selector") from None
    return []


def has_row(page: Page, text: str) -> bool:
    """Return whether a page shows the text with which `next to` selects a row."""
    frames = list_loaded_frames(page)
    return any(frame.get_by_text(text, exact=True).filter(visible=True).count() for frame in frames)


def _select(frame: Frame, kind: Kind, selector: str) -> Locator:
    locator = frame.locator(f"css={selector}")
    return locator if kind == "file field" else locator.filter(visible=True)


def _restrict_to_row(frame: Frame, locator: Locator, kind: Kind, name: str, text: str) -> Locator:
    sections = frame.locator(_ROWS).filter(has=frame.get_by_text(text, exact=True)).filter(has=locator)
    candidates = sections.filter(has_not=sections).locator(locator)
    if kind not in _ROW_CONTROLS or all(belongs := rows.check_membership(candidates, name, text)):
        return candidates
    kept = (candidates.nth(index) for index, is_member in enumerate(belongs) if is_member)
    return reduce(lambda left, right: left.or_(right), kept, frame.locator(":not(*)"))


def hover_to_reveal(page: Page, kind: Kind, name: str, near: str, *, is_selector: bool) -> None:
    """Move the pointer to the row of a control that may only appear under it, however the page hides it."""
    for frame in list_loaded_frames(page) if kind in _ROW_CONTROLS else ():
        if near:
            anchors = frame.get_by_text(near, exact=True).filter(visible=True)
        elif is_selector:
            anchors = frame.locator(f"css={name}")
        else:
            pattern = _compile_name(name)
            anchors = (
                frame.get_by_label(pattern).or_(frame.get_by_title(pattern)).or_(frame.get_by_text(pattern))
            )
        count = anchors.count()
        if not (count or near) and (word := rows.OWN_WORD.search(name)):  # a script may add the control
            anchors = frame.get_by_text(word[0]).filter(visible=True)
            count = anchors.count()
        elif count > 1 and not near:
            continue  # the step does not say which row it means
        for index in range(min(count, _MAX_HOVERS)):
            with suppress(BrowserError):  # it is covered, or has gone
                if (
                    row := anchors.nth(index)
                    .evaluate_handle(_FIND_HOVERABLE_SCRIPT, timeout=_HOVER_MS)
                    .as_element()
                ):
                    row.hover(timeout=_HOVER_MS)
                    if find_matches(page, kind, name, near, is_selector=is_selector):
                        return


def _inspect(locator: Locator, name: str) -> list[Match]:
    matches = [
        Match(locator.nth(index), name, **facts)
        for index, facts in enumerate(locator.evaluate_all(_INSPECT_SCRIPT))
    ]
    is_one_link = len({match.href for match in matches}) == 1 and str(matches[0].href).startswith(
        ("/", "http")
    )
    return matches[:1] if is_one_link else matches


def _list_locators(frame: Frame, kind: Kind, name: str) -> Iterator[Locator]:
    """Yield the ways to find an element, the most specific first."""
    pattern = _compile_name(name)
    labelled, by_text = frame.get_by_label(pattern), frame.get_by_text(pattern).filter(visible=True)
    titled = frame.get_by_title(pattern).filter(visible=True)  # an icon's glyph hides the title from its role
    match kind:
        case "button or link":
            yield frame.get_by_role("dialog").get_by_role("button", name=pattern)
            yield frame.get_by_role("button", name=pattern)
            yield frame.get_by_role("link", name=pattern)
            others = (frame.get_by_role(role, name=pattern) for role in _OTHER_CLICKABLE_ROLES)
            yield reduce(lambda left, right: left.or_(right), others)
            yield titled.and_(frame.locator("a[href], button, [role=button]"))
            yield _get_by_name_with_shortcut(frame, name)
            yield _get_by_repeated_name(frame, name)
            yield by_text
            yield titled
        case "element":
            yield from _list_locators(frame, "button or link", name)
            described = labelled.or_(titled).or_(frame.get_by_alt_text(pattern))
            yield described.or_(frame.get_by_placeholder(pattern)).filter(visible=True)
        case "field":
            named = labelled.or_(frame.get_by_role("textbox", name=pattern))
            for locator in (named, frame.get_by_placeholder(pattern), _get_by_name_attribute(frame, name)):
                yield locator.and_(frame.locator(_EDITABLE)).filter(visible=True)
        case "list":
            yield frame.get_by_role("combobox", name=pattern)
            yield labelled.or_(_get_by_name_attribute(frame, name)).filter(visible=True)
        case "option":
            yield frame.get_by_role("option", name=pattern)
            yield by_text
        case "checkbox":
            yield frame.get_by_role("checkbox", name=pattern).or_(frame.get_by_role("radio", name=pattern))
            yield frame.get_by_role("switch", name=pattern)
        case "file field":
            # File inputs are usually hidden behind a styled button.
            yield labelled.or_(_get_by_name_attribute(frame, name)).and_(frame.locator("input[type=file]"))
            yield from _list_locators(frame, "button or link", name)


def _get_by_name_with_shortcut(frame: Frame, name: str) -> Locator:
    """Find a control whose name ends with its keyboard shortcut, such as "Save (Ctrl+S)" or "Edit [e]"."""
    pattern = _compile_name(name, f"(?:{_SHORTCUT}|{_ACCESS_KEY})")
    in_menu = frame.get_by_role("menuitem", name=_compile_name(name, f"(?:{_SHORTCUT}|{_MENU_KEY})"))
    return in_menu.or_(frame.get_by_role("button", name=pattern)).or_(frame.get_by_role("link", name=pattern))


def _get_by_repeated_name(frame: Frame, name: str) -> Locator:
    """Find a control whose icon repeats its text, which makes its accessible name "Browse Browse"."""
    pattern = _compile_name(f"{name} {name}")
    return frame.get_by_role("button", name=pattern).or_(frame.get_by_role("link", name=pattern))


def _compile_name(name: str, suffix: str = "") -> re.Pattern[str]:
    words = (
        f"[{INVISIBLE}]*".join(map(_list_spellings, re.findall(r"\.\.\.|.", word)))
        for word in simplify_typography(name).split() or [name]
    )
    body = rf"[\s{INVISIBLE}]*\s[{INVISIBLE}]*".join(words)
    return re.compile(f"^{_DECORATION}{body}{_DECORATION}{suffix}$", re.IGNORECASE)


def _list_spellings(typed: str) -> str:
    """Return a pattern for every way in which a page may write a character."""
    spellings = dict.fromkeys((typed, unicodedata.normalize("NFD", typed), *LOOKALIKES.get(typed, "")))
    # Playwright embeds the pattern in a selector, in which slashes and quotes have a meaning.
    escaped = (
        re.sub(r"[!-/:-@\[-`{-~]", lambda match: rf"\x{ord(match[0]):02x}", spelling)
        for spelling in spellings
    )
    return f"(?:{'|'.join(escaped)})"


def _get_by_name_attribute(frame: Frame, name: str) -> Locator:
    escaped = "".join(f"\\{ord(character):06x}" for character in name)
    return frame.locator(f'[name="{escaped}"]')


@contextmanager
def accept_dialogs(page: Page) -> Generator[None]:
    """Accept the JavaScript dialogs that open during the block. Playwright would cancel them."""

    def accept(dialog: Dialog) -> None:
        dialog.accept()

    page.on("dialog", accept)
    try:
        yield
    finally:
        page.remove_listener("dialog", accept)
