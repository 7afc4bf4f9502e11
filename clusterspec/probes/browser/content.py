"""Read a page's error messages and main content, and detect whether the page denies access."""

import re
from contextlib import suppress
from dataclasses import dataclass, replace
from http import HTTPStatus

lazy from playwright.sync_api import Page

from clusterspec.core.redaction import excerpts
from clusterspec.probes.browser import forms
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.web.csrf import is_csrf_message
from clusterspec.probes.web.readings import simplify_typography
lazy from clusterspec.probes.browser.screens import Control, Screen

MAX_DENIAL_LENGTH = 400
"""The maximum length of a denial page with HTTP 200. A longer page merely mentions a denial."""
_MAX_EXCERPT_LENGTH = 300
# Returns the fields of `Content`. The main text is that of the <main> element or, without one, of the nearest
# ancestor of the main heading that has more text than the heading. Errors are elements with a class or id like "error".
_READ_CONTENT_SCRIPT = r"""() => {
    const MARGIN = "nav, aside, footer, [role=navigation], [role=banner], [role=contentinfo], [role=complementary]";
    const ERROR = /^(?!no|has-no)[\w-]*(error|danger|invalid|negative|critical)[\w-]*$/i;
    const elements = [];
    const collect = root => root.querySelectorAll("*").forEach(element => {
        elements.push(element);
        if (element.shadowRoot) collect(element.shadowRoot);
    });
    collect(document);
    const isShown = element => element.checkVisibility({visibilityProperty: true});
    const tidy = text => (text ?? "").replace(/\s+/g, " ").trim();
    const pad = (node, text) => getComputedStyle(node).display === "inline" ? ` ${text} ` : `\n${text}\n`;
    const prose = node => node.nodeType === Node.TEXT_NODE ? node.data.replace(/\s+/g, " ")
        : node.nodeType !== Node.ELEMENT_NODE || node.matches(`${MARGIN}, form, button, script, style`)
            || getComputedStyle(node).display === "none" ? ""
        : pad(node, [...(node.shadowRoot ?? node).childNodes].map(prose).join(""));
    const find = (selector, within) => elements.find(element => element.matches(selector) && isShown(element)
        && !element.closest(MARGIN) && (within ? within.contains(element) : !element.closest("body > header")));
    const main = find("main, [role=main], #content, #main");
    const heading = find("h1", main) ?? find("h2, h3, [role=heading]", main);
    let section = main ?? heading;
    while (!main && section?.parentElement && tidy(prose(section)) === tidy(prose(heading)))
        section = section.parentElement;
    const errors = elements.filter(element => !element.matches("html, body, button, a, label, input")
        && [element.id, ...element.classList].some(name => ERROR.test(name)) && isShown(element));
    const list = selector => [...(section ?? document).querySelectorAll(selector)]
        .filter(element => isShown(element) && !element.closest(`${MARGIN}, header`));
    return [
        tidy(heading?.innerText),
        section ? prose(section).split("\n").map(tidy).filter(Boolean).join("\n").slice(0, 2000) : "",
        errors.map(element => tidy(element.innerText).slice(0, 1000)).filter(Boolean).slice(0, 20),
        list("tr + tr, [role=row] + [role=row], dd, textarea, select").length > 0,
        list("button, input[type=submit], input[type=button]").map(button => tidy(button.innerText || button.value)),
    ];
}"""
_DENIAL_HEADING = re.compile(
    r"\W*(?:(?:error|sorry|oops|http|40[13]|you|are|do|have)\W+)*"
    r"(?:(?:access|permission|request)(?: is| was| has been)? denied|forbidden|unauthori[sz]ed|no access"
    r"|not (?:authori[sz]ed|allowed|permitted)|(?:not have|don.t have|insufficient) (?:access|permissions?|privileges)"
    r"|(?:sign|log)[ -]?in prohibited)(?:\W*(?:40[13]\W*)?$|[.!] | to )",
    re.IGNORECASE,
)
_ADDRESSES_READER = re.compile(r"\b(?:you|your|this)\b", re.IGNORECASE)
_WAY_BACK = re.compile(
    r"\b(?:back|return|home|request|again|retry|out|logout|switch|contact|close|ok)\b|^\W*$", re.IGNORECASE
)
_MALFUNCTION = re.compile(
    r"database (?:error|connection)|sqlstate|denied for (?:user \S+@|table|relation|schema|database)|\berrno\b|eacces"
    r"|traceback|too many|rate.?limit|session (?:has )?(?:expired|timed out)",
    re.IGNORECASE,
)
"""Errors that use the words or the status of a denial. This can only withdraw a denial, never establish one."""
_CONSENT_LABEL = re.compile(
    r"(?:accept|allow|approve|authori[sz]e|grant|agree|proceed|continue)\b", re.IGNORECASE
)


