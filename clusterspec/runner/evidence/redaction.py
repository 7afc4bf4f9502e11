"""Redacts secrets from the terminal, pytest's reports, and the records that workers send.

Every ``Secret`` is registered with its process's redactor on creation. A worker passes its secrets to the xdist
controller in memory, with its reports, so that the controller can redact them too. Records are redacted before they
are sent.
"""

import contextlib
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from clusterspec.core import text as words
from clusterspec.core.redaction import excerpts
from clusterspec.core.redaction.redactor import Redactor, get_known_replacer
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Scenario
from clusterspec.runner.collection import scenarios
from clusterspec.runner.evidence import events
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.target import secret

NEW_SECRETS_ATTRIBUTE = "secrets_learnt"
"""The name of the report attribute in which a worker sends newly registered secrets as (name, value) pairs.

The controller removes the attribute on arrival.
"""
LISTENING = pytest.StashKey[contextlib.ExitStack]()
"""Holds the redactor's subscription to new secrets. Closing the stack unsubscribes."""
_UNREDACTED_FIELDS = frozenset({"path", "media_type"})

RegisterSecret = Callable[[str, str | bytes], None]
"""A function that registers a secret's name and value for redaction."""


@pytest.fixture
def know(pytestconfig: pytest.Config) -> RegisterSecret:
    """``know(name, value)``: register a secret that is not a ``Secret``, such as a cookie or a token."""
    return get_redactor(pytestconfig).know


def pytest_configure(config: pytest.Config) -> None:
    """Register every new secret with the redactor, and install the hooks that redact reports."""
    listening = config.stash.setdefault(LISTENING, contextlib.ExitStack())
    listening.enter_context(secret.notify_of_secrets(get_redactor(config).know))
    listening.enter_context(excerpts.use_replacer(get_known_replacer(get_redactor(config))))
    config.pluginmanager.register(ReportRedaction(config), "clusterspec-redaction")


def pytest_unconfigure(config: pytest.Config) -> None:
    """Stop registering secrets."""
    if LISTENING in config.stash:
        config.stash[LISTENING].close()


@pytest.hookimpl(trylast=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Put the redactor between pytest and the terminal."""
    reporter: Any = session.config.pluginmanager.getplugin("terminalreporter")
    if reporter is not None:
        writer = reporter._tw  # noqa: SLF001 - pytest and its plugins write only through this
        writer._file = RedactingStream(writer._file, get_redactor(session.config))  # noqa: SLF001


class RedactingStream:
    """A stream that redacts what is written to it."""

    def __init__(self, stream: Any, run_redactor: Redactor) -> None:
        self._stream, self._redactor = stream, run_redactor

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        """Write the redacted text. Text that contains a secret also loses its colour codes."""
        return int(self._stream.write(redact_text(self._redactor, text)))


def redact_text(run_redactor: Redactor, text: str) -> str:
    """Redact a text. If it contains no secret, return it unchanged, with its colour codes."""
    cleaned = run_redactor.text(text)
    return text if cleaned == words.sanitize_text(text) else cleaned


class ReportRedaction:
    """Hooks that redact test reports. They are registered last, so they wrap the other plugins' hooks."""

    def __init__(self, config: pytest.Config) -> None:
        self._redactor = get_redactor(config)
        self._is_worker = hasattr(config, "workerinput")
        self._sent_secret_count = 0

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Iterator[Any]:
        """Redact the final report, from which everything is printed, saved or sent."""
        report: pytest.TestReport = yield
        if scenarios.template(item) is not None:
            _strip_frame_values(report.longrepr)
        _redact(report, self._redactor)
        if self._is_worker:
            if hasattr(report, events.RECORD):
                record = codec.from_json(Scenario, getattr(report, events.RECORD))
                cleaned = codec.map_text(
                    record, self._redactor.text, facts=self._redactor.data, spare=_UNREDACTED_FIELDS
                )
                report.__dict__[events.RECORD] = codec.to_json(cleaned)
            new_secrets = self._redactor.known_since(self._sent_secret_count)
            self._sent_secret_count += len(new_secrets)
            report.__dict__[NEW_SECRETS_ATTRIBUTE] = [list(entry) for entry in new_secrets]
        return report

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """In the controller, register a worker's secrets and remove them from the report."""
        if not self._is_worker:
            for name, value in report.__dict__.pop(NEW_SECRETS_ATTRIBUTE, ()):
                self._redactor.know(name, value)


def _strip_frame_values(longrepr: object) -> None:
    """Remove arguments and locals from a traceback: a secret that pytest truncates is not recognised."""
    for trace, *_ in getattr(longrepr, "chain", ()):
        for entry in trace.reprentries:
            entry.__dict__ |= {"reprfuncargs": None, "reprlocals": None}


def _redact(report: pytest.TestReport, run_redactor: Redactor) -> None:
    report.sections[:] = [(name, run_redactor.text(text)) for name, text in report.sections]
    longrepr = report.longrepr
    if isinstance(longrepr, tuple):
        file, line, reason = longrepr
        report.longrepr = (file, line, run_redactor.text(reason))
    elif longrepr is not None:
        full_text = str(longrepr)
        cleaned = run_redactor.text(full_text)
        if cleaned != full_text:  # it has a secret, or a terminal escape that a server may have sent
            report.longrepr = cleaned
    if isinstance(reason := report.__dict__.get("wasxfail"), str):
        report.__dict__["wasxfail"] = run_redactor.text(reason)
