"""Finds one secret in a text, however it is grouped, wrapped, quoted or truncated.

A `Reading` is the decoded text. The "key" of a text or secret is only its letters and digits, in lower case: the
secret `Xk9-fQ2m-7Lp4` and the text `XK9F Q2M7 LP4` have the same key. A match is found at an `index` of the text's key,
converted to a span of the text, and widened over the secret's own symbols (`SecretForm._extend`).
The less a secret resembles ordinary words, the more freely it is matched:

* A distinctive (long or random-looking) secret is matched by its key, so case and all separators are ignored.
* A word with digits or symbols may be in another case, wrapped or in groups of one size.
* Plain words may only be escaped or in groups, so that the password `changeme` does not hide "Change me". Long ones may
  also be in capitals.
"""

import re
from bisect import bisect_left
from collections.abc import Iterator
from functools import cached_property

from clusterspec.core.redaction.readings import Reading, make_key
from clusterspec.core.text import find_common_prefix

Span = tuple[int, int]

MIN_STRONG_LENGTH = 8
_MIN_KEY_LENGTH = 16
"""A key of this length is distinctive even if it consists of words."""
_MIN_MIXED_LENGTH = 10
"""Minimum length of a secret that differs from words by its digits, symbols or capitals."""
_MIN_CAPITALS_LENGTH = 12
"""A shorter word in capitals is more likely the name of a variable."""
_GROUP_SIZES = (2, 3, 4, 5)
_GROUPED_CODE = re.compile(r"(?i)[a-z\d]{3,5}(?:[ -][a-z\d]{3,5}){2,}|(?=.*\d)[a-z\d]{4,5}[ -][a-z\d]{4,5}")
"""A recovery code, if its groups have one size."""
_MIN_CLASS_CHANGES = 3
_CLASS_CHANGE = re.compile(r"\d(?=[^\W\d])|[^\W\d](?=\d)|[a-z](?=[A-Z])")
_NOT_IN_WORDS = re.compile(r"\d|[^\w\s.'-]")
_STRUCTURED = re.compile(r"[\w+]+://|[{\[]\s*[\"{\[]|-----|(?:- )?[\w.-]+:\s")
"""The beginning of a URL, JSON, PEM or YAML."""
_HOST_OR_EMAIL = re.compile(
    r"(?:[a-z.-]+@)?(?:[a-z\d-]+\.)+(?:com|org|net|dev|app|svc|local|internal|lan|arpa|test|[a-z]{2})(?::\d+)?"
)
"""Matches a value that can share a prefix or suffix, such as the cluster's domain, with other names."""
_MIN_TRUNCATED_LENGTH = 16
"""Minimum length of a secret whose prefixes and suffixes are recognized."""
_MIN_FRAGMENT_LENGTH = 12
_MIN_WORDS_FRAGMENT_LENGTH = 24
"""Minimum length of the key of a fragment that consists of words, for it to be matched by its key."""
_LABEL = re.compile(
    r"(?P<first>WORD)(?:WORD)*(?:[A-Z]?[a-z]{3,14}+(?![a-z]))?|[A-Z]?[a-z]{3,14}+(?![a-z])".replace(
        "WORD", r"(?:(?:[A-Za-z][a-z]{1,13}|[A-Z]{2,14})\d{0,2}|[a-z]\d[a-z]?)[-_.:/=]+"
    )
)
"""The words at the beginning of a secret such as `clusterspec-3f9a…`, with which the names of objects also begin."""
_MIN_PIECE_LENGTH = 4
_MAX_PIECE_DISTANCE = 80
"""The most characters between two pieces of a secret, such as the prefix of a log line."""
_WORD = re.compile(r"[^\W_]+")
_SEPARATORS = re.compile(r"[\W_]*")
_UP_TO_ELLIPSIS = re.compile(r"[\w#&%;\\]{1,10}(?= ?(?:…|\.\.\.))")
"""The rest of an escape that the truncation cut through."""
_INVISIBLE = r"[\xad\u200b-\u200d\u2060\ufeff]*+"
_LINE_BREAK = r"(?:=?\r?\n[ \t]*+)?"
"""Quoted-printable ends a wrapped line with an equals sign."""
_TOKEN = re.compile(r"\\+|\s+|.")
_BACKSLASHES = r"\\{0,16}+"
_APOSTROPHE = r"""['\u2018-\u201a](?:\\*+"\\*+'\\*+"\\*+'|(?:\\*+'){1,2})?"""
"""An apostrophe, also as a shell, YAML or SQL quotes it. The pattern matches reversed text too."""
_QUOTATION_MARK = r'["\u201c-\u201e\xab\xbb](?:\\*+")?'
"""A quotation mark, also doubled as in CSV."""
_QUOTE_PATTERNS = {
    **dict.fromkeys("'\u2018\u2019", _APOSTROPHE),
    **dict.fromkeys('"\u201c\u201d', _QUOTATION_MARK),
}


