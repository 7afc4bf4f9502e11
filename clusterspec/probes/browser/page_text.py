"""Read all the text that a page displays, and search it for whole words in any case."""

import re
from collections.abc import Collection, Iterator
from typing import cast

lazy from playwright.sync_api import Frame, Page

from clusterspec.probes.web.readings import collapse_spaces, fold, list_readings, simplify_typography

ELEMENT_EDGE = "\ue000"
"""Marks where an inline element begins or ends. Only its style decides whether that separates two words."""
_LETTER = r"[a-z\u00df-\u00f6\u00f8-\u052f]"
"""Latin, Greek and Cyrillic. Chinese and Japanese do not separate words."""
_CAMEL_CASE = re.compile(r"(?<=[a-z])(?=[A-Z][a-z])")
# Walks the rendered page, including shadow roots, and returns the text that is drawn. Block elements are separated by
# newlines, and inline elements by `ELEMENT_EDGE`.
_READ_TEXT_SCRIPT = """([edge, withGenerated]) => {
    const pieces = [];
    const hasArea = box => box.width > 0 && box.height > 0;
    const isDrawn = (text, parent, style) => {
        if (hasArea(parent.getBoundingClientRect())) return true;
        if (style.overflow !== "visible") return false;
        const range = document.createRange();
        range.selectNode(text);
        return hasArea(range.getBoundingClientRect());
    };
    const readGenerated = (element, pseudo) => {
        const style = getComputedStyle(element, pseudo);
        if (style.display === "none" || style.visibility !== "visible") return;
        for (const [, text] of style.content.replace(/url\\(".*?"\\)/g, "").matchAll(/"((?:[^"\\\\]|\\\\.)*)"/g))
            pieces.push(edge, text, edge);
    };
    const read = element => {
        const style = getComputedStyle(element), name = element.localName;
        if (style.display === "none" || name === "textarea") return;
        if (style.opacity === "0" && style.display !== "contents" && !withGenerated) return;
        const isVisible = style.visibility === "visible" && !element.isContentEditable;
        if (name === "select") {
            for (const option of element.options)
                if (isVisible && hasArea((withGenerated && option.selected ? element : option).getBoundingClientRect()))
                    pieces.push("\\n", option.label);
            return pieces.push("\\n");
        }
        if (style.display !== "contents" && !element.checkVisibility()) return;
        const isInline = /^(inline|contents|ruby|math)/.test(style.display) && name !== "br";
        const separator = name === "wbr" ? "" : isInline ? edge : "\\n";
        pieces.push(separator);
        if (name === "input" && isVisible && ["button", "submit", "reset"].includes(element.type))
            pieces.push(element.value);
        if (withGenerated) readGenerated(element, "::before");
        const isFolded = style.contentVisibility === "hidden" || (name === "details" && !element.open);
        const hasText = isVisible && !isFolded && !["iframe", "canvas", "video", "audio", "noscript"].includes(name);
        const assigned = element.assignedNodes?.() ?? [];
        for (const child of element.shadowRoot?.childNodes ?? (assigned.length ? assigned : element.childNodes)) {
            if (child.nodeType === 1) read(child);
            else if (child.nodeType === 3 && hasText && (!child.data.trim() || isDrawn(child, element, style)))
                pieces.push(child.data);
        }
        if (withGenerated) readGenerated(element, "::after");
        pieces.push(separator);
    };
    if (document.documentElement) read(document.documentElement);
    return pieces.join("");
}"""
_UNFINISHED_LINE = re.compile(
    r"^[^\w\n]*(?:Creating|Saving|Adding|Uploading|Sending|Unable to|Failed to|Could not|Cannot|Error:) .*",
    re.MULTILINE,
)


def list_loaded_frames(page: Page) -> list[Frame]:
    """Return the frames that have a document. A script in a lazy frame would wait until it is scrolled into view."""
    return [frame for frame in page.frames if frame.url]


def read_page_texts(page: Page, *, with_generated: bool = False) -> Iterator[str]:
    """Yield the visible text of each frame, without input fields. Raises BrowserError during a navigation.

    `with_generated` also yields each text with what style sheets insert or make transparent, and with the selected
    options of lists.
    """
    for frame in list_loaded_frames(page):
        for is_included in {False, with_generated}:  # one pass, or two with `with_generated`
            yield cast("str", frame.evaluate(_READ_TEXT_SCRIPT, [ELEMENT_EDGE, is_included]))


def shows_result(page: Page, text: str, typed_texts: Collection[str]) -> bool:
    """Return whether a page shows a text. A typed text does not count in a progress or error message."""
    matching_inputs = [typed for typed in typed_texts if has_words(typed, text)]
    page_texts = read_page_texts(page)
    if matching_inputs and not any(map(_UNFINISHED_LINE.search, matching_inputs)):
        page_texts = (_UNFINISHED_LINE.sub("", page_text) for page_text in page_texts)
    return any(has_words(page_text, text) for page_text in page_texts)


def has_words(page_text: str, text: str) -> bool:
    """Return whether a page's text contains `text` as whole words, ignoring case and typography."""
    wanted, displayed = (collapse_spaces(simplify_typography(part)) for part in (text, page_text))
    return _find_words(displayed, wanted, space=" ")


def may_have_words(page_text: str, text: str) -> bool:
    """Like `has_words`, but accept any ambiguous reading. For example, "Error" counts as a word of "TypeError"."""
    return has_words(page_text, text) or any(
        _find_words(_CAMEL_CASE.sub(ELEMENT_EDGE, fold(reading)), fold(text), space=f"[ {ELEMENT_EDGE}]")
        for reading in list_readings(page_text, text)
    )


def _find_words(displayed: str, wanted: str, space: str) -> bool:
    if not (wanted := _ignore_case(wanted).strip()):
        return False
    words = (f"{ELEMENT_EDGE}?".join(map(re.escape, word)) for word in wanted.split())
    pattern = f"(?<!{_get_continuation(wanted[0])}){space.join(words)}(?!{_get_continuation(wanted[-1])})"
    displayed = re.sub(
        f"[ {ELEMENT_EDGE}]{{2,}}", lambda gap: " " if " " in gap[0] else ELEMENT_EDGE, displayed
    )
    return re.search(pattern, _ignore_case(displayed)) is not None


def _ignore_case(text: str) -> str:
    # Turkish pairs i with a dotted capital, and I with a dotless small letter.
    return text.casefold().replace("i\u0307", "i").replace("\u0131", "i")


def _get_continuation(character: str) -> str:
    """Return a pattern for the characters that would continue a word or a number, or else NUL, which no text has.

    A digit does not continue a word, because a counter may directly follow its label, as in "Issues3".
    """
    return r"\d" if character.isdigit() else _LETTER if re.match(_LETTER, character) else r"\x00"