@dataclass(frozen=True, slots=True)
class Content:
    """The main heading, the beginning of the main text, and the error-styled texts of a page.

    `main` has one line per block, without forms and navigation. `heading` and `main` are "" if the markup does not
    identify them. `has_data` is true if the main content has a table or an editor, and `buttons` are its buttons.
    """

    heading: str = ""
    main: str = ""
    errors: tuple[str, ...] = ()
    has_data: bool = False
    buttons: tuple[str, ...] = ()

    @property
    def has_denial_heading(self) -> bool:
        """Whether the main heading states a denial, and is not the title of an article or a table."""
        is_short = len(self.main) <= MAX_DENIAL_LENGTH and not self.has_data
        return is_short and bool(_DENIAL_HEADING.match(simplify_typography(self.heading)))


def read_content(page: Page) -> Content:
    """Read a page's content; it is empty during a navigation."""
    with suppress(BrowserError):
        heading, main, errors, has_data, buttons = page.evaluate(_READ_CONTENT_SCRIPT)
        return Content(heading, main, tuple(errors), has_data, tuple(buttons))
    return Content()


def is_malfunction(status: int, screen: Screen, content: Content, named_text: str = "") -> bool:
    """Return whether a page reports an outage, a rate limit or an expired session, apart from `named_text`."""
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR or status == HTTPStatus.TOO_MANY_REQUESTS:
        return True
    return bool(
        _MALFUNCTION.search(content.main or " ".join(screen.lines)) and not _MALFUNCTION.search(named_text)
    )


def states_denial(status: int, screen: Screen, content: Content) -> bool:
    """Return whether a page refuses its reader: by HTTP 403, or by a statement that takes the place of its content."""
    if is_malfunction(status, screen, content) or is_csrf_message(None, " ".join(screen.lines)):
        return False
    if status == HTTPStatus.FORBIDDEN or content.has_denial_heading:
        return True
    if content.has_data or not all(map(_WAY_BACK.search, content.buttons)):
        return False
    labels = {control.label for control in screen.controls}
    for all_lines in (content.main.splitlines(), screen.lines):
        # The statement comes first, or follows the page's heading.
        lines = tuple(simplify_typography(line) for line in all_lines if line not in labels)
        is_addressed = _ADDRESSES_READER.search(" ".join(lines[:2])) and forms.shows_access_denied(
            replace(screen, lines=lines[:2])
        )
        if sum(map(len, lines)) <= MAX_DENIAL_LENGTH and (
            is_addressed or any(map(_DENIAL_HEADING.match, lines[:2]))
        ):
            return True
    return False


def format_excerpt(lines: tuple[str, ...]) -> str:
    """Return the beginning of a page's text as one line."""
    return excerpts.make_page_excerpt(" ".join(lines), _MAX_EXCERPT_LENGTH)


def find_way_forward(screen: Screen) -> Control | None:
    """Return a button such as "Proceed", which shows that the page is a consent prompt rather than a denial."""
    button = forms.find_consent_button(screen, ())
    return button if button and not button.url and _CONSENT_LABEL.match(button.label) else None
