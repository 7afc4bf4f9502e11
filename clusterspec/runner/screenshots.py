"""Takes screenshots that contain no secrets.

An image cannot be searched for secrets, so the page is searched first. Password and token fields are masked, and no
screenshot is taken of a page that displays a known secret elsewhere.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.probes.browser.session import BrowserError

if TYPE_CHECKING:
    from playwright.sync_api import Page

    from clusterspec.redaction.redactor import Redactor

_MASKED_SELECTOR = (
    "input[type=password], [name*=password i], [name*=token i], [name*=secret i], [id*=token i], [id*=secret i], "
    "[autocomplete*=password], [autocomplete=one-time-code], [name*=otp i], [data-clusterspec-secret]"
)
_FIELDS = "input, textarea, select"
_READ_TEXT_SCRIPT = """([fields, covered]) => {
    const read = [];
    const walk = root => {
        for (const child of root.children) read.push(child.innerText ?? child.textContent);
        for (const each of root.querySelectorAll("*")) {
            if (each.shadowRoot) walk(each.shadowRoot);
            if (each.matches(fields) && each.type !== "hidden" && !each.matches(covered)) read.push(each.value);
        }
    };
    walk(document);
    return read.join("\\n");
}"""
"""JavaScript that collects all text of a page, including shadow DOM trees and unmasked form fields."""
_TIMEOUT_MS = 5000.0


def take_screenshot(page: Page, redactor: Redactor) -> bytes | str:
    """A screenshot of the page (PNG), or the reason why there is none."""
    try:
        page_text = "\n".join(
            str(frame.evaluate(_READ_TEXT_SCRIPT, [_FIELDS, _MASKED_SELECTOR])) for frame in page.frames
        )
        leaks = redactor.leaks(page_text.encode("utf-8", "backslashreplace"))
        if leaks:
            return f"The page shows a secret: {', '.join(leaks)}"
        fields = [frame.locator(_FIELDS).and_(frame.locator(_MASKED_SELECTOR)) for frame in page.frames]
        return page.screenshot(timeout=_TIMEOUT_MS, animations="disabled", mask=fields)
    except BrowserError as error:
        return f"The screenshot could not be taken: {type(error).__name__}"
