"""Removes secrets from everything that a run writes, in two stages.

``Redactor.text`` replaces known values and patterns of secrets (``redaction.shapes``) in each text as it is
recorded, and archives are redacted too. ``Redactor.leaks`` searches each finished file for known values
in the same forms (``core.redaction.secret_forms``) and inside base64 (``redaction.encodings``), and
``reports.record.store`` refuses to write a file that holds one.

Not found: a secret in the pixels of a screenshot, one that is split over several texts, hashed or encrypted, and a
known value shorter than ``MIN_DISTINCTIVE_LENGTH`` characters inside a word.

A secret is "strong" if it has at least that many characters, and "weak" otherwise. The "generation" counts the secrets
registered so far, so that text which was already scanned only needs to be searched for newer secrets.
"""

import json
import re
import threading
from collections.abc import Callable, Iterable, Iterator
from itertools import islice
from typing import Any, NamedTuple
from urllib.parse import unquote

from clusterspec.core import text as words
from clusterspec.core.redaction import encodings, fields, index, packed, remainders, secret_forms, shapes
from clusterspec.core.redaction import readings as redaction_readings
from clusterspec.core.redaction.needles import MultiStringMatcher

WITHHELD = "[withheld: this text could not be checked for secrets]"
MIN_DISTINCTIVE_LENGTH = secret_forms.MIN_STRONG_LENGTH
"""Minimum length at which a known secret is unlikely to match an ordinary word by accident."""
_MIN_LINE_LENGTH = 16
"""A line of a multi-line secret (a PEM key) is itself a secret if it has at least this length."""
_LONG_SECRET_LENGTH = 48
_TRUNCATED_LENGTH = 24
"""The first and last characters of a long secret are secrets too, since tools truncate long values."""
_CERTIFICATE = "-----BEGIN CERTIFICATE"
_HOST_KEY = re.compile(r"(?:@[\w-]+\s+)?\S+\s+(?:sk-)?(?:ssh|ecdsa)-\S+\s+AAAA[A-Za-z0-9+/=]+(?:\s.*)?")
"""Matches a `known_hosts` line. Its hostname and address must stay readable in messages."""
_ENCODED_SPANS = re.compile(
    r"[A-Za-z0-9+/_-]{12,}={0,2}|[^\s\"'<>=#,;(){}\[\]]*%[0-9A-Fa-f]{2}[^\s\"'<>=#,;(){}\[\]]*"
)
"""Matches base64 and URL-encoded spans, which may hide a secret in an encoding that was not precomputed."""
_URL_PASSWORD = re.compile(r"://[^\s/:@]*+:([^\s/@]++)@")
_BASE64_RUN = re.compile(r"(?:[A-Za-z0-9+/_-]|%2[BF]){8,}(?:=|%3D){0,2}")
_NAME = re.compile(r"\w++(?:[.-]\w++)*")
_WORD_CHARACTER = re.compile(r"\w")
_LINES = re.compile(r"[^\n]+")
_MAX_CACHED_TEXTS = 20_000


class SecretFound(Exception):
    """A file was not written because it contains a known secret.

    ``names`` are the secrets' names, ``where`` the scenarios (or parts of the run) that hold them.
    """

    def __init__(self, file: str, names: Iterable[str], where: Iterable[str]) -> None:
        self.file, self.names, self.where = file, tuple(names), tuple(where)
        super().__init__(
            f"{file} was not written because it contains a secret ({words.join_with_and(list(self.names))}), "
            f"from {words.join_with_and(list(self.where)) if self.where else 'an unknown part of the run'}."
        )


class _Generation(NamedTuple):
    """The sizes of the redactor's collections at one generation. Later entries belong to newer secrets.

    Attributes:
        strong: The number of precomputed escaped and base64 forms of strong secrets.
        plain: The number of unencoded forms, which are searched for in decoded content.
        weak: The number of weak secrets.
        forms: The number of forms in the index of strong secrets.
        ends: The number of their prefixes and suffixes.

    """

    strong: int
    plain: int
    weak: int
    forms: int
    ends: int


