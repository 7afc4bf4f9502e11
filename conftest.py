"""Registers the project's plugin, and with it the fixtures and the shared steps.

pytest reads this file before anything checks the versions, so it must also run on an old Python or pytest.
"""

import sys
from pathlib import Path

_ROOT = Path(__file__).parent


def _find_missing_requirement() -> str:
    """Return the first requirement of the plugin that this Python environment does not meet, or ""."""
    if sys.version_info < (3, 15):
        return "Python 3.15 or newer"
    import tomllib  # noqa: PLC0415
    from importlib import metadata  # noqa: PLC0415

    from packaging.requirements import Requirement  # noqa: PLC0415 - pytest needs it too

    project = tomllib.loads((_ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    for requirement in map(Requirement, project["dependencies"]):
        try:
            if not requirement.specifier.contains(metadata.version(requirement.name), prereleases=True):
                return str(requirement)
        except metadata.PackageNotFoundError:
            return requirement.name
    return ""


_MISSING_REQUIREMENT = _find_missing_requirement()
if _MISSING_REQUIREMENT:
    sys.stderr.write(
        f"error: clusterspec needs {_MISSING_REQUIREMENT}, which {sys.executable} lacks\n"
        f"  to do: in {_ROOT}, run: make setup && . .venv/bin/activate\n"
    )
    # 4 is pytest's exit status for a usage error. Any other exception here would print a traceback.
    sys.exit(4)

pytest_plugins = ["clusterspec.plugin"]
collect_ignore = ["clusterspec", "examples"]  # the step library, and separate suites