class SecretForm:
    """One spelling of a secret.

    `anchors` has the keys of its first and last `_MIN_FRAGMENT_LENGTH` characters; a text with neither has no truncated
    copy. It is empty if only the whole secret counts: with `whole_only`, or for a short secret, URL, document or host.
    """

    def __init__(self, name: str, value: str, *, whole_only: bool = False) -> None:
        self.name, self._value = name, value
        self.key = make_key(value)
        self._is_structured = is_structured(value)
        self.anchors: tuple[str, ...] = ()
        if len(value) >= _MIN_TRUNCATED_LENGTH and not (
            whole_only or self._is_structured or _HOST_OR_EMAIL.fullmatch(value)
        ):
            self.anchors = (make_key(value[:_MIN_FRAGMENT_LENGTH]), make_key(value[-_MIN_FRAGMENT_LENGTH:]))

    def find_whole(self, reading: Reading) -> Iterator[Span]:
        """Yield each occurrence of the secret, including those that overlap."""
        if self._is_distinctive:
            for index in find_all(reading.key, self.key):
                yield self._extend(reading, index, len(self.key))
        elif self.key in reading.key:
            yield from _search_all(self._pattern, reading.text)

    def find_with_fragments(self, reading: Reading) -> Iterator[Span]:
        """Yield each occurrence of the secret, and the pieces that remain of it in truncated or wrapped text."""
        spans = list(self.find_whole(reading))
        yield from spans
        if not self.anchors:
            return
        prefix, suffix = self.anchors
        # More anchors than whole secrets indicate a fragment. All JWTs begin alike, so their prefix is not searched.
        if reading.key.count(prefix) > len(spans) and not self._value.startswith("eyJ"):
            yield from self.find_prefixes(reading)
        if reading.key.count(suffix) > len(spans):
            length = len(reading.text)
            for start, end in self._backwards.find_prefixes(reading.backwards):
                yield length - end, length - start

    def find_prefixes(self, reading: Reading) -> Iterator[Span]:
        """Yield each prefix of the secret, and the pieces of its rest that follow closely."""
        # Find where the secret begins, literally or by key, then follow each beginning as far as the two keys agree.
        anchor = re.compile(_make_pattern(self._value[: self._min_prefix_length]))
        literal = {  # the span of each exact match of the shortest prefix, by its position in the key
            bisect_left(reading.positions, match.start()): match.span()
            for match in anchor.finditer(reading.text)
        }
        yield from literal.values()
        by_key = find_all(reading.key, self.key[:_MIN_FRAGMENT_LENGTH]) if self._is_distinctive else ()
        covered = 0  # the position in the text's key up to which prefixes have been yielded
        for index in sorted({*literal, *by_key}):
            if index < covered:
                continue
            candidate = reading.key[index : index + len(self.key)]
            length = len(find_common_prefix(candidate, self.key))
            if length and (index in literal or self._is_distinctive_prefix(length)):
                start, end = self._extend(reading, index, length)
                cut = _UP_TO_ELLIPSIS.match(reading.text, end)
                yield start, cut.end() if cut else end
                yield from self._find_pieces(reading.text, end, length)
                covered = index + length

    def _find_pieces(self, text: str, position: int, matched: int) -> Iterator[Span]:
        """Yield the secret's rest in nearby words, such as on the next log line. `matched` key characters are found."""
        limit = position + _MAX_PIECE_DISTANCE
        start = None  # where the current run of matching words begins in the text
        for word in _WORD.finditer(text, position, limit + 4 * len(self._value)):
            if word.start() > limit or matched == len(self.key):
                return
            key = make_key(word[0])
            index = self.key.find(key, matched)
            if index != matched and self.key.endswith(key, matched):  # the secret's end, however short
                index = len(self.key) - len(key)
            elif index != matched and (index < 0 or len(key) < _MIN_PIECE_LENGTH):
                start = None  # the word is not in the secret, or is too short to be placed after a gap
                continue
            start = word.start() if start is None else start
            matched, limit = index + len(key), word.end() + _MAX_PIECE_DISTANCE
            yield start, _skip_symbols(text, word.end(), self._get_symbols_after(matched))

    def _extend(self, reading: Reading, index: int, length: int) -> Span:
        """Return the span of `length` characters of the key, with the secret's symbols on both sides."""
        start, end = reading.positions[index], reading.positions[index + length - 1] + 1
        if leading := self._value[: self._positions[0]]:
            before = reading.text[max(start - 32 * len(leading), 0) : start][::-1]
            skipped = _skip_symbols(before, 0, leading[::-1])
            start -= len(before) - len(before[skipped:].lstrip("\\")) if skipped else 0
        return start, _skip_symbols(reading.text, end, self._get_symbols_after(length))

    def _get_symbols_after(self, length: int) -> str:
        """Return the symbols that follow the first `length` letters and digits, up to the next one."""
        start = self._positions[length - 1] + 1
        if length < len(self.key):
            return self._value[start : self._positions[length]].rstrip()
        # A TOTP seed may be printed with up to six characters of Base32 padding.
        return "======" if self._is_seed else self._value[start:]

    def _is_distinctive_prefix(self, length: int) -> bool:
        prefix = self._value[: self._positions[length - 1] + 1]
        return len(prefix) >= self._min_prefix_length and (
            length >= _MIN_WORDS_FRAGMENT_LENGTH
            or _is_mixed(prefix)
            or (self._is_seed and (self._value.isupper() or not self.key[:length].isalpha()))
        )

    @cached_property
    def _min_prefix_length(self) -> int:
        return _MIN_FRAGMENT_LENGTH if self._is_seed else measure_shortest_prefix(self._value)

    @cached_property
    def _is_distinctive(self) -> bool:
        return not self._is_structured and (
            len(self.key) >= _MIN_KEY_LENGTH
            or (len(self.key) >= _MIN_MIXED_LENGTH and _is_mixed(self._value))
            or _is_grouped_code(self._value)
        )

    @cached_property
    def _is_seed(self) -> bool:
        return is_base32(self._value)

    @cached_property
    def _positions(self) -> list[int]:
        return list(Reading(self._value).positions)

    @cached_property
    def _backwards(self) -> SecretForm:
        backwards = SecretForm(self.name, self._value[::-1])
        backwards._is_distinctive, backwards._is_seed = self._is_distinctive, self._is_seed
        return backwards

    @cached_property
    def _pattern(self) -> re.Pattern[str]:
        value = self._value
        if len(value) < MIN_STRONG_LENGTH:
            return re.compile(_make_pattern(value))
        if _NOT_IN_WORDS.search(value) or _is_mixed(value):
            alternatives = [f"(?i:{_make_pattern(value, _INVISIBLE + _LINE_BREAK)})"]
        else:
            spellings = [value, value.upper()] if len(value) >= _MIN_CAPITALS_LENGTH else [value]
            alternatives = list(map(_make_pattern, spellings))
        if not self._is_structured:
            alternatives += [
                _make_grouped_pattern(value, size) for size in _GROUP_SIZES if 2 * size <= len(value)
            ]
        return re.compile("|".join(alternatives))


