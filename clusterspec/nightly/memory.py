"""The nightly state file, which carries state from one run to the next and is stored with the saved runs.

The state supplies the timestamps for the metrics and prevents repeated notifications. Of each notification URL, only a
fingerprint is stored, because the URL is secret.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.state.formats import Document, Format, Newer
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.nightly.statuses import ScenarioStatus, mark_unknown
from clusterspec.reports.evaluation.findings import RunFinding
from clusterspec.reports.record import codec
from clusterspec.target.inventory.problem import UserError

MAINTENANCE = "maintenance"
"""The outcome recorded for a run in a maintenance window, so that it triggers no alert."""


@dataclass(frozen=True, slots=True)
class NightlyState:
    """The state after the last nightly run of one cluster and profile. Times are Unix timestamps; 0 means never.

    Attributes:
        ended: For each outcome, such as "green", when the last run with that outcome finished.
        delivered: For each channel, when it last accepted all pending messages.
        announced: The last outcome that was sent to every address.
        gate: The id of the run that `--gate` recorded before an upgrade, for comparison afterwards.
        told: The last outcome sent to each address, keyed by the address's fingerprint.
        alarmed: Whether the last heartbeat reported a failure.
        findings: The unresolved problems that were reported to each address and to the issue tracker.
        to_pin: The last reminder to update the expected results (the pins file) that was sent to every address.
        scenarios: The status of each scenario after the last run.
        failures: The number of consecutive runs that were not green, without those in a maintenance window.

    """

    started: float = 0.0
    finished: float = 0.0
    ended: Mapping[str, float] = field(default_factory=dict[str, float])
    delivered: Mapping[str, float] = field(default_factory=dict[str, float])
    announced: str = ""
    gate: str = ""
    told: Mapping[str, str] = field(default_factory=dict[str, str])
    alarmed: bool = False
    findings: Mapping[str, tuple[RunFinding, ...]] = field(default_factory=dict[str, tuple[RunFinding, ...]])
    to_pin: str = ""
    scenarios: tuple[ScenarioStatus, ...] = ()
    failures: int = 0

    def with_start(self, at: float) -> NightlyState:
        """Record the start of a run. Until the first run finishes, its start counts as the last green finish."""
        ended = {Outcome.GREEN.word: at, **self.ended}
        return replace(self, started=at, finished=self.finished or at, ended=ended)

    def after(self, nightly_run: NightlyRun) -> NightlyState:
        """Record a finished run."""
        ended = dict.fromkeys((outcome.word for outcome in Outcome), 0.0) | dict(self.ended)
        ended[MAINTENANCE if nightly_run.maintenance else nightly_run.outcome.word] = nightly_run.finished
        scenarios = nightly_run.scenarios or mark_unknown(
            self.scenarios, nightly_run.finished, text.first_line(next(iter(nightly_run.reasons), ""))
        )
        failures = (
            0 if nightly_run.outcome is Outcome.GREEN else self.failures + (not nightly_run.maintenance)
        )
        return replace(
            self, finished=nightly_run.finished, ended=ended, scenarios=scenarios, failures=failures
        )

    def with_delivery(self, channel: str, at: float) -> NightlyState:
        """Record that a channel has accepted all pending messages."""
        return replace(self, delivered={**self.delivered, channel: at})

    def with_failure(self, channel: str) -> NightlyState:
        """Record that a channel failed. A channel that has never worked gets the time 0."""
        return self.with_delivery(channel, self.delivered.get(channel, 0.0))

    def keep_channels(self, channels: Collection[str]) -> NightlyState:
        """Drop the channels that are no longer in the inventory."""
        return replace(self, delivered={name: at for name, at in self.delivered.items() if name in channels})

    def get_last_outcome(self, fingerprint: str) -> str:
        """Return the outcome last sent to an address, or "" for a new address."""
        return self.told.get(fingerprint, "") if self.told else self.announced


def _migrate_v1(document: Document) -> Document:
    """Migrate from version 1, which has no ``told`` or ``alarmed``."""
    last_green = document.get("ended", {}).get(Outcome.GREEN.word, 0.0)
    return {**document, "alarmed": last_green < document.get("finished", 0.0)}


FORMAT = Format("nightly state file", 2, migrations={1: _migrate_v1})


def read(file: Path) -> NightlyState:
    """Load the state, or an empty one if the file is missing or corrupt. Raises ``UserError`` if too new."""
    try:
        return FORMAT.recall(file, lambda document: codec.from_json(NightlyState, document)) or NightlyState()
    except Newer as error:
        raise UserError(str(error), "upgrade clusterspec, or remove the file") from None


def write(file: Path, memory: NightlyState) -> None:
    """Replace the file. Raises OSError."""
    FORMAT.write(file, codec.to_json(memory))
