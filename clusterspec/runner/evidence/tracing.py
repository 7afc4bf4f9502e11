"""Traces a failed scenario to its root causes. Scenarios that fail together share one cluster snapshot.

The `walk` module follows the dependencies between Kubernetes objects from the failure to a broken object. The
`hops` module repeats a failed request at each stage of its network path, such as DNS, the VPS and the ingress.
"""

import contextlib
import hashlib
import io
import json
import time
import zipfile
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import cache, lru_cache, partial
from pathlib import Path
from typing import cast

import pytest

from clusterspec.check import health
from clusterspec.check.diagnosis import facts
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.core.text import pluralize
from clusterspec.reports.record import codec
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import Attachment, NotJudged, Scenario
from clusterspec.runner import expectations, options
from clusterspec.runner.display import announcing
from clusterspec.runner.evidence import assertion_values
from clusterspec.runner.evidence.log import ScenarioLog, StoreAttachment
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.target.inventory import LeftOut
from clusterspec.target.inventory.write import flatten_inventory
from clusterspec.target.target import Target
lazy from clusterspec.check.diagnosis.causes import get_scenario_name, load_issue_tables
lazy from clusterspec.check.diagnosis.known_issue import fill_template
lazy from clusterspec.check.diagnosis.snapshot import (
    API_TIMEOUT_SECONDS,
    NODE_TIMEOUT_SECONDS,
    try_observe,
    value_or,
)
lazy from clusterspec.check.health.logs.sources import Why
lazy from clusterspec.check.tracing import arbitration, failed_step, hops, walk
lazy from clusterspec.check.tracing.failed_step import Failure
lazy from clusterspec.lab.faults import catalogue, context, fault
lazy from clusterspec.probes.kubernetes import Api
lazy from clusterspec.probes.network import tcp

TARGET = pytest.StashKey[Callable[[], Target]]()
"""A function that returns the target. Not set in runs that may not collect extra evidence."""
REUSE_SECONDS = 15.0
"""Seconds for which a snapshot or a trace is reused, because failures often occur together."""
_TRUSTED_CAS_FIXTURE = "trusted_roots"
_MAX_NAMED_LOGS = 20
_FRESH_SECONDS = 4.0
"""The maximum age, in seconds, of the snapshot for a second search."""
_FAILURE_CHECK_DELAY_SECONDS = 10.0
"""Seconds after which a wait checks the cluster snapshot for a permanent failure."""
_HEALTHY_LAB_DELAY_SECONDS = 30.0
"""The same delay in a lab without faults, where long waits are normal and snapshots compete for CPU."""


def trace_failure(
    config: pytest.Config,
    log: ScenarioLog,
    keep: StoreAttachment,
    request: pytest.FixtureRequest | None = None,
) -> None:
    """Add the root causes of a failed scenario to its record, and print those not yet reported.

    If the step failed with findings, the causes are those findings, or deeper causes of them. Otherwise
    the causes are searched for in a cluster snapshot, and again in a fresher one if none is confirmed.
    `keep` stores an attachment. With `request`, repeated HTTP requests trust the same CAs as the scenario's steps.
    """
    scenario = log.so_far()
    step = next((step for step in scenario.steps if step.error), None)
    if step is None or scenario.findings:  # violations of a repository check need no tracing
        return
    failure = Failure(scenario, step, log.failing, flatten_inventory(options.get_inventory(config)))
    step_findings = arbitration.get_failing_findings(scenario)
    network = value_or(
        try_observe(lambda: _build_network_probes(config, config.stash[TARGET](), failure, request)), None
    )
    snapshot, snapshot_json = _load_snapshot(config, REUSE_SECONDS)
    if step_findings:
        root_causes = walk.add_dependency_paths(step_findings, snapshot) if snapshot else step_findings
    else:
        required_objects = _list_required_objects(scenario, failure)
        root_causes = walk.find_root_causes(failure, snapshot, required_objects, network)
        if snapshot_json and all(cause.suspect for cause in root_causes):
            snapshot, snapshot_json = _load_snapshot(config, _FRESH_SECONDS)
            root_causes = walk.find_root_causes(failure, snapshot, required_objects, network)
    if snapshot:
        unrelated_problems = walk.list_unrelated_problems(
            snapshot, root_causes, options.get_inventory(config).accepted
        )
        log.scenario = replace(log.scenario, also_broken=tuple(map(finding_to_cause, unrelated_problems)))
        log.leave_out(*_list_unread_logs(snapshot))
    # A finding about a website may say only where a request fails (`Finding.shallow`), so look further for why.
    if any(finding.path for finding in step_findings):
        root_causes = walk.deepen_host_findings(root_causes, failure, snapshot, network)
    log.scenario = replace(log.scenario, diagnosis=tuple(map(finding_to_cause, root_causes)))
    announcing.print_new_causes(
        config,
        get_shared_state(config),
        (finding_to_cause(cause) for cause in root_causes if not cause.shallow),
    )
    if snapshot_json:
        log.refer(_store_snapshot(config, snapshot_json, keep))


