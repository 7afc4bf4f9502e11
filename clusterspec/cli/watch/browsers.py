"""Keeps Chromium, and the window of each signed-in user, between reruns.

A window retains its position on the screen and its HTTP cache. Its cookies and storage are reset to their state after
the login, so a rerun starts like a scenario with a shared session in an ordinary run.

`KeptBrowsers` owns one `KeptBrowser`, which has a `_KeptContext` for each user. Steps get windows from `KeptWindows`.
"""

from collections.abc import Callable, Generator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, cast

import pytest
lazy from playwright.sync_api import BrowserContext, Page, StorageState

from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.screens import Window
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, Browser, Visitor
from clusterspec.probes.vantage import Vantage
from clusterspec.runner.fixtures.user_windows import UserWindows
from clusterspec.target.resources.browsers import Browsers
from clusterspec.target.resources.run import RunIdentity

TESTS_LOGIN = pytest.StashKey[bool]()
"""Whether the running step is about the login itself, so that an earlier rerun's session would prove nothing."""
_METHODS_WITH_UNDO = ("add_init_script", "expose_binding", "expose_function", "route")


class _KeptContext:
    """A Playwright context, with a record of everything that a scenario has installed on it."""

    def __init__(self, context: BrowserContext, create_visitor: Callable[[BrowserContext], Visitor]) -> None:
        self.context, self._create_visitor = context, create_visitor
        self._undo = ExitStack()
        # Playwright can neither list nor reset these, and would keep calling the previous scenario's handlers.
        for name in _METHODS_WITH_UNDO:
            setattr(context, name, partial(self._install, getattr(context, name)))
        setattr(context, "on", partial(self._listen, context.on))  # noqa: B010 - replaces a method
        self._unused_visitor: Visitor | None = create_visitor(context)

    def take_visitor(self, state: StorageState | None) -> Visitor:
        """Return a visitor with a blank page and only the cookies and storage in `state`."""
        visitor, self._unused_visitor = self.reset(state), None
        return visitor

    def reset(self, state: StorageState | None) -> Visitor:
        """Prepare the next visitor, unless it exists. Raises BrowserError if the browser has exited."""
        if self._unused_visitor is None or self._unused_visitor.page.is_closed():
            self._undo.close()
            used_pages = self.context.pages
            visitor = self._create_visitor(
                self.context
            )  # first, because closing the last tab closes the window
            for page in used_pages:
                page.close()
            self.context.set_storage_state(state or {"cookies": [], "origins": []})
            self.context.set_extra_http_headers({})
            self.context.set_offline(False)
            self.context.clear_permissions()
            self._unused_visitor = visitor
        return self._unused_visitor

    def _install(self, method: Callable[..., Any], *arguments: Any, **keywords: Any) -> Any:
        installed = method(*arguments, **keywords)
        self._undo.push(installed)
        return installed

    def _listen(self, listen: Callable[..., None], event: str, f: Callable[..., None]) -> None:
        listen(event, f)
        self._undo.callback(self._remove_listener, event, f)

    def _remove_listener(self, event: str, listener: Callable[..., None]) -> None:
        with suppress(KeyError):  # its owner has removed it
            self.context.remove_listener(event, listener)


