"""Substitutes `{placeholders}` so that a value stays data in a URL, a JSON document or a command.

Substitution is a single pass, so braces inside a value are never expanded. `{{name}}` is the literal text `{name}`.
"""

import json
import re
import shlex
from collections.abc import Callable
from urllib.parse import quote

type Lookup = Callable[[str], object]
"""Takes a placeholder's name and returns its value."""

VALUE_NAME = r"[A-Za-z_][\w-]*"
_NAME = rf"{VALUE_NAME}(?:\.[\w-]+)*"
# "${HOME}" and "%{http_code}" belong to the shell and to curl.
PLACEHOLDER = re.compile(rf"\{{(?P<escaped>\{{{_NAME}\}})\}}|(?<![$%])\{{(?P<name>{_NAME})\}}")
_JSON_TOKEN = re.compile(rf'"(?:[^"\\]|\\.)*"|\{{(?P<name>{_NAME})\}}')
_JMESPATH_TOKEN = re.compile(rf"'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`|{_JSON_TOKEN.pattern}")


def list_names(written: str) -> list[str]:
    """Return the names of the placeholders in a text."""
    return [match["name"] for match in PLACEHOLDER.finditer(written) if match["name"]]


def format_value(value: object) -> str:
    """Return a string unchanged, and any other value as JSON."""
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, default=str)


def expand_text(written: str, lookup: Lookup, escape: Callable[[str], str] = str) -> str:
    """Substitute each placeholder with its value, passed through `escape`."""
    return PLACEHOLDER.sub(
        lambda match: match["escaped"] or escape(format_value(lookup(match["name"]))), written
    )


def expand_url(written: str, lookup: Lookup) -> str:
    """Substitute percent-encoded values. A placeholder at the start is a URL itself, and is not encoded.

    An inventory key, which the user controls, may also supply a host with a port, or several path segments.
    """

    def substitute(match: re.Match[str]) -> str:
        if match["escaped"]:
            return match["escaped"]
        is_list = isinstance(lookup(match["name"]), list)
        if is_list and "?" not in written[: match.start()]:
            # The request would get a 404, which a clean-up takes for a success.
            raise ValueError(f"{match[0]} is a list; to save its first element, append `| [0]` to the field")
        value = format_value(lookup(match["name"]))
        if match.start() == 0:
            return value.rstrip("/") if written[match.end() :].startswith("/") else value
        if "?" in written[: match.start()]:  # in the query string
            return quote(value, safe="")
        if "." in match["name"]:  # an inventory key, such as {cluster.domain}
            return quote(value, safe="/:[]")
        if value in {"", ".", ".."}:  # Encoding does not help: the URL would address the parent resource.
            raise ValueError(f'{match[0]} is "{value}", which would change the path of {written}')
        return quote(value, safe="")

    return PLACEHOLDER.sub(substitute, written)


def expand_json(written: str, lookup: Lookup) -> str:
    """Substitute escaped text inside JSON strings, and whole JSON values elsewhere. Raises ValueError."""

    def substitute(match: re.Match[str]) -> str:
        if match["name"]:
            return json.dumps(lookup(match["name"]))
        return expand_text(match[0], lookup, lambda text: json.dumps(text)[1:-1])

    document = _JSON_TOKEN.sub(substitute, written)
    try:
        json.loads(document)
    except json.JSONDecodeError as error:
        raise ValueError(f"the body is not valid JSON: {error.msg} in line {error.lineno}") from None
    return document


def expand_jmespath(written: str, lookup: Lookup) -> str:
    """Substitute values as JMESPath literals, or as a part of a quoted string or key."""

    def substitute(match: re.Match[str]) -> str:
        token = match[0]
        if not PLACEHOLDER.search(token):
            return token
        if token.startswith('"'):
            return expand_json(token, lookup)
        if token.startswith("'"):
            literal = json.dumps(expand_text(token[1:-1].replace("\\'", "'"), lookup))
        else:
            literal = expand_json(token.strip("`"), lookup)
        return "`" + literal.replace("`", "\\u0060") + "`"

    return _JMESPATH_TOKEN.sub(substitute, written)


def expand_argv(written: str, lookup: Lookup) -> list[str]:
    """Split a command into arguments, and then substitute, so that a value never adds an argument.

    Raises ValueError for a placeholder in the script of `sh -c`, where the shell would interpret its value.
    """
    words = shlex.split(written)
    if not words:
        raise ValueError("the command is empty")
    # The script is the first word that is not an option, after a shell and an option such as -c or -ec.
    follows_shell = expects_script = False
    for word in words:
        if expects_script and not word.startswith("-"):
            if names := [name for name in list_names(word) if name != "unique"]:
                raise ValueError(
                    f"the shell would interpret the value of {{{names[0]}}}; "
                    f"pass it as an argument: sh -c '… $1' sh {{{names[0]}}}"
                )
            break
        expects_script |= follows_shell and bool(re.fullmatch(r"-[a-z]*c[a-z]*", word))
        follows_shell |= bool(re.fullmatch(r"(?:.*/)?(?:(?:ba|da|a|k|z)?sh|su|runuser)", word))
    return [expand_text(word, lookup) for word in words]