def measure_shortest_prefix(value: str) -> int:
    """Return the length of the shortest prefix of a secret that is unlikely to begin an ordinary name."""
    if not (label := _LABEL.match(value)):
        return _MIN_FRAGMENT_LENGTH
    if len(value) - label.end() >= MIN_STRONG_LENGTH:
        return max(label.end() + _MIN_PIECE_LENGTH, _MIN_FRAGMENT_LENGTH)
    # Little follows the words, so they are the secret.
    return max(len(label["first"] or label[0]) + MIN_STRONG_LENGTH, _MIN_FRAGMENT_LENGTH)


def is_structured(value: str) -> bool:
    """Return whether a value is a URL or a document, whose parts also occur in ordinary text."""
    return _STRUCTURED.match(value) is not None


def is_base32(value: str) -> bool:
    """Return whether a value can be a TOTP seed: Base32 in one case, in one piece or in groups of one size."""
    groups = re.split(r"[\s-]+", value.rstrip("= \n"))
    return (
        re.fullmatch(r"[A-Z2-7]{16,}|[a-z2-7]{16,}", "".join(groups)) is not None
        and len(set(map(len, groups[:-1]))) <= 1
        and len(groups[-1]) <= len(groups[0])
    )


def find_all(text: str, part: str) -> Iterator[int]:
    """Yield each position of a part, including those that overlap."""
    position = text.find(part)
    while position >= 0:
        yield position
        position = text.find(part, position + 1)


def _search_all(pattern: re.Pattern[str], text: str) -> Iterator[Span]:
    match = pattern.search(text)
    while match:
        yield match.span()
        match = pattern.search(text, match.start() + 1)


def _is_mixed(value: str) -> bool:
    """Return whether letters, digits and capitals alternate more often than they do in words."""
    return len(_CLASS_CHANGE.findall(_SEPARATORS.sub("", value))) >= _MIN_CLASS_CHANGES


def _is_grouped_code(value: str) -> bool:
    return bool(_GROUPED_CODE.fullmatch(value)) and len(set(map(len, _WORD.findall(value)))) == 1


def _make_pattern(value: str, gap: str = _INVISIBLE) -> str:
    return gap.join(map(_make_token_pattern, _TOKEN.findall(value)))


def _make_grouped_pattern(value: str, size: int) -> str:
    groups = (value[start : start + size].strip() for start in range(0, len(value), size))
    return "(?i:" + r"[\s+:-]+".join(_make_pattern(group) for group in groups if group) + ")"


def _make_token_pattern(token: str) -> str:
    """Return the pattern for one character of a secret, or for a run of backslashes or white space."""
    if token.isalnum():
        return token
    if token.startswith("\\"):
        return rf"\\{{1,{16 * len(token)}}}"
    if token.isspace():
        return rf"(?:{_BACKSLASHES}[\s+]){{1,80}}"
    return _BACKSLASHES + (_QUOTE_PATTERNS.get(token) or re.escape(token))


def _skip_symbols(text: str, position: int, symbols: str) -> int:
    """Advance `position` past each of `symbols` that comes next in the text, and return the new position."""
    for token in _TOKEN.findall(symbols):
        pattern = r"\\*+[\s+]" if token.isspace() else _LINE_BREAK + _make_token_pattern(token)
        if match := re.compile(pattern).match(text, position):
            position = match.end()
    return position
