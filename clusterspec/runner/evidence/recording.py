"""Writes the run record from the controller process."""

import argparse
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from functools import cached_property
from pathlib import Path
from typing import Any

import pytest

from clusterspec.check.health.settings.acceptance import describe_entry
from clusterspec.core import git, paths, text
from clusterspec.journeys.features.loading import load_tags_by_id
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.roots import describe_clean_up_failure
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, is_planned, profiles_for_tags
from clusterspec.reports.exports import results
from clusterspec.reports.live import LivePage
from clusterspec.reports.pages import unfinished
from clusterspec.reports.record import codec
from clusterspec.reports.record.attachments import read_content
from clusterspec.reports.record.model import (
    CHECK,
    Attachment,
    Conclusion,
    Incident,
    Phase,
    Run,
    Scenario,
    StandIn,
    Verdict,
)
from clusterspec.reports.record.recorder import Recorder
from clusterspec.reports.text import console
from clusterspec.runner import check_mode, expectations, handover, options
from clusterspec.runner.collection import bootstrap_profile, lab_subset, layout, pins, roadmap
from clusterspec.runner.display import announcing
from clusterspec.runner.display.printed import PRINTED_FAILURES
from clusterspec.runner.display.progress import log_detail
from clusterspec.runner.evidence import acceptance, events, limits
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.runner.fixtures import drills, repository
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.runner.scheduling.shared import SelectedScenario
from clusterspec.target import rebuild_journal
from clusterspec.target.inventory.write import flatten_inventory
from clusterspec.target.target import Target
lazy from clusterspec.check.diagnosis.causes import RootCauseMatcher
lazy from clusterspec.check.diagnosis.snapshot import Unavailable, try_observe
lazy from clusterspec.lab.faults.catalogue import map_causes_to_scenarios
lazy from clusterspec.lab.stand_ins import (
    SAMPLE_REPOSITORY,
    classify_substitutes,
    detect_attached_variants,
    is_sample_repository,
)
lazy from clusterspec.runner.evidence import causes as run_causes
lazy from clusterspec.runner.evidence import initial_state
lazy from clusterspec.runner.evidence.causes import known_causes
lazy from clusterspec.verify.changes import runs
lazy from clusterspec.verify.changes.model import Fingerprint
lazy from clusterspec.verify.scenario_dependencies import ScenarioDependencies

_MAX_SCENARIOS_WITHOUT_SNAPSHOT = 10


