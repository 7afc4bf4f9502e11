"""Replaces known secrets in a text. Its letters and digits (its key) select the candidates for `SecretForm`."""

import base64
import re
import unicodedata
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from typing import NamedTuple

from clusterspec.core.redaction.needles import MultiStringMatcher
from clusterspec.core.redaction.readings import Reading, decode_escapes, list_readings, make_key
from clusterspec.core.redaction.secret_forms import MIN_STRONG_LENGTH, SecretForm, is_base32, is_structured

_URI_SEED = re.compile(r"(?i)otpauth://\S*?[?&;]secret=([^&#\n]+)")
_WORDS = re.compile(r"[\w\s]*")
_QUOTED_BYTES = tuple(map(re.compile, (rb"[^ -<>-~]", rb"[^\w ./+*!-]", rb"[^\w./+*!-]")))
"""The bytes that quoted-printable escapes in a mail's body, and in a header with or without its spaces."""
_MAX_ENCODED_LENGTH = 128
_MAX_DIRECT_SEARCH = 16  # up to this many forms are searched for one by one, without an index
_MAX_DIRECT_LENGTH = 4000  # a longer text key is indexed before it is searched for anchors
_QUARTET = 4
_MAX_CACHED_BYTES = 256 * 1024


class Occurrence(NamedTuple):
    """The span of a text that holds the secret `name`."""

    start: int
    end: int
    name: str


class SecretIndex:
    """Each spelling and encoding ("form") of the secrets, oldest first. One thread may add while others search."""

    def __init__(self) -> None:
        self._forms: list[SecretForm] = []
        self._keys = MultiStringMatcher()
        self._numbers_by_key: dict[bytes, list[int]] = {}  # positions in `secret_forms`
        self._values: set[str] = set()

    def __len__(self) -> int:
        return len(self._forms)

    def add(self, name: str, secret: str) -> None:
        """Add a secret. A duplicate keeps its original name."""
        spellings = list(_list_spellings(secret))
        for value in (*spellings, *_list_byte_encodings(secret.strip())):
            if value not in self._values:
                self._values.add(value)
                form = SecretForm(name, value, whole_only=value not in spellings)
                self._forms.append(form)
                self._numbers_by_key.setdefault(form.key.encode(), []).append(len(self._forms) - 1)
                self._keys.add(form.key.encode(), name)

    def find(self, readings: list[Reading]) -> Iterator[Occurrence]:
        """Yield each secret and each fragment of one, with its span in the original text."""
        keys = _join_keys(readings)
        for form in self._list_candidates(keys, 0, fragments=True):
            for reading in readings:
                for span in form.find_with_fragments(reading):
                    yield Occurrence(*reading.locate(*span), form.name)

    def find_names(self, content: bytes, first: int, *, recurs: bool) -> set[str]:
        """Return the names of the whole secrets in the content, skipping the `first` oldest forms."""
        if len(self) <= first:
            return set()
        candidates = self._list_candidates(_read_keys(content, recurs=recurs), first, fragments=False)
        readings = _decode_readings(content) if candidates else []
        return {
            form.name for form in candidates if any(any(form.find_whole(reading)) for reading in readings)
        }

    def may_have_fragments(self, content: bytes, first: int) -> bool:
        """Return whether the content may hold a fragment of a secret, skipping the `first` oldest forms."""
        return len(self) > first and bool(
            self._list_candidates(_read_keys(content, recurs=True), first, fragments=True)
        )

    def _list_candidates(self, keys: str, first: int, *, fragments: bool) -> list[SecretForm]:
        """Return the forms whose key occurs in the text's `keys` or, with `fragments`, whose prefix or suffix does."""
        forms = self._forms[first:]
        if len(forms) <= _MAX_DIRECT_SEARCH:
            numbers = {number for number, form in enumerate(forms, first) if form.key in keys}
        else:
            numbers = {
                number for key in self._keys.within(keys.encode()) for number in self._numbers_by_key[key]
            }
        is_large = fragments and len(forms) > _MAX_DIRECT_SEARCH and len(keys) > _MAX_DIRECT_LENGTH
        has_anchor = _index_quartets(keys) if is_large else keys.__contains__
        return [
            form
            for number, form in enumerate(forms, first)
            if number in numbers or (fragments and form.anchors and any(map(has_anchor, form.anchors)))
        ]


