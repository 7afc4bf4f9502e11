"""Extract the program that an exec probe runs. Snapshots omit its arguments, which may be secret."""

import re
import shlex
from itertools import dropwhile

from clusterspec.check.health.fields import get_containers
from clusterspec.core.jsonobjects import JsonObject, list_or_empty, mapping_or_empty

PROGRAM_FIELD = "program"
"""Field that a snapshot adds next to a probe's `command`."""
_SHELL = re.compile(r"(?:.*/)?(?:ba|da|a|z)?sh")
_PROGRAM = re.compile(r"(?:[\w.+-]*/)*([A-Za-z][\w.+-]{0,39})")
_BEFORE_PROGRAM = re.compile(r"exec|env|if|!|timeout|\d+s?|\w+=[^`(]*")
_PREAMBLE = re.compile(r"\s*(?:$|#|set [-+]|(?:export )?\w+=\S*\s*$)")


def record_probe_programs(pod: JsonObject) -> None:
    """Record the program of each probe's shell script before the command is scrubbed."""
    for container in get_containers(pod):
        for kind in ("startup", "liveness", "readiness"):
            action = mapping_or_empty(container, f"{kind}Probe", "exec")
            if program := _find_script_program(action.get("command")):
                action[PROGRAM_FIELD] = program


def _find_script_program(command: object) -> str:
    """Return the first program in a shell script; "" if the command is not a shell or is too complex."""
    words = [str(word) for word in list_or_empty(command)]
    if not words or not _SHELL.fullmatch(words[0]):
        return ""
    script = next((word for word in words[1:] if not word.startswith("-") and word != "pipefail"), "")
    try:
        first_command = shlex.split(next(dropwhile(_PREAMBLE.match, script.splitlines()), ""))
    except ValueError:
        return ""
    program_match = _PROGRAM.fullmatch(next(dropwhile(_BEFORE_PROGRAM.fullmatch, first_command), ""))
    return program_match[1] if program_match else ""
