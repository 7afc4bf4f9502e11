"""Loads the user's shell environment and checks that a rebuild's bootstrap command (the procedure) can start in it."""

import os
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

from clusterspec.target import watched_commands
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Rebuild
from clusterspec.target.watched_commands import TimeLimits

ENVIRONMENT_WRAPPERS = {
    ".envrc": ("direnv", "exec", "."),
    "flake.nix": ("nix", "develop", "--command"),
    "mise.toml": ("mise", "exec", "--"),
    ".mise.toml": ("mise", "exec", "--"),
    "devbox.json": ("devbox", "run", "--"),
}
"""Command prefixes that enter a checkout's environment, by the file that defines the environment."""
_TIMEOUT_SECONDS = 1800
"""A long timeout, because Nix may have to download every program first."""
_OUTPUT_MARKER = b"\0variables\0"
# The marker skips any banner that the environment wrapper prints.
_PRINT_ENVIRONMENT = ("sh", "-c", r"printf '\0variables\0'; exec env -0")


def load_environment(rebuild: Rebuild) -> dict[str, str]:
    """Return the variables that a command has in the user's environment. Raises UserError."""
    if not rebuild.environment:
        return dict(os.environ)
    try:
        process = subprocess.run(
            (*rebuild.environment, *_PRINT_ENVIRONMENT),
            cwd=rebuild.root,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_TIMEOUT_SECONDS,
            check=False,
        )
        if process.returncode == 0 and _OUTPUT_MARKER in process.stdout:
            pairs = (
                os.fsdecode(assignment).partition("=")
                for assignment in process.stdout.partition(_OUTPUT_MARKER)[2].split(b"\0")
            )
            return {name: value for name, equals, value in pairs if name and equals}
        reason = (
            f"exited with status {process.returncode}"
            if process.returncode
            else "does not run the command that follows it"
        )
    except subprocess.TimeoutExpired:
        reason = f"did not finish within {_TIMEOUT_SECONDS} s"
    except OSError as error:
        reason = f"cannot start: {error.strerror}"
    # Omit the output, which may contain secrets.
    command_text = rebuild.format_command(rebuild.environment)
    raise UserError(
        f"`{command_text}` {reason}",
        f"run `{command_text} true` in {rebuild.root}, or correct rebuild.environment",
    )


def check(rebuild: Rebuild, environment: Mapping[str, str], log: Path) -> None:
    """Raise UserError if the procedure or the destroy command cannot start, or if `rebuild.check` fails.

    The output of the `rebuild.check` command overwrites the file `log`.
    """
    for key, command in {"procedure": rebuild.procedure, "destroy": rebuild.destroy}.items():
        if command and (reason := _find_start_problem(command[0], rebuild.root, environment)):
            if rebuild.destroy:
                reason = reason.replace(command[0], rebuild.format_command(command[:1]))
            raise UserError(
                f"the {key} cannot start: {reason}", f"correct rebuild.{key} or rebuild.environment"
            )
    if not rebuild.check:
        return
    log.unlink(missing_ok=True)
    command_exit = watched_commands.run(
        rebuild.check, rebuild.root, environment, log, TimeLimits(rebuild.deadline, rebuild.silence)
    )
    if command_exit.stopped:
        outcome = f"was interrupted: {command_exit.stopped}"
    elif command_exit.code:
        outcome = f"exited with status {command_exit.code}"
    else:
        return
    advice = _warn_unloaded_environment(rebuild, environment) or "the procedure would fail in the same way"
    raise UserError(f"the check `{rebuild.format_command(rebuild.check)}` {outcome}", f"read {log}; {advice}")


def _find_start_problem(name: str, root: Path, environment: Mapping[str, str]) -> str:
    """Return why a program or the interpreter in its shebang line cannot be run, or "" if both exist."""

    def find(program: str) -> str | None:
        return shutil.which(root / program if os.sep in program else program, path=environment.get("PATH"))

    if (program := find(name)) is None:
        return f"{name} is not an executable file"
    with open(program, "rb") as file:  # noqa: PTH123 - the path is a str
        first_line = file.readline(256)
    for interpreter in _parse_shebang(first_line):
        if not find(interpreter):
            return f"{name} needs {interpreter!r}, which is missing"
    return ""


def _parse_shebang(line: bytes) -> list[str]:
    """Return the interpreter of a shebang line, and for `env` also the program that it starts."""
    if not line.startswith(b"#!"):
        return []
    words = os.fsdecode(line[2:]).partition("\n")[0].split(" ")
    programs = [word for word in words if word and not word.startswith("-") and "=" not in word]
    return programs[:2] if programs and programs[0].endswith("/env") else programs[:1]


def describe_procedure(rebuild: Rebuild, environment: Mapping[str, str]) -> list[str]:
    """Return notes about the procedure for the plan, after `check` has passed."""
    environment_note = (
        f"by `{rebuild.format_command(rebuild.environment)}`"
        if rebuild.environment
        else "in this command's environment"
    )
    check_note = (
        f"`{rebuild.format_command(rebuild.check)}` has passed there"
        if rebuild.check
        else "NOT CHECKED: whether the procedure finds its programs and passes its own checks; set rebuild.check"
    )
    notes = (
        f"`{rebuild.format_command(rebuild.procedure)}` runs once, {environment_note}",
        check_note,
        _warn_unloaded_environment(rebuild, environment),
    )
    return [note for note in notes if note]


def _warn_unloaded_environment(rebuild: Rebuild, environment: Mapping[str, str]) -> str:
    """Return the advice for a checkout with an environment of its own that the rebuild does not use."""
    if rebuild.environment or environment.get("DIRENV_DIR") == f"-{rebuild.root.resolve()}":
        return ""
    for name in (*ENVIRONMENT_WRAPPERS, "shell.nix"):
        if (rebuild.root / name).is_file():
            return f"the checkout's {name} is NOT LOADED; set rebuild.environment"
    return ""
