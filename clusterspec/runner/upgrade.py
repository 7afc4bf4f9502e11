"""The pytest plugin of ``--upgrade-from``, which `runner.throwaway` loads by name.

The run bootstraps the earlier revision like any slice. Before pytest's first scenario, this plugin runs the user's
scenarios unreported and applies the working tree. pytest then runs and reports them against the upgraded cluster.
At the end, the verdict on the change replaces the run's own, as in ``clusterspec verify``.
"""

import contextlib
import os
from collections.abc import Generator, Iterator
from dataclasses import replace
from datetime import UTC, datetime
from functools import cached_property, partial
from pathlib import Path
from typing import Any

import pytest

from clusterspec.bootstrap.throwaway.cluster import restrictions
from clusterspec.bootstrap.throwaway.planning.revisions import Revisions
from clusterspec.bootstrap.throwaway.provider import ThrowawayProvider
from clusterspec.bootstrap.throwaway.verdicts import omissions
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict as ClusterVerdict
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.text import first_line, format_timestamp, pluralize
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports import publish
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import VERDICT_BY_COLOUR, NotJudged, Run, Scenario, Verdict
from clusterspec.reports.text import console
from clusterspec.runner import expectations, options, target, throwaway, throwaway_selection
from clusterspec.runner.collection import layout, scenarios
from clusterspec.runner.controller import OWNER
from clusterspec.runner.display.progress import print_progress, report_wait
from clusterspec.runner.evidence import events
from clusterspec.runner.evidence.recording import Recording
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.runner.scheduling.unreported import run_unreported
from clusterspec.runner.verdicts import NOT_RUN
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.target.provider import ProviderOptions
from clusterspec.verify.upgrade.judging import Judge
from clusterspec.verify.upgrade.result import NOTHING_CHANGED, QUESTION, Result
from clusterspec.verify.upgrade.rollout import Evidence, Rollout
from clusterspec.verify.verdicts import verification_report

SCENARIO = Scenario(
    QUESTION,
    "An upgrade keeps the applications working, and keeps their data",
    "The upgrade causes no new problem",
    chapter="bootstrap",
    tags=("bootstrap",),
)
"""Holds the verdict among the run's scenarios, for the history and for pytest's own output."""
NOT_UP = "the earlier revision did not come up"
_EXIT_STATUSES = {"green": 0, "red": 1, "unknown": 2}
_NOT_UP_ADVICE = "To test the working tree alone, use --changed-since instead of --upgrade-from."


def pytest_configure(config: pytest.Config) -> None:
    """Register the hooks of one run. The cluster is new, so every canary is too."""
    config.option.create_canaries = True
    config.pluginmanager.register(UpgradeRun(config))


