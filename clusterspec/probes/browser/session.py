"""Manage a Chromium process and the isolated browser sessions (visitors) in it.

Each visitor has its own cookies and storage. Its traffic goes through a local SOCKS proxy (a `SocksRelay`) and leaves
from a vantage point. The browser keeps all its files in one directory.
"""

import os
import re
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from typing import Self, cast
from urllib.parse import urlsplit
lazy from collections.abc import Generator, Iterator
lazy from pathlib import Path

lazy from playwright.sync_api import Browser as Chromium
lazy from playwright.sync_api import (
    BrowserContext,
    ConsoleMessage,
    Page,
    Playwright,
    StorageState,
    sync_playwright,
)

from clusterspec.core import extras
from clusterspec.core.redaction import excerpts
from clusterspec.probes import deadlines
from clusterspec.probes.browser import launch, page_secrets, priority, stored_secrets, trust
from clusterspec.probes.browser.errors import BrowserError, BrowserTimedOut
from clusterspec.probes.browser.socks import LOOPBACK, SocksRelay
from clusterspec.probes.outcomes import (
    CannotObserve,
    Malformed,
    NetworkFailure,
    TlsFailed,
    Unreachable,
    Untrusted,
    record_timeout,
)
lazy from clusterspec.probes.vantage import Vantage

PAGE_TIMEOUT_SECONDS = 60.0
"""The timeout for a page to load or an element to appear. The Vault UI took over 20 s on a busy machine."""
_LAUNCH_SECONDS = 90.0
"""The timeout for starting Chromium. It allows for several cold starts at the same time."""
CHROMIUM_FLAGS = (
    "--no-sandbox",  # required when running as root
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
    "--disable-quic",  # browsers cannot send UDP through SOCKS
    "--disable-features=AutofillServerCommunication,HttpsUpgrades,MediaRouter,OptimizationHints,Translate",
    # Send everything through the proxy, including loopback traffic and DNS lookups.
    "--proxy-bypass-list=<-loopback>",
    f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {LOOPBACK}",
)
_DISCARD_PROXY = f"socks5://{LOOPBACK}:9"
"""The proxy of windows without a vantage point: the discard port, where nothing listens."""
_MAX_TEXT_LENGTH = 4000
_MAX_CONSOLE_LINES = 100
_NET_ERROR = re.compile(r"net::(ERR_[A-Z0-9_]+)")
_VIEWPORT = {"width": 1200, "height": 900}


@dataclass(frozen=True, slots=True)
class Visit:
    """A snapshot of the page in a browser window.

    `url` omits the query and fragment, which may hold codes and tokens. `status` is None if unknown. `text` is the
    beginning of the visible text, and `console` holds the JavaScript console's errors and warnings.
    """

    url: str
    title: str = field(default="", compare=False)
    status: int | None = None
    text: str = field(default="", compare=False)
    console: tuple[str, ...] = field(default=(), compare=False)

    def __str__(self) -> str:
        status = "" if self.status is None else f"HTTP {self.status}, "
        return f"{self.url} ({status}{self.title!r})"


