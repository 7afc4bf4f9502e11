"""Read the visible text, fields and buttons of any web page, including its shadow DOM.

Hidden elements are ignored, because login pages have hidden fields for password managers.
"""

import time
from collections import Counter, deque
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Any, cast

lazy from playwright.sync_api import ElementHandle, JSHandle, Page, Request, Response

from clusterspec.probes.browser.activity import PageActivity
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.session import host_of, strip_query
lazy from clusterspec.probes.browser.session import Visitor

_WEBAUTHN_DETECTION_SCRIPT = """(() => {
    for (const method of navigator.credentials ? ["get", "create"] : []) {
        const original = navigator.credentials[method].bind(navigator.credentials);
        navigator.credentials[method] = options => {
            if (!options?.publicKey) return original(options);
            // A conditional request only adds passkeys to the suggestions of a field.
            if (options.mediation !== "conditional") window.clusterspecPasskey = true;
            return new Promise(() => {});
        };
    }
})()"""
# Walks at most 20,000 elements once. Returns `facts`, the fields of `Screen`, and `elements`, the DOM node of each
# control. `content` is sorted by region: dialogs, main content, other text, headers and footers, and menus last.
_READ_PAGE_SCRIPT = """() => {
    const children = node => node.shadowRoot?.childNodes
        ?? (node.assignedNodes?.({flatten: true}).length ? node.assignedNodes({flatten: true}) : node.childNodes);
    const shown = element => {
        const box = element.getBoundingClientRect();
        return element.checkVisibility({opacityProperty: true, visibilityProperty: true})
            && box.width > 2 && box.height > 2 && box.right + scrollX > 0 && box.bottom + scrollY > 0;
    };
    const BUTTON = "button, a[href], [role=button], [role=link], input[type=submit], input[type=button]";
    const TYPED = ["text", "email", "password", "tel", "number"];
    const tidy = text => (text ?? "").replace(/\\s+/g, " ").trim();
    const found = [];
    const regions = [
        "dialog, [role=dialog], [role=alertdialog]",
        "main, [role=main]",
        "nav, [role=navigation], [role=menubar], [role=menu], [role=toolbar]",
        "header, footer, aside, [role=banner], [role=contentinfo], [role=complementary]",
    ].map(selector => ({selector, texts: []}));
    let left = 20000;
    const read = node => {
        if (node.nodeType === Node.TEXT_NODE) return node.data.replace(/\\s+/g, " ");
        if (node.nodeType !== Node.ELEMENT_NODE || left-- < 0) return "";
        const style = getComputedStyle(node);
        if (style.display === "none" || node.matches("[inert], [aria-hidden=true], noscript")) return "";
        const typed = node.localName === "input" && TYPED.includes(node.type);
        const usable = (typed || node.matches(BUTTON)) && !node.disabled && !node.readOnly && shown(node);
        const control = usable ? {node, typed} : null;
        if (control) found.push(control);
        const text = [...children(node)].map(read).join("");
        if (control) control.text = text;
        for (const {selector, texts} of regions) if (node.matches(selector) && shown(node)) texts.push(text);
        return /^(inline|contents)$/.test(style.display) ? text : `\\n${text}\\n`;
    };
    const text = document.body ? read(document.body) : "";
    const controls = found.map(({node, typed, text}) => ({
        type: typed ? node.type : "button",
        label: tidy(typed ? node.labels?.[0]?.innerText : text)
            || tidy(node.ariaLabel || node.placeholder || (!typed && node.value) || node.title),
        hints: [node.name, node.id, node.getAttribute("autocomplete"), node.inputMode].filter(Boolean).join(" "),
        url: typeof node.href === "string" ? node.href : "",
        filled: typed && node.value !== "",
        required: node.required === true,
        submits: typed
            ? [...node.form?.elements ?? []].some(other => other.type === "submit")
            : node.type === "submit" && !!node.form,
    }));
    const lines = text.split("\\n").map(tidy).filter(Boolean).slice(0, 200);
    const facts = {url: location.href, title: document.title, lines, controls, passkey: !!window.clusterspecPasskey};
    const split = text => text.split("\\n").map(tidy).filter(Boolean);
    const [inDialog, inMain, inMenu, inMargin] = regions.map(({texts}) => new Set(texts.flatMap(split)));
    const rank = line =>
        inDialog.has(line) ? 0 : inMenu.has(line) ? 4 : inMain.has(line) ? 1 : inMargin.has(line) ? 3 : 2;
    facts.content = split(text).sort((left, right) => rank(left) - rank(right)).slice(0, 60);
    facts.signOut = [...document.querySelectorAll(BUTTON)]
        .some(button => /^(sign|log) ?(out|off)$/i.test(tidy(button.textContent)));
    return {facts, elements: found.map(control => control.node)};
}"""
_POLL_MILLISECONDS = (10, 40, 100, 150)
"""The pauses before the first reads of a new page. The last one also applies to all later reads."""
_MAX_ERROR_RESPONSES = 20
_POLLING_THRESHOLD = 4
"""A page that has requested a URL this often is polling it."""
_LONGEST_REQUEST_SECONDS = 20.0
"""A script request that takes longer than this is treated as a stream and is not awaited."""


