"""Map reworded repository messages back to their released wording, so that stored baselines keep matching.

Matching a finding against a baseline depends on its message, so rewording a message would make a known finding look
new. ``baseline_wording.toml`` pairs each current message with the released one; "*" stands for the variable parts.
"""

import tomllib
from functools import cache
from pathlib import Path

SHARED = "shared"
"""The section for messages that several rules report, such as those about unreadable files."""


@cache
def load_rewordings() -> dict[str, list[dict[str, str]]]:
    """Return the entries of ``baseline_wording.toml`` by rule."""
    return tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))


def restore_released_wording(rule: str, message: str) -> str:
    """Return a rule's message as it was first released. A message that was never reworded is unchanged."""
    rewordings = load_rewordings()
    for rewording in (*rewordings.get(rule, ()), *rewordings[SHARED]):
        if (values := _match_wildcards(rewording["current"], message)) is not None:
            literals = rewording["released"].split("*")
            message = "".join(literal + value for literal, value in zip(literals, [*values, ""], strict=True))
    return message


def _match_wildcards(pattern: str, message: str) -> list[str] | None:
    """Return the text that each "*" matches, or None if the message does not match.

    Messages quote the repository, so a regular expression with several wildcards could backtrack for minutes.
    """
    if "*" not in pattern:
        return [] if message == pattern else None
    prefix, *separators, suffix = pattern.split("*")
    remainder = message.removeprefix(prefix)
    if not message.startswith(prefix) or not remainder.endswith(suffix):
        return None
    remainder = remainder.removesuffix(suffix)
    values: list[str] = []
    for separator in separators:
        if separator not in remainder:
            return None
        value, remainder = remainder.split(separator, 1)
        values.append(value)
    return [*values, remainder]