class Visitor:
    """An isolated browser session with its own cookies. `page` is its current Playwright page.

    `create_anonymous` returns another visitor at the same vantage point, without cookies; close its context.
    """

    def __init__(
        self, context: BrowserContext, relay: SocksRelay, vantage: Vantage, roots: Path | None
    ) -> None:
        self.context, self.vantage = context, vantage
        self._relay, self._roots = relay, roots
        self.create_anonymous = lambda: Visitor(
            _open_context(cast("Chromium", context.browser), relay, None), relay, vantage, roots
        )
        self._console: list[str] = []
        self._verified_hosts: set[str] = set()
        self._scale_timeout()
        if deadlines.is_compensating():
            # Timeouts grow with this machine's load. Playwright fixes an action's timeout when the action begins, so
            # update the default on every request.
            context.on("request", lambda _request: self._scale_timeout())
        context.on("console", self._on_console_message)
        self.page: Page = context.new_page()

    def open(self, url: str) -> Visit | NetworkFailure:
        """Open a URL and return the page; redirects are followed."""
        try:
            response = self.page.goto(url, wait_until="domcontentloaded")
        except BrowserError as error:
            return self.failure(error)
        return self.look(response.status if response else None)

    def look(self, status: int | None = None) -> Visit | NetworkFailure:
        """Return the current page, or the failure if its certificate is not trusted."""
        url_parts = urlsplit(self.page.url)
        if (
            url_parts.scheme == "https"
            and url_parts.hostname
            and (tls_failure := self._verify_certificate(url_parts.hostname))
        ):
            return tls_failure
        try:
            text = self.page.locator("body").inner_text(timeout=deadlines.scale_timeout(1000))[
                :_MAX_TEXT_LENGTH
            ]
            title = self.page.title()
        except BrowserError:
            text = title = ""
        return Visit(strip_query(self.page.url), title, status, text, tuple(self._console))

    def check_tls_trust(self, url: str) -> NetworkFailure | None:
        """Return None if the URL uses trusted TLS, so that a password may be entered; otherwise the failure."""
        url_parts = urlsplit(url)
        if url_parts.scheme != "https":
            return Untrusted(f"{strip_query(url)} has none")
        return self._verify_certificate(url_parts.hostname or "")

    def failure(self, error: BrowserError) -> NetworkFailure:
        """Return the network failure behind a browser's error."""
        if isinstance(error, BrowserTimedOut):
            return record_timeout(PAGE_TIMEOUT_SECONDS)
        match = _NET_ERROR.search(error.message)
        code = match[1] if match else ""
        if code == "ERR_CERT_AUTHORITY_INVALID":
            trust.require_private_cas()
        if code.startswith("ERR_CERT_"):
            return Untrusted(code)
        if code.startswith("ERR_SSL_"):
            return TlsFailed(code)
        if code:
            # The browser only knows that the proxy did not connect; the proxy knows why.
            last_failure = next(reversed(list(self._relay.failures.values())), None)
            if isinstance(last_failure, CannotObserve):
                raise last_failure
            return last_failure or Unreachable(code)
        return Malformed(error.message.splitlines()[0] if error.message else "the browser gave up")

    @property
    def console(self) -> tuple[str, ...]:
        """The JavaScript errors and warnings so far."""
        return tuple(self._console)

    def secrets(self) -> Iterator[tuple[str, str]]:
        """Yield the name and value of each session cookie, stored token and credential in a field."""
        with suppress(BrowserError):
            for cookie in self.context.cookies():
                if stored_secrets.is_secret_cookie(cookie):
                    yield f"the cookie {cookie.get('name')}", cookie.get("value", "")
        for page in self.context.pages:
            yield from page_secrets.list_credentials(page)
            with suppress(BrowserError):
                for name, value in page.evaluate(
                    "() => [localStorage, sessionStorage].flatMap(Object.entries)"
                ):
                    for token in stored_secrets.find_tokens(name, value):
                        yield f"the token {name}", token

    def _scale_timeout(self) -> None:
        self.context.set_default_timeout(round(deadlines.scale_timeout(PAGE_TIMEOUT_SECONDS) * 1000))

    def _verify_certificate(self, host: str) -> NetworkFailure | None:
        if self._roots is None or host in self._verified_hosts or host == LOOPBACK:
            return None
        tls_failure = trust.verify_host_certificate(self.vantage, host, self._roots)
        if tls_failure is None:
            self._verified_hosts.add(host)
        return tls_failure

    def _on_console_message(self, message: ConsoleMessage) -> None:
        if message.type in {"error", "warning"} and len(self._console) < _MAX_CONSOLE_LINES:
            self._console.append(excerpts.make_page_excerpt(f"{message.type}: {message.text}", 500))