class KeptBrowser(Browser):
    """A browser with short timeouts, whose signed-in windows stay open after their scenario.

    Attributes:
        states: The cookies and storage after each login, by the key of `UserWindows.open_shared`. They stay in memory.
        next_key: The key under which the next window is kept, or "" for an ordinary window. `KeptWindows` sets it just
            before `visitor` is called, because the inherited signature has no such parameter.

    """

    _stops_on_interrupt = False

    def __init__(
        self, folder: Path, roots: Path | None, *, headed: bool, slowmo_ms: float, timeout_seconds: float
    ) -> None:
        super().__init__(folder, roots, headed=headed, slowmo_ms=slowmo_ms)
        self.states: dict[str, StorageState] = {}
        self.next_key = ""
        self._timeout_seconds = timeout_seconds
        self._kept: dict[str, _KeptContext] = {}
        self._open_keys: set[str] = set()
        self._used_keys: set[str] = set()

    @property
    def pages(self) -> list[Page]:
        """The open pages of all windows."""
        contexts = self._chromium.contexts if self._chromium and self._chromium.is_connected() else ()
        return [page for context in contexts for page in context.pages]

    @contextmanager
    def visitor(self, vantage: Vantage, state: StorageState | None = None) -> Generator[Visitor]:
        """Open a window, or reuse the one that is kept under `next_key`."""
        key, self.next_key = self.next_key, ""
        if not key or key in self._open_keys:
            with super().visitor(vantage, state) as visitor:
                yield visitor
            return
        visitor = self._take_visitor(key, vantage, state)
        self._open_keys.add(key)
        self._used_keys.add(key)
        try:
            yield visitor
        finally:
            self._open_keys.remove(key)

    def finish_rerun(self) -> None:
        """Close the windows that the rerun did not use. Reset the others now, unless the browser is headed."""
        for key in self._kept.keys() - self._used_keys:
            self._close_kept(key)
        self._used_keys.clear()
        for key, kept in () if self._headed else self._kept.items():
            with suppress(BrowserError):
                kept.reset(self.states.get(key))

    def forget_sessions(self) -> None:
        """Close the kept windows, so that every user signs in again."""
        self.states.clear()
        for key in list(self._kept):
            self._close_kept(key)

    def _take_visitor(self, key: str, vantage: Vantage, state: StorageState | None) -> Visitor:
        if key in self._kept:
            with suppress(BrowserError):  # the user has quit the browser
                return self._kept[key].take_visitor(state)
            self._close_kept(key)
        context = self._create_context(vantage, state)
        self._kept[key] = _KeptContext(context, partial(self._create_visitor, vantage=vantage))
        return self._kept[key].take_visitor(state)

    def _close_kept(self, key: str) -> None:
        with suppress(BrowserError):
            self._kept.pop(key).context.close()

    def _create_visitor(self, context: BrowserContext, vantage: Vantage) -> Visitor:
        visitor = super()._create_visitor(context, vantage)
        visitor.page.set_default_timeout(self._timeout_seconds * 1000 + self._slowmo_ms)
        visitor.page.set_default_navigation_timeout(PAGE_TIMEOUT_SECONDS * 1000)
        return visitor


class KeptBrowsers(Browsers):
    """Provides the `KeptBrowser` of all reruns."""

    def __init__(self, run: RunIdentity, *, headed: bool, slowmo_ms: float, timeout_seconds: float) -> None:
        super().__init__(run, headed=headed, slowmo_ms=slowmo_ms)
        self._timeout_seconds = timeout_seconds

    @property
    def current(self) -> KeptBrowser | None:
        """The browser, once a scenario has requested one."""
        return cast("KeptBrowser | None", self._browser)

    @property
    def is_visible(self) -> bool:
        """Whether the user can see a page."""
        return bool(self._headed and self.current and self.current.pages)

    def process_events(self) -> None:
        """Run the handlers of open pages. Playwright does so only during a call, and a page may be waiting for one."""
        for page in self.current.pages[:1] if self.current else ():
            with suppress(BrowserError):
                page.wait_for_timeout(0)

    def _create_browser(self, folder: Path, roots: Path | None) -> Browser:
        return KeptBrowser(
            folder,
            roots,
            headed=self._headed,
            slowmo_ms=self._slowmo_ms,
            timeout_seconds=self._timeout_seconds,
        )


class KeptWindows(UserWindows):
    """Shares sessions between reruns, instead of between the workers of one run."""

    def open_shared(
        self, label: str, vantage: Vantage, key: str, sign_in: Callable[[Window, bool], None]
    ) -> Window:
        """Open the user's kept window, and call `sign_in`, which signs in again if the session has ended."""
        browser = cast("KeptBrowser", self._browser)
        tests_login = self._config.stash.get(TESTS_LOGIN, False)
        state, browser.next_key = (None, "") if tests_login else (browser.states.get(key), key)
        window = self.open(label, vantage, state)
        sign_in(window, state is not None)
        if not tests_login:
            with suppress(BrowserError):  # the next rerun signs in again
                browser.states[key] = window.visitor.context.storage_state(indexed_db=True)
        return window
