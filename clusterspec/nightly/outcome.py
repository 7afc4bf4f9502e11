"""The outcome of a nightly run, and the text of its notification."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import IntEnum

from clusterspec.core import text
from clusterspec.nightly.statuses import ScenarioStatus
from clusterspec.reports.evaluation.findings import RunFinding
from clusterspec.reports.record.model import Verdict


class Outcome(IntEnum):
    """The outcome of a nightly run. Its value is the exit status."""

    GREEN = 0
    """Every scenario that is expected to run, according to the pins file, ran and passed."""
    RED = 1
    """A scenario failed, or an expected scenario did not run."""
    UNKNOWN = 2
    """The cluster could not be observed completely, or the observations cannot be relied on."""
    REFUSED = 3
    """Nothing ran: the cluster is the wrong one, confirmation is missing, or another run is in progress."""

    @property
    def word(self) -> str:
        """The lower-case name used in messages and metrics."""
        return self.name.lower()


@dataclass(frozen=True, slots=True)
class NightlyRun:
    """A finished nightly run. Times are Unix timestamps, and durations are seconds.

    Attributes:
        profile: The name of the profile that selected the scenarios, such as "conformance".
        reasons: Sentences that say what is wrong, most important first.
        run_id: The id of the saved run, or "" if nothing was saved.
        phases: The duration of each phase, such as "preflight".
        fault: The name of the fault that was injected to test the scenarios, or "".
        maintenance: A description of the maintenance window that the run overlapped, or "".
        remarks: Warnings, and notes on what was not checked.
        verdicts: The verdict of each scenario, by id.
        scope: A phrase that says how much was checked. It completes the title "CLUSTER is green in …".
        to_pin: A reminder to update the expected results (the pins file), or "".
        schedule: The name of the schedule, if the run had only selected scenarios.
        link: The address of the run's report, or "".

    """

    cluster: str
    profile: str
    outcome: Outcome
    started: float
    finished: float
    reasons: tuple[str, ...] = ()
    run_id: str = ""
    counts: Mapping[str, int] = field(default_factory=dict[str, int])
    phases: Mapping[str, float] = field(default_factory=dict[str, float])
    fault: str = ""
    maintenance: str = ""
    remarks: tuple[str, ...] = ()
    findings: tuple[RunFinding, ...] = ()
    verdicts: Mapping[str, Verdict] = field(default_factory=dict[str, Verdict])
    scope: str = ""
    to_pin: str = ""
    schedule: str = ""
    scenarios: tuple[ScenarioStatus, ...] = ()
    link: str = ""

    @property
    def title(self) -> str:
        """The outcome in one line, with the first reason."""
        reason = text.first_line(self.reasons[0]) if self.reasons else self.to_pin
        scope = f" in {self.scope}" if self.scope and self.outcome is Outcome.GREEN else ""
        subject = f"{self.cluster} ({self.schedule})" if self.schedule else self.cluster
        return f"{subject} is {self.outcome.word}{scope}{f': {reason}' if reason else ''}"

    @property
    def text(self) -> str:
        """The notification body: the title, link, reasons, remarks and statistics, one per line."""
        counts = ", ".join(f"{number} {verdict}" for verdict, number in self.counts.items() if number)
        duration = text.format_duration(self.finished - self.started)
        lines = [
            self.title,
            *([self.link] if self.link else []),  # early, so that it survives truncation
            *([self.to_pin] if self.to_pin and self.reasons else []),
            *(f"- {reason}" for reason in self.reasons),
            *self.remarks,
            f"run: {self.run_id or 'none'}; profile: {self.profile}; {duration}",
            f"scenarios: {counts or 'none'}",
            *([f"injected fault: {self.fault}"] if self.fault else []),
            *([f"not announced: {self.maintenance}"] if self.maintenance else []),
        ]
        return "\n".join(lines)