class Recording:
    """Passes the events of a run to ``reports.record.recorder``. Nothing is recorded before ``begin``."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._selected: dict[str, Scenario] = {}
        self._is_snapshot_deferred = False
        """Whether the cluster's objects and the known issues are loaded only when a scenario fails."""
        self._target: Target | None = None
        self._stand_ins: Mapping[str, tuple[str, str]] = {}
        self._settings: Mapping[str, str] = {}
        self._fingerprint: Fingerprint | None = None
        self._started_at = time.time()
        self._pending_smoke: set[str] = set()
        self.problems: list[str] = []
        """Errors of the test suite itself, such as collection errors, that occurred before recording started."""
        self.recorder: Recorder | None = None
        self.page: LivePage | None = None
        """The live report page; None if this run has none."""
        self.judged: RunEvaluation | None = None
        """The evaluation of the finished run; None until `end` is called."""
        self.format_verdict: Callable[[console.Style], Iterable[str]] | None = None
        """Formats the verdict on a change, which replaces the run's own."""
        self.awaits_conclusion = bool(config.getoption("pending_verdict"))
        """Whether the run has no verdict until a conclusion is added to it."""

    @cached_property
    def _cause_matcher(self) -> RootCauseMatcher:
        return RootCauseMatcher(map_causes_to_scenarios(), self._read_attachment)

    @property
    def only_reads(self) -> bool:
        """Whether all selected scenarios work with the read-only role, which cannot list Secrets."""
        return all("readonly" in scenario.tags for scenario in self._selected.values())

    def begin(self, selected: Sequence[SelectedScenario]) -> None:
        """Start the record and the live page, so that a killed run leaves a record too.

        A run of only repository checks is recorded under the repository's name, without the cluster's settings.
        Deferred restore tests, and scenarios that cannot apply to the target, count neither as left out nor as pinned.
        """
        config, settings = self._config, options.get_settings(self._config)
        inventory = options.get_inventory(config)
        checkout = repository.describe_repository(config)
        is_repository_run = checkout is not None and _is_repository_only(selected)
        self._selected = {entry.scenario.node: entry.scenario for entry in selected}
        self._is_snapshot_deferred = _may_defer_snapshot(config, selected)
        tags_by_id = _load_scenario_tags(config) if selected else {}
        unpinned, obsolete_pins = pins.find_outdated(config, tags_by_id)
        selected_ids = {entry.scenario.id for entry in selected}
        left_out = {name: tags for name, tags in tags_by_id.items() if name not in selected_ids}
        foreign = {
            name for name, tags in left_out.items() if bootstrap_profile.is_for_another_target(config, tags)
        }
        needless = (
            name for name, tags in left_out.items() if bootstrap_profile.has_nothing_to_destroy(config, tags)
        )
        deferred = drills.list_deferred(config)
        excused = {*deferred, *foreign, *needless}
        postponed = (*excused, *(pins.find_postponed(config) if unpinned else ()))
        omitted_count = len(tags_by_id.keys() - {*postponed, *selected_ids})
        has_cluster, is_check = inventory.cluster.provider != "none", check_mode.is_check(config)
        self._settings = {} if is_repository_run else flatten_inventory(inventory)
        self._pending_smoke = {
            node for node, scenario in self._selected.items() if unfinished.SMOKE in scenario.tags
        }
        # Cluster and repository checks finish in seconds and have their own output, so they need no live page.
        is_live = bool(selected) and settings.keeps_report and not (is_repository_run or is_check)
        self.recorder = Recorder(settings.out, get_redactor(config), refreshes=not is_live)
        expected_results = pins.get_expected_results(config, tags_by_id)
        repository_version = {checkout.name: checkout.version} if checkout else {}
        run = Run(
            id=settings.run_id,
            cluster=inventory.cluster.name,
            target=settings.inventory.stem,
            started="",
            provider=inventory.cluster.provider,
            inventory=str(settings.inventory),
            command=options.format_command_line(config),
            selection=options.describe_selection(config) if omitted_count else "",
            left_out=omitted_count,
            suites=_list_suite_names(config) if selected else (),
            unselected={
                name: next(iter(profiles_for_tags(tags)), "")
                for name, tags in left_out.items()
                if name not in foreign
            },
            pins={name: pin for name, pin in expected_results.items() if name not in excused},
            unpinned=unpinned,
            vanished=obsolete_pins,
            versions=repository_version | _get_suite_versions(config),
            settings=self._settings,
            faults=settings.faults,
            problems=tuple(self.problems),
            incidents=_list_known_issues() if has_cluster and not self._is_snapshot_deferred else (),
            kind=CHECK if is_check else "",
            namespace=check_mode.get_snapshot_scope(config)[0],
            scenarios=tuple(self._selected.values()),
            stand_ins=_list_repository_stand_ins(config),
            roadmap=roadmap.build_record(config) if selected and not is_check else None,
            conclusion=Conclusion() if self.awaits_conclusion else None,
        )
        if checkout and is_repository_run:
            run = replace(
                run, cluster=checkout.name, target="repository", provider="", limits=checkout.limits
            )
        else:
            run = _add_cluster_details(run, config, deferred)
        self.recorder.run_started(run)
        if check_data := handover.get_handover(config):
            for finished_scenario in check_data.decided:
                self.recorder.scenario_finished(finished_scenario)
        if is_live:
            self.page = LivePage(self.recorder)
            self.page.start()

    def record_build_start(self, units: int) -> None:
        """Show on the live page that the first build has started, with this number of units."""
        if self.page is not None:
            self.page.bootstrap = unfinished.Bootstrap(units)

    def record_build_end(self, failure: str) -> None:
        """Show on the live page that the first build has ended. ``failure`` is ``""`` on success."""
        if self.page is not None and self.page.bootstrap is not None:
            reason = text.first_line(get_redactor(self._config).text(failure))
            self.page.bootstrap = replace(self.page.bootstrap, is_over=True, failure=reason)
            self.page.write()

    def stop_the_page(self) -> None:
        """Stop updating the live page."""
        if self.page is not None:
            self.page.stop()

    def record_target(self, target: Target, stand_ins: Mapping[str, tuple[str, str]]) -> None:
        """Record the target's identity, substitutes, vantage point limitations, images and objects."""
        if self.recorder is None:
            return
        # A run with faults is never a baseline for later runs, and its faults are not injected yet.
        can_be_baseline = not options.get_settings(self._config).faults and not self._is_snapshot_deferred
        self._target, self._stand_ins = target, stand_ins
        images, objects = dict[str, str](), dict[str, str]()
        if not check_mode.is_check(self._config):
            images, objects = initial_state.read_images_and_objects(
                target, secrets=not self.only_reads, objects=can_be_baseline
            )
        if check_data := handover.get_handover(self._config):
            self._fingerprint = check_data.fingerprint
        elif can_be_baseline:
            namespace, secrets, _ = check_mode.get_snapshot_scope(self._config)
            self._fingerprint = initial_state.read_fingerprint(
                target, namespace, "none" if self.only_reads else secrets
            )
        if self._fingerprint:
            runs.save_fingerprint(self._fingerprint, self.recorder.folder, self.recorder.redactor)
        substitutes = tuple(StandIn(name, *details) for name, details in sorted(stand_ins.items()))
        vantage_limits = limits.describe_vantage_limits(target)
        self.recorder.update(
            lambda run: replace(
                run,
                identity=target.identity,
                predecessors=rebuild_journal.list_predecessors(target.identity),
                stand_ins=(*substitutes, *_list_repository_stand_ins(self._config)),
                limits=tuple(dict.fromkeys((*run.limits, *vantage_limits))),
                versions={**run.versions, **images},
                objects=objects,
            )
        )
        if not check_mode.is_check(self._config):
            self.recorder.update(lambda run: classify_substitutes(run, detect_attached_variants(run)))

    def _take_deferred_snapshot(self) -> None:
        """At the first failure, load the known issues and cluster objects that a small run skipped at its start."""
        if self._is_snapshot_deferred and self.recorder is not None:
            self._is_snapshot_deferred = False
            self.recorder.update(lambda run: replace(run, incidents=_list_known_issues()))
            if self._target is not None:
                self.record_target(self._target, self._stand_ins)

    def record_permissions(self, rights: Iterable[str]) -> None:
        """Record the API permissions that were used to attach to the target."""
        if self.recorder is not None:
            self.recorder.update(lambda run: replace(run, rights=tuple(sorted(rights))))

    def record_identity(self, target: Target) -> None:
        """Record the identity of the lab that is kept: a bootstrap scenario may have built it again."""
        if self.recorder is not None:
            self.recorder.update(lambda run: replace(run, identity=target.identity))

    def measure(self, measured: Mapping[str, Any]) -> None:
        """Record the component versions and the peak memory of the last lab build."""
        if self.recorder is None or not measured:
            return
        versions = measured.get("versions", {})
        self.recorder.update(lambda run: replace(run, versions={**run.versions, **versions}))
        # The phases already have each build's duration.
        if measured.get("peak_memory_bytes"):
            self.recorder.facts({"peak_memory_bytes": measured["peak_memory_bytes"]})

    def check_repository(self) -> None:
        """Run the repository checks, and record their rules and the dependency graphs."""
        decisions, graphs = repository.build_records(self._config)
        if self.recorder is not None:
            self.recorder.update(lambda run: replace(run, decisions=decisions, graphs=graphs))

    def problem(self, sentence: str) -> None:
        """Record an error of the test suite itself, which fails the run."""
        if self.recorder is None:
            self.problems.append(sentence)
        else:
            self.recorder.problem(sentence)

    def add_note(self, sentence: str) -> None:
        """Add a note to the report. It does not affect the result."""
        if self.recorder is not None:
            self.recorder.update(lambda run: replace(run, notes=(*run.notes, sentence)))

    def phase(self, phase: Phase) -> None:
        """Record one provisioning phase."""
        if self.recorder is not None:
            self.recorder.phase(phase)

    def record_start(self, node: str) -> None:
        """Record that the scenario with the pytest node id `node` has started."""
        if self.recorder is not None and node in self._selected:
            self.recorder.scenario_started(self._selected[node])

    def record_report(self, report: pytest.TestReport) -> None:
        """Process a pytest report. A scenario's last report carries its record."""
        if self.recorder is None:
            return
        if hasattr(report, events.RECORD):
            for phase in getattr(report, events.PHASES):
                self.recorder.phase(codec.from_json(Phase, phase))
            scenario = codec.from_json(Scenario, getattr(report, events.RECORD))
            scenario = self._add_causes(replace(scenario, clean_up=getattr(report, events.CLEAN_UP)))
            self.recorder.scenario_finished(scenario)
            if scenario.clean_up:
                self.recorder.problem(describe_clean_up_failure(scenario))
            self._track_smoke_progress(report.nodeid)
        elif report.when not in {"setup", "call", "teardown"} and report.nodeid in self._selected:
            # pytest-xdist reports this scenario for a worker that died.
            crashed = replace(
                self._selected[report.nodeid],
                verdict=Verdict.UNKNOWN,
                reason=str(report.longrepr),
                broken=True,
            )
            self.recorder.scenario_finished(crashed)
            self._track_smoke_progress(report.nodeid)
        elif report.failed and report.nodeid not in self._selected and not self.awaits_conclusion:
            # It decides pytest's exit status, although it is no scenario.
            self.recorder.problem(f"The test {report.nodeid} failed.")

    def _track_smoke_progress(self, node: str) -> None:
        """Update the live page as soon as the last smoke scenario ends, which implies that the build is over."""
        is_last = self._pending_smoke == {node}
        self._pending_smoke.discard(node)
        if is_last and self.page is not None and self.page.write():
            # Benchmarks read this line.
            stages = "the bootstrap and smoke" if self.page.bootstrap else "smoke"
            log_detail(
                self._config, f"the page has {stages} decided, at {text.format_timestamp(datetime.now(UTC))}"
            )

    def _add_causes(self, scenario: Scenario) -> Scenario:
        """Return the scenario with the root causes that match its observations, if it failed."""
        if not scenario.verdict.red:
            return scenario
        if options.get_inventory(self._config).cluster.provider == "none":
            return _with_blamed_causes(scenario)
        self._take_deferred_snapshot()
        scenario = run_causes.assign_causes(scenario, self._cause_matcher, self._settings)
        scenario = acceptance.with_accepted_causes(self._config, scenario)
        if not is_planned(scenario.tags):
            # Do not announce an object that a step merely blames: it may be a symptom of another cause.
            traced = (cause for cause in scenario.diagnosis if not cause.blamed)
            announcing.print_new_causes(self._config, get_shared_state(self._config), traced)
        return scenario

    def lines(self, style: console.Style) -> Iterable[str]:
        """Return the console summary of the finished run, without the failures that were printed in full."""
        printed = frozenset(self._config.stash.get(PRINTED_FAILURES, ()))
        return self._format_summary(replace(style, printed=printed))

    def _format_summary(self, style: console.Style) -> Iterable[str]:
        if self.recorder is None or self.judged is None:
            return ()
        if self.format_verdict:
            return ["", *self.format_verdict(style)]
        digest = build_digest(self.recorder.run, self.judged)
        if self._config.getoption("tbstyle") != "no":  # pytest prints the collection errors itself
            printed = {text.ensure_full_stop(self.recorder.redactor.text(error)) for error in self.problems}
            digest = replace(digest, flaws=tuple(flaw for flaw in digest.flaws if flaw not in printed))
        lead = results.describe_next_steps(self.recorder.run, self.judged)
        return ["", *console.format_digest(digest, style, scenarios=True, lead=lead)]

    def causes(self) -> Iterable[str]:
        """Return the console summary without colours."""
        return self._format_summary(console.Style())

    def _read_attachment(self, attachment: Attachment) -> str:
        stored = read_content(options.get_settings(self._config).folder, attachment)
        return stored.decode("utf-8", "replace") if stored else ""

    def end(self, interrupted: str) -> None:
        """Close the record, evaluate the run and write the reports."""
        if self.recorder is not None:
            if first_cause_at := announcing.get_first_cause_time(get_shared_state(self._config)):
                self.recorder.facts({"first_cause_seconds": round(first_cause_at - self._started_at, 1)})
            self._add_changes(self.recorder)
            self.stop_the_page()
            self.judged = self.recorder.run_finished(interrupted)
            for problem in repository.export_sarif(self._config, self.recorder.run):
                self.problems.append(problem)

    def _add_changes(self, recorder: Recorder) -> None:
        """Annotate each failure with changes to its dependencies. An error here must not lose the verdict."""
        if (fingerprint := self._fingerprint) is None:
            return
        settings, source = options.get_settings(self._config), repository.get_repository_source(self._config)
        checkouts = [*([source.root] if source else ()), settings.inventory.parent, Path()]
        get_dependencies = ScenarioDependencies(fingerprint, self._settings).starts
        run = try_observe(
            lambda: runs.annotate_with_changes(
                recorder.run, fingerprint, settings.out, checkouts, get_dependencies
            )
        )
        if isinstance(run, Unavailable):
            self.add_note(f"Changes since the last passing run could not be determined: {run.because}")
        else:
            recorder.scenarios_explained(run.scenarios)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the option that ``clusterspec run`` passes with named scenarios."""
    parser.getgroup("clusterspec").addoption(
        "--snapshot-on-failure", action="store_true", help=argparse.SUPPRESS
    )


def _add_cluster_details(run: Run, config: pytest.Config, deferred_restore_tests: list[str]) -> Run:
    inventory = options.get_inventory(config)
    version = inventory.cluster.kubernetes_version
    return replace(
        run,
        versions={"kubernetes": version, **run.versions} if version else run.versions,
        acceptances=tuple(map(describe_entry, inventory.accepted)),
        notes=(
            *lab_subset.list_notices(config),
            *expectations.get_expectations(config).notes,
            *drills.describe_deferred_tests(deferred_restore_tests),
        ),
        limits=limits.describe_provider_limits(inventory.cluster.provider),
    )


def _may_defer_snapshot(config: pytest.Config, selected: Sequence[SelectedScenario]) -> bool:
    """Return whether only a few named scenarios run, none of which disrupts the cluster."""
    return (
        bool(config.getoption("snapshot_on_failure", default=False))
        and len(selected) <= _MAX_SCENARIOS_WITHOUT_SNAPSHOT
        and all(entry.phase == "conformance" for entry in selected)
        and not options.is_full_collection(config)
    )


def _list_known_issues() -> tuple[Incident, ...]:
    return known_causes()


def _with_blamed_causes(scenario: Scenario) -> Scenario:
    """Return a failed scenario with only the causes that its steps report, for a run without a cluster."""
    causes = () if scenario.has_local_error else tuple(step.blamed for step in scenario.steps if step.blamed)
    names = tuple(dict.fromkeys(name for cause in causes for name in (cause.name, cause.reason)))
    return replace(scenario, causes=names, root=next(iter(names), ""), diagnosis=causes)


def _load_scenario_tags(config: pytest.Config) -> dict[str, frozenset[str]]:
    """The tags of every scenario that the specification has for this target, by id."""
    tags_by_id: dict[str, frozenset[str]] = {}
    for suite in layout.list_active_suites(config):
        tags_by_id |= load_tags_by_id(suite.features, lambda: options.get_inventory(config))
    has_repository = repository.get_repository_source(config) is not None
    return {
        name: tags
        for name, tags in tags_by_id.items()
        if has_repository or repository.PROFILE not in profiles_for_tags(tags)
    }


def _list_suite_names(config: pytest.Config) -> tuple[str, ...]:
    """Name the sets of features that `_load_scenario_tags` reads."""
    names = [
        f"own: {suite.root.name}" if suite.own else "built-in" for suite in layout.list_active_suites(config)
    ]
    return (*names, *([] if repository.get_repository_source(config) is None else ["repository checks"]))


def _list_repository_stand_ins(config: pytest.Config) -> tuple[StandIn, ...]:
    """Return the substitute entry for the repository, if the run checks the lab's sample or a copy of it."""
    if (source := repository.get_repository_source(config)) is None:
        return ()
    return (SAMPLE_REPOSITORY,) if is_sample_repository(source.root) else ()


def _is_repository_only(selected: Sequence[SelectedScenario]) -> bool:
    """Whether the run checks only the repository; it is then compared with earlier runs of that kind."""
    return bool(selected) and all(entry.phase == repository.PROFILE for entry in selected)


def _get_suite_versions(config: pytest.Config) -> dict[str, str]:
    _, *user_suites = layout.get_suites(config)
    versions = {
        "specification": paths.version(),
        "own scenarios": _describe_commit(user_suites[0].root) if user_suites else "",
    }
    return {name: version for name, version in versions.items() if version}


def _describe_commit(checkout: Path) -> str:
    """The commit of a checkout; "" for another folder, or without Git."""
    return git.read(checkout, "describe", "--always", "--dirty", timeout=None).strip()