class Redactor:
    """Known secret values by name, and the patterns of secrets.

    Register a value with ``know`` as soon as it is known; the final scan finds it in earlier records. The values
    are never part of the repr.

    A strong secret is searched for in four ways, each with its own index: ``_strong`` finds its exact escaped and
    base64 forms, ``secret_forms`` a regrouped or truncated copy, and ``remainders`` a few characters left beside a cut.
    As a last resort, ``_plain`` is searched after all nested encodings in the text have been decoded.
    """

    __slots__ = (
        "_base64",
        "_cleaned",
        "_cookie_pattern",
        "_cookies",
        "_forms",
        "_generation",
        "_learning",
        "_marks",
        "_plain",
        "_remainders",
        "_seeds",
        "_strong",
        "_values",
        "_weak",
        "_weak_forms",
    )

    def __init__(self, secrets: Iterable[tuple[str, str]] = (), cookies: Iterable[str] = ()) -> None:
        """Register (name, value) pairs of secrets. `cookies` names the applications' session cookies."""
        self._cookies = frozenset(cookies)
        self._cookie_pattern = shapes.compile_cookie_pattern(self._cookies)
        self._strong = MultiStringMatcher()  # strong secrets in precomputed escaped and base64 forms
        self._weak: dict[str, str] = {}  # the name of each weak secret, by value
        self._base64: set[bytes] = set()  # the precomputed forms that are base64
        self._forms = index.SecretIndex()  # strong secrets, even if grouped, wrapped or truncated
        self._weak_forms = index.SecretIndex()  # weak secrets, which are replaced only as whole words
        self._remainders = remainders.RemainderIndex()  # short ends beside a marker or an ellipsis
        self._seeds: set[str] = set()  # the names of the secrets that can be TOTP seeds
        self._plain = MultiStringMatcher()  # strong secrets, to be found in decoded content
        self._values: dict[str, str] = {}  # the name of each registered secret, by value
        self._learning = threading.Lock()
        self._generation = 0
        self._marks: list[_Generation] = [_Generation(0, 0, 0, 0, 0)]  # indexed by generation
        # Maps each original text to the generation at which it was redacted, and the redacted text.
        self._cleaned: dict[str, tuple[int, str]] = {}
        for name, value in secrets:
            self.know(name, value)

    def __repr__(self) -> str:
        return f"Redactor(knows {len(set(self._values.values()))} secrets)"

    @property
    def generation(self) -> int:
        """Increases when a secret becomes known: earlier texts must then be scanned again."""
        return self._generation

    @property
    def weak(self) -> tuple[str, ...]:
        """Names of the secrets that are too short for the final scan (see ``MIN_DISTINCTIVE_LENGTH``)."""
        return tuple(sorted(set(self._weak.values())))

    def know(self, name: str, value: str | bytes) -> None:
        """Register the secret ``name`` with this value, in every form in which tools print it.

        An empty value, a certificate and ssh's host keys are ignored. A value shorter than ``MIN_DISTINCTIVE_LENGTH``
        is only replaced where it is a whole word, and is listed in ``weak``.
        """
        secret, _ = words.decode_utf8(value) if isinstance(value, bytes) else (value, True)
        raw = value if isinstance(value, bytes) else value.encode("utf-8", "surrogatepass")
        if not secret.strip() or _is_public(secret):
            return
        with self._learning:
            if secret not in self._values:
                self._register(name, secret, raw)

    def _register(self, name: str, secret: str, raw: bytes) -> None:
        # Other threads may be reading: each dictionary is replaced, never changed.
        strong, plain, weak = self._strong, self._plain, dict(self._weak)
        if index.hide_secrets(name, [(name, secret)]) != name and len(secret) >= MIN_DISTINCTIVE_LENGTH:
            # The marker would repeat the secret, and the final scan would find it there.
            name = "a credential"
        # Parts that may be printed alone, such as the password in a URL, are indexed as secrets too.
        seeds = index.list_seeds(secret)
        parts = [*_split_secret(secret), *seeds]
        for part in parts:
            self._index_part(name, part)
        for part in dict.fromkeys(parts if seeds else [*parts, *_list_ends(secret)]):
            if len(part) < MIN_DISTINCTIVE_LENGTH:
                weak.setdefault(part, name)
                continue
            for form in encodings.list_escaped_forms(part):
                strong.add(form.encode("utf-8", "surrogatepass"), name)
            for variant in (part, words.sanitize_text(part), part.replace(" ", "+")):
                plain.add(variant.encode("utf-8", "surrogatepass"), name)
        if len(secret.strip()) >= MIN_DISTINCTIVE_LENGTH:
            for form in encodings.base64_forms(raw):
                self._base64.add(form.encode())
                strong.add(form.encode(), name)
        if seeds:
            self._seeds = {*self._seeds, name}
        self._weak = weak
        self._values = {**self._values, secret: name}
        self._marks.append(
            _Generation(len(strong), len(plain), len(weak), len(self._forms), len(self._remainders))
        )
        self._generation += 1

    def _index_part(self, name: str, part: str) -> None:
        if len(part.strip()) < MIN_DISTINCTIVE_LENGTH:
            self._weak_forms.add(name, part)
        else:
            self._forms.add(name, part)
            self._remainders.add(name, part)

    def known_since(self, number: int) -> tuple[tuple[str, str], ...]:
        """Return the secrets registered after the first ``number``, to share with another process of the run.

        The caller must never write them to a file.
        """
        return tuple((name, value) for value, name in islice(self._values.items(), number, None))

    def text(self, value: str) -> str:
        """Return the text cleaned (``text.sanitize_text``) and redacted. On any error, the whole text is withheld."""
        # Most texts of a run occur again. A cached text is searched only for secrets registered since.
        since, redacted = self._cleaned.get(value, (-1, ""))
        generation = self._generation  # another thread may learn a secret meanwhile
        try:
            if since < 0 or self.needs_rescan(value.encode("utf-8", "backslashreplace"), since):
                redacted = self._redact(words.sanitize_text(value))
        except Exception:  # noqa: BLE001 - an unchecked text must not be written
            return WITHHELD
        if since < 0 and len(self._cleaned) >= _MAX_CACHED_TEXTS:
            self._cleaned.clear()
        self._cleaned[value] = (generation, redacted)
        return redacted

    def needs_rescan(self, content: bytes, since: int) -> bool:
        """Whether these bytes may hold a secret registered after this generation, and must be redacted again."""
        mark = self._marks[since]
        return (
            len(self._weak) > mark.weak
            or self._forms.may_have_fragments(content, mark.forms)
            or self._remainders.occurs_in(content, mark.ends)
            or bool(self.leaks(content, since))
        )

    def leaks(
        self, content: bytes, since: int = 0, *, recurs: bool = True, seeds_only: bool = False
    ) -> tuple[str, ...]:
        """Return the sorted, unique names of the known secrets that occur in these bytes in any encoding.

        `since` limits the search to secrets registered after that generation, and `seeds_only` to possible TOTP
        seeds. `recurs` means that the same bytes may be searched again, so their decoded form is worth caching.
        """
        if self._generation == since > 0 or (seeds_only and not self._seeds):
            return ()
        mark = self._marks[since]
        names = set(self._strong.within(content, mark.strong).values())
        names |= self._find_encoded_leaks(content, mark.plain, recurs=recurs)
        names |= self._forms.find_names(content, mark.forms, recurs=recurs)
        if not since and b"PRIVATE KEY-----" in content and _holds_private_key(content):
            names.add("private key")
        return tuple(sorted(names & self._seeds if seeds_only else names))

    def leaks_packed(self, content: bytes) -> tuple[str, ...]:
        """Return the known secrets in a file, including inside zip and gzip. An unreadable archive counts as a leak."""
        names = set(self.leaks(content))
        try:
            for part in packed.unpack_contents(content):
                names.update(self.leaks(part))
        except Exception:  # noqa: BLE001 - a broken or oversized archive cannot be checked: fail closed
            names.add("an archive that could not be checked")
        return tuple(sorted(names))

    def redact_archive(self, content: bytes) -> bytes | None:
        """Return a redacted copy of a zip or PNG file, or None for other formats."""
        return packed.redact_file(content, self.text, self.document)

    def document(self, value: str) -> str:
        """Redact a JSON document like ``text``, and also replace the values of fields such as ``password``."""
        try:
            before = json.loads(value)
            after = shapes.redact_document(before, self.text, self._cookies)
        except ValueError:
            return self.text(value)
        except Exception:  # noqa: BLE001 - as in ``text``
            return WITHHELD
        return self.text(value if after == before else json.dumps(after, ensure_ascii=False))

    def data(self, value: Any) -> Any:
        """Redact all strings and keys in a parsed JSON value. Never raises."""
        try:
            after = shapes.redact_document(value, self.text, self._cookies)
            return (
                WITHHELD
                if self.leaks(json.dumps(after, ensure_ascii=False).encode("utf-8", "backslashreplace"))
                else after
            )
        except Exception:  # noqa: BLE001 - as in ``text``
            return WITHHELD

    def _redact(self, value: str) -> str:
        value = self._replace_known(value)
        value = self._cookie_pattern.sub(r"\g<keep>[redacted: cookie]", shapes.redact_patterns(value))
        # If decoding still reveals a secret, replace the encoded span, then the whole line, then the whole text.
        if self._find_encoded_leaks(value.encode("utf-8", "backslashreplace")):
            value = _ENCODED_SPANS.sub(self._redact_leaking_match, value)
            if self._find_encoded_leaks(value.encode("utf-8", "backslashreplace")):
                value = _LINES.sub(self._redact_leaking_match, value)
                if self._find_encoded_leaks(value.encode("utf-8", "backslashreplace")):
                    return WITHHELD
        return value

    def _replace_known(self, value: str) -> str:
        """Replace the known secrets, and change nothing else. This is only the first step of ``text``."""
        if not self._values:
            return value
        # Find all secrets before any is replaced, so that replacing one cannot hide another that overlaps it.
        decoded = redaction_readings.decode_escapes(value)
        readings = redaction_readings.add_reading_without_markup(decoded)
        strong = [
            *self._find_precomputed(value),
            *self._forms.find(readings),
            *self._remainders.find(decoded[-1]),
        ]
        weak = _select_whole_words(value, list(self._weak_forms.find(readings)), strong)
        return index.replace_occurrences(value, [*strong, *weak])

    def _find_precomputed(self, value: str) -> Iterator[index.Occurrence]:
        for encoded, name in self._strong.within(value.encode("utf-8", "surrogatepass")).items():
            form = encoded.decode("utf-8", "surrogatepass")
            for start in secret_forms.find_all(value, form):
                yield index.Occurrence(start, start + len(form), name)
            if encoded in self._base64:
                # The characters around the form hold bits of the secret too.
                for run in _BASE64_RUN.finditer(value):
                    if form in run[0]:
                        yield index.Occurrence(*run.span(), name)

    def _find_encoded_leaks(self, content: bytes, first: int = 0, *, recurs: bool = True) -> set[str]:
        """Decode the content, and return the names of the known secrets in it, skipping the ``first`` oldest."""
        if len(self._plain) <= first:
            return set()
        return set(self._plain.within(encodings.decode_nested(content, recurs=recurs), first).values())

    def _redact_leaking_match(self, match: re.Match[str]) -> str:
        names = self._find_encoded_leaks(match[0].encode("utf-8", "backslashreplace"))
        return f"[redacted: {min(names)}]" if names else match[0]


