"""Sign out of any application through its own sign-out control."""

import re
from contextlib import suppress

lazy from playwright.sync_api import Locator, Page

from clusterspec.probes.browser import forms
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.oidc import offers
lazy from clusterspec.probes.browser.screens import Control, Screen

_LABEL = re.compile(r"^\W*(?:sign|log)[ -]?(?:out|off)\W*$", re.IGNORECASE)
_LINK = ", ".join(f"a[href$='/{word}' i]" for word in ("logout", "signout", "sign_out", "sign-out"))
_CONFIRMATION = re.compile(r"yes\b.*|ok|accept|confirm|continue", re.IGNORECASE)
_QUESTION = re.compile(r"(?:sign|log)[ -]?(?:out|off)[^.]*\?|confirm\w* (?:sign|log)[ -]?out", re.IGNORECASE)


def find_sign_out(page: Page) -> Locator | None:
    """Return the page's sign-out control, even if it is inside a closed menu."""
    by_role = [
        page.get_by_role(role, name=_LABEL, include_hidden=True) for role in ("button", "link", "menuitem")
    ]
    with suppress(BrowserError):  # the page is navigating
        return next((locator.first for locator in (*by_role, page.locator(_LINK)) if locator.count()), None)
    return None


def find_confirmation(screen: Screen) -> Control | None:
    """Return the button that answers a question such as "Do you want to log out?"."""
    if forms.classify_fields(screen).password or not any(map(_QUESTION.search, screen.lines)):
        return None
    buttons = [
        button
        for button in reversed(screen.buttons)
        if offers.is_sign_out(button.label, "") or _CONFIRMATION.fullmatch(button.label)
    ]
    return max(buttons, key=lambda button: button.submits, default=None)
