"""The pytest plugin: ``pytest_plugins = ["clusterspec.plugin"]`` or ``-p clusterspec.plugin``.

The plugin has no entry point, because it rejects some options and changes PATH, which would affect unrelated projects.

Both forms register its modules after those of installed plugins. Hooks therefore run in the same order, and a fixture
of an unrelated plugin never replaces one of ours.

PYTEST_DONT_REWRITE: it has no assertion, and may be imported before pytest registers it.
"""

import pytest

from clusterspec.runner.loading import modules


def pytest_addhooks(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the modules if a conftest names this plugin. pytest has loaded the installed plugins by then."""
    if pluginmanager._conftest_plugins:  # noqa: SLF001 # pyright: ignore[reportPrivateUsage]
        modules.register_all(pluginmanager)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Register the modules if ``-p`` names this plugin, which pytest reads before the installed plugins."""
    modules.register_all(early_config.pluginmanager)
