"""Detects missing optional dependencies (extras) and explains how to install them."""

import importlib.util
from collections.abc import Mapping

MODULES: Mapping[str, tuple[str, ...]] = {
    "browser": ("playwright",),
    "repository": ("tree_sitter", "tree_sitter_bash", "tree_sitter_hcl", "rattler"),
    "nightly": ("apprise", "minio", "prometheus_client"),
    "mcp": ("mcp", "anyio"),
    "lab": ("playwright", "rattler", "tree_sitter", "tree_sitter_bash", "tree_sitter_hcl"),
}
"""The modules that each extra in `pyproject.toml` provides. The base package imports them lazily."""


class Missing(ImportError):
    """An extra is not installed."""


def describe_missing(extra: str) -> str:
    """Return a line that says how to install an extra; "" if it is installed. Nothing is imported."""
    return "" if all(map(importlib.util.find_spec, MODULES[extra])) else _format_install_hint(extra)


def require(extra: str) -> None:
    """Raise `Missing` unless an extra is installed."""
    if hint := describe_missing(extra):
        raise Missing(hint)


def explain_import_error(error: ImportError) -> str:
    """Return the installation hint for an error caused by a missing extra, or "" for any other error."""
    if isinstance(error, Missing):
        return str(error)
    package = (error.name or "").partition(".")[0]
    return next((_format_install_hint(extra) for extra, modules in MODULES.items() if package in modules), "")


def _format_install_hint(extra: str) -> str:
    return f'the extra "{extra}" is not installed: install clusterspec again as "clusterspec[{extra}]"'