def _list_unread_logs(snapshot: health.Snapshot) -> Iterator[NotJudged]:
    """Yield the logs that a kubelet did not serve, which might have explained a failure."""
    for why in (Why.KUBELET_REFUSES, Why.KUBELET_UNREACHABLE):
        names = tuple(
            f"{log.pod}, container {log.container}" for log in snapshot.unread_logs if log.why == why
        )
        if names:
            yield NotJudged(len(names), pluralize(len(names), "log"), str(why), names[:_MAX_NAMED_LOGS])


def make_give_up_check(
    config: pytest.Config, log: ScenarioLog, expected: str, within: float
) -> Callable[..., str | None]:
    """Return a callback for a wait that gives the reason why the wait can never succeed, or None.

    `expected` describes the awaited condition, and `within` is the wait's timeout in seconds.
    """
    is_healthy_lab = (
        options.get_inventory(config).cluster.provider == "lab" and not options.get_settings(config).faults
    )
    next_check_at = time.monotonic() + (
        _HEALTHY_LAB_DELAY_SECONDS if is_healthy_lab else _FAILURE_CHECK_DELAY_SECONDS
    )

    def find_permanent_failure(observed: object, until: Callable[[object], bool]) -> str | None:
        nonlocal next_check_at
        if time.monotonic() < next_check_at:
            return None
        next_check_at = time.monotonic() + REUSE_SECONDS
        scenario = log.so_far()
        failing = assertion_values.find_failing_elements(observed, until)
        step = replace(log.current, expected=expected, fact=facts.encode(failing))
        failure = Failure(
            replace(scenario, steps=(step,)), step, failing, flatten_inventory(options.get_inventory(config))
        )
        needed = _list_required_objects(scenario, failure)
        if not (needed or failed_step.mentions_platform_object(failure)):
            return None
        snapshot, _ = _load_snapshot(config, _FAILURE_CHECK_DELAY_SECONDS)
        return walk.find_permanent_failure(failure, snapshot, needed, within) if snapshot else None

    # A failure of the analysis must not end the wait.
    return lambda observed, until: (
        value_or(try_observe(partial(find_permanent_failure, observed, until)), "") or None
    )


def _list_required_objects(scenario: Scenario, failure: Failure) -> list[str]:
    """Return the objects that a scenario depends on, according to the faults known to fail it."""
    return [
        fill_template(known_fault.object, failure.settings)
        for known_fault in _list_traceable_faults()
        if known_fault.is_expected_to_fail(get_scenario_name(scenario))
    ]


@cache
def _list_traceable_faults() -> list[fault.Fault]:
    """Return the faults whose root cause is found by walking the dependency graph, not by a known-issue table."""
    known_issue_slugs = {
        issue.slug for name, table in load_issue_tables().items() if name != "named" for issue in table
    }
    return [
        known_fault
        for known_fault in catalogue.discover().values()
        if known_fault.object and known_fault.cause not in known_issue_slugs
    ]


