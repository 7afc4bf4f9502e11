"""Hooks for ``--target=throwaway``: its provider, the scenarios that it selects, and its part of the report."""

import contextlib
from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime
from typing import Any

import pytest

from clusterspec.core import extras
from clusterspec.core.text import join_with_and, parse_utc_time, pluralize, sanitize_text
from clusterspec.reports.evaluation import throwaway as report
from clusterspec.reports.record.model import Fact, Run, Verdict
from clusterspec.reports.record.recorder import Recorder
from clusterspec.runner import options, throwaway_selection
from clusterspec.runner.building import list_bootstraps
from clusterspec.runner.collection import bootstrap_profile, layout, scenarios
from clusterspec.runner.display.progress import print_progress
from clusterspec.runner.scheduling.restart_check import PHASE_HERE, RESTART_CHECK
from clusterspec.runner.verdicts import NotRun
from clusterspec.target.events import Outcome
from clusterspec.target.inventory import ParsedInventory, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.target.provider import Provider, ProviderOptions
lazy from clusterspec.bootstrap.throwaway import provider, settings, workspace
lazy from clusterspec.bootstrap.throwaway.cluster import restrictions
lazy from clusterspec.bootstrap.throwaway.planning.revisions import Revisions
lazy from clusterspec.bootstrap.throwaway.planning.selection import NothingSelected
lazy from clusterspec.bootstrap.throwaway.planning.viability import Obstacle
lazy from clusterspec.bootstrap.throwaway.provider import Session, ThrowawayProvider
lazy from clusterspec.bootstrap.throwaway.settings import list_withheld_credentials
lazy from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict as ClusterVerdict

NAME = "throwaway"
KUBECTL_NOTE = (
    "Suggested kubectl commands are meant for the throwaway cluster, not for your current context: "
    "run with --keep, and export the KUBECONFIG that it prints."
)
_SESSION = pytest.StashKey["Session"]()
_WORKER_KEY = "clusterspec_applications"
_EXPLAINING_SCENARIO = "units-converge-without-help"
_WEBSITES_SCENARIO = "selected-applications-answer"
_CAPABILITY_TAGS = frozenset({"requires:rebuild", f"requires:{NAME}"})
_OTHER_TARGET_TAGS = ("requires:", "needs:", "destroys")


def is_selected(config: pytest.Config) -> bool:
    """Return whether this run uses a throwaway cluster."""
    return options.get_settings(config).provider == NAME


@pytest.hookimpl
def pytest_clusterspec_provider(
    config: pytest.Config, inventory: ParsedInventory, options: ProviderOptions
) -> Provider | None:
    """Return the provider of a throwaway run."""
    if not is_selected(config):
        return None
    return ThrowawayProvider(inventory, options, get_session(config))


def pytest_configure(config: pytest.Config) -> None:
    """Load the plugin that verifies an upgrade. It builds on this layer, so it is only named."""
    if config.getoption("upgrade_from") is not None and is_selected(config):
        if missing := extras.describe_missing("repository"):
            raise pytest.UsageError(missing)
        config.pluginmanager.import_plugin("clusterspec.runner.upgrade")


def find_revisions(config: pytest.Config) -> Revisions | None:
    """Return the plan of an upgrade; None if there is none yet."""
    return config.stash[_SESSION].revisions if _SESSION in config.stash else None


def get_session(config: pytest.Config) -> Session:
    """Return the state of this process's throwaway run."""
    if _SESSION not in config.stash:
        run_settings, inventory = options.get_settings(config), options.get_inventory(config)
        checkout = settings.find_checkout(config.getoption("repository"), inventory, run_settings.inventory)
        resources = contextlib.ExitStack()
        config.add_cleanup(resources.close)
        config.stash[_SESSION] = provider.Session(
            settings.get_workspace(run_settings.run_id),
            checkout,
            resources,
            request=throwaway_selection.build_request(config),
            upgrade_from=config.getoption("upgrade_from"),
        )
    return config.stash[_SESSION]


