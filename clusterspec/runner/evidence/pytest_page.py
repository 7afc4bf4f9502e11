"""Writes a redacted pytest-html page for every saved run, with links to the evidence."""

import html
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest
from pytest_html import extras, plugin, util
from pytest_html.report_data import ReportData
from pytest_html.selfcontained_report import SelfContainedReport

from clusterspec.reports import publish
from clusterspec.reports.pages import view
from clusterspec.reports.record import attachments, codec, store
from clusterspec.reports.record.model import Scenario
from clusterspec.runner import controller, options
from clusterspec.runner.evidence import events
from clusterspec.runner.evidence.redactor import get_redactor

_RESOURCES = Path(plugin.__file__).with_name("resources")


def pytest_sessionstart(session: pytest.Session) -> None:
    """Register the page's plugin in the controller process, if the run is saved."""
    plugins = session.config.pluginmanager
    if (
        plugins.hasplugin(controller.OWNER)
        and plugins.hasplugin("html")
        and options.get_settings(session.config).keeps_report
    ):
        page = Page(session.config, plugins.getplugin(controller.OWNER))
        plugins.register(page, "clusterspec-pytest-page")
        page.pytest_sessionstart(session)


class Page(SelfContainedReport):
    """A pytest-html report that is checked for secrets before writing. ``--html`` is unaffected.

    The constructor's `owning` argument is the `RunController` plugin of the main pytest process.
    """

    def __init__(self, config: pytest.Config, owning: Any) -> None:
        self._controller: controller.RunController = owning
        self._file = options.get_settings(config).folder / publish.PYTEST_PAGE
        self._links: dict[str, list[dict[str, Any]]] = {}
        template = util._read_template([_RESOURCES])  # noqa: SLF001 - pytest-html loads it the same way
        style = util._process_css(_RESOURCES / "style.css", [])  # noqa: SLF001
        # Pass only the file name: pytest-html would expand "$" in the real path as a variable.
        super().__init__(publish.PYTEST_PAGE, config, ReportData(config), template, style)

    def _generate_environment(self) -> dict[str, str]:
        """Replace pytest-metadata's environment table, which can contain CI tokens."""
        settings = options.get_settings(self._config)
        return {"Run": settings.run_id, "Inventory": html.escape(str(settings.inventory))}

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Add a setup, call or teardown report. The last one carries the scenario's record."""
        if hasattr(report, events.RECORD):
            self._links[report.nodeid] = [*_links(codec.from_json(Scenario, getattr(report, events.RECORD)))]
        super().pytest_runtest_logreport(report)

    def _process_extras(self, report: Any, *_: object) -> list[dict[str, Any]]:  # pyright: ignore[reportIncompatibleMethodOverride]
        """Override pytest-html's extras, so that a test's row links to its report section and attachments."""
        return self._links.pop(report.nodeid, [])

    def pytest_html_results_table_row(self, cells: list[str]) -> None:
        """Escape test ids, which can contain user text that pytest-html would treat as HTML."""
        start, end = '<td class="col-testId">', "</td>"
        for number, cell in enumerate(cells):
            if str(cell).startswith(start):
                cells[number] = f"{start}{html.escape(cell.removeprefix(start).removesuffix(end))}{end}"

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Write the page before the record is closed, so that a leaked secret still fails the run."""
        recording = self._controller.recording
        if recording.recorder is None and not recording.problems:
            return
        self._report.additional_summary["prefix"].append(
            f'<p><a href="{publish.PAGE}">The report of this run</a></p>'
        )
        run_redactor = get_redactor(self._config)
        for test in (entry for tests in self._report.data["tests"].values() for entry in tests):
            # Redact the log again, because more secrets may have been registered since the test finished.
            test["log"] = html.escape(run_redactor.text(html.unescape(test.get("log", ""))))
        try:
            super().pytest_sessionfinish(session)
        except store.SecretFound as leak:
            recording.problem(str(leak))
        except OSError as problem:
            recording.problem(store.describe_write_error(problem))

    def _write_report(self, rendered_report: str) -> None:
        """Override pytest-html's writer with one that raises `SecretFound` if the page contains a secret."""
        store.write(self._file, rendered_report, get_redactor(self._config), lambda: ["the output of pytest"])

    def pytest_terminal_summary(self) -> None:  # pyright: ignore[reportIncompatibleMethodOverride]
        """Print nothing: the main report, whose path is printed, links to this page."""


def _links(scenario: Scenario) -> Iterator[dict[str, Any]]:
    yield extras.url(f"{publish.PAGE}#{view.anchor_of(scenario)}", "report")
    for attachment in attachments.list_attachments(scenario):
        if attachment.path:
            yield extras.url(quote(attachment.path), html.escape(attachment.name))
