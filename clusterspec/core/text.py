"""Text helpers for reports and messages: escaping, truncation, and formatting of times and sizes."""

import base64
import hashlib
import re
from collections.abc import Callable, Iterable, Mapping
from datetime import UTC, datetime, timedelta
from ipaddress import IPv4Address, IPv6Address, ip_address
from itertools import takewhile

_ANSI = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)|[@-Z\\-_])")
# Control characters except tab and newline, surrogates and non-characters (XML 1.0 forbids these three), and
# bidirectional controls, which can make evidence display something else.
_UNSAFE = re.compile(
    "[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff\ufffe\uffff\u200e\u200f\u202a-\u202e\u2066-\u2069]"
)
_NOT_SLUG = re.compile(r"[^a-z0-9]+")
_JSON_STRING = r'"((?:[^"\\]|\\.)*+)"'
_JSON_MESSAGE = re.compile(
    rf'(?i)"(?:msg|message|event|err|error|reason|cause|details?|exc|exception|exc_value)": ?{_JSON_STRING}'
)
_STACK_TRACE = re.compile(
    rf'(?i:,? ?"?\b(?:stack(?:_?trace)?|backtrace|errorVerbose)"?[:=] ?{_JSON_STRING})'
    r"|(?: |\\n(?:\\t| +))at (?:async )?[\w.$<>/]++ ?\([^()]{1,200}:\d+\)"  # Java and Node.js
    r'| File "[^"]{1,200}", line \d+, in \S+'  # Python
    r"| goroutine \d+ \[running\]:| \S++ /\S{1,200}\.go:\d+(?: \+0x[0-9a-f]+)?(?!\S)"  # Go
)
_OPAQUE_ID = re.compile(
    r"(?i)[,;]? \(?(?:\w{1,12}-)?(?:request|trace|correlation|reconcile|host)[ _-]?id[:=] ?[\w/+=\"-]{8,}\)?"
    r"|(?<![\w/-])(?<!sha1:)(?<!sha256:)(?:[0-9a-f]{32,}+/?)++(?![\w-])"
)
_WRAPPER = re.compile(r"\(combined from similar events\): |rpc error: code = (?:Unknown|Internal) desc = ")
_REASON = re.compile(
    r"(?i)\b(?:fatal:|panic:|caused by:|denied|refused|forbidden|unauthorized|immutable|insufficient|invalid|x509:|"
    r"already (?:locked|exists|in use)|no such|no space|not found|does not exist|unknown ?host|wrong password)|"
    r"(?:limit|quota) ?exceeded|exceeded quota|AccessDenied"
)
_MINUTE = 60.0
_HOUR = 3600.0
SECRET_REPLACERS: list[Callable[[str], str]] = [str]
"""A stack of functions that replace known secrets. The last one belongs to the current run."""
_CUT_MARGIN = 1000
"""The number of characters beyond a cut that are searched for the rest of a secret."""


def sanitize_text(text: str) -> str:
    r"""The text without colour codes, with unsafe characters escaped: ``\\x00``, ``\\u202e``.

    The result can be encoded as UTF-8 and is valid in XML 1.0, HTML and JSON.
    """
    text = _ANSI.sub("", text).replace("\r\n", "\n")
    return _UNSAFE.sub(_escape_character, text)


def decode_utf8(content: bytes) -> tuple[str, bool]:
    r"""The bytes as text, and whether they were valid UTF-8; other bytes are escaped as ``\\xff``."""
    try:
        return content.decode("utf-8"), True
    except UnicodeDecodeError:
        return content.decode("utf-8", errors="backslashreplace"), False


def find_common_prefix(first: str, second: str) -> str:
    """The longest text with which both begin."""
    if second.startswith(first):
        return first
    return first[: sum(takewhile(bool, map(str.__eq__, first, second, strict=False)))]


def take_start(text: str, limit: int) -> str:
    """The first ``limit`` characters without known secrets, even one that crosses the cut and would go unrecognized."""
    return find_common_prefix(*(SECRET_REPLACERS[-1](text[:end]) for end in (limit, limit + _CUT_MARGIN)))


def take_end(text: str, limit: int) -> str:
    """Like `take_start`, for the last ``limit`` characters."""
    ends = [SECRET_REPLACERS[-1](text[-start:])[::-1] for start in (limit, limit + _CUT_MARGIN)]
    return find_common_prefix(*ends)[::-1]


