"""Builds the report record of a running scenario: step verdicts, observations, attachments and errors.

An observation is a value that a step has read from the cluster. It is stored as text and as a "fact", the same value as
structured data for root cause analysis.
"""

import time
import traceback
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from pytest_bdd.parser import Step as BddStep

from clusterspec.check.diagnosis import facts
from clusterspec.check.health.settings.acceptance import ACCEPTED_LABEL, Sorted
from clusterspec.core import text
from clusterspec.core.findings.blame import get_attached_finding
from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.suites import FEATURES
from clusterspec.probes.outcomes import CannotObserve, CleanupFailed, NetworkFailure
from clusterspec.probes.waiting import NeverHappened, NeverObserved
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import (
    Attachment,
    NotJudged,
    Observation,
    Scenario,
    Step,
    Verdict,
    Violation,
)
from clusterspec.reports.text.observed import introduce_value
from clusterspec.runner import overload, verdicts
from clusterspec.runner.collection import scenarios
from clusterspec.runner.evidence import assertion_values
from clusterspec.runner.verdicts import Outcome

StoreAttachment = Callable[[str, str, str | bytes, str], Attachment]
"""A function that stores an attachment, given the scenario id, name, content and media type."""
_VERDICT_LABELS = {verdict: f"{verdict.value:>11}" for verdict in Verdict}
_MAX_OBSERVED_LENGTH = 300