def list_seeds(secret: str) -> list[str]:
    """Return the TOTP seeds in a credential: its Base32 value, or the `secret` of each otpauth:// URI in it.

    Each seed is followed by its bytes in hexadecimal, as hardware tokens take it, and as text if they are printable,
    as Keycloak's enrolment form has it.
    """
    in_uris = _URI_SEED.findall(decode_escapes(secret)[-1].text.replace(" ", "+"))
    seeds: list[str] = []
    for seed in in_uris or filter(is_base32, [secret.strip()]):
        key = make_key(seed).upper()
        seeds.append(key if in_uris else seed)
        try:
            decoded = base64.b32decode(key + "=" * (-len(key) % 8))
        except ValueError:
            continue
        seeds.append(decoded.hex())
        if decoded.isalnum():
            seeds.append(decoded.decode())
    return seeds


def merge_occurrences(occurrences: Iterable[Occurrence]) -> list[Occurrence]:
    """Sort occurrences and join those that overlap, under the name of the first and longest."""
    merged: list[Occurrence] = []
    for occurrence in sorted(occurrences, key=lambda occurrence: (occurrence.start, -occurrence.end)):
        if not merged or occurrence.start >= merged[-1].end:
            merged.append(occurrence)
        elif occurrence.end > merged[-1].end:
            merged[-1] = merged[-1]._replace(end=occurrence.end)
    return merged


def replace_occurrences(text: str, occurrences: Iterable[Occurrence]) -> str:
    """Replace each occurrence with a marker, which has no name if the occurrence has none."""
    pieces: list[str] = []
    position = 0
    for start, end, name in merge_occurrences(occurrences):
        pieces += [text[position:start], f"[redacted: {name}]" if name else "[redacted]"]
        position = end
    return "".join([*pieces, text[position:]])


def hide_secrets(text: str, secrets: Iterable[tuple[str, str]]) -> str:
    """Replace these (name, value) pairs in all their forms, even inside words, and change nothing else."""
    index = SecretIndex()
    for name, secret in secrets:
        for value in (secret, *list_seeds(secret)):
            index.add(name, value)
    return replace_occurrences(text, index.find(list_readings(text))) if len(index) else text


def _list_spellings(secret: str) -> Iterator[str]:
    """Yield the secret in both Unicode forms, and as decoding changes it if it looks escaped itself."""
    secret = secret.strip()
    spellings = [secret, unicodedata.normalize("NFC", secret), unicodedata.normalize("NFD", secret)]
    if len(secret.upper()) != len(secret) and len(secret) >= MIN_STRONG_LENGTH:  # ß becomes SS
        spellings.append(secret.upper())
    for spelling in filter(None, dict.fromkeys(spellings)):
        yield spelling
        for reading in decode_escapes(spelling)[1:]:
            value = reading.text.strip()
            # Skip a short result that would hide ordinary text: plain words, or less than half of the secret.
            if len(value) >= MIN_STRONG_LENGTH or not (
                _WORDS.fullmatch(value) or 2 * len(value) < len(secret)
            ):
                yield value


def _list_byte_encodings(secret: str) -> Iterator[str]:
    """Yield a password in hexadecimal and in quoted-printable. Decoding the text instead would change `id=41`."""
    if MIN_STRONG_LENGTH <= len(secret) <= _MAX_ENCODED_LENGTH and not is_structured(secret):
        encoded = secret.encode("utf-8", "surrogatepass")
        yield encoded.hex()
        for quoted_bytes in _QUOTED_BYTES:
            yield quoted_bytes.sub(lambda match: b"=%02X" % ord(match[0]), encoded).decode()


def _index_quartets(text: str) -> Callable[[str], bool]:
    """Return a faster `part in text`. Any 7 characters of the text contain one of its aligned groups of 4."""
    quartets = {text[start : start + _QUARTET] for start in range(0, len(text), _QUARTET)}

    def contains(part: str) -> bool:
        is_possible = len(part) < 2 * _QUARTET - 1 or any(
            part[start : start + _QUARTET] in quartets for start in range(_QUARTET)
        )
        return is_possible and part in text

    return contains


def _decode_readings(content: bytes) -> list[Reading]:
    return list_readings(content.decode("utf-8", "ignore"))


def _join_keys(readings: list[Reading]) -> str:
    return " ".join(dict.fromkeys(reading.key for reading in readings))


def _read_keys(content: bytes, *, recurs: bool) -> str:
    is_cached = recurs and len(content) < _MAX_CACHED_BYTES
    return _read_keys_cached(content) if is_cached else _join_keys(_decode_readings(content))


@lru_cache(maxsize=1024)
def _read_keys_cached(content: bytes) -> str:
    return _join_keys(_decode_readings(content))