def _select_applications(config: pytest.Config) -> dict[str, Any] | None:
    """Return the selected applications, or None for all. The plan decides, so it is made before the collection ends."""
    if not (is_selected(config) and throwaway_selection.has_selection(config)):
        return None
    if hasattr(config, "workerinput"):
        return vars(config)["workerinput"][_WORKER_KEY]
    session = get_session(config)
    try:
        ThrowawayProvider(options.get_inventory(config), ProviderOptions(), session).check()
    except NothingSelected as error:
        if session.revisions is None:
            if untested := _describe_untested(config, error.refused):
                pytest.exit(untested, pytest.ExitCode.TESTS_FAILED)
            pytest.exit(f"nothing to test: {error}", pytest.ExitCode.NO_TESTS_COLLECTED)
    except UserError as error:
        raise pytest.UsageError(str(error)) from None
    return session.final_plan and throwaway_selection.export_selection(session.final_plan.selection)


def _describe_untested(config: pytest.Config, refused: Mapping[str, Obstacle]) -> str:
    """Name the applications of ``--changed-since`` that cannot run, unless the user does without testing them."""
    settings = options.get_inventory(config).throwaway or Throwaway()
    names = [name for name in refused if name not in settings.untested]
    reasons = (f"{name} has changed, but cannot run: {refused[name].what}." for name in names)
    return " ".join((*reasons, settings.advise_untested(names))) if names else ""


@pytest.fixture
def selected_websites(pytestconfig: pytest.Config) -> dict[str, list[str]]:
    """The hostnames of each application that a throwaway run selects."""
    return throwaway_selection.list_websites(_select_applications(pytestconfig))


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Send the selected applications to each worker."""
    node.workerinput[_WORKER_KEY] = _select_applications(node.config)


@pytest.hookimpl(tryfirst=True, specname="pytest_collection_modifyitems")
def pytest_before_selection(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Let ``-m bootstrap`` also select the user's features, and deselect what needs another kind of target."""
    if not is_selected(config):
        return
    unsuitable: list[pytest.Item] = []
    selection = _select_applications(config)
    if (revisions := find_revisions(config)) and revisions.later is None:
        items.clear()  # the files alone decide the verdict
    is_upgrade = bool(revisions and revisions.earlier)
    for item in scenarios.filter_scenarios(items):
        suite = layout.find_suite(config, item.path)
        is_own = suite is not None and suite.own
        is_unselected = (
            is_own and selection is not None and not throwaway_selection.is_tested(item, selection)
        )
        is_unselected |= scenarios.get_name(
            item
        ).id == _WEBSITES_SCENARIO and not throwaway_selection.list_websites(selection)
        if is_upgrade:  # it requests the websites and watches the containers itself, before and after
            is_suitable = is_own or scenarios.get_name(item).id == _EXPLAINING_SCENARIO
        else:
            is_suitable = _suits_throwaway(item, is_own=is_own)
        if is_unselected or not is_suitable:
            unsuitable.append(item)
        elif is_own:
            bootstrap_profile.join(item)
        elif scenarios.get_name(item).id == RESTART_CHECK:
            item.stash[PHASE_HERE] = "conformance"
    config.hook.pytest_deselected(items=unsuitable)
    items[:] = [item for item in items if item not in unsuitable]


def _suits_throwaway(item: pytest.Item, *, is_own: bool) -> bool:
    tags = scenarios.get_tags(item)
    if is_own or scenarios.get_phase(item) != "bootstrap":
        return "canary" not in tags  # no data outlives the cluster
    return not any(tag.startswith(_OTHER_TARGET_TAGS) for tag in tags - _CAPABILITY_TAGS)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """After a blocked bootstrap, run only the scenario that explains it: the others would fail for the same cause."""
    if scenarios.template(item) is None or not is_selected(item.config):
        return
    if scenarios.get_name(item).id == _EXPLAINING_SCENARIO or scenarios.get_phase(item) == "decision":
        return
    if blocker := find_blocker(item.config):
        raise NotRun(f"{report.BLOCKED} {blocker}")


def find_blocker(config: pytest.Config) -> str:
    """Return the object or phase at which the bootstrap is blocked, or ""."""
    phases = (phase for bootstrap in list_bootstraps(config)[:1] for phase in bootstrap.phases)
    return next((phase.unit for phase in phases if phase.outcome is Outcome.FAILED), "")