class ScenarioLog:
    """The record of one scenario while it runs. Its steps are *not run* until they are reached.

    Attributes:
        scenario: The scenario's record, without the progress of its steps.
        rights: The RBAC permissions that the scenario's API requests have used.
        step_index: The index of the running step, or of the step that ran last.
        page_errors: The errors that the browser's pages have reported, which the current step quotes if it fails.

    """

    def __init__(self, scenario: Scenario, keep: StoreAttachment) -> None:
        self.scenario = scenario
        self.rights = set[str]()
        self.failing: object = None
        """The part of a failed wait's last observation that does not meet the condition."""
        self._store_attachment = keep
        self._steps = list(scenario.steps)
        self.step_index = -1
        self.page_errors = ""
        self._running = False
        self._started_at = self._step_started_at = time.monotonic()

    def observe(
        self,
        what: str,
        value: str,
        vantage: str = "",
        fact: Any = None,
        *,
        waited: float = 0.0,
        within: float = 0.0,
    ) -> None:
        """Add an observation to the current step, as text and as data. `Observation` describes the fields."""
        observation = Observation(what, value, vantage, current_timestamp(), fact, waited, within)
        if self._running:
            step = self.current
            self._update_step(
                observations=(*step.observations, observation), vantage=step.vantage or observation.vantage
            )
        else:
            self.scenario = replace(self.scenario, observations=(*self.scenario.observations, observation))

    def attach(
        self,
        name: str,
        content: str | bytes,
        media_type: str = "text/plain",
        *,
        step_index: int | None = None,
    ) -> None:
        """Attach multi-line or binary evidence to the current step, or to an earlier one."""
        attachment = self._store_attachment(self.scenario.id, name, content, media_type)
        if step_index is None:
            self.refer(attachment)
        else:
            step = self._steps[step_index]
            self._steps[step_index] = replace(step, attachments=(*step.attachments, attachment))

    def refer(self, attachment: Attachment) -> None:
        """Link to an attachment that is already stored and shared by several scenarios."""
        if self._running:
            self._update_step(attachments=(*self.current.attachments, attachment))
        else:
            self.scenario = replace(self.scenario, attachments=(*self.scenario.attachments, attachment))

    def find(self, *findings: Violation) -> None:
        """Record repository violations, ignoring duplicates."""
        new_violations = tuple(
            violation for violation in dict.fromkeys(findings) if violation not in self.scenario.findings
        )
        self.scenario = replace(self.scenario, findings=(*self.scenario.findings, *new_violations))

    def record_non_failing(self, findings: Sorted[Finding]) -> None:
        """Record warnings and accepted findings, ignoring duplicates. Neither fails the scenario."""
        scenario = self.scenario
        known = {(cause.object, cause.reason) for cause in (*scenario.warnings, *scenario.accepted)}
        warnings = [
            finding_to_cause(finding)
            for finding in findings.warnings
            if (finding.object, finding.reason) not in known
        ]
        accepted = [
            finding_to_cause(finding, justification)
            for finding, justification in findings.accepted
            if (finding.object, finding.reason) not in known
        ]
        self.scenario = replace(
            scenario,
            warnings=(*scenario.warnings, *warnings),
            accepted=(*scenario.accepted, *accepted),
            matched=tuple(sorted({*scenario.matched, *findings.matched})),
        )
        for cause in accepted:
            # Store plain text, because a structured finding would be reported as a root cause.
            line = f"{cause.object}: {cause.reason} ({cause.accepted})"
            self.observe(ACCEPTED_LABEL, line, fact=line)

    def leave_out(self, *gaps: NotJudged) -> None:
        """Record the parts that the scenario could not check."""
        self.scenario = replace(
            self.scenario, not_judged=tuple(dict.fromkeys((*self.scenario.not_judged, *gaps)))
        )

    @property
    def current(self) -> Step:
        """The running step, or the step that ran last."""
        return self._steps[self.step_index]

    def waits_from(self, vantage: str) -> None:
        """Record the vantage point of a wait that has failed."""
        if self._running and vantage:
            self._update_step(vantage=vantage)

    def step_begins(self, *, step_index: int | None = None) -> None:
        """Continue with the next step, or return to a step that was deferred to the clean-up."""
        self.step_index = self.step_index + 1 if step_index is None else step_index
        self.failing, self.page_errors = None, ""
        self._running = True
        self._step_started_at = time.monotonic()
        self._update_step(verdict=Verdict.UNKNOWN)

    def drop_next_steps(self, count: int) -> None:
        """Remove the steps after the current one from the record, because they do not apply to this run."""
        del self._steps[self.step_index + 1 : self.step_index + 1 + count]

    def step_ends(
        self,
        error: BaseException | None = None,
        compared: tuple[str, str] | None = None,
        *,
        verdict: Verdict = Verdict.PASS,
    ) -> None:
        """Record the outcome of the step, which is ``verdict`` unless there is an error.

        ``compared`` has a failed assertion's observed and expected values.
        """
        self._update_step(seconds=time.monotonic() - self._step_started_at)
        if error is None:
            self._update_step(verdict=verdict)
        else:
            self._add_error(error, compared)
        self._running = False

    def _add_error(self, error: BaseException, compared: tuple[str, str] | None) -> None:
        details: dict[str, Any] = {}
        message = verdicts.describe_error(error)
        if finding := overload.get_finding(error):
            self._update_step(verdict=Verdict.UNKNOWN, error=message)
            self.scenario = replace(self.scenario, diagnosis=(finding_to_cause(finding),))
            return
        if isinstance(error, NeverHappened | NeverObserved):
            last = error.history[-1].value if error.history else "nothing"
            details = {
                "expected": text.first_line(error.expected),
                "observed": _format_truncated(last if self.failing is None else self.failing),
                "fact": facts.encode(last),
            }
        elif isinstance(error, CannotObserve):
            details = {"fact": facts.encode(error)}
        elif isinstance(error, Found):
            details = {"observed": _format_truncated(error.findings), "fact": facts.encode(error.findings)}
        elif isinstance(error, AssertionError):
            details, message = self._describe_assertion(verdicts.get_assertion_message(error), compared)
        self._update_step(verdict=verdicts.classify_error(error), error=message, **details)
        # A summary of the step omits why its wait ended early.
        is_quoted = self.page_errors in message.partition("\ngave up early: ")[0]
        if not is_quoted and isinstance(error, AssertionError | CleanupFailed):
            self._quote_page_errors()
        if finding := get_attached_finding(error):
            cause = finding_to_cause(replace(finding, message=_summarize_step(self.current)))
            self._update_step(blamed=replace(cause, blamed=True))
        is_expected = isinstance(error, AssertionError | CleanupFailed)
        if not is_expected and verdicts.classify_error(error) is Verdict.UNKNOWN:
            # Attach a traceback only for a bug in the test code.
            self.attach("traceback", "".join(traceback.format_exception(error)))

    def _quote_page_errors(self) -> None:
        step = self.current
        # The first line of a failed wait says what was expected, and identifies the step as a wait.
        first_line, _, rest = step.error.partition("\n")
        if step.observed and not _is_failed_wait(step):
            error = f"{self.page_errors}; then {step.error}"
        else:
            error = f"{first_line}\nthe application reported: {self.page_errors}\n{rest}".rstrip()
        self._update_step(error=error, observed=step.observed and f"{self.page_errors}; then {step.observed}")

    def _describe_assertion(
        self, message: str, compared: tuple[str, str] | None
    ) -> tuple[dict[str, Any], str]:
        """Return the observed and expected values of a failed assertion, and a message that combines them.

        The observed value is the assertion's message, the compared value, or else the last observation.
        """
        step = self._steps[self.step_index]
        observed, expected = compared or ("", "")
        if not (message or compared):
            observations = [observation for other in self._steps for observation in other.observations]
            observed = f"the step “{step.text}” failed without a message"
            if observations:
                observed = f"{observations[-1].what}: {observations[-1].value}"
        observed = message or observed
        if expected in {"", "nothing"}:
            return {"observed": observed}, observed
        expectation = step.text if expected in step.text else f"{step.text}: {expected}"
        return {"observed": observed, "expected": expectation}, message or f"{observed}, expected {expected}"

    def summary(self) -> str:
        """The steps so far, each with its verdict."""
        return "\n".join(
            f"{_VERDICT_LABELS[step.verdict]} {step.keyword} {step.text}" for step in self._steps
        )

    def so_far(self) -> Scenario:
        """The record with what the steps have observed until now."""
        return replace(self.scenario, steps=tuple(self._steps))

    def finished(self, outcome: Outcome, *, worker: str) -> Scenario:
        """The complete record."""
        return replace(
            self.so_far(),
            verdict=outcome.verdict,
            reason=self._describe_failure(outcome) or outcome.reason,
            broken=outcome.broken,
            seconds=time.monotonic() - self._started_at,
            worker=worker,
            rights=tuple(sorted(self.rights)),
        )

    def _describe_failure(self, outcome: Outcome) -> str:
        """Summarise the step that failed or timed out while waiting. Return "" if there is no such step."""
        for step in reversed(self._steps):
            if step.error and step.verdict is outcome.verdict:
                return _summarize_step(step) if _is_failed_wait(step) or step.verdict is Verdict.FAIL else ""
        return ""

    def _update_step(self, **changes: Any) -> None:
        self._steps[self.step_index] = replace(self._steps[self.step_index], **changes)


