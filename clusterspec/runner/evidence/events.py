"""Records the steps and the result of each scenario, using pytest-bdd's hooks.

The record is attached to pytest's teardown report, which carries it from an xdist worker to the main process.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest

from clusterspec.probes import contacts, deadlines
from clusterspec.probes.cluster import rights
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Verdict
from clusterspec.runner import local_errors, options, overload, verdicts, watching
from clusterspec.runner.collection import scenarios
from clusterspec.runner.display import build_listener
from clusterspec.runner.evidence.assertion_values import COMPARED_VALUES
from clusterspec.runner.evidence.log import LOG, ScenarioLog, current_timestamp, get_scenario_log
from clusterspec.runner.evidence.scenario_links import make_linked_record
from clusterspec.runner.fixtures import evidence

RECORD = "scenario_record"
"""The name of the teardown report's attribute that holds the ``reports.record.model.Scenario`` as JSON values."""
CLEAN_UP = "clean_up_failed"
"""The name of the attribute that describes a failure of the scenario's clean-up."""
PHASES = "phases_record"
"""The name of the attribute that holds the provisioning phases of any cluster build that the scenario started."""


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Start the record before anything can fail."""
    if scenarios.template(item) is not None:
        scenario = replace(make_linked_record(item), started=current_timestamp())
        verdicts.shorten_traceback(item)
        item.stash[LOG] = ScenarioLog(scenario, evidence.get_attachment_writer(item.config))
        rights.take_recorded_permissions()  # discard what was recorded before this scenario
        deadlines.take_overload()  # likewise


def pytest_bdd_before_step(request: pytest.FixtureRequest) -> None:
    """Record that a step has started, and discard the values that the previous step's assertion compared."""
    request.config.stash.setdefault(COMPARED_VALUES, ("", ""))
    del request.config.stash[COMPARED_VALUES]
    get_scenario_log(request.node).step_begins()
    contacts.take_contacts()  # discard the requests of session setup and of the previous scenario's diagnosis


def pytest_bdd_after_step(request: pytest.FixtureRequest) -> None:
    """Record that a step has passed."""
    get_scenario_log(request.node).step_ends()
    _record_contacts(get_scenario_log(request.node))


def _record_contacts(log: ScenarioLog) -> None:
    contacted = {*log.scenario.contacted, *map(str, contacts.take_contacts())}
    log.scenario = replace(log.scenario, contacted=tuple(sorted(contacted)))


def pytest_bdd_step_error(request: pytest.FixtureRequest, exception: Exception) -> None:
    """Record that a step has failed."""
    overload.mark_failure(exception)
    _record_contacts(get_scenario_log(request.node))
    error = verdicts.apply_origin(request.node, exception)
    get_scenario_log(request.node).step_ends(error, request.config.stash.get(COMPARED_VALUES, None))


def pytest_bdd_step_func_lookup_error(request: pytest.FixtureRequest, exception: Exception) -> None:
    """Record a step without a definition. This happens only with ``--continue-on-collection-errors``."""
    get_scenario_log(request.node).step_begins()
    get_scenario_log(request.node).step_ends(exception)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Iterator[Any]:
    """Decide the verdict, collect evidence before teardown, and attach the record to the last report."""
    report: pytest.TestReport = yield
    if scenarios.template(item) is None or LOG not in item.stash:
        return report
    outcome, log = verdicts.record_outcome(item, call, report), get_scenario_log(item)
    log.rights |= take_used_permissions(item.config)
    if call.when == "call" and outcome.verdict is not Verdict.PASS:
        report.sections.append(("scenario", f"{log.scenario.feature}: {log.scenario.name}\n{log.summary()}"))
    if call.when != "teardown":
        _diagnose(item, call, outcome)
    else:
        scenario = log.finished(outcome, worker=options.get_settings(item.config).worker)
        report.__dict__[RECORD] = codec.to_json(scenario)
        report.__dict__[PHASES] = codec.to_json(build_listener.take_pending(item.config))
        report.__dict__[CLEAN_UP] = outcome.clean_up
    return report


def _diagnose(item: pytest.Item, call: pytest.CallInfo[None], outcome: verdicts.Outcome) -> None:
    """Record whether an error comes from this machine, and collect evidence about any other failure."""
    # On an overloaded host, a diagnosis would add load and blame whatever responds slowly.
    if call.excinfo and overload.get_finding(call.excinfo.value) is not None:
        return
    log = get_scenario_log(item)
    if call.excinfo and outcome.verdict is Verdict.UNKNOWN:
        is_local = local_errors.is_local_error(call.excinfo.value, is_unexpected=outcome.broken)
        log.scenario = replace(log.scenario, has_local_error=is_local)
    has_failed = outcome.verdict in {Verdict.FAIL, Verdict.UNKNOWN} and not scenarios.is_planned(item)
    if call.when == "call" and has_failed and not log.scenario.has_local_error:
        if not watching.is_watching(item.config):
            evidence.collect(item, log)
        rights.take_recorded_permissions()  # discard those that the diagnosis used


def take_used_permissions(config: pytest.Config) -> frozenset[str]:
    """Return the API permissions that this process has used since the last call, formatted for the record."""
    credential_names = {
        (secret.namespace, secret.name): name
        for name, credential in options.get_inventory(config).credentials.items()
        if (secret := credential.kubernetes_secret)
    }
    return frozenset(
        permission.without_names(credential_names) for permission in rights.take_recorded_permissions()
    )
