"""Formats a step's observed value as a sentence."""

import re

_VALUE = re.compile(r"""\S+$|\d\S* \w+$|HTTP \d{3}\b|the (?:alert|message) “|["“'\[{]""")
"""Matches the start of a plain value. Any other observation may be a sentence, which cannot be the object of a verb."""


def introduce_value(observed: str, verb: str = "observed") -> str:
    """Return a value after the verb, and any other observation unchanged."""
    return f"{verb} {observed}" if _VALUE.match(observed) else observed
