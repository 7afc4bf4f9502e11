"""Formats recorded actions as Gherkin steps, escaping their arguments and replacing secrets with credentials."""

import itertools
import re
import unicodedata
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace
from typing import Literal
from urllib.parse import parse_qsl, unquote, unquote_plus, urlsplit

from clusterspec.core.redaction import excerpts, names
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.text import sanitize_text
from clusterspec.journeys.steps.placeholders import PLACEHOLDER
from clusterspec.probes.browser.matches import Kind
from clusterspec.probes.browser.page_text import has_words

CLICK, SEES = "clicks {}", "sees {}"
_UNQUOTABLE = re.compile(r'(?<!\\)((?:\\\\)*\\)(?="|$)')
"""An odd number of backslashes before a quote or the end, which a quoted argument cannot express."""
_MIN_DISTINCT_LENGTH = 8
_URL_PART = re.compile(r"[^/?#&=]+")


@dataclass(frozen=True, slots=True)
class Value:
    """Text that the user has typed. The `field` names the credential that replaces a secret."""

    text: str
    field: str = ""
    is_secret: bool = False


@dataclass(frozen=True, slots=True)
class Reference:
    """The way in which a step names an element: by `name`, by `name` and `near`, or by a CSS `selector`.

    The other fields describe the recorded element, so that a replay can recognize it or name it differently.
    """

    name: str = ""
    near: str = ""
    selector: str = ""
    kind: Kind = field(default="element", compare=False)
    tag: str = field(default="", compare=False)
    neighbours: tuple[str, ...] = field(default=(), compare=False, repr=False)
    selectors: tuple[str, ...] = field(default=(), compare=False, repr=False)


@dataclass(slots=True)
class Trace:
    """The page on which a step was recorded, and the step's effect. "Own data" has the unique word.

    Attributes:
        url: The page before the step, or the page that it opens.
        is_about_own_data: Whether the page's title, a heading, a dialog or a field has that word.
        is_in_overlay: Whether the element is in a dialog, a menu, or another layer above the page.

    """

    url: str = ""
    is_opening: bool = False
    shows_own_data: bool = False
    is_about_own_data: bool = False
    is_in_overlay: bool = False
    has_written: bool = False
    has_sent_own_data: bool = False


@dataclass(frozen=True, slots=True)
class Step:
    """A step that is not written yet. Each `{}` of the `template` stands for one of the `arguments`.

    A step without a template is only a `note`, which becomes a comment.
    """

    template: str
    arguments: tuple[str | Value | Reference, ...] = ()
    keyword: Literal["When", "Then"] = "When"
    note: str = ""
    is_cleanup: bool = False
    trace: Trace = field(default_factory=Trace, compare=False)


def make_identifier(text: str) -> str:
    """Return the ASCII words of a text, in lower case and joined by hyphens; "" if it has none."""
    ascii_text = unicodedata.normalize("NFKD", text.lower()).encode("ascii", "ignore").decode()
    return "-".join(re.findall("[a-z0-9]+", ascii_text))[:60].strip("-")


def _contains_secret(text: str, secret: str) -> bool:
    """A short secret counts only as a whole word, because it may be a substring of ordinary words."""
    return secret in text if len(secret) >= _MIN_DISTINCT_LENGTH else has_words(text, secret)


def _replace_tokens(url: str) -> str:
    """Replace each path segment or parameter value that may be a secret with TOKEN."""
    origin = re.match(r"(?:\w+://[^/?#]*)?", url)
    start = origin.end() if origin else 0
    return url[:start] + _URL_PART.sub(
        lambda part: "TOKEN" if excerpts.has_possible_secret(unquote_plus(part[0])) else part[0], url[start:]
    )


def strip_possible_secrets(url: str) -> str:
    """Return a URL without the parameters that may be secrets, and with TOKEN for such a part of its path."""
    return _replace_tokens(Writer(Redactor()).drop_secret_parameters(url))


