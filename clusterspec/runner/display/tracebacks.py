"""Hides pytest's traceback of a failed scenario, unless -v is given or the user's own code is involved.

The summary after the run already says what failed and why. The report contains every traceback.
"""

from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

from clusterspec.runner.collection import layout, scenarios

_IN_THE_DIGEST = "in_the_digest"
"""Name of the test report attribute that tells the xdist controller to hide the traceback."""
_DEFAULT_REPORT_CHARACTERS = "fE"


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, Any]:
    """Mark the errors of scenarios that did not pass through the user's own code."""
    report: pytest.TestReport = yield
    if call.excinfo is not None and scenarios.template(item) is not None:
        files = [Path(str(entry.path)) for entry in call.excinfo.traceback]
        user_roots = [suite.root for suite in layout.get_suites(item.config) if suite.own]
        report.__dict__[_IN_THE_DIGEST] = not any(
            _is_user_code(file, root) for file in files for root in user_roots
        )
    return report


def _is_user_code(file: Path, root: Path) -> bool:
    """Return whether a file is the user's own code, excluding a virtual environment in the same folder."""
    return file.suffix == ".py" and file.is_relative_to(root) and "site-packages" not in file.parts


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_terminal_summary(terminalreporter: Any, config: pytest.Config) -> Generator[None]:
    """Hide from pytest's summary the errors that clusterspec's summary covers, unless -v, --tb or -r is given."""
    if config.get_verbosity() <= 0 and config.getoption("tbstyle") == "auto":
        get_all_reports = terminalreporter.getreports

        def get_visible_reports(name: str) -> list[Any]:
            return [report for report in get_all_reports(name) if not getattr(report, _IN_THE_DIGEST, False)]

        terminalreporter.getreports = get_visible_reports
        if config.getoption("reportchars") == _DEFAULT_REPORT_CHARACTERS and not get_visible_reports(
            "failed"
        ):
            # The section "ERRORS" has each collection error in full.
            has_errors = any(report.when != "collect" for report in get_visible_reports("error"))
            terminalreporter.reportchars = "E" if has_errors else ""
    return (yield)
