"""The program that a probe runs. Its arguments may be secret, so a snapshot keeps only its name."""

from __future__ import annotations

import re
import shlex
from itertools import dropwhile
from typing import cast

from clusterspec.health.fields import containers
from clusterspec.jsonobjects import JsonObject, table

FIELD = "program"
"""Beside the `command` of a probe in a snapshot."""
_SHELL = re.compile(r"(?:.*/)?(?:ba|da|a|z)?sh")
_PROGRAM = re.compile(r"(?:[\w.+-]*/)*([A-Za-z][\w.+-]{0,39})")
_BEFORE_PROGRAM = re.compile(r"exec|env|if|!|timeout|\d+s?|\w+=[^`(]*")
_PREAMBLE = re.compile(r"\s*(?:$|#|set [-+]|(?:export )?\w+=\S*\s*$)")


def note(pod: JsonObject) -> None:
    """Write the program of each probe's script beside its command, before that is scrubbed."""
    for container in containers(pod):
        for kind in ("startup", "liveness", "readiness"):
            action = table(container, f"{kind}Probe", "exec")
            if program := _behind_shell(action.get("command")):
                action[FIELD] = program


def _behind_shell(command: object) -> str:
    """Return the first program in the script of a shell; "" if it is no shell, or its script is not that plain."""
    words = [str(word) for word in cast("list[object]", command)] if isinstance(command, list) else []
    if not words or not _SHELL.fullmatch(words[0]):
        return ""
    script = next((word for word in words[1:] if not word.startswith("-") and word != "pipefail"), "")
    try:
        first = shlex.split(next(dropwhile(_PREAMBLE.match, script.splitlines()), ""))
    except ValueError:
        return ""
    found = _PROGRAM.fullmatch(next(dropwhile(_BEFORE_PROGRAM.fullmatch, first), ""))
    return found[1] if found else ""
