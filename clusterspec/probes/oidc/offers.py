"""Find the login links and buttons in an HTML page."""

import re
from contextlib import suppress
from dataclasses import dataclass, field
from html.parser import HTMLParser
from urllib.parse import urlencode, urljoin, urlsplit

from clusterspec.probes.web.login_labels import LOCAL_LOGIN

SIGN_IN = re.compile(r"(?:sign|log)[ -]?(?:in|on)(?: (?:with|via|using|through) .+)?", re.IGNORECASE)
"""The whole label of a control that only a visitor without a session gets."""
SINGLE_SIGN_ON, ANY_LOGIN = 2, 1
"""The priorities of login controls."""

_SSO_LABEL = re.compile(
    r"(?:(?:sign|log)[ -]?(?:in|on)|continue|authenticate) (?:with|via|using|through)\b|\bsingle sign.on\b",
    re.IGNORECASE,
)
_PROTOCOL = re.compile(r"(?<![a-z])(?:o(?:auth2?|idc|penid)|sso)(?![a-z])", re.IGNORECASE)
_LOGIN_PATH = re.compile(r"/(?:(?:sign|log)[-_]?(?:in|on)|auth(?:enticate)?)(?:[/.]|$)", re.IGNORECASE)
_SIGN_OUT = re.compile(r"(?<![a-z])(?:sign|log)[ _-]?(?:out|off)(?![a-z])", re.IGNORECASE)
_SIGN_UP = re.compile(r"(?<![a-z])(?:sign[ _-]?up|register|forgot|reset)", re.IGNORECASE)
_REFRESH = re.compile(r"url\s*=\s*['\"]?([^'\"]+)", re.IGNORECASE)
_MAX_CHARACTERS = 500_000
_LONGEST_LABEL = 60


@dataclass(frozen=True, slots=True)
class Offer:
    """A link or button (a "control") on a page. `url` is its GET target, or "" if it needs a script or a POST."""

    label: str
    url: str = field(repr=False)


@dataclass(slots=True)
class Outline:
    """The parts of a page's static HTML that matter for finding a login.

    Attributes:
        controls: The links and buttons.
        refresh: The target of a `<meta>` refresh, or "".
        has_field: Whether the page has a text, email or password input.

    """

    controls: list[Offer] = field(default_factory=list[Offer])
    refresh: str = field(default="", repr=False)
    has_field: bool = False
    has_password: bool = False
    has_script: bool = False

    @property
    def logins(self) -> list[Offer]:
        """The controls that may start a login, SSO logins first."""
        offers = (
            offer for offer in dict.fromkeys(self.controls) if rank_login_control(offer.label, offer.url)
        )
        return sorted(offers, key=lambda offer: -rank_login_control(offer.label, offer.url))

    @property
    def offers_sign_out(self) -> bool:
        """Whether the page has a sign-out control, which indicates a session."""
        return any(is_sign_out(offer.label, offer.url) for offer in self.controls)


def rank_login_control(label: str, url: str) -> int:
    """Return a control's priority: `SINGLE_SIGN_ON`, `ANY_LOGIN`, or 0 if it does not start a login.

    The URL path is checked as well as the label, because the path does not depend on the page's language.
    """
    path = path_of(url)
    if len(label) > _LONGEST_LABEL or is_sign_out(label, url) or _SIGN_UP.search(f"{label} {path}"):
        return 0
    if _PROTOCOL.search(f"{label} {path}"):
        return SINGLE_SIGN_ON
    if _SSO_LABEL.search(label):
        return ANY_LOGIN if LOCAL_LOGIN.search(label) else SINGLE_SIGN_ON
    return ANY_LOGIN if SIGN_IN.fullmatch(label) or _LOGIN_PATH.search(path) else 0


def is_sign_out(label: str, url: str) -> bool:
    """Return whether a control ends a session."""
    return _SIGN_OUT.search(f"{label} {path_of(url)}") is not None


def path_of(url: str) -> str:
    """Return the path of a URL; "" if it is none."""
    with suppress(ValueError):
        return urlsplit(url).path
    return ""


def parse_outline(html: str, url: str) -> Outline:
    """Parse the HTML of the page at `url`. Broken HTML is parsed as far as possible."""
    reader = _OutlineParser(url)
    # Unlike a browser, the parser would skip all that follows an unclosed "<![CDATA[".
    reader.feed(html[:_MAX_CHARACTERS].replace("<![", "<! ["))
    reader.close()
    return reader.outline


@dataclass(slots=True)
class _Form:
    """An HTML form. `action` is "" unless the method is GET. `has_field` is true if the form needs user input."""

    action: str
    hidden: dict[str, str] = field(default_factory=dict[str, str])
    labels: list[str] = field(default_factory=list[str])
    has_field: bool = False


class _OutlineParser(HTMLParser):
    def __init__(self, url: str) -> None:
        super().__init__(convert_charrefs=True)
        self.outline = Outline()
        self._url = url
        self._form: _Form | None = None
        self._control: tuple[str, dict[str, str]] | None = None
        self._words: list[str] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = {name: value or "" for name, value in attrs}
        if tag in {"a", "button"} and self._control is None:
            self._control, self._words = (tag, attributes), []
        elif tag == "form":
            by_get = attributes.get("method", "get").lower() == "get"
            self._form = _Form(self._resolve_link(attributes.get("action", "")) if by_get else "")
        elif tag == "input":
            self._handle_input(attributes)
        elif tag == "script":
            self.outline.has_script = True
        elif tag == "base" and attributes.get("href"):
            self._url = self._resolve_link(attributes["href"]) or self._url
        elif tag == "meta" and attributes.get("http-equiv", "").lower() == "refresh":
            target = _REFRESH.search(attributes.get("content", ""))
            self.outline.refresh = self._resolve_link(target[1]) if target else ""

    def handle_data(self, data: str) -> None:
        if self._control is not None:
            self._words.append(data)

    def handle_endtag(self, tag: str) -> None:
        if self._control is not None and tag == self._control[0]:
            attributes, self._control = self._control[1], None
            label = " ".join("".join(self._words).split()) or attributes.get("aria-label", "")
            if tag == "button" and self._form is not None:
                self._form.labels.append(label)
            else:
                link = attributes.get("href", "#")
                url = "" if link.startswith("#") else self._resolve_link(link)
                self.outline.controls.append(Offer(label, url))
        elif tag == "form" and self._form is not None:
            form, self._form = self._form, None
            query = f"?{urlencode(form.hidden)}" if form.hidden else ""
            url = f"{form.action.partition('?')[0]}{query}" if form.action else ""
            # Skip forms with input fields: their button submits the website's local login, not SSO.
            self.outline.controls += [Offer(label, url) for label in form.labels if not form.has_field]

    def _handle_input(self, attributes: dict[str, str]) -> None:
        kind, form = attributes.get("type", "text").lower(), self._form or _Form("")
        if kind == "hidden" and attributes.get("name"):
            form.hidden[attributes["name"]] = attributes.get("value", "")
        elif kind == "submit":
            form.labels.append(attributes.get("value", ""))
        elif kind in {"text", "email", "password"}:
            form.has_field = self.outline.has_field = True
            self.outline.has_password |= kind == "password"

    def _resolve_link(self, link: str) -> str:
        """Resolve a link to an absolute HTTP(S) URL; "" for other schemes, such as `javascript:`."""
        with suppress(ValueError):
            url = urljoin(self._url, link.strip())
            if urlsplit(url).scheme in {"http", "https"}:
                return url
        return ""
