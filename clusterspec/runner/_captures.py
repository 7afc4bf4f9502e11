"""Takes screenshots together with the page's text and markup, so that they can be checked for secrets later."""

from __future__ import annotations

import re
import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, cast

from clusterspec.probes.browser._activity import has_changed
from clusterspec.probes.browser._dom import SECRET_FIELDS
from clusterspec.probes.browser._page_text import list_loaded_frames
from clusterspec.probes.browser.errors import BrowserError

if TYPE_CHECKING:
    from playwright.sync_api import Page

    from clusterspec.redaction.redactor import Redactor

_FIELDS = "input, textarea, select"
_READ_TEXT_SCRIPT = """([fields, covered]) => {
    const read = [], markup = [];
    let needsMask = false;
    const walk = root => {
        for (const child of root.childNodes) {
            if (child.nodeType !== Node.COMMENT_NODE) read.push(child.innerText ?? child.textContent);
            markup.push(child.outerHTML);
        }
        for (const each of root.querySelectorAll("*")) {
            if (each.shadowRoot) walk(each.shadowRoot);
            if (!each.matches(fields)) continue;
            needsMask ||= !!each.value && each.matches(covered) && each.checkVisibility();
            if (each.type !== "password") markup.push(each.value);
            if (each.type !== "hidden" && !each.matches(covered)) read.push(each.value || each.placeholder);
        }
    };
    walk(document);
    return [read.join("\\n"), markup.join("\\n"), needsMask];
}"""
"""Returns a frame's text, its markup, and whether a visible secret field is filled. Shadow DOM trees are included."""
_TOTP_URI = re.compile(r"otpauth(?::|%3A)\S{1,300}?secret(?:=|%3D)[A-Za-z2-7]{16}")
_TIMEOUT_MS = 5000.0
_JPEG_QUALITY = 30


@dataclass(frozen=True, slots=True)
class Capture:
    """An image that has not been checked yet, with the text and the markup of all frames."""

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


def capture_page(page: Page, *, is_small: bool = False) -> Capture | str:
    """Take a screenshot, or return the reason why there is none.

    The image is a PNG. With `is_small`, it is a JPEG that is taken without disturbing the running scenario.
    """
    try:
        started_at, contents = time.time(), _read_frames(page)
        fields = [
            frame.locator(_FIELDS).and_(frame.locator(SECRET_FIELDS)) for frame in list_loaded_frames(page)
        ]
        if is_small:
            # Masking modifies the page, so mask only if a secret field is filled.
            mask = fields if any(needs_mask for _, _, needs_mask in contents) else []
            image = page.screenshot(
                timeout=_TIMEOUT_MS, type="jpeg", quality=_JPEG_QUALITY, caret="initial", mask=mask
            )
        else:
            mask, image = fields, page.screenshot(timeout=_TIMEOUT_MS, animations="disabled", mask=fields)
        # The image may show the page from before or after a change, so keep the text of both.
        if has_changed(page, started_at):
            contents += _read_frames(page)
    except BrowserError as error:
        return f"The screenshot could not be taken: {type(error).__name__}"
    texts, markups, needs_masks = zip(*dict.fromkeys(contents), strict=True)
    if any(needs_masks) and not mask:
        return "A field for a secret was filled while the screenshot was taken."
    return Capture(image, "\n".join(dict.fromkeys(texts)), "\n".join(markups))


def _read_frames(page: Page) -> list[tuple[str, str, bool]]:
    return [
        cast("tuple[str, str, bool]", tuple(frame.evaluate(_READ_TEXT_SCRIPT, [_FIELDS, SECRET_FIELDS])))
        for frame in list_loaded_frames(page) or [page.main_frame]
    ]
