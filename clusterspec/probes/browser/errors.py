"""Playwright's exceptions, with placeholders for installations without the "browser" extra."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.core import extras

if TYPE_CHECKING or not extras.describe_missing("browser"):
    from playwright.sync_api import Error as BrowserError
    from playwright.sync_api import TimeoutError as BrowserTimedOut
else:

    class BrowserError(Exception):
        """An operation of the browser failed."""

    class BrowserTimedOut(BrowserError):
        """An operation of the browser took too long."""


__all__ = ["BrowserError", "BrowserTimedOut"]