class Writer:
    """Formats steps. Each of the `unique_words` is written as `{unique}`."""

    def __init__(
        self,
        redactor: Redactor,
        unique_words: Collection[str] = (),
        credentials: Collection[str] = (),
        list_typed_secrets: Callable[[], Collection[str]] = tuple,
    ) -> None:
        self._redactor, self._unique_words, self._credentials = redactor, unique_words, credentials
        self._list_typed_secrets = list_typed_secrets
        self.new_credentials: dict[str, str] = {}
        """The name of each typed secret that the inventory lacks, by value. A replay uses these values."""

    def has_secret(self, text: str) -> bool:
        """Return whether a text contains a secret of the run, or one that the user has typed."""
        return (
            self._redactor.text(text) != sanitize_text(text)
            or bool(self._redactor.leaks(text.encode("utf-8", "backslashreplace")))
            or any(_contains_secret(text, secret) for secret in self._list_typed_secrets() if secret)
        )

    def can_name(self, text: str) -> bool:
        """Return whether a page's text can identify an element. A long random word may be a token, and will change."""
        return (
            sanitize_text(text) == text and not _UNQUOTABLE.search(text) and not self._may_have_secret(text)
        )

    def _may_have_secret(self, text: str) -> bool:
        return excerpts.has_possible_secret(self.replace_unique(text, " ")) or self.has_secret(text)

    def is_unique(self, text: str) -> bool:
        """Return whether a text belongs to data that this recording has created."""
        return self.replace_unique(text, "") != text or "{unique}" in text

    def make_open_step(self, url: str, base_url: str) -> Step:
        """Return the step that opens a URL, without the parameters that may be secrets."""
        return replace(self._build_open_step(url, base_url), trace=Trace(url, is_opening=True))

    def _build_open_step(self, url: str, base_url: str) -> Step:
        parts = urlsplit(url)
        url = parts._replace(netloc=parts.netloc.rpartition("@")[2]).geturl()
        safe_url = self.drop_secret_parameters(url)
        if self.has_secret(unquote(safe_url)):
            return Step("", note="a page was opened whose URL contains a secret")
        origin = f"{parts.scheme}://{urlsplit(safe_url).netloc}"
        stable_url = origin + self.replace_unique(safe_url.removeprefix(origin), " ")
        if _replace_tokens(stable_url) != stable_url:
            return Step("", note="a page was opened whose URL may contain a token, as an invitation does")
        base_url = base_url.rstrip("/")
        is_below_base = base_url and safe_url.startswith(f"{base_url}/")
        path = safe_url.removeprefix(base_url) if is_below_base else safe_url
        note = "" if safe_url == url else "parameters that may be secrets were removed from this URL"
        return Step("opens {}", (path.replace("%7Bunique%7D", "{unique}"),), note=note)

    def drop_secret_parameters(self, url: str) -> str:
        """Remove the parameters that may be secrets from the query and the fragment of a URL."""
        rest, _, fragment = url.partition("#")
        base, _, query = rest.partition("?")
        query, fragment = (
            "&".join(pair for pair in pairs.split("&") if not self._is_secret_parameter(pair))
            for pairs in (query, fragment)
        )
        return f"{base}{query and '?'}{query}{fragment and '#'}{fragment}"

    def _is_secret_parameter(self, pair: str) -> bool:
        pairs = ((name.rpartition("?")[2], value) for name, value in parse_qsl(pair))
        # The step must still work, so a name of one letter, such as the `q` of a search, is decided by its value.
        return any(
            (len(name) > 1 and names.may_be_secret_parameter(name)) or not self.can_name(value)
            for name, value in pairs
        )

    def format_step(self, step: Step) -> tuple[list[str], str]:
        """Return a step's comments, and its text without the keyword."""
        if step.template == SEES and self._may_have_secret(str(step.arguments[0])):
            step = Step("", note="expect another text here; the chosen one may be a secret")
        notes = [step.note] if step.note else []
        arguments = [self._format_argument(argument, notes) for argument in step.arguments]
        actor = "" if step.template.startswith("the page ") else "she "
        text = f"{'afterwards, ' if step.is_cleanup else ''}{actor}{step.template.format(*arguments)}"
        comments = [f"# To do: {' '.join(sanitize_text(note).split())}." for note in notes]
        return comments, text if step.template else ""

    def _format_argument(self, argument: str | Value | Reference, notes: list[str]) -> str:
        if isinstance(argument, Reference):
            texts = filter(None, (argument.selector or argument.name, argument.near))
            prefix = "the element " if argument.selector else ""
            return prefix + " next to ".join(self._format_argument(text, notes) for text in texts)
        value = argument if isinstance(argument, Value) else Value(argument)
        has_secret = self._may_have_secret if isinstance(argument, Value) else self.has_secret
        if value.text and (value.is_secret or has_secret(value.text)):
            return self._format_credential(value, notes)
        if _UNQUOTABLE.search(value.text):
            notes.append("a backslash was doubled, because a step cannot have one before a quote")
            value = replace(value, text=_UNQUOTABLE.sub(r"\1\\", value.text))
        text = PLACEHOLDER.sub(
            lambda match: match[0] if match[0] == "{unique}" else f"{{{match[0]}}}", sanitize_text(value.text)
        )
        return '"{}"'.format(self.replace_unique(text, "{unique}").replace('"', r"\"").replace("\n", " "))

    def _format_credential(self, value: Value, notes: list[str]) -> str:
        leaked_names = self._redactor.leaks(value.text.encode("utf-8", "backslashreplace"))
        label = "" if self.has_secret(value.field) else value.field
        name = next((name for name in leaked_names if name in self._credentials), "")
        name = name or self._name_credential(value.text, make_identifier(label) or "secret")
        notes.append(
            f"this step needs [credentials.{name}] in the inventory, with the `hosts` that may receive it"
        )
        return f'"{{credentials.{name}}}"'

    def _name_credential(self, secret: str, stem: str) -> str:
        """Return the one name of a value, which no other value and no credential of the inventory has."""
        taken = {*self._credentials, *self.new_credentials.values()}
        candidates = (f"{stem}-{number}" if number > 1 else stem for number in itertools.count(1))
        return self.new_credentials.setdefault(secret, next(name for name in candidates if name not in taken))

    def replace_unique(self, text: str, replacement: str) -> str:
        """Replace each unique word in a text."""
        for word in self._unique_words:
            text = re.sub(re.escape(word), replacement, text, flags=re.IGNORECASE)
        return text

    def format_steps(self, steps: Collection[Step], previous_keyword: str = "") -> list[str]:
        """Return the lines of consecutive steps, in which `And` replaces a repeated keyword."""
        lines: list[str] = []
        self.new_credentials = {}  # a value that was typed over gives up its name
        for step in steps:
            comments, text = self.format_step(step)
            lines += comments
            if text and (step.is_cleanup or step.keyword == previous_keyword):
                lines.append(f"And {text}")
            elif text:
                lines.append(f"{step.keyword} {text}")
                previous_keyword = step.keyword
        return lines
