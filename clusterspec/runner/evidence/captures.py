"""Takes screenshots in which the secrets of `page_secrets` are masked.

A capture keeps the remaining text and the markup, because a later step may reveal that they hold another secret.
"""

from __future__ import annotations

import re
import time
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

lazy from playwright.sync_api import Page

from clusterspec.probes.browser import page_secrets
from clusterspec.probes.browser.activity import has_changed
from clusterspec.probes.browser.dom import build_script
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_text import list_loaded_frames
lazy from clusterspec.core.redaction.redactor import Redactor

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from playwright.sync_api import Frame

# Returns a frame's rendered text, its boxes and its markup. A box is an element whose text has no node, such as a
# field, or which a highlight cannot cover. The nodes and the boxes stay in the page for `_MASK_SCRIPT`.
_READ_SCRIPT = build_script(r"""() => {
    const nodes = [], boxes = [], pictures = [];
    const UNREAD = "textarea, select, text, iframe, noscript";
    let text = "";
    const readGenerated = element => [...element.attributes].some(({name}) => name.startsWith("data-"))
        ? ["::before", "::after"].map(side => getComputedStyle(element, side).content).filter(each => each[0] === '"')
        : [];
    const walk = element => {
        const {display, whiteSpace} = getComputedStyle(element);
        if (display === "none" || element.matches("input[type=hidden]")) return;
        const separator = /^(inline|contents)$/.test(display) && element.localName !== "br" ? "" : "\n";
        const labels = [element.placeholder, element.alt, element.matches("select, text") && element.textContent];
        const others = [...labels, ...readGenerated(element)].filter(each => each && typeof each === "string");
        if (takesText(element)) boxes.push([element, describeField(element), others]);
        else if (element.matches("input")) boxes.push([element, null, [element.value, ...others]]);
        else if (others.length) boxes.push([element, null, others]);
        if (element.matches("img, canvas, svg")) pictures.push(element);
        text += separator;
        for (const child of element.matches(UNREAD) ? [] : listChildren(element)) {
            if (child.nodeType === 1) walk(child);
            if (child.nodeType !== 3) continue;
            nodes.push([child, text.length]);
            text += whiteSpace.startsWith("pre") ? child.data : child.data.replace(/\s/g, " ");
        }
        text += separator;
    };
    if (document.documentElement) walk(document.documentElement);
    window[Symbol.for("clusterspec capture")] = {nodes, boxes: boxes.map(([element]) => element), pictures};
    const markup = listRoots().flatMap(root => [...root.children].map(child => child.outerHTML)).join("\n");
    return [text.toWellFormed(), boxes.map(([, ...facts]) => facts), markup];
}""")
# A highlight follows its text through scrolling and animations, and changes no node. A square picture beside a secret
# may be its QR code.
_MASK_SCRIPT = """([spans, indexes, showsSecret]) => {
    const state = window[Symbol.for("clusterspec capture")];
    const ranges = spans.flatMap(([start, end]) => state.nodes
        .filter(([node, offset]) => offset < end && offset + node.length > start)
        .map(([node, offset]) => {
            const range = new Range();
            range.setStart(node, Math.max(start - offset, 0));
            range.setEnd(node, Math.min(end - offset, node.length));
            return range;
        }));
    const sheet = new CSSStyleSheet(), texts = ranges.map(String);
    sheet.replaceSync(`::highlight(clusterspec) {color: transparent; background-color: #f0f}
        * {text-shadow: none !important}`);
    const roots = new Set(ranges.map(range => range.startContainer.getRootNode()).filter(root => root.styleSheets));
    for (const root of roots) root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet];
    CSS.highlights.set("clusterspec", new Highlight(...ranges));
    const isSquare = ({width, height}) => width >= 80 && Math.abs(width - height) <= width / 20;
    const squares = state.pictures.filter(each => showsSecret && isSquare(each.getBoundingClientRect()));
    const boxes = [...indexes.map(index => state.boxes[index]), ...squares];
    for (const box of boxes) box.setAttribute("data-clusterspec-masked", "");
    state.unmask = () => {
        CSS.highlights.delete("clusterspec");
        for (const root of roots) root.adoptedStyleSheets = root.adoptedStyleSheets.filter(each => each !== sheet);
        for (const box of boxes) box.removeAttribute("data-clusterspec-masked");
        return ranges.every((range, index) => range.startContainer.isConnected && String(range) === texts[index])
            && boxes.every(box => box.isConnected);
    };
}"""
_UNMASK_SCRIPT = """() => window[Symbol.for("clusterspec capture")]?.unmask?.() ?? false"""
"""Returns whether everything that was masked is still in place."""
_TOTP_URI = re.compile(r"otpauth(?::|%3A)\S{1,300}?secret(?:=|%3D)[A-Za-z2-7]{16}")
_TIMEOUT_MS = 5000.0
_JPEG_QUALITY = 30
_ATTEMPTS = 2