def get_known_replacer(redactor: Redactor) -> Callable[[str], str]:
    """Return a function that replaces only the redactor's known secrets in a text."""
    return redactor._replace_known  # noqa: SLF001 # pyright: ignore[reportPrivateUsage]


def _select_whole_words(
    value: str, weak: list[index.Occurrence], strong: list[index.Occurrence]
) -> Iterator[index.Occurrence]:
    """Yield the occurrences of weak secrets that are whole words. An escape or another secret also ends a word.

    The rest of a name such as `db.[redacted: PASSWORD]-shop.svc` could reveal a short secret, so the whole name is
    yielded too, without the secret's name.
    """
    if not weak:
        return
    characters = list(redaction_readings.blank_escaped_separators(value))
    for start, end, _ in index.merge_occurrences(strong):
        characters[start:end] = " " * (end - start)
    masked = "".join(characters)
    is_secret = bytearray(len(value))
    for occurrence in weak:
        start, end, _ = occurrence
        if not _WORD_CHARACTER.search(masked[max(start - 1, 0) : start] + masked[end : end + 1]):
            is_secret[start:end] = b"\1" * (end - start)
            yield occurrence
    for name in _NAME.finditer(masked):
        flags = is_secret[name.start() : name.end()]
        if 0 in flags and 1 in flags:
            yield index.Occurrence(*name.span(), "")