@dataclass(frozen=True, slots=True)
class Control:
    """A visible input field, link or button.

    Attributes:
        index: The position among the page's controls.
        type: The type of an input field, or "button" for a button or link.
        hints: The element's `name`, `id`, `autocomplete` and `inputmode` attributes, joined by spaces.
        submits: For a button, whether it submits its form. For a field, whether its form has a submit button, so
            that pressing Enter submits the form.

    """

    index: int
    type: str
    label: str = ""
    hints: str = ""
    url: str = field(default="", repr=False)
    filled: bool = False
    required: bool = False
    submits: bool = False


@dataclass(frozen=True, slots=True)
class Screen:
    """A snapshot of a page.

    Attributes:
        lines: The visible text.
        passkey: Whether the page has requested a passkey.
        has_sign_out: Whether the page has a sign-out control, even inside a closed menu.
        content: The lines to quote in messages. Dialogs and the main content come before the navigation.

    """

    url: str = field(repr=False)
    title: str = field(default="", compare=False)
    lines: tuple[str, ...] = field(default=(), compare=False)
    controls: tuple[Control, ...] = ()
    passkey: bool = False
    has_sign_out: bool = False
    content: tuple[str, ...] = field(default=(), compare=False)

    @property
    def host(self) -> str:
        """The host of the page."""
        return host_of(self.url)

    @property
    def fields(self) -> list[Control]:
        """The input fields."""
        return [control for control in self.controls if control.type != "button"]

    @property
    def buttons(self) -> list[Control]:
        """The buttons and links."""
        return [control for control in self.controls if control.type == "button"]