@dataclass(frozen=True, slots=True)
class Capture:
    """An image that has not been checked yet, with the unmasked text and the markup of all frames."""

    image: bytes = field(repr=False)
    text: str = field(repr=False)
    markup: str = field(repr=False)

    def release(self, redactor: Redactor) -> bytes | str:
        """Return the image, or why it is withheld: a secret in the text, or a TOTP seed (QR code) in the markup."""
        leaks = (
            redactor.leaks(self.text.encode("utf-8", "backslashreplace"))
            or redactor.leaks(self.markup.encode("utf-8", "backslashreplace"), recurs=False, seeds_only=True)
            or (("a TOTP seed",) if _TOTP_URI.search(self.markup) else ())
        )
        return f"The page shows a secret: {', '.join(leaks)}" if leaks else self.image


@dataclass(slots=True)
class _Content:
    """What a frame shows, divided into the secrets and the rest.

    Attributes:
        spans: The positions of the secrets in the text, in UTF-16 code units.
        boxes: The indexes of the elements to mask as a whole.
        shows_secret: Whether a secret is readable, unlike the dots of a password.

    """

    frame: Frame
    markup: str
    secrets: list[str] = field(default_factory=list[str])
    spans: list[tuple[int, int]] = field(default_factory=list[tuple[int, int]])
    boxes: list[int] = field(default_factory=list[int])
    rest: list[str] = field(default_factory=list[str])
    shows_secret: bool = False


def capture_page(page: Page, redactor: Redactor, *, is_small: bool = False) -> Capture | str:
    """Take a screenshot, or return the reason why there is none.

    The image is a PNG. With `is_small`, it is a JPEG that is taken without stopping the page's animations.
    """
    try:
        for _ in range(_ATTEMPTS):
            if capture := _try_capture(page, redactor, is_small=is_small):
                return capture
    except BrowserError as error:
        return f"The screenshot could not be taken: {type(error).__name__}"
    return "A possible secret on the page changed while the screenshot was taken."


def _try_capture(page: Page, redactor: Redactor, *, is_small: bool) -> Capture | None:
    started_at, before = time.time(), _read_frames(page, redactor)
    masked = [content for content in before if content.secrets]
    mask = [content.frame.locator("[data-clusterspec-masked]") for content in masked]
    try:
        for content in masked:
            content.frame.evaluate(_MASK_SCRIPT, [content.spans, content.boxes, content.shows_secret])
        if is_small:
            image = page.screenshot(
                timeout=_TIMEOUT_MS, type="jpeg", quality=_JPEG_QUALITY, caret="initial", mask=mask
            )
        else:
            image = page.screenshot(timeout=_TIMEOUT_MS, animations="disabled", mask=mask)
    finally:
        intact = [_unmask(content.frame) for content in masked]
    # The image may show the page from before or after a change, so both must be covered.
    after = _read_frames(page, redactor) if has_changed(page, started_at) else before
    if not all(intact) or _list_secrets(after) != _list_secrets(before):
        return None
    texts = dict.fromkeys(text for content in (*before, *after) for text in content.rest)
    markups = dict.fromkeys(content.markup for content in (*before, *after))
    return Capture(image, "\n".join(texts), "\n".join(markups))


def _unmask(frame: Frame) -> bool:
    with suppress(BrowserError):  # the frame has navigated
        return frame.evaluate(_UNMASK_SCRIPT)
    return False


def _list_secrets(contents: list[_Content]) -> list[str]:
    return [secret for content in contents for secret in content.secrets]


def _read_frames(page: Page, redactor: Redactor) -> list[_Content]:
    readings: list[tuple[Frame, str, list[Any], str]] = [
        (frame, *frame.evaluate(_READ_SCRIPT)) for frame in list_loaded_frames(page) or [page.main_frame]
    ]
    fields = (page_secrets.Field(*facts) for _, _, boxes, _ in readings for facts, _ in boxes if facts)
    values = [each.value for each in fields if each.is_secret and each.value]
    contents: list[_Content] = []
    for frame, text, boxes, markup in readings:
        contents.append(content := _Content(frame, markup))
        _divide_text(content, text, page_secrets.find_hidden_spans(text, values, redactor.text))
        for index, (facts, others) in enumerate(boxes):
            value, _, is_marked = facts or ("", (), False)
            box_text = "\n".join([value] if value else others)
            if value in values or page_secrets.find_hidden_spans(box_text, values, redactor.text):
                content.secrets.append(box_text)
                content.boxes.append(index)
                # Many passwords have the form of a TOTP seed, and this one is masked.
                content.markup = content.markup.replace(f'value="{value}"', "")
                content.shows_secret |= not is_marked
            else:
                content.rest.append(box_text)
    return contents


def _divide_text(content: _Content, text: str, spans: list[tuple[int, int]]) -> None:
    position = units = 0
    for start, end in spans:
        kept, secret = text[position:start], text[max(start, position) : end]
        content.rest.append(kept)
        content.secrets.append(secret)
        first_unit = units + _count_units(kept)
        position, units = end, first_unit + _count_units(secret)
        content.spans.append((first_unit, units))
    content.rest.append(text[position:])
    content.shows_secret = bool(spans)


def _count_units(text: str) -> int:
    return len(text.encode("utf-16-le")) // 2