def _is_public(value: str) -> bool:
    if value.startswith(_CERTIFICATE):
        return "PRIVATE KEY" not in value
    lines = [line for line in map(str.strip, value.splitlines()) if line and not line.startswith("#")]
    return bool(lines) and all(map(_HOST_KEY.fullmatch, lines))


def _split_secret(secret: str) -> list[str]:
    """Return the value and the parts of it that must also be treated as secrets."""
    parts = [
        secret,
        secret.strip(),
        *encodings.extract_embedded_secrets(secret),
        *_list_url_passwords(secret),
        *fields.list_secret_values(secret),
    ]
    lines = [line.strip() for line in secret.splitlines()]
    if len(lines) > 1:
        # A PEM key is often indented or folded; its first and last lines are not secret.
        return parts + [
            line for line in lines if len(line) >= _MIN_LINE_LENGTH and not line.startswith("-----")
        ]
    return parts


def _list_url_passwords(secret: str) -> Iterator[str]:
    """Yield the passwords in URLs, which a server may repeat alone. A word such as `postgres` would hide other text."""
    for password in map(unquote, _URL_PASSWORD.findall(secret)):
        if len(password) >= MIN_DISTINCTIVE_LENGTH and not re.fullmatch(r"[a-z_-]+", password):
            yield password


def _list_ends(secret: str) -> list[str]:
    """Return both ends of a long secret of one line."""
    if len(secret) < _LONG_SECRET_LENGTH or len(secret.splitlines()) > 1:
        return []
    first, last = (
        max(secret_forms.measure_shortest_prefix(text), _TRUNCATED_LENGTH) for text in (secret, secret[::-1])
    )
    return [secret[:first], secret[-last:]]


def _holds_private_key(content: bytes) -> bool:
    """Whether there is a private key with a body, not only its header."""
    return re.search(rb"PRIVATE KEY-----(?:\\[nr]|\s|&#10;)*[A-Za-z0-9+/=]{16}", content) is not None