class UpgradeRun:
    """The hooks of one run."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._rollout: Rollout | None = None
        self._evidence: Evidence | None = None
        self._result: Result | None = None
        self._failure = ""  # why the upgrade has no verdict
        self._before: dict[str, Scenario] = {}
        self._skipped: dict[str, str] = {}  # the scenarios of broken applications, by node

    @property
    def _revisions(self) -> Revisions | None:
        return throwaway.find_revisions(self._config)

    @property
    def _recording(self) -> Recording | None:
        return getattr(self._config.pluginmanager.getplugin(OWNER), "recording", None)

    @cached_property
    def _judge(self) -> Judge:
        if (revisions := self._revisions) is None:
            raise RuntimeError("the upgrade has not been planned")
        inventory = options.get_inventory(self._config)
        return Judge(revisions, inventory.cluster.name, inventory.accepted, inventory.throwaway)

    @pytest.hookimpl(trylast=True)
    def pytest_sessionstart(self) -> None:
        """Keep the run unknown until it has the verdict on the upgrade."""
        if recording := self._recording:
            recording.awaits_conclusion = True

    @pytest.hookimpl(specname="pytest_runtestloop")
    def pytest_before_scenarios(self, session: pytest.Session) -> None:
        """Upgrade the cluster, which the controller has just bootstrapped."""
        config, revisions, recording = self._config, self._revisions, self._recording
        if not (revisions and revisions.later and recording and recording.recorder):
            return
        selection = throwaway_selection.export_selection(revisions.later.selection)
        own = {
            item: throwaway_selection.find_tested(item, selection)
            for item in scenarios.filter_scenarios(session.items)
            if (suite := layout.find_suite(config, item.path)) and suite.own
        }
        ids = {scenario.node: scenario.id for scenario in recording.recorder.run.scenarios}
        self._judge.parts.scenarios = {
            ids[item.nodeid]: names & {*self._judge.parts.names} for item, names in own.items()
        }
        if revisions.earlier is None:
            return
        self._failure = NOT_UP
        if not (get_shared_state(config).broken() or throwaway.find_blocker(config)):
            with self._catch_errors(recording):
                self._upgrade(revisions, own, recording.recorder.run)
        for item in own if self._failure else ():
            item.stash[NOT_RUN] = self._failure

    def _upgrade(self, revisions: Revisions, own: dict[pytest.Item, set[str]], run: Run) -> None:
        config, state = self._config, throwaway.get_session(self._config)
        provider = ThrowawayProvider(options.get_inventory(config), ProviderOptions(), state)

        def show_wait(expected: str, observed: object, elapsed: float, within: float) -> None:
            report_wait(config, "the upgrade", expected, str(observed), elapsed, within)

        rollout = Rollout(provider, state, revisions, expectations.get_expectations(config), show_wait)
        deployed = {*(revisions.earlier.selection.deployed if revisions.earlier else ())}
        items = [item for item, names in own.items() if names <= deployed]
        # Without a next item, pytest closes the browser and its sessions, so that the users sign in again.
        for item, following in zip(items, (*items[1:], None), strict=False):
            report = run_unreported(item, following)[1]
            self._before[item.nodeid] = before = codec.from_json(Scenario, getattr(report, events.RECORD))
            reason = first_line(get_redactor(config).text(before.reason))
            print_progress(config, f"before the upgrade: {before.id}: {reason or before.verdict.value}")
        print_progress(config, "watching whether the earlier revision stays up")
        if not rollout.watch_earlier():
            return
        print_progress(config, "marking the volumes, and serving the working tree as the next commit")
        passed = tuple(scenario for scenario in self._before.values() if scenario.verdict is Verdict.PASS)
        workstation = target.get_target(config).vantages["workstation"]
        evidence = rollout.upgrade(replace(run, scenarios=passed), workstation)
        self._rollout, self._evidence, self._failure = rollout, evidence, ""
        broken = [row.name for row in self._evaluate(evidence, run).rows if row.result in {"red", "unknown"}]
        for item, names in own.items():
            if name := min(names.intersection(broken), default=""):
                item.stash[NOT_RUN] = self._skipped[item.nodeid] = f"the upgrade of {name} has not succeeded"
        rollout.request_websites(evidence, workstation, broken)

    @contextlib.contextmanager
    def _catch_errors(self, recording: Recording) -> Generator[None]:
        try:
            yield
        except (CannotObserve, UserError) as error:
            self._failure = "the upgrade could not be observed"
            recording.problem(str(error))

    def _is_old_failure(self, scenario: Scenario) -> bool:
        """Whether a scenario fails, but got no further before the upgrade."""
        before = self._before.get(scenario.node)
        if scenario.verdict is not Verdict.FAIL or not (before and before.verdict is Verdict.FAIL):
            return False
        then, now = (sum(step.verdict is Verdict.PASS for step in one.steps) for one in (before, scenario))
        # A canary skips its creating steps, so compare the steps that remain.
        return len(scenario.steps) - now <= len(before.steps) - then

    def _evaluate(self, evidence: Evidence, run: Run, *, has_results: bool = False) -> Result:
        workspace = throwaway.get_session(self._config).workspace
        enforced = restrictions.read(workspace)
        self._judge.untested, self._judge.replaced = {*enforced.not_tested}, {*enforced.replaced}
        own = [scenario for scenario in run.scenarios if scenario.is_custom and has_results]
        excluded = {
            scenario.id: "it also fails at the earlier revision"
            for scenario in own
            if self._is_old_failure(scenario)
        }
        excluded |= {
            scenario.id: self._skipped[scenario.node] for scenario in own if scenario.node in self._skipped
        }
        counted = tuple(scenario for scenario in own if scenario.id not in excluded)
        result = self._judge.judge_upgrade(evidence, replace(run, scenarios=counted))
        return replace(result, gaps=(*_group_by_reason(excluded), *result.gaps))

    @pytest.hookimpl(wrapper=True, specname="pytest_runtestloop")
    def pytest_around_scenarios(self, session: pytest.Session) -> Generator[None, Any, Any]:
        """Gather the last evidence before the cluster is deleted, also if ``-x`` has ended the scenarios."""
        try:
            outcome = yield
        except session.Failed:
            self._conclude()
            raise
        self._conclude()
        return outcome

    def _conclude(self) -> None:
        recording, revisions = self._recording, self._revisions
        if not (recording and (recorder := recording.recorder) and revisions and revisions.later):
            return
        if self._rollout and self._evidence:
            with self._catch_errors(recording):
                self._result = self._finish_upgrade(self._rollout, self._evidence, recorder.redacted())
        if self._result is None:
            run = recorder.redacted()
            self._result = self._judge.judge_bootstrap(replace(run, finished=run.started), self._failure)
        self._result = result = self._result.require_evidence()
        verdict = VERDICT_BY_COLOUR[result.colour]
        reason = "" if verdict is Verdict.PASS else result.summary
        causes = tuple(entry.cause for entry in result.problems)
        recorder.scenario_finished(replace(SCENARIO, verdict=verdict, reason=reason, diagnosis=causes))
        outcome, location = "failed" if reason else "passed", (SCENARIO.id, None, SCENARIO.name)
        report = pytest.TestReport(
            SCENARIO.id, location, {}, outcome, result.headline if reason else None, "call"
        )
        self._config.hook.pytest_runtest_logreport(report=report)

    def _finish_upgrade(self, rollout: Rollout, evidence: Evidence, run: Run) -> Result:
        state, settings = throwaway.get_session(self._config), options.get_inventory(self._config).throwaway
        rollout.check_markers(evidence)
        known = ClusterVerdict(state.workspace, settings or Throwaway()).read_findings()
        hidden = omissions.find_hidden_faults(state.final_plan, state.checkout) if state.final_plan else ()
        evidence.findings += (finding for finding in hidden if finding not in known)
        if (result := self._evaluate(evidence, run, has_results=True)).colour != "green":
            return result
        print_progress(self._config, "watching whether the upgraded applications stay up")
        rollout.watch_later(evidence)
        return self._evaluate(evidence, run, has_results=True)

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> Generator[None]:
        """Replace the verdict of the report, of the terminal and of the exit status, once the cluster is deleted."""
        yield
        revisions, recording, redactor = self._revisions, self._recording, get_redactor(self._config)
        if revisions and revisions.later is None:
            self._result = self._judge.judge_files().require_evidence()
        if (result := self._result) is None:
            return
        if recording and recording.recorder:
            run = recording.recorder.run
            flaws = tuple(dict.fromkeys((*result.flaws, *run.problems)))
            notes = (*run.notes, *([_NOT_UP_ADVICE] if result.why == NOT_UP else ()))
            colour = "unknown" if flaws and result.colour == "green" else result.colour
            lacks_coverage = result.lacks_coverage and not run.problems
            result = replace(result, flaws=flaws, notes=notes, colour=colour, lacks_coverage=lacks_coverage)
            result = _redact(result, redactor)
            unwritten = verification_report.save_conclusion(
                result.conclude(QUESTION), recording.recorder.out, [run.id], redactor
            )
            result = replace(result, notes=(*result.notes, *unwritten))
            recording.format_verdict = partial(verification_report.format_verification, result)
        else:
            self._result = result = _redact(result, redactor)
            self._save_without_cluster(result)
        session.exitstatus = _EXIT_STATUSES[result.conclude().verdict.colour]
        if result.why == NOTHING_CHANGED:
            session.exitstatus = pytest.ExitCode.NO_TESTS_COLLECTED
        if file := os.environ.get("GITHUB_STEP_SUMMARY"):
            try:
                with Path(file).open("a", encoding="utf-8") as summary:
                    summary.write(redactor.text(result.format_markdown()))
            except OSError as error:
                print_progress(self._config, f"the summary was not written to {file}: {error.strerror}")

    def _save_without_cluster(self, result: Result) -> None:
        config, settings = self._config, options.get_settings(self._config)
        now = format_timestamp(datetime.now(UTC))
        run = Run(
            settings.run_id,
            options.get_inventory(config).cluster.name,
            settings.inventory.stem,
            now,
            provider=throwaway.NAME,
            command=options.format_command_line(config),
            finished=now,
            conclusion=result.conclude(QUESTION),
        )
        for problem in publish.save_run(settings.out, run, get_redactor(config)):
            print_progress(config, problem)

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        """Print the verdict of a run without a cluster."""
        if (result := self._result) and self._revisions and self._revisions.later is None:
            lines = verification_report.format_verification(
                result, console.Style(colours=terminalreporter.hasmarkup)
            )
            for line in lines:
                terminalreporter.write_line(line)


def _group_by_reason(reasons: dict[str, str]) -> Iterator[NotJudged]:
    for why in dict.fromkeys(reasons.values()):
        names = tuple(name for name, reason in reasons.items() if reason == why)
        yield NotJudged(len(names), pluralize(len(names), "scenario"), why, names, is_about_objects=True)


def _redact(result: Result, redactor: Redactor) -> Result:
    problems, warnings, unobserved = (
        tuple(
            replace(entry, cause=codec.map_text(entry.cause, redactor.text, facts=redactor.data))
            for entry in entries
        )
        for entries in (result.problems, result.warnings, result.unobserved)
    )
    return replace(result, problems=problems, warnings=warnings, unobserved=unobserved)
