"""Where the project's data is, and where its output goes.

In a checkout the package links to the folders at the top; a wheel contains them. So `ROOT` has the same folders in
both.
"""

from __future__ import annotations

from pathlib import Path

PACKAGE = Path(__file__).resolve().parent
CHECKOUT = PACKAGE.parent if (PACKAGE / "features").is_symlink() else None
"""None if the package is installed."""
ROOT = CHECKOUT or PACKAGE
"""pytest's root folder in a run of the specification. Nothing may be written below that of an installed package."""
FEATURES = ROOT / "features"
STEPS = ROOT / "steps"
PLATFORM = ROOT / "platform"
INVENTORIES = ROOT / "inventories"
LAB_INVENTORY = INVENTORIES / "lab.toml"
DEPLOY = ROOT / "deploy"


def runs(root: Path = ROOT) -> Path:
    """Return the default folder of saved runs: below a project's root, or the working folder if that is the package."""
    return (Path.cwd() if root.resolve() == PACKAGE else root) / "reports/out"


def version() -> str:
    """Return the version of the package."""
    if CHECKOUT:
        import tomllib  # noqa: PLC0415 - every command imports this module, and few need the version

        return tomllib.loads((CHECKOUT / "pyproject.toml").read_text(encoding="utf-8"))["project"]["version"]
    from importlib import metadata  # noqa: PLC0415

    return metadata.version("clusterspec")
