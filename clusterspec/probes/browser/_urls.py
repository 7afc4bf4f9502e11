"""Format a page's URL for display, keeping only the query and fragment parts that cannot be secret."""

import re

_SENSITIVE_NAME = re.compile(
    r"code|state|token|key|sig|pass|pw|secret|auth|sess|sid|nonce|otp|pin|ticket|hash|[cx]srf|cred|invit|^.$",
    re.IGNORECASE,
)
_NAME = re.compile(r"[\w.\[\]-]{1,30}")
_WORD = r"(?:[a-z]{1,16}(?:[A-Z][a-z]{2,15}){0,2}|[A-Z][a-z]{1,15}|[A-Z]{1,8}|\d{1,5})"
_PLAIN_VALUE = re.compile(rf"(?:{_WORD}(?:[_.-]{_WORD}){{0,2}})?")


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
    is_plain = separator and _NAME.fullmatch(name) and _PLAIN_VALUE.fullmatch(value)
    return parameter if is_plain and not _SENSITIVE_NAME.search(name) else "…"
