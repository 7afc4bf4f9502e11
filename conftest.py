"""Registers the project's plugin, and with it the fixtures and the shared steps.

Any pytest of any Python reads this file first, so it uses nothing that an old one lacks.
"""

import sys
from pathlib import Path

_ROOT = Path(__file__).parent


def _lacking() -> str:
    """Return the first thing that the plugin needs and this Python does not have; "" if there is none."""
    try:
        import tomllib  # noqa: PLC0415
    except ImportError:
        return "Python 3.11 or newer"
    from importlib import metadata  # noqa: PLC0415

    from packaging.requirements import Requirement  # noqa: PLC0415 - pytest needs it too

    project = tomllib.loads((_ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    for needed in map(Requirement, project["dependencies"]):
        try:
            if not needed.specifier.contains(metadata.version(needed.name), prereleases=True):
                return str(needed)
        except metadata.PackageNotFoundError:
            return needed.name
    return ""


_LACKING = _lacking()
if _LACKING:
    sys.stderr.write(
        f"error: clusterspec needs {_LACKING}, which {sys.executable} lacks\n"
        f"  to do: in {_ROOT}, run: make setup && . .venv/bin/activate\n"
    )
    sys.exit(
        4
    )  # pytest's status for a wrong call; for any other exception of this file it prints a traceback

pytest_plugins = ["clusterspec.plugin"]
collect_ignore = ["clusterspec", "examples"]  # the first links to steps/, and the second has separate suites
