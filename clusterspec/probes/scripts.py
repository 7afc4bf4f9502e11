"""Split shell scripts into words and options without running them."""

import contextlib
import shlex
from collections.abc import Iterator


def split_words(script: str) -> Iterator[str]:
    """Yield the words of a script's commands."""
    for line in script.replace("\\\n", " ").splitlines():
        # A line of a heredoc or of another kind of file may have an unbalanced quote.
        with contextlib.suppress(ValueError):
            yield from shlex.split(line, comments=True)


def parse_script_options(script: str) -> Iterator[tuple[str, str]]:
    """Yield ("--name", "value") for each option written as `--name value` or `--name=value`."""
    previous_word = ""
    for word in split_words(script):
        name, equals, value = word.partition("=")
        if name.startswith("--") and equals:
            yield name, value
        elif previous_word.startswith("--") and not word.startswith("-"):
            yield previous_word, word
        previous_word = "" if equals else word