class Browser:
    """A Chromium process that starts with the first visitor. `close` stops it and all its relays."""

    _stops_on_interrupt = True

    def __init__(
        self,
        folder: Path,
        roots: Path | None,
        *,
        headed: bool = False,
        slowmo_ms: float = 0,
        shares_lab: bool = False,
    ) -> None:
        """Prepare a browser that keeps its files in the empty directory `folder`.

        A `headed` browser shows its windows, and `slowmo_ms` delays each action. With `shares_lab`, the browser
        competes with the lab for the CPU, and gets a higher priority.
        """
        self.folder, self.roots = folder, roots
        self._headed, self._slowmo_ms, self._shares_lab = headed, slowmo_ms, shares_lab
        self._playwright: Playwright | None = None
        self._chromium: Chromium | None = None
        self._relays: list[tuple[Vantage, SocksRelay]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @contextmanager
    def visitor(self, vantage: Vantage, state: StorageState | None = None) -> Generator[Visitor]:
        """Open a window whose connections start at the vantage point; it is closed at the end.

        The window has no cookies or storage, except those in `state`.

        Raises:
            CannotObserve: there is no Chromium, or it does not start.

        """
        context = self._create_context(vantage, state)
        try:
            yield self._create_visitor(context, vantage)
        finally:
            with suppress(BrowserError):
                context.close()

    def close(self) -> None:
        """Stop the browser and its proxies. The browser's directory is not deleted."""
        if self._chromium is not None:
            with suppress(BrowserError):
                self._chromium.close()
        if self._playwright is not None:
            self._playwright.stop()
        for _, relay in self._relays:
            relay.close()
        self._chromium = self._playwright = None
        self._relays.clear()

    def _create_context(self, vantage: Vantage, state: StorageState | None) -> BrowserContext:
        return _open_context(self._ensure_started(), self._get_relay(vantage), state)

    def _create_visitor(self, context: BrowserContext, vantage: Vantage) -> Visitor:
        return Visitor(context, self._get_relay(vantage), vantage, self.roots)

    def _get_relay(self, vantage: Vantage) -> SocksRelay:
        # Compare objects, because a rebuilt target has new vantage points with the same names.
        for relay_vantage, relay in self._relays:
            if relay_vantage == vantage:
                return relay
        self._relays.append((vantage, SocksRelay(vantage)))
        return self._relays[-1][1]

    def _ensure_started(self) -> Chromium:
        if self._chromium is not None and self._chromium.is_connected():
            return self._chromium
        if missing_extra_message := extras.describe_missing("browser"):
            raise CannotObserve("anything in a browser", "this machine", missing_extra_message)
        if problem := launch.describe_obstacle(headed=self._headed):
            raise CannotObserve("anything in a browser", "this machine", problem)
        if self._playwright is None:
            trust.create_trust_store(self.folder, self.roots or trust.export_private_cas(self.folder))
            with (
                _override_tmpdir(self.folder),
                priority.raise_priority() if self._shares_lab else nullcontext(),
            ):
                self._playwright = sync_playwright().start()
        try:
            self._chromium = self._playwright.chromium.launch(
                executable_path=launch.find_program(headed=self._headed),
                headless=not self._headed,
                slow_mo=self._slowmo_ms,
                # After Ctrl-C, a recording still needs the browsers for its last events.
                handle_sigint=self._stops_on_interrupt and not self._headed,
                chromium_sandbox=False,
                args=[*CHROMIUM_FLAGS, *launch.list_display_flags(headed=self._headed)],
                proxy={"server": _DISCARD_PROXY},
                timeout=deadlines.scale_timeout(_LAUNCH_SECONDS) * 1000,
                env={**launch.build_environment(self.folder, headed=self._headed)},
                traces_dir=self.folder / "traces",
            )
        except BrowserError as error:
            if isinstance(error, BrowserTimedOut):
                deadlines.record_expiry(_LAUNCH_SECONDS)
            reason = launch.describe_failure(error.message)
            raise CannotObserve("anything in a browser", "this machine", reason) from error
        if self._shares_lab:
            priority.raise_autogroup_priority(self._chromium)
        return self._chromium


def _open_context(chromium: Chromium, relay: SocksRelay, state: StorageState | None) -> BrowserContext:
    return chromium.new_context(
        proxy={"server": relay.server, "bypass": "<-loopback>"},
        viewport=_VIEWPORT,  # pyright: ignore[reportArgumentType] - a ViewportSize is a dictionary
        locale="en-US",
        storage_state=state,
    )


def strip_query(url: str) -> str:
    """Return a URL without its query and fragment."""
    return url.partition("?")[0].partition("#")[0]


def host_of(url: str) -> str:
    """Return the host of a URL; "" if it has none."""
    return urlsplit(url).hostname or ""


def host_and_port_of(url: str) -> str:
    """Return the host of a URL, followed by its port unless that is a default port."""
    port = urlsplit(url).port
    return host_of(url) if port in {None, 80, 443} else f"{host_of(url)}:{port}"


@contextmanager
def _override_tmpdir(folder: Path) -> Generator[None]:
    """Set TMPDIR to `folder` for processes that are started inside the block."""
    previous_tmpdir = os.environ.get("TMPDIR")
    os.environ["TMPDIR"] = str(folder)
    try:
        yield
    finally:
        if previous_tmpdir is None:
            del os.environ["TMPDIR"]
        else:
            os.environ["TMPDIR"] = previous_tmpdir