def truncate_middle(text: str, limit: int) -> tuple[str, str]:
    """Shorten a text to ``limit`` characters. Return it with a note about the omission ("" if there is none).

    The middle is removed, because a log usually shows the cause of a failure at its beginning or its end.
    """
    if len(text) <= limit:
        return text, ""
    head = limit * 2 // 3
    tail = limit - head
    missing = len(text) - head - tail
    note = f"{missing:,} of {len(text):,} characters are omitted"
    return f"{take_start(text, head)}\n[... {note} ...]\n{take_end(text, tail)}", f"{note}, in the middle."


def truncate_end(text: str, limit: int, marker: str = " …") -> str:
    """Shorten a text to ``limit`` characters, including the marker that replaces its end."""
    length = limit - len(marker)
    return text if len(text) <= limit else take_start(text, length)[:length] + marker


def first_line(text: str, limit: int = 240) -> str:
    """The first line that is not blank, shortened to ``limit`` characters."""
    line = next((line.strip() for line in text.splitlines() if line.strip()), "")
    return truncate_end(line, limit, "…")


def shorten_error(message: str, limit: int) -> str:
    """Shorten a one-line error to about ``limit`` characters, removing the least informative parts first."""
    if len(message) > limit:
        message = _STACK_TRACE.sub("", SECRET_REPLACERS[-1](message))
    if len(message) > limit:
        message = _extract_json_message(message)
    if len(message) > limit:
        message = _OPAQUE_ID.sub("…", _WRAPPER.sub("", message))
    if len(message) <= limit:
        return message
    return shorten_around_error(message, limit) or _shorten_around_reason(message, limit)


def _extract_json_message(message: str) -> str:
    """Replace a JSON record with its message fields. It is not parsed, because it may be truncated or redacted."""
    start = message.find('{"')
    fields = list(_JSON_MESSAGE.finditer(message, start)) if start >= 0 else []
    values = dict.fromkeys(field[1].replace('\\"', '"').replace("\\n", " ") for field in fields if field[1])
    if not values:
        return message
    _, brace, suffix = message[fields[-1].end() :].rpartition("}")
    return message[:start] + ": ".join(values) + (suffix if brace else "")