def _load_snapshot(config: pytest.Config, max_age_seconds: float) -> tuple[health.Snapshot | None, str]:
    """Return a cluster snapshot and its JSON, or (None, "") without a target or a responding API server."""

    def take() -> str:
        target = config.stash[TARGET]()
        # Do not record these requests: no scenario needs their permissions.
        api = Api(
            target.kubeconfig, target.vantages["workstation"], timeout=API_TIMEOUT_SECONDS, recorded=False
        )
        return json.dumps(health.to_json(health.capture_snapshot(api)), separators=(",", ":"))

    if TARGET not in config.stash:
        return None, ""
    snapshot_json = get_shared_state(config).cached(
        "objects", lambda: value_or(try_observe(take), ""), seconds=max_age_seconds
    )
    return _parse_snapshot(snapshot_json, expectations.get_expectations(config)), snapshot_json


@lru_cache(maxsize=1)
def _parse_snapshot(snapshot_json: str, run_expectations: Expectations) -> health.Snapshot | None:
    if not snapshot_json:
        return None
    return health.from_json(json.loads(snapshot_json)).with_expectations(run_expectations)


def _store_snapshot(config: pytest.Config, snapshot_json: str, keep: StoreAttachment) -> Attachment:
    """Store the snapshot as evidence. Redaction is slow, so the attachment is reused for a minute."""

    def make() -> str:
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("objects.json", snapshot_json)
        attachment = keep(f"objects {time.time_ns()}", "objects.zip", packed.getvalue(), "application/zip")
        return json.dumps(codec.to_json(attachment))

    cached_json = get_shared_state(config).cached("objects kept", make, seconds=60.0)
    return codec.from_json(Attachment, json.loads(cached_json))


def _build_network_probes(
    config: pytest.Config, target: Target, failure: Failure, request: pytest.FixtureRequest | None
) -> walk.Network:
    workstation, settings = target.vantages["workstation"], failure.settings
    default_client = target.vantages.get("internet", workstation)
    client = next(
        (vantage for vantage in target.vantages.values() if vantage.name == failure.vantage), default_client
    )
    route = hops.Way(
        client=client,
        home=workstation,
        roots=_find_trusted_roots(target, request),
        vps=target.vantages.get("vps"),
        public=settings.get("vantages.vps.address", ""),
        vip=settings.get("vips.ingress", ""),
        primary=settings.get("vips.dns", ""),
        domain=settings.get("cluster.domain", ""),
        outside=client is not workstation,
    )
    trace_options = {"name_only": failure.asked == "name", "from_vip": "VIP" in failure.step.text}

    def follow(url: str) -> hops.Trace:
        def make() -> str:
            return json.dumps(facts.encode(hops.trace(url, route, **trace_options)))

        name = hashlib.sha256(f"{url} {client.name} {route.roots} {trace_options}".encode()).hexdigest()[:16]
        trace_json = get_shared_state(config).cached(name, make, seconds=REUSE_SECONDS)
        return cast("hops.Trace", facts.decode(json.loads(trace_json)))

    get_context = cache(partial(context.build_context, target))
    return walk.Network(
        follow,
        lambda node, host, port: tcp.connect(get_context().on_node(node), host, port, NODE_TIMEOUT_SECONDS),
        lambda node, host, port, url: hops.request_as_proxy(get_context().on_node(node), host, port, url),
    )


def _find_trusted_roots(target: Target, request: pytest.FixtureRequest | None) -> Path | None:
    if request and _TRUSTED_CAS_FIXTURE in request.fixturenames:
        return request.getfixturevalue(_TRUSTED_CAS_FIXTURE)
    with contextlib.suppress(LeftOut):
        return target.inventory.acme.chosen.roots if target.inventory.acme else None
    return None
