"""Read a page's error messages and main content, and detect whether the page denies access."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

from clusterspec.probes.browser import forms
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.web._readings import simplify_typography
from clusterspec.redaction import _excerpts

if TYPE_CHECKING:
    from playwright.sync_api import Page

    from clusterspec.probes.browser.screens import Control, Screen

MAX_DENIAL_LENGTH = 400
"""The maximum length of a denial page with HTTP 200. A longer page merely mentions a denial."""
_MAX_EXCERPT_LENGTH = 300
# Returns the three fields of `Content`. The main text is that of the <main> element or, without one, of the nearest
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
    const prose = node => node.nodeType === Node.TEXT_NODE ? node.data
        : node.nodeType !== Node.ELEMENT_NODE || node.matches(`${MARGIN}, form, button, script, style`)
            || getComputedStyle(node).display === "none" ? ""
        : ` ${[...(node.shadowRoot ?? node).childNodes].map(prose).join("")} `;
    const find = (selector, within) => elements.find(element => element.matches(selector) && isShown(element)
        && !element.closest(MARGIN) && (within ? within.contains(element) : !element.closest("body > header")));
    const main = find("main, [role=main], #content, #main");
    const heading = find("h1", main) ?? find("h2, h3, [role=heading]", main);
    let section = main ?? heading;
    while (!main && section?.parentElement && tidy(prose(section)) === tidy(prose(heading)))
        section = section.parentElement;
    const errors = elements.filter(element => !element.matches("html, body, button, a, label, input")
        && [element.id, ...element.classList].some(name => ERROR.test(name)) && isShown(element));
    return [
        tidy(heading?.innerText),
        section ? tidy(prose(section)).slice(0, 100000) : "",
        errors.slice(0, 20).map(element => tidy(element.innerText).slice(0, 1000)),
    ];
}"""
_DENIAL_HEADING = re.compile(
    r"\W*(?:(?:error|sorry|oops|http|40[13]|you|are|do|have)\W+)*"
    r"(?:(?:access|permission|request)(?: is| was| has been)? denied|forbidden|unauthori[sz]ed|no access"
    r"|not (?:authori[sz]ed|allowed|permitted)|(?:not have|don.t have|insufficient) (?:access|permissions?|privileges))"
    r"(?:\W*(?:40[13]\W*)?$| to | for )",
    re.IGNORECASE,
)
_CONSENT_LABEL = re.compile(
    r"(?:accept|allow|approve|authori[sz]e|grant|agree|proceed|continue)\b", re.IGNORECASE
)


@dataclass(frozen=True, slots=True)
class Content:
    """The main heading, the main text and the error-styled texts of a page.

    `main` excludes forms and navigation. `heading` and `main` are "" if the markup does not identify them.
    """

    heading: str = ""
    main: str = ""
    errors: tuple[str, ...] = ()

    @property
    def has_denial_heading(self) -> bool:
        """Whether the main heading states a denial, and is not the title of an article."""
        is_short = len(self.main) <= MAX_DENIAL_LENGTH
        return is_short and bool(_DENIAL_HEADING.match(simplify_typography(self.heading)))


def read_content(page: Page) -> Content:
    """Read a page's content; it is empty during a navigation."""
    with suppress(BrowserError):
        heading, main, errors = page.evaluate(_READ_CONTENT_SCRIPT)
        return Content(heading, main, tuple(errors))
    return Content()


def format_excerpt(lines: tuple[str, ...]) -> str:
    """Return the beginning of a page's text as one line."""
    return _excerpts.redact_and_truncate(" ".join(lines), _MAX_EXCERPT_LENGTH)


def find_way_forward(screen: Screen) -> Control | None:
    """Return a button such as "Proceed", which shows that the page is a consent prompt rather than a denial."""
    button = forms.find_consent_button(screen, ())
    return button if button and not button.url and _CONSENT_LABEL.match(button.label) else None
