"""Chooses the Chromium program and its environment, and explains why a visible browser cannot start."""

import os
import re
import shutil
import sys
from pathlib import Path

_BROWSER = "chromium"
_HEADLESS_SHELL = "chromium-headless-shell"
_DISPLAY_ERROR = re.compile(r"Missing X server|XServer|Failed to connect to Wayland display")
_MAX_TMPDIR_BYTES = 60
"""The full browser crashes unless the path of a Unix socket below TMPDIR fits into 107 bytes."""


def find_program(*, headed: bool) -> str | None:
    """Return the path of Chromium, or None if no suitable program is installed."""
    # Prefer the headless shell: it has the same engine, but does not load the browser UI for each window.
    return (None if headed else shutil.which(_HEADLESS_SHELL)) or shutil.which(_BROWSER)


def has_display() -> bool:
    """Return whether the environment names a display on which a window can open."""
    return sys.platform != "linux" or bool(_get_display())


def describe_obstacle(*, headed: bool) -> str:
    """Return why Chromium cannot start, or "" if nothing is known to prevent it."""
    if headed and not has_display():
        return "a visible browser needs a display, but neither DISPLAY nor WAYLAND_DISPLAY is set"
    if find_program(headed=headed):
        return ""
    if shutil.which(_HEADLESS_SHELL):
        return f"a visible browser needs the program {_BROWSER}, but only {_HEADLESS_SHELL} is installed"
    return f"{_BROWSER} is not installed"


def describe_failure(message: str) -> str:
    """Return the reason in Playwright's message about a failed launch."""
    if _DISPLAY_ERROR.search(message):
        return f"Chromium cannot open a window on the display {_get_display()}"
    return f"Chromium: {message.splitlines()[0]}"


def list_display_flags(*, headed: bool) -> list[str]:
    """Return the flags that select the display server. Chromium's default is X11."""
    has_only_wayland = os.environ.get("WAYLAND_DISPLAY") and not os.environ.get("DISPLAY")
    return ["--ozone-platform=wayland"] if headed and has_only_wayland else []


def choose_tmpdir(folder: str, *, headed: bool) -> str:
    """Return `folder`, or /tmp if the path is too long for the program that will run."""
    is_full_browser = headed or not shutil.which(_HEADLESS_SHELL)
    is_too_long = is_full_browser and len(os.fsencode(folder)) > _MAX_TMPDIR_BYTES
    return "/tmp" if is_too_long else folder  # noqa: S108 - Chromium creates a private folder there


def build_environment(folder: Path, *, headed: bool) -> dict[str, str]:
    """Return the environment of a Chromium that keeps its files in `folder`."""
    environment = {**os.environ, "HOME": str(folder), "TMPDIR": choose_tmpdir(str(folder), headed=headed)}
    if home := os.environ.get("HOME"):
        # X11 looks for its key in the home directory, which is replaced here. `ssh -X` relies on that default.
        environment.setdefault("XAUTHORITY", str(Path(home) / ".Xauthority"))
    return environment


def _get_display() -> str:
    return os.environ.get("DISPLAY") or os.environ.get("WAYLAND_DISPLAY", "")
