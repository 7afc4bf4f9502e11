"""A plugin that lets `make proof-all RESUME=1` go on: the runs that have passed are not repeated.

Each is written down at once, since pytest's own cache is lost when a run is killed, and does not know what never began.
Each failure is printed at once too, so that it can be mended while the others run.
"""

import os
from pathlib import Path

import pytest

FILE = "reports/out/proof/passed.txt"
RESUME = "CLUSTERSPEC_PROOF_RESUME"


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(Passed(config.rootpath / FILE, resume=bool(os.environ.get(RESUME))))


class Passed:
    """The node ids of the tests that have passed, with their clean-up, since the last start from the beginning."""

    def __init__(self, file: Path, *, resume: bool) -> None:
        self.file, self.resume = file, resume
        self.earlier: list[pytest.Item] = []
        self.spoiled: set[str] = set()
        self.terminal: pytest.TerminalReporter | None = None

    def pytest_sessionstart(self, session: pytest.Session) -> None:
        self.terminal = session.config.pluginmanager.get_plugin("terminalreporter")

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]) -> None:
        known = (
            self.file.read_text(encoding="utf-8").split("\n") if self.resume and self.file.exists() else []
        )
        self.earlier = [each for each in items if each.nodeid in known]
        items[:] = [each for each in items if each.nodeid not in known]
        config.hook.pytest_deselected(items=self.earlier)
        if not config.option.collectonly:
            self.file.parent.mkdir(parents=True, exist_ok=True)
            self.file.write_text("".join(f"{each}\n" for each in known if each), encoding="utf-8")

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if self.terminal and report.failed:
            self.terminal.write_line(f"after {report.duration:.0f} s:\n{report.longreprtext}\n")
            self.terminal.flush()
        if not report.passed:
            self.spoiled.add(report.nodeid)
        elif report.when == "teardown" and report.nodeid not in self.spoiled:
            with self.file.open("a", encoding="utf-8") as file:
                file.write(f"{report.nodeid}\n")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if self.earlier and session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if self.earlier:
            terminalreporter.write_line(f"passed earlier, and not repeated: {len(self.earlier)} ({FILE})")
        if self.spoiled:
            terminalreporter.write_line("to repeat only what has not passed: make proof-all RESUME=1")
