"""What the saved runs from before a change have found."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from clusterspec.changes import Fingerprint
from clusterspec.reports import store
from clusterspec.reports.findings import is_among
from clusterspec.reports.model import Cause, Run, Scenario, Verdict
from clusterspec.websites import promises

COMPARED_WITH = "compared with"
"""Among the facts of a verification's run: the id of the earlier one."""
NO_RUN = "no run"
DECIDED = frozenset({Verdict.PASS, Verdict.FAIL})


@dataclass(frozen=True)
class Earlier:
    """The last run that has judged the objects before the change, with the folders of all runs before the change."""

    run: Run
    fingerprint: Fingerprint | None
    folders: tuple[Path, ...] = ()
    _loaded: dict[Path, Run | None] = field(default_factory=dict[Path, "Run | None"], repr=False)

    @property
    def causes(self) -> list[Cause]:
        """All that this run has found, also what was accepted or only a warning."""
        return [cause for scenario in self.run.scenarios for cause in _found_by(scenario)]

    def last_result(self, scenario: str, hosts: tuple[str, ...] = ()) -> Scenario | None:
        """Return the last verdict on a scenario, which not every run has. hosts: one of them must have been asked."""
        decided = (result for result in self._results(scenario) if result.verdict in DECIDED)
        return next((result for result in decided if has_asked(result, hosts)), None)

    def has_tried(self, scenario: str) -> bool:
        """Whether any run has this scenario, with whatever verdict."""
        return any(self._results(scenario))

    def _results(self, scenario: str) -> Iterator[Scenario]:
        runs = filter(None, map(self._load, self.folders)) if self.folders else (self.run,)
        return (result for run in runs for result in run.scenarios if result.id == scenario)

    def had(self, scenario: str, cause: Cause) -> bool:
        """Whether the last verdict on a scenario had this finding."""
        result = self.last_result(scenario, cause.affects)
        return result is not None and is_among(cause, _found_by(result))

    def _load(self, folder: Path) -> Run | None:
        if folder not in self._loaded:
            self._loaded[folder] = of_cluster(folder, self.run.identity, self.run.cluster)
        return self._loaded[folder]


def _found_by(scenario: Scenario) -> tuple[Cause, ...]:
    return (*scenario.diagnosis, *scenario.warnings, *scenario.accepted)


def has_asked(result: Scenario, hosts: tuple[str, ...]) -> bool:
    """Whether a scenario has looked at one of these hosts; only those about websites may ask some and not others."""
    observed = {seen.what for step in result.steps for seen in step.observations}
    named = {host for cause in _found_by(result) for host in cause.affects}
    is_of_hosts = result.id in promises.OF_HOSTS
    return not (hosts and is_of_hosts) or not (observed | named).isdisjoint(hosts)


def of_cluster(folder: Path, uid: str, name: str) -> Run | None:
    """Return a saved run, unless it is of another cluster or of this one before its rebuild, or had a fault."""
    with suppress(store.UnreadableRun):
        run = store.load(folder)
        is_same = run.identity == uid if uid and run.identity else run.cluster == name
        if is_same and run.finished and not run.faults:
            return run
    return None