def announce(config: pytest.Config, recorder: Recorder | None) -> None:
    """Before the cluster is created, print the changes that concern external systems, and record what is untested."""
    if (plan := get_session(config).final_plan) is None:
        return
    production = load(options.get_settings(config).inventory, destroyed=True, note=lambda _: None)
    untested = [
        *map(str, plan.changes),
        *(
            f"Credential {name}: withheld; set throwaway.credentials.{name}"
            for name in list_withheld_credentials(production)
        ),
    ]
    earlier = (
        f"{revisions.name}, and then from "
        if (revisions := find_revisions(config)) and revisions.earlier
        else ""
    )
    print_progress(
        config,
        f"{plan.deployment.controller} will deploy {plan.deployment.root} from {earlier}the working tree",
    )
    for line in throwaway_selection.describe_selection(plan.selection, is_verbose=config.get_verbosity() > 0):
        print_progress(config, sanitize_text(line))
    for change in (change for change in plan.changes if change.is_outside):
        print_progress(config, f"  {change}")
    if filtered := sorted(plan.copy.filtered):
        files = sanitize_text(join_with_and(filtered, limit=4))
        print_progress(config, f"  encrypted by a Git filter, so the copy has generated values: {files}")
    accepted = [f"{change.subject} is accepted, although it {change.what}." for change in plan.accepted]
    for message in accepted:
        print_progress(config, f"  {message}")
    subjects = list(dict.fromkeys(line.partition(": ")[0] for line in untested))
    notes = [
        (
            f"Not tested, or only in a changed form: {join_with_and(subjects, limit=4)}. "
            f"The report lists {pluralize(len(untested), 'change')}."
        )
    ]
    caveats = [f"Not tested: {line}." for line in untested]
    warnings = restrictions.list_warnings(production.throwaway or Throwaway())
    for warning in warnings:
        print_progress(config, f"warning: {warning}")
    if recorder is not None:
        recorder.update(
            lambda run: replace(
                run,
                provider=NAME,
                limits=(*caveats, *warnings, *run.limits),
                notes=(*run.notes, *accepted, *warnings, *notes[: bool(untested)]),
            )
        )


def conclude(config: pytest.Config, recorder: Recorder | None) -> None:
    """Record how much was tested. The run is not green if it has deployed no application or run no custom feature."""
    session, bootstraps = get_session(config), list_bootstraps(config)
    if recorder is None or session.plan is None or not bootstraps:
        return
    verdict = ClusterVerdict(session.workspace, options.get_inventory(config).throwaway or Throwaway())
    untested, run = verdict.read_untested(), recorder.run
    ready = {phase.unit for phase in bootstraps[0].phases if phase.outcome is Outcome.READY}
    deployed, total = verdict.count_applications(session.plan, ready)
    recorder.facts({report.DEPLOYED: f"{deployed} of {total}", **_measure_watch(run, bootstraps[0].finished)})
    ThrowawayProvider(options.get_inventory(config), ProviderOptions(), session).record_drops()
    enforced = restrictions.read(session.workspace)
    lines = [
        f"Not tested: {name}: {untested[name]}."
        for name in sorted(untested.keys() - enforced.not_tested.keys())
    ]
    lines += enforced.list_limits()
    recorder.update(lambda run: replace(run, limits=(*lines, *run.limits), notes=(*run.notes, *lines)))
    only_shared_objects = bool(session.plan.selection.requested) and not session.plan.selection.deployed
    for problem in report.list_missing_evidence(run, has_deployed=bool(deployed) or only_shared_objects):
        recorder.problem(problem)
    if session.revisions is None and (doubt := _describe_untested(config, session.plan.selection.refused)):
        recorder.update(lambda run: replace(run, doubts=(*run.doubts, doubt)))


def _measure_watch(run: Run, bootstrapped: datetime) -> dict[str, Fact]:
    """Return the seconds from the end of the bootstrap to the end of the check for restarts, if that has run."""
    for scenario in run.scenarios:
        is_decided = scenario.id == RESTART_CHECK and scenario.verdict in {
            Verdict.PASS,
            Verdict.FAIL,
        }
        if is_decided and (started := parse_utc_time(scenario.started)):
            return {report.WATCHED: (started - bootstrapped).total_seconds() + scenario.seconds}
    return {}


def remove_abandoned_clusters(config: pytest.Config) -> None:
    """Delete the clusters of killed runs."""
    for message in workspace.remove_abandoned_clusters():
        print_progress(config, message)


def finish(config: pytest.Config) -> str:
    """Keep or delete the cluster. Return the problem, or ""."""
    session = get_session(config)
    provider = ThrowawayProvider(options.get_inventory(config), ProviderOptions(), session)
    if options.get_settings(config).keep:
        for line in provider.keep().splitlines():
            print_progress(config, line)
        return ""
    try:
        provider.destroy()
    except UserError as error:
        return f"The cluster {session.workspace.name} was not deleted; the next run tries again: {error}"
    return ""
