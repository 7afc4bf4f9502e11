"""Tells a login form from other forms with a password field, and measures what else an HTML page shows.

The "margin" of a page is everything outside its main content: navigation bars, headers, sidebars, footers, dialogs
and hidden elements. A login box in the margin does not mean that the content is protected.
"""

import re
from collections import Counter
from functools import lru_cache
from html.parser import HTMLParser

LOGIN_WORDS = re.compile(
    r"(?<![a-z])(?:(?:log|sign)[-_ ]?(?:in|on)|authenticate|anmeld(?:en|ung)|einloggen|inloggen|se connecter"
    r"|iniciar sesi[oó]n|accedi|entrar|zaloguj|войти|登录|ログイン)(?![a-z])",
    re.IGNORECASE,
)
_EDIT_WORDS = re.compile(
    r"\b(?:add|apply|change|create|delete|history|install|register|save|set|settings|sign[- ]?up|test|update)\b",
    re.IGNORECASE,
)
_SCRIPT_REDIRECT = re.compile(r"""\s*(?:\w+\.)?location(?:\.href\s*=|\s*=|\.\w+\()\s*["']([^"']+)""")
_REFRESH = re.compile(r"""\s*\d\s*;\s*url\s*=\s*["']?([^"']+)""", re.IGNORECASE)
_HIDDEN_STYLE = re.compile(r"display\s*:\s*none")
_VOID_TAGS = frozenset({"area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source"})
_UNRENDERED_TAGS = ("script", "style", "template", "noscript", "svg", "select", "textarea")
_MARGIN_TAGS = ("nav", "header", "aside", "footer", "dialog")
_HEADING_TAGS = ("title", "h1", "h2", "h3", "legend")
_TEXT_INPUTS = frozenset({"text", "email", "tel", "number", "url"})
_MAX_TEXT_INPUTS = 3
"""A login form has at most three text fields: a username, a realm and a one-time code."""
_MAX_FORM_TEXT = 300
"""Form text beyond this many characters counts as page content: some frameworks wrap the page in one form."""
_MAX_BYTES = 1_000_000


def _is_login_label(label: str) -> bool:
    return bool(LOGIN_WORDS.search(label)) and not _EDIT_WORDS.search(label)


class Form:
    """An HTML form, or the collection of fields that are outside all forms.

    Attributes:
        passwords: The `autocomplete` attribute of each password field.
        text_inputs: The number of text fields.
        is_marginal: Whether the password field is in the page's margin or follows an article.

    """

    def __init__(self, action: str = "") -> None:
        self.action = action
        self.passwords: list[str] = []
        self.buttons: list[str] = []
        self.headings: list[str] = []
        self.text_inputs = self.text_length = 0
        self.is_marginal = False

    @property
    def is_labelled_login(self) -> bool:
        """Whether its button, heading or action names a login."""
        return any(map(_is_login_label, (*self.buttons, *self.headings, self.action)))

    @property
    def may_check_password(self) -> bool:
        """Whether it may check an existing password, rather than set or store one."""
        if len(self.passwords) != 1 or self.text_inputs > _MAX_TEXT_INPUTS:
            return False
        # Some login forms declare "new-password" to turn autofill off.
        return any(map(_is_login_label, self.buttons)) or not (
            "new-password" in self.passwords or any(map(_EDIT_WORDS.search, (*self.buttons, *self.headings)))
        )


