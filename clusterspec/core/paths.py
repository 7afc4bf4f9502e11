"""Locations of the project's data and output.

The data is at the top level of a checkout, and inside the package in a wheel. `ROOT` is that folder in both.
"""

import functools
import os
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[1]
CHECKOUT = None if (PACKAGE / "features").is_dir() else PACKAGE.parent
"""The source checkout, or None if the package is installed."""
ROOT = CHECKOUT or PACKAGE
"""pytest's root directory for the specification. It is read-only in an installed package."""
FEATURES = ROOT / "features"
STEPS = ROOT / "steps"
PLATFORM = ROOT / "provisioning"
"""The platform's Git repository: its Terraform layers, manifests and bootstrap script."""
INVENTORIES = ROOT / "inventories"
LAB_INVENTORY = INVENTORIES / "lab.toml"
DEPLOY = ROOT / "deploy"
EXAMPLE_SNAPSHOT = PACKAGE / "example.json.gz"
"""An example snapshot of a test cluster with three faults. `python -m bench.corpus.example` regenerates it."""
COMMIT_FILE = PACKAGE / "commit.txt"
"""The file into which a build (`hatch_build.py`) or `git archive` writes the commit."""


def default_runs_dir(root: Path = ROOT) -> Path:
    """Return the default folder of saved runs, `reports/out` under `root`.

    If `root` is the installed package, which is read-only, the current directory is used instead.
    """
    return (Path.cwd() if root.resolve() == PACKAGE else root) / "reports/out"


@functools.cache
def version() -> str:
    """Return the version of the package, with the commit if that is known: "0.2.0+1a85c71ee4"."""
    return "+".join(filter(None, (read_release(), commit())))


@functools.cache
def read_release() -> str:
    """Return the version without the commit. Unlike `version`, this never starts git."""
    if CHECKOUT:
        import tomllib  # noqa: PLC0415 - every command imports this module, and few need the version

        release = tomllib.loads((CHECKOUT / "pyproject.toml").read_text("utf-8"))["project"]["version"]
    else:
        from importlib import metadata  # noqa: PLC0415

        release = metadata.version("clusterspec")
    return release


def commit() -> str:
    """Return the abbreviated commit SHA, with ".dirty" if files were changed, or "" if it is unknown."""
    if CHECKOUT and (CHECKOUT / ".git").exists():
        return _describe_checkout(CHECKOUT)
    recorded_commit = COMMIT_FILE.read_text(encoding="utf-8").strip()
    # The nightly container image contains a checkout without its .git directory.
    return (
        os.environ.get("CLUSTERSPEC_VERSION", "")
        if recorded_commit.startswith("$Format")
        else recorded_commit
    )


def _describe_checkout(checkout: Path) -> str:
    import subprocess  # noqa: PLC0415

    # `hatch_build.py` runs this file without the package, so it cannot import `core.git`.
    # Ignore tags, because a shallow clone has none.
    git = ["git", "describe", "--always", "--abbrev=10", "--exclude=*", "--dirty=.dirty"]
    # Inside a Git hook, these variables point to another repository.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    try:
        process = subprocess.run(
            git, cwd=checkout, env=environment, capture_output=True, text=True, check=True
        )
    except OSError, subprocess.CalledProcessError:
        return ""
    return process.stdout.strip()
