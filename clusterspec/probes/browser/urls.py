"""Format a page's URL for display, keeping only the query and fragment parts that cannot be secret."""

import re
from urllib.parse import unquote_plus

from clusterspec.core.redaction import names

UNIQUE_VALUE = re.compile(r"u[0-9a-f]{10}")
"""The value of `{unique}`, which is no secret, and which the user needs in order to find leftover data."""
_NAME = re.compile(r"[\w.\[\]-]{1,30}")
_WORD = r"[a-z]{1,16}(?:[A-Z][a-z]{2,15}){0,2}|[A-Z][a-z]{1,15}|[A-Z]{1,8}|\d{1,5}"
_PART = rf"(?:{UNIQUE_VALUE.pattern}|{_WORD})"
_PLAIN_TEXT = rf"(?:{_PART}(?:[_. -]{_PART}){{0,2}})?"
_PLAIN_VALUE = re.compile(rf"{_PLAIN_TEXT}|(?:/{_PLAIN_TEXT}){{1,4}}")
"""Up to three words or small numbers, or a short path of those."""


def format_url(url: str) -> str:
    """Return a URL in which "…" replaces the parameters that could hold a code or a token."""
    rest, _, fragment = url.partition("#")
    base, _, query = rest.partition("?")
    parameters = "&".join(dict.fromkeys(map(_format_parameter, filter(None, query.split("&")))))
    safe_url = f"{base}?{parameters}" if parameters else base
    # Keep a fragment only if it is the route of a single-page application, such as "#/settings" or "#!/settings".
    route = fragment.partition("?")[0]
    if not route.startswith(("/", "!/")) or "=" in route:
        return safe_url
    segments = (part if part == "!" or _PLAIN_VALUE.fullmatch(part) else "…" for part in route.split("/"))
    return f"{safe_url}#{'/'.join(segments)}"


def _format_parameter(parameter: str) -> str:
    name, separator, value = parameter.partition("=")
    is_plain = separator and _NAME.fullmatch(name) and _PLAIN_VALUE.fullmatch(unquote_plus(value))
    return parameter if is_plain and not names.may_be_secret_parameter(name) else "…"