class Layout(HTMLParser):
    """An HTML parser that collects the features which show whether a page is a login page.

    Attributes:
        forms: The page's forms. The first entry holds the fields that are outside all forms.
        text_length: The number of visible characters outside forms, headings, the margin and login links.
        redirect: The target of a meta refresh, or of a script that starts with a redirect.

    """

    def __init__(self) -> None:
        super().__init__()
        self.forms = [Form()]
        self.text_length = 0
        self.has_script = self.has_login_link = self.has_article = self.has_table = False
        self.redirect = ""
        self._titles: dict[str, str] = {}
        self._stack: list[tuple[str, bool]] = []
        self._open_tags = Counter[str]()

    @property
    def login_form(self) -> Form | None:
        """The form that may check a password, except a login box in the margin of a page with content."""
        has_content = self.text_length > 0 and not self.has_login_title
        candidates = (form for form in self.forms if form.may_check_password)
        return next((form for form in candidates if not (form.is_marginal and has_content)), None)

    @property
    def has_login_title(self) -> bool:
        """Whether the title or the first heading names a login."""
        return any(map(_is_login_label, self._titles.values()))

    @property
    def has_login_button(self) -> bool:
        """Whether a button names a login."""
        return any(_is_login_label(button) for form in self.forms for button in form.buttons)

    @property
    def shows_application(self) -> bool:
        """Whether it has a data table, or a button outside the login form that edits something."""
        login_form = self.login_form
        other_forms = (form for form in self.forms if form is not login_form or form is self.forms[0])
        return self.has_table or any(
            _EDIT_WORDS.search(label) for form in other_forms for label in form.buttons
        )

    @property
    def _current_form(self) -> Form:
        return self.forms[-1 if self._is_inside("form") else 0]

    def _is_inside(self, *tags: str) -> bool:
        return any(self._open_tags[tag] for tag in tags)

    @property
    def _is_in_margin(self) -> bool:
        return bool(self._stack) and self._stack[-1][1]

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Track the open element, and record forms, inputs and meta refreshes."""
        attributes = {name: value or "" for name, value in attrs}
        is_hidden = "hidden" in attributes or bool(_HIDDEN_STYLE.search(attributes.get("style", "")))
        is_marginal = self._is_in_margin or is_hidden or tag in _MARGIN_TAGS
        if tag not in _VOID_TAGS:
            self._stack.append((tag, is_marginal))
            self._open_tags[tag] += 1
        self.has_script |= tag == "script"
        if self._is_inside(*_UNRENDERED_TAGS):
            return
        self.has_table |= tag == "th" and not self._is_inside("form")
        self.has_article |= tag == "article"
        if tag == "form":
            self.forms.append(Form(attributes.get("action", "").partition("?")[0]))
        elif tag == "input" and not is_hidden:
            self._add_input(attributes)
        elif tag == "meta" and (refresh := _REFRESH.match(attributes.get("content", ""))):
            self.redirect = refresh[1]

    def _add_input(self, attributes: dict[str, str]) -> None:
        form, input_type = self._current_form, attributes.get("type", "text").lower()
        if input_type == "password":
            form.passwords.append(attributes.get("autocomplete", "").lower())
            # Some CSS frameworks use <article> for the card around a login form.
            follows_article = self.has_article and not self._is_inside("article")
            form.is_marginal = self._is_in_margin or follows_article
        elif input_type in {"submit", "button"}:
            form.buttons.append(attributes.get("value", ""))
        elif input_type in _TEXT_INPUTS:
            form.text_inputs += 1

    def handle_endtag(self, tag: str) -> None:
        """Close the innermost open element with this tag, and any unclosed elements inside it."""
        remaining = self._open_tags[tag] - 1
        while self._open_tags[tag] > remaining >= 0:
            self._open_tags[self._stack.pop()[0]] -= 1

    def handle_data(self, data: str) -> None:
        """Record text as a script redirect, button label, login link, heading or page content."""
        if self._is_inside("script") and (redirect := _SCRIPT_REDIRECT.match(data)):
            self.redirect = redirect[1]
        if self._is_inside(*_UNRENDERED_TAGS) or not (text := " ".join(data.split())):
            return
        form = self._current_form
        if self._is_inside("button"):
            form.buttons.append(text)
        elif self._is_inside("a") and _is_login_label(text):
            self.has_login_link = True
        elif self._is_inside(*_HEADING_TAGS):
            form.headings.append(text)
            if not self._is_in_margin:
                self._titles.setdefault("title" if self._is_inside("title") else "heading", text)
        elif not (self._is_in_margin or self._is_inside("label")):
            form.text_length += len(text)
            if form is self.forms[0] or form.text_length > _MAX_FORM_TEXT:
                self.text_length += len(text)


@lru_cache(maxsize=16)
def parse_layout(body: bytes) -> Layout:
    """Parse the first megabyte of a page; broken HTML is read as far as possible."""
    layout = Layout()
    # Unlike a browser, the parser would skip all that follows an unclosed "<![CDATA[".
    layout.feed(body[:_MAX_BYTES].decode(errors="replace").replace("<![", "<! ["))
    layout.close()
    return layout
