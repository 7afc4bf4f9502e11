"""Records that pytest has started, and why it has ended if it saved no run. See `reports.record.attempts`."""

import argparse
import sys
from collections.abc import Generator
from typing import Any

import pytest

from clusterspec.reports.record.attempts import Attempt, describe_error
from clusterspec.runner import options
from clusterspec.runner.evidence.redactor import get_redactor

_PLUGIN = pytest.StashKey["_AttemptPlugin"]()


class _AttemptPlugin:
    """Remembers why a session has ended."""

    def __init__(self, attempt: Attempt) -> None:
        self.attempt, self._reason = attempt, "no scenario was selected"

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        self._reason = describe_error(excinfo.value)

    def pytest_internalerror(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        self._reason = f"{excinfo.typename}: {excinfo.value}"

    def end(self, error: BaseException | None) -> None:
        if not self.attempt.is_replaced:
            self.attempt.fail(describe_error(error) if error else self._reason)


def is_unrecorded(config: pytest.Config) -> bool:
    """Whether the session has recorded no more than its start."""
    plugin = config.stash.get(_PLUGIN, None)
    return plugin is not None and not plugin.attempt.is_replaced


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the option of a command that adds its own verdict to the run afterwards, and records its own start."""
    parser.getgroup("clusterspec").addoption("--pending-verdict", action="store_true", help=argparse.SUPPRESS)


@pytest.hookimpl(wrapper=True)
def pytest_sessionstart(session: pytest.Session) -> Generator[None]:
    """Replace the newest result before the inventory is read and the scenarios are collected."""
    config, settings = session.config, options.get_settings(session.config)
    is_exempt = config.option.collectonly or config.getoption("pending_verdict")
    if (
        settings.is_controller
        and settings.keeps_report
        and not is_exempt
        and options.is_specification_run(config)
    ):
        target, command = settings.inventory.stem, options.format_command_line(config)
        attempt = Attempt(settings.out, target, command, get_redactor(config), settings.run_id)
        config.stash[_PLUGIN] = plugin = _AttemptPlugin(attempt)
        config.pluginmanager.register(plugin)
        attempt.begin()
    return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Generator[None, Any, Any]:
    """Pytest has no hook for usage errors, which pass through here."""
    try:
        return (yield)
    finally:
        if plugin := config.stash.get(_PLUGIN, None):
            plugin.end(sys.exception())
