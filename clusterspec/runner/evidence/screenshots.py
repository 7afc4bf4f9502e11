"""Takes screenshots that contain no secrets.

An image cannot be searched for secrets, so the page is searched first, and what its text would hide is masked. A page
with a TOTP seed anywhere in its DOM gets no screenshot, because it may show the seed as a QR code.
"""

lazy from playwright.sync_api import Page

from clusterspec.runner.evidence import captures
lazy from clusterspec.core.redaction.redactor import Redactor


def take_screenshot(page: Page, redactor: Redactor) -> bytes | str:
    """A screenshot of the page (PNG), or the reason why there is none."""
    capture = captures.capture_page(page, redactor)
    return capture if isinstance(capture, str) else capture.release(redactor)
