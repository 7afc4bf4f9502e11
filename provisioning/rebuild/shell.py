"""Loads the user's shell environment and checks that the procedure can start in it."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

from clusterspec.inventory.problem import Problem
from clusterspec.inventory.rebuild import Rebuild
from clusterspec.provisioning.rebuild import watch
from clusterspec.provisioning.rebuild.watch import Limits

USUAL = {
    ".envrc": ("direnv", "exec", "."),
    "flake.nix": ("nix", "develop", "--command"),
    "mise.toml": ("mise", "exec", "--"),
    ".mise.toml": ("mise", "exec", "--"),
    "devbox.json": ("devbox", "run", "--"),
}
"""Command prefixes that enter a checkout's environment, by the file that defines the environment."""
_SECONDS = 1800
"""A long timeout, because Nix may have to download every program first."""
_MARK = b"\0variables\0"
# The marker skips any banner that the environment wrapper prints.
_PRINT = ("sh", "-c", r"printf '\0variables\0'; exec env -0")


def variables(rebuild: Rebuild) -> dict[str, str]:
    """Return the variables that a command has in the owner's environment. Raises Problem."""
    if not rebuild.environment:
        return dict(os.environ)
    try:
        done = subprocess.run(
            (*rebuild.environment, *_PRINT),
            cwd=rebuild.root,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_SECONDS,
            check=False,
        )
        if done.returncode == 0 and _MARK in done.stdout:
            pairs = (
                os.fsdecode(each).partition("=") for each in done.stdout.partition(_MARK)[2].split(b"\0")
            )
            return {name: value for name, equals, value in pairs if name and equals}
        why = (
            f"ended with {done.returncode}" if done.returncode else "does not run the command that follows it"
        )
    except subprocess.TimeoutExpired:
        why = f"did not end within {_SECONDS} s"
    except OSError as error:
        why = f"cannot start: {error.strerror}"
    # Omit the output, which may contain secrets.
    words = rebuild.spoken(rebuild.environment)
    raise Problem(f"`{words}` {why}", f"run `{words} true` in {rebuild.root}, or correct rebuild.environment")


def check(rebuild: Rebuild, environment: Mapping[str, str], log: Path) -> None:
    """Raise Problem if the procedure cannot start, or the owner's check fails. Its output replaces the log."""
    for key, command in {"procedure": rebuild.procedure, "destroy": rebuild.destroy}.items():
        if command and (why := _unstartable(command[0], rebuild.root, environment)):
            why = why.replace(command[0], rebuild.spoken(command[:1])) if rebuild.destroy else why
            raise Problem(f"the {key} cannot start: {why}", f"correct rebuild.{key} or rebuild.environment")
    if not rebuild.check:
        return
    log.unlink(missing_ok=True)
    ended = watch.run(
        rebuild.check, rebuild.root, environment, log, Limits(rebuild.deadline, rebuild.silence)
    )
    if ended.code or ended.stopped:
        how = f"was interrupted: {ended.stopped}" if ended.stopped else f"ended with {ended.code}"
        raise Problem(
            f"the check `{rebuild.spoken(rebuild.check)}` {how}",
            f"read {log}; {_not_entered(rebuild, environment) or 'the procedure would fail in the same way'}",
        )


def _unstartable(name: str, root: Path, environment: Mapping[str, str]) -> str:
    def find(program: str) -> str | None:
        return shutil.which(root / program if os.sep in program else program, path=environment.get("PATH"))

    if (program := find(name)) is None:
        return f"{name} is not an executable file"
    with open(program, "rb") as file:  # noqa: PTH123 - it is text
        first = file.readline(256)
    words = os.fsdecode(first[2:]).partition("\n")[0].split(" ") if first.startswith(b"#!") else []
    words = [word for word in words if word and not word.startswith("-") and "=" not in word]
    needed = words[: 2 if words and words[0].endswith("/env") else 1]
    return next((f"{name} needs {each!r}, which is missing" for each in needed if not find(each)), "")


def remarks(rebuild: Rebuild, environment: Mapping[str, str]) -> list[str]:
    """Return notes about the procedure for the plan, after `check` has passed."""
    where = (
        f"by `{rebuild.spoken(rebuild.environment)}`"
        if rebuild.environment
        else "in this command's environment"
    )
    checked = (
        f"`{rebuild.spoken(rebuild.check)}` has passed there"
        if rebuild.check
        else "NOT CHECKED: whether it finds its programs and passes its own checks; set rebuild.check"
    )
    found = (
        f"`{rebuild.spoken(rebuild.procedure)}` runs once, {where}",
        checked,
        _not_entered(rebuild, environment),
    )
    return [each for each in found if each]


def _not_entered(rebuild: Rebuild, environment: Mapping[str, str]) -> str:
    """Return the advice for a checkout with an environment of its own that the rebuild does not use."""
    if rebuild.environment or environment.get("DIRENV_DIR") == f"-{rebuild.root.resolve()}":
        return ""
    file = next((name for name in (*USUAL, "shell.nix") if (rebuild.root / name).is_file()), "")
    return file and f"the checkout's {file} is NOT LOADED; set rebuild.environment"
