"""Redact user commands for display. Any argument may be a secret, so only known-safe ones are shown."""

import os
import re
import shlex
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path

HIDDEN = "…"
_PLAIN = re.compile(r"[\w./+-]+")
_OPTION = re.compile(r"--[a-z][a-z-]*|-[A-Za-z]|-(?:auto-approve|chdir|destroy|input|target|var|var-file)")
_TAKES_NO_SECRET = frozenset({"--", "-auto-approve", "--yes", "-y", "--force", "--command"})
_SAFE_WORDS = frozenset(
    "all apply apps bootstrap build cluster create delete deploy destroy develop down exec false init install k3s "  # noqa: SIM905
    "kubernetes nodes nuke reset run talos teardown terraform tofu true uninstall up".split()
)


def redact_command(command: Sequence[str], root: Path) -> str:
    """Format a command, hiding all but the program, option names, common verbs and existing file paths.

    Relative paths are resolved against `root`.
    """
    if not command:
        return ""
    words = [command[0] if _PLAIN.fullmatch(command[0]) else HIDDEN]
    for previous_word, word in pairwise(command):
        name, equals, value = word.partition("=")
        is_value = bool(_OPTION.fullmatch(previous_word)) and previous_word not in _TAKES_NO_SECRET
        if word == "--" or _is_file(word, root):
            words.append(shlex.quote(word))
        elif _OPTION.fullmatch(name):
            words.append(name + equals + (value if not equals or _is_file(value, root) else HIDDEN))
        else:
            words.append(
                word if not is_value and _SAFE_WORDS.issuperset(re.split(r"[:_-]", word)) else HIDDEN
            )
    return " ".join(words)


def _is_file(word: str, root: Path) -> bool:
    return bool(_PLAIN.fullmatch(word)) and os.path.lexists(root / word)
