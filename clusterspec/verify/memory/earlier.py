"""Looks up findings in the runs that were saved before a change.

``clusterspec verify`` uses them to tell new problems from existing ones.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.websites import promises
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.reports.evaluation.findings import is_among
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Cause, Run, Scenario, Verdict
from clusterspec.verify import changes
from clusterspec.verify.changes import Fingerprint, origin

COMPARED_WITH = "compared with"
"""The key in a run's metadata (`Run.facts`) under which a verification stores the id of its baseline run."""
VERIFIED = "verified commit"
"""The key in a run's metadata under which a verification stores the commit that it waited for."""
NO_RUN = "no run"
CONCLUSIVE_VERDICTS = frozenset({Verdict.PASS, Verdict.FAIL})
_MAX_RUNS_SEARCHED = 20


@dataclass(frozen=True)
class BaselineRun:
    """The last run that checked the cluster's objects before a change.

    `fingerprint` is None if the run did not save one. `folders` holds the runs before the change, newest first; they
    are searched for scenario results.
    """

    run: Run
    fingerprint: Fingerprint | None
    folders: tuple[Path, ...] = ()
    _loaded: dict[Path, Run | None] = field(default_factory=dict[Path, "Run | None"], repr=False)
    _fingerprints: dict[Path, Fingerprint | None] = field(
        default_factory=dict[Path, "Fingerprint | None"], repr=False
    )

    @property
    def causes(self) -> list[Cause]:
        """All findings of the run, including warnings and accepted findings."""
        return [cause for scenario in self.run.scenarios for cause in _list_findings(scenario)]

    def last_result(self, scenario: str, hosts: tuple[str, ...] = ()) -> Scenario | None:
        """Return a scenario's latest pass or failure. If ``hosts`` are given, it must cover one of them."""
        decided = (result for result in self._iter_results(scenario) if result.verdict in CONCLUSIVE_VERDICTS)
        return next((result for result in decided if has_checked_host(result, hosts)), None)

    def has_tried(self, scenario: str) -> bool:
        """Whether any run has this scenario, with whatever verdict."""
        return any(self._iter_results(scenario))

    def _iter_results(self, scenario: str) -> Iterator[Scenario]:
        runs = filter(None, map(self._load, self.folders)) if self.folders else (self.run,)
        return (result for run in runs for result in run.scenarios if result.id == scenario)

    def had_finding(self, scenario: str, cause: Cause) -> bool:
        """Whether a scenario's latest result before the change had this finding, and that result is not outdated."""
        result = self.last_result(scenario, cause.affects)
        return (
            result is not None
            and is_among(cause, _list_findings(result))
            and not self.is_outdated(result, cause)
        )

    def is_outdated(self, result: Scenario, cause: Cause) -> bool:
        """Whether a failure's dependencies changed after an older run saw it, so it may have been fixed."""
        runs = ((folder, run) for folder, run in self._loaded.items() if run and run.id < self.run.id)
        folder = next(
            (folder for folder, run in runs if any(candidate is result for candidate in run.scenarios)), None
        )
        old_fingerprint = self.load_fingerprint(folder) if folder else None
        baseline_fingerprint = self.fingerprint
        if not (old_fingerprint and baseline_fingerprint):
            return False
        failing_refs = [
            *map(origin.parse_finding_object, filter(None, (cause.object, *cause.affects, *cause.hosts)))
        ]
        if any(start.kind == "Host" or start in baseline_fingerprint.objects for start in failing_refs):
            return bool(changes.list_changes_on_path(old_fingerprint, baseline_fingerprint, failing_refs))
        # Other causes have no known dependency path, so use the change to which that run attributed them.
        blamed_text = " ".join(f"{old.object} {old.change}" for old in result.diagnosis)
        return any(
            str(difference.object) in blamed_text
            for difference in changes.list_differences(old_fingerprint, baseline_fingerprint)
        )

    def iter_runs(self) -> Iterator[tuple[Path, Run]]:
        """Yield this cluster's runs from before the change with their folders, newest first."""
        return ((folder, run) for folder in self.folders if (run := self._load(folder)))

    def load_fingerprint(self, folder: Path) -> Fingerprint | None:
        """Return the fingerprint of a saved run, if it has one."""
        if folder not in self._fingerprints:
            self._fingerprints[folder] = (
                self.fingerprint if folder.name == self.run.id else changes.load_run_fingerprint(folder)
            )
        return self._fingerprints[folder]

    def _load(self, folder: Path) -> Run | None:
        if folder not in self._loaded:
            self._loaded[folder] = load_cluster_run(folder, self.run.identity, self.run.cluster)
        return self._loaded[folder]


def find_last_served_result(out: Path, snapshot: Snapshot, cluster: str) -> Scenario | None:
    """Return the latest result of the scenario that records which URLs respond. ``out`` holds the saved runs."""
    runs = (
        load_cluster_run(folder, get_cluster_uid(snapshot), cluster)
        for folder in store.list_run_folders(out)[:_MAX_RUNS_SEARCHED]
    )
    results = (
        result for run in runs if run for result in run.scenarios if result.id == promises.STILL_SERVED
    )
    return next((result for result in results if result.verdict in CONCLUSIVE_VERDICTS), None)


def get_cluster_uid(snapshot: Snapshot) -> str:
    """Return the kube-system UID, which identifies the cluster, or "" if the user cannot read it."""
    return str(get_mapping(snapshot.get(Ref("Namespace", "", "kube-system")), "metadata").get("uid", ""))


def _list_findings(scenario: Scenario) -> tuple[Cause, ...]:
    return (*scenario.diagnosis, *scenario.warnings, *scenario.accepted)


def has_checked_host(result: Scenario, hosts: tuple[str, ...]) -> bool:
    """Whether a scenario covered any of these hosts. Only website scenarios can cover a subset."""
    observed = {observation.what for step in result.steps for observation in step.observations}
    affected_hosts = {host for cause in _list_findings(result) for host in cause.affects}
    is_website_scenario = result.id in promises.HOST_SCENARIOS
    return not (hosts and is_website_scenario) or not (observed | affected_hosts).isdisjoint(hosts)


def load_cluster_run(folder: Path, uid: str, name: str) -> Run | None:
    """Load a saved run, unless it is unfinished, had injected faults, or is from another cluster build."""
    with suppress(store.UnreadableRun):
        run = store.load(folder)
        is_same = run.identity == uid if uid and run.identity else run.cluster == name
        if is_same and run.finished and not run.faults:
            return run
    return None