INCIDENT = "incident"
"""The tag ``@incident:SLUG`` names a known issue that may fail the scenario, besides those of injected faults."""
LOG = pytest.StashKey[ScenarioLog]()


def get_scenario_log(item: pytest.Item) -> ScenarioLog:
    """The record of this scenario. Raises KeyError for any other test."""
    return item.stash[LOG]


def make_initial_record(item: pytest.Item) -> Scenario:
    """The record of a scenario before it runs: the contents of its feature file."""
    scenario = scenarios.render_scenario(item)
    file = scenarios.get_feature_path(item)
    tags = tuple(
        sorted(tag for tag in scenarios.get_tags(item) if not tag.startswith(scenarios.ID_TAG_PREFIX))
    )
    return Scenario(
        id=str(scenarios.get_name(item)),
        node=item.nodeid,
        feature=scenario.feature.name,
        name=scenarios.get_title(item),
        verdict=Verdict.NOT_RUN,
        chapter=Path(file).stem if Path(file).parent.name == FEATURES else Path(file).parent.name,
        feature_file=file,
        feature_description=scenario.feature.description.strip(),
        rule=scenario.rule.name if scenario.rule else "",
        description=scenario.description.strip(),
        tags=tags,
        line=scenario.line_number,
        steps=tuple(map(_make_step_record, scenario.steps)),
        incidents=tuple(tag.partition(":")[2] for tag in tags if tag.startswith(f"{INCIDENT}:")),
    )


def _is_failed_wait(step: Step) -> bool:
    return step.error.startswith("expected: ") and bool(step.observed)


def _summarize_step(step: Step) -> str:
    """Summarise the observed and expected values of a failed step in one line."""
    if not _is_failed_wait(step):
        return text.first_line(step.error)
    observed = text.first_line(step.observed)
    is_network_failure = isinstance(facts.decode(step.fact), NetworkFailure | CannotObserve)
    if step.verdict is Verdict.FAIL and not is_network_failure:
        observed = introduce_value(observed)
    return f"{observed}; {text.first_line(step.error)}"


def _format_truncated(observed: object) -> str:
    return text.truncate_end(assertion_values.format_observation(observed), _MAX_OBSERVED_LENGTH, " ...")


def _make_step_record(step: BddStep) -> Step:
    return Step(
        keyword=step.keyword.strip(),
        text=step.name,
        verdict=Verdict.NOT_RUN,
        line=step.line_number,
        table=tuple(tuple(map(str, row)) for row in step.datatable.raw()) if step.datatable else (),
        docstring=step.docstring or "",
    )


def current_timestamp() -> str:
    """Return the current time in the timestamp format of run records."""
    return text.format_timestamp(datetime.now(UTC))
