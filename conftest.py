"""Registers every module of `fixtures/` and `steps/vocabulary/` as a pytest plugin."""

from pathlib import Path

import pytest

HERE = Path(__file__).parent


def modules(folder: str) -> list[str]:
    """The importable names of a folder's modules."""
    return [f"{folder.replace('/', '.')}.{file.stem}" for file in sorted((HERE / folder).glob("[!_]*.py"))]


# Plugins import each other, so their assertions must be rewritten before the first import.
pytest.register_assert_rewrite("fixtures", "steps")


def pytest_addhooks(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the plugins. For each name in ``pytest_plugins``, pytest would read all installed entry points."""
    for name in (*modules("fixtures"), *modules("steps/vocabulary")):
        pluginmanager.import_plugin(name)