class Window:
    """Tracks the navigations and requests of a browser window and its popups.

    Attributes:
        visited: The URLs of all pages requested so far, including redirects.
        status: The HTTP status of the latest page; 0 before the first response.
        failure: Why the latest page failed to load, or "".
        was_redirected: Whether a redirect led to the latest page.
        loaded_at: The Unix time at which a GET request to the server began to load the latest page, or else 0.
        is_cached: Whether a service worker has supplied that page.
        last_fetched_url: The URL of the latest page that came from a GET request.
        failed_script_request: The URL of a request by the latest page's scripts that got a server error, or "".
        unauthorized_requests: The URLs on the latest page's host that last answered its scripts with HTTP 401.
        error_responses: The latest requests of any kind that got a status of 400 or higher.
        activity: The alerts, toasts and failed requests so far.

    """

    def __init__(self, visitor: Visitor) -> None:
        self.visitor = visitor
        self.visited: list[str] = []
        self.status = 0
        self.failure = self.failed_script_request = ""
        self.was_redirected = self.is_cached = False
        self.loaded_at, self.last_fetched_url = 0.0, ""
        self._navigated_at = 0.0
        self.unauthorized_requests: set[str] = set()
        self.error_responses: deque[str] = deque(maxlen=_MAX_ERROR_RESPONSES)
        self._pending: dict[Request, float] = {}
        self._snapshot_handle: JSHandle | None = None
        self._read_count = 0  # selects the pause from `_POLL_MILLISECONDS`; reset when the page may change
        self._request_counts = Counter[str]()
        context = visitor.context
        context.add_init_script(_WEBAUTHN_DETECTION_SCRIPT)
        context.on("request", self._on_request)
        context.on("response", self._on_response)
        context.on("requestfinished", self._on_request_finished)
        context.on("requestfailed", self._on_request_failed)
        # Register last: these listeners block on the browser, so later ones would get their events out of order.
        self.activity = PageActivity(context)

    @property
    def page(self) -> Page:
        """The newest window that is open."""
        pages = (page for page in reversed(self.visitor.context.pages) if page is not self.activity.side_tab)
        return next((page for page in pages if not page.is_closed()), self.visitor.page)

    @property
    def is_loading(self) -> bool:
        """Whether a page, a script or a script's request is still loading."""
        return bool(self._list_pending_requests())

    @property
    def is_changing(self) -> bool:
        """Like `is_loading`, but ignores GET requests from scripts, which many pages send continuously."""
        return any(
            request.resource_type in {"document", "script"} or request.method != "GET"
            for request in self._list_pending_requests()
        )

    @property
    def is_awaiting_content(self) -> bool:
        """Like `is_loading`, but ignores URLs that the page polls, since such a page never stops loading."""
        return any(
            self._request_counts[strip_query(request.url)] < _POLLING_THRESHOLD
            for request in self._list_pending_requests()
        )

    def wait_for_writes(self) -> None:
        """Wait for the responses to pending writes, such as a POST, which a navigation would otherwise cancel."""
        with suppress(BrowserError):  # a popup has closed itself
            self.page.wait_for_timeout(_POLL_MILLISECONDS[0])
            writes = {
                request
                for request in self._pending
                if request.method != "GET" and not _is_page_navigation(request)
            }
            while writes.intersection(self._list_pending_requests()):
                self.page.wait_for_timeout(_POLL_MILLISECONDS[1])
        self._read_count = 0

    def read_screen(self) -> Screen | None:
        """Wait briefly and return a snapshot of the page, or None during a navigation."""
        try:
            self._read_count += 1
            self.page.wait_for_timeout(_POLL_MILLISECONDS[: self._read_count][-1])
            self._snapshot_handle = self.page.evaluate_handle(_READ_PAGE_SCRIPT)
            page_data = cast("dict[str, Any]", self._snapshot_handle.evaluate("read => read.facts"))
        except BrowserError:
            if self.visitor.page.is_closed():
                raise
            return None
        controls = tuple(Control(index, **control) for index, control in enumerate(page_data["controls"]))
        return Screen(
            page_data["url"],
            page_data["title"],
            tuple(page_data["lines"]),
            controls,
            page_data["passkey"],
            page_data["signOut"],
            content=tuple(page_data["content"]),
        )

    def element(self, control: Control) -> ElementHandle:
        """Return the element for a control in the last snapshot.

        The handle is bound to that page, so input cannot reach a later page.
        """
        snapshot_handle = cast("JSHandle", self._snapshot_handle)
        return cast(
            "ElementHandle", snapshot_handle.evaluate_handle("(read, at) => read.elements[at]", control.index)
        )

    def _list_pending_requests(self) -> list[Request]:
        oldest = time.monotonic() - _LONGEST_REQUEST_SECONDS
        return [
            request
            for request, started_at in self._pending.items()
            if (started_at > oldest or _is_page_navigation(request)) and not _is_abandoned(request)
        ]

    def _on_request(self, request: Request) -> None:
        if request.service_worker or self.activity.is_aside(request):
            return
        if _is_page_navigation(request):
            self._navigated_at = time.time()
            self.visited.append(request.url)
            # Requests from the previous page may never finish after a navigation.
            self._pending.clear()
            self._request_counts.clear()
        self._request_counts[strip_query(request.url)] += 1
        # Playwright never reports a shared worker's script as finished. Only the file name identifies such a script.
        if (
            request.resource_type == "script"
            and "worker" in strip_query(request.url).rpartition("/")[2].lower()
        ):
            return
        if _is_page_navigation(request) or request.resource_type in {"script", "xhr", "fetch"}:
            self._pending[request] = time.monotonic()

    def _on_response(self, response: Response) -> None:
        if self.activity.is_aside(response.request):
            return
        if _is_page_navigation(response.request):
            is_fetched = response.request.method == "GET"
            self.loaded_at = self._navigated_at if is_fetched else 0.0
            self.last_fetched_url = response.url if is_fetched else self.last_fetched_url
            self.is_cached, self.unauthorized_requests = response.from_service_worker, set()
            self.status, self.failure, self._read_count = response.status, "", 0
            self.was_redirected, self.failed_script_request = response.request.redirected_from is not None, ""
        elif response.request in self._pending and response.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            # A scenario may allow a write to fail, so a write must not displace a failed read.
            earlier = "" if response.request.method == "GET" else self.failed_script_request
            self.failed_script_request = earlier or strip_query(response.url)
        elif response.request in self._pending and host_of(response.url) == host_of(self.last_fetched_url):
            # A page may renew its token, and repeat the request.
            self.unauthorized_requests.discard(strip_query(response.url))
            if response.status == HTTPStatus.UNAUTHORIZED:
                self.unauthorized_requests.add(strip_query(response.url))
        if response.status >= HTTPStatus.BAD_REQUEST:
            self.error_responses.append(
                f"{response.request.method} {strip_query(response.url)}: HTTP {response.status}"
            )

    def _on_request_finished(self, request: Request) -> None:
        self._pending.pop(request, None)

    def _on_request_failed(self, request: Request) -> None:
        self._on_request_finished(request)
        is_aborted = "ERR_ABORTED" in (request.failure or "") or self.activity.is_aside(request)
        if _is_page_navigation(request) and not is_aborted:
            self.failure = f"{strip_query(request.url)} does not load: {request.failure}"


def _is_abandoned(request: Request) -> bool:
    """Return whether a request's tab has closed. Such a request is never reported as finished."""
    with suppress(BrowserError):
        return request.frame.page.is_closed()
    return False


def _is_page_navigation(request: Request) -> bool:
    """Return whether a request is a top-level navigation. A new window's first request has no frame yet."""
    if not request.is_navigation_request() or request.service_worker:
        return False
    with suppress(BrowserError):
        return request.frame.parent_frame is None
    return True