def _shorten_around_reason(message: str, limit: int) -> str:
    """Keep the beginning and the end, and also the last known failure phrase if it lies between them."""
    beginning, end = _take_first_words(message, limit // 2), _take_last_words(message, limit // 2)
    reasons = list(_REASON.finditer(message))
    if not reasons or reasons[-1].end() <= len(beginning) or _REASON.search(end):
        return f"{beginning} … {end}"
    before, after = message[: reasons[-1].start()], message[reasons[-1].start() :]
    if len(before) > limit // 2:
        before = f"{_take_first_words(before, limit // 4)} … {_take_last_words(before, limit // 4)}"
    if len(after) > limit // 2:
        after = f"{_take_first_words(after, limit // 4)} … {_take_last_words(after, limit // 4)}"
    return before + after


def _take_first_words(text: str, limit: int) -> str:
    return text[:limit].rpartition(" ")[0] or text[:limit]


def _take_last_words(text: str, limit: int) -> str:
    return text[-limit:].partition(" ")[2] or text[-limit:]


def shorten_around_error(message: str, limit: int) -> str:
    """Shorten a long line to its start and its last ``Error:``. Return "" unless that error is mid-line.

    Cutting out the middle would lose such an error: wrappers print the command before it, and Helm prints a hint
    after it.
    """
    start = message.rfind(" Error: ") + 1
    if not limit // 3 < start < len(message) - limit // 2:
        return ""
    beginning = message[: limit // 3].rpartition(" ")[0]
    return f"{beginning} … {first_line(message[start:], limit - len(beginning))}"


def collapse_lines(message: str) -> str:
    """Join the lines of a message. A semicolon separates the advice that an error has on a line of its own."""
    return " ".join(re.sub(r"(?<![.;:\s])\n +(?=to do: |or: )", "; ", message).split())


def ensure_full_stop(text: str) -> str:
    """The stripped text, with a full stop if it has no closing punctuation."""
    text = text.strip()
    return text if not text or text[-1] in ".!?…" else f"{text}."


def make_slug(text: str, limit: int = 60) -> str:
    """A name for anchors and files: ``a-z0-9-``, unique by a short hash of the text."""
    words = _NOT_SLUG.sub("-", text.lower()).strip("-")[:limit].strip("-")
    return f"{words or 'x'}-{hashlib.sha256(text.encode('utf-8', 'backslashreplace')).hexdigest()[:8]}"


def pluralize(count: int, noun: str) -> str:
    """Format a count with its noun: ``1 scenario``, ``2 scenarios``."""
    return f"{count:,} {noun}{'' if count == 1 else 's'}"


def join_with_and(items: Iterable[str], limit: int = 6) -> str:
    """Join items as ``a, b and c``, or as ``a, b and 7 more`` if there are more than ``limit``."""
    items = list(items)
    if len(items) > limit:
        items = [*items[: limit - 1], f"{len(items) - limit + 1} more"]
    if not items:
        return "none"
    return items[0] if len(items) == 1 else f"{', '.join(items[:-1])} and {items[-1]}"


def format_duration(seconds: float) -> str:
    """Format seconds as ``85 ms``, ``4.2 s``, ``2 min 05 s`` or ``1 h 02 min``."""
    if seconds < 0.0005:  # noqa: PLR2004 - rounds to nothing
        return "0 s"
    if seconds < 0.9995:  # noqa: PLR2004 - rounds to less than a second
        return f"{seconds * 1000:.0f} ms"
    if seconds < _MINUTE - 0.05:
        return f"{seconds:.1f} s"
    whole_seconds = round(seconds)
    if whole_seconds < _HOUR:
        return f"{whole_seconds // 60} min {whole_seconds % 60:02d} s"
    return f"{whole_seconds // 3600} h {whole_seconds % 3600 // 60:02d} min"


def find_exact_unit(seconds: float, units: Mapping[int, str]) -> tuple[float, str]:
    """Express a duration in the largest unit that needs no rounding: 7200 becomes ``(2, "h")``.

    ``units`` maps lengths in seconds to names. It includes 1, which is used if no other unit fits.
    """
    length = max((length for length in units if seconds >= length and not seconds % length), default=1)
    return seconds / length, units[length]


def format_age(since: datetime, now: datetime) -> str:
    """Format an age as ``90 min``, ``5 h`` or ``3 days``. A future time gives ``0 min``."""
    elapsed = max(now - since, timedelta())
    if elapsed < timedelta(hours=2):
        return f"{elapsed // timedelta(minutes=1)} min"
    return f"{elapsed // timedelta(hours=1)} h" if elapsed < timedelta(days=2) else f"{elapsed.days} days"


def format_size(count: float) -> str:
    """Bytes in binary units: ``3.1 GiB``."""
    for unit in ("bytes", "KiB", "MiB", "GiB"):
        if abs(count) < 1024:  # noqa: PLR2004 - the step between binary units
            return f"{count:.0f} {unit}" if unit == "bytes" else f"{count:.1f} {unit}"
        count /= 1024
    return f"{count:.1f} TiB"


def format_timestamp(moment: datetime) -> str:
    """ISO 8601 in UTC with milliseconds: ``2025-12-10T21:04:11.250Z``."""
    return moment.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def parse_utc_time(stamp: str) -> datetime | None:
    """Parse an ISO 8601 timestamp into UTC. Return None if it is invalid."""
    try:
        parsed_time = datetime.fromisoformat(stamp)
    except ValueError:
        return None
    return parsed_time.replace(tzinfo=UTC) if parsed_time.tzinfo is None else parsed_time.astimezone(UTC)


def format_display_time(stamp: str) -> str:
    """For display: ``2025-12-10 21:04:11 UTC``; the stamp itself if it cannot be parsed."""
    parsed_time = parse_utc_time(stamp)
    return parsed_time.strftime("%Y-%m-%d %H:%M:%S UTC") if parsed_time else stamp


def _escape_character(match: re.Match[str]) -> str:
    code = ord(match[0])
    return f"\\x{code:02x}" if code <= 0xFF else f"\\u{code:04x}"  # noqa: PLR2004 - one byte


def encode_base64(content: str | bytes) -> str:
    """Return bytes, or a text's UTF-8, in Base64."""
    return base64.b64encode(content.encode() if isinstance(content, str) else content).decode()


def decode_base64(encoded: str) -> str:
    """Return as much of the text in Base64 as is readable; "" if it cannot be decoded at all."""
    try:
        return base64.b64decode(encoded).decode(errors="replace")
    except ValueError:
        return ""


def decode_base64_strictly(encoded: str) -> str | None:
    """Return the text in Base64; None if it is binary, or if a character is not Base64."""
    try:
        return base64.b64decode(encoded, validate=True).decode()
    except ValueError:
        return None


def parse_ip_address(text: str) -> IPv4Address | IPv6Address | None:
    """Return the IP address; None for anything else, such as a hostname."""
    try:
        return ip_address(text)
    except ValueError:
        return None


def wrap_in_code_fence(message: str) -> str:
    """Wrap text in a Markdown code fence that the text cannot close."""
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", message))])
    return f"{fence}text\n{message}\n{fence}"
