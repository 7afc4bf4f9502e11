"""Steps that check that one command bootstraps a working platform from scratch."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from pytest_bdd import parsers, scenarios, then

from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.check.health.gitops import settling
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.bootstrap import (
    BOOTSTRAP_TOO_SLOW,
    FLUX_NOT_SETTLED,
    START_NOT_CLEAN,
    UNIT_NOT_READY,
    UNIT_OUT_OF_ORDER,
)
from clusterspec.journeys.rules.names import CERTIFICATE_NOT_ISSUED
from clusterspec.journeys.rules.shared import (
    LOGIN_NOT_COMPLETED,
    LOGIN_NOT_STARTED,
    NODE_STATE_DIFFERS,
    WORKLOAD_INCOMPLETE,
)
from clusterspec.journeys.shared.bootstraps import BOOTSTRAP, get_failed_unit, list_unit_problems
from clusterspec.journeys.shared.people import SsoUsers
from clusterspec.journeys.shared.platform import every_node_is_ready
from clusterspec.journeys.shared.record import Recorder, no_findings, require_any
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SignIn, SsoApplication
from clusterspec.journeys.subjects import blaming_last_poll, first_name_ref, first_object_ref
from clusterspec.journeys.wiring import Bootstrap, ListNodeServices, Target, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.oidc.relying_party import SignedIn, Start
from clusterspec.probes.pki import cert_manager
from clusterspec.probes.workloads import restarts
from clusterspec.probes.workloads.control_plane import is_control_plane
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.target.inventory.timeouts import DEFAULT_TIMEOUTS
from clusterspec.target.inventory.views import to_plain_inventory
lazy from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict

scenarios("bootstrap/turnkey.feature")

_CRASH_LOOP_RESTARTS = 2
"""The kubelet restarts a container at once after its first crash, and backs off from the second."""
_EVENT_AGE = timedelta(minutes=59)


@then(parsers.parse("the layers {layers} completed in this order"))
def layers_completed(bootstrap: Bootstrap, record: Recorder, layers: str) -> None:
    completed = record("seconds until each layer was complete", _measure_layer_times(bootstrap))
    with blaming(UNIT_OUT_OF_ORDER, BOOTSTRAP):
        order = sorted(completed, key=lambda layer: completed[layer])
        assert order == layers.split(", "), (
            f"the layers completed in the order {format_value(order)}; expected {layers}"
        )


def _measure_layer_times(bootstrap: Bootstrap) -> Mapping[str, float]:
    """Return the seconds from the first unit's start to the end of each layer, in order of completion."""
    start_time = min(phase.started for phase in bootstrap.phases)
    ends = [(phase.started + phase.seconds - start_time, phase.layer) for phase in bootstrap.phases]
    return {layer: round(end, 1) for end, layer in sorted(ends)}


@then("every bootstrap unit was ready at the first attempt")
def check_units(bootstrap: Bootstrap, target: Target, api: Api, record: Recorder) -> None:  # noqa: ARG001
    if verdict := _get_throwaway_verdict(target):
        no_findings(replace(cause, rule=cause.rule or UNIT_NOT_READY) for cause in verdict.read_findings())
    every_unit_was_ready(bootstrap, record)


def _get_throwaway_verdict(target: Target) -> Verdict | None:
    if getattr(target, "provider", "") != "throwaway":
        return None
    settings = to_plain_inventory(target.inventory).throwaway
    return Verdict(Workspace(target.kubeconfig.parent), settings or Throwaway())


def every_unit_was_ready(bootstrap: Bootstrap, record: Recorder) -> None:
    record("the units", sorted((phase.unit, str(phase.outcome)) for phase in bootstrap.phases))
    with blaming(UNIT_NOT_READY, get_failed_unit(bootstrap)):
        assert bootstrap.phases, "no unit has run"
        assert not (problems := list_unit_problems(bootstrap)), "\n".join(problems)


@then("every node is Ready")
def check_nodes(api: Api, inventory: Inventory, eventually: Wait) -> None:
    if to_plain_inventory(inventory).nodes:
        every_node_is_ready(eventually, api, inventory)
        return
    with blaming_last_poll(NODE_STATE_DIFFERS, lambda unready: first_name_ref("Node", unready)):
        eventually(
            lambda: [node.name for node in require_any("node", kubernetes.nodes(api)) if not node.ready],
            lambda unready: not unready,
            expected="every node is Ready",
            timeouts=replace(inventory.timeouts["node_ready"], hold=0.0),
        )


@then("everything that the bootstrap deploys is Ready")
def check_deployed_objects(
    target: Target, bootstrap: Bootstrap, api: Api, inventory: Inventory, eventually: Wait
) -> None:
    if _get_throwaway_verdict(target):
        # Its bootstrap has waited for more than this step would, and the last scenario checks that it lasts.
        with blaming(UNIT_NOT_READY, get_failed_unit(bootstrap)):
            assert not (problems := list_unit_problems(bootstrap)), "\n".join(problems)
    else:
        wait_for_deployed_objects(api, inventory, eventually)
        _wait_for_certificates(api, inventory, eventually)


def _wait_for_certificates(api: Api, inventory: Inventory, eventually: Wait) -> None:
    """Wait for the Certificates of Ingresses too, which Flux does not know, and the acceptance scenarios need."""
    if "cert-manager" not in to_plain_inventory(inventory).services:
        return
    with blaming_last_poll(CERTIFICATE_NOT_ISSUED, lambda pending: first_object_ref("Certificate", pending)):
        eventually(
            lambda: [
                certificate
                for certificate in cert_manager.list_certificates(api, selector=NON_TEST_SELECTOR)
                if not certificate.ready
            ],
            lambda pending: not pending,
            expected="every Certificate is issued",
            timeouts="certificate_issued",
        )


def wait_for_deployed_objects(api: Api, inventory: Inventory, eventually: Wait) -> None:
    if to_plain_inventory(inventory).gitops:
        flux_has_finished(api, inventory, eventually)
        return
    with blaming(WORKLOAD_INCOMPLETE, BOOTSTRAP):
        eventually(
            lambda: settling.observe(api),
            lambda workloads: workloads.objects > 0 and not workloads.pending,
            expected="every workload has all its pods ready",
            timeouts="workload",
        )


@then("all that Flux applies is Ready")
def flux_has_finished(api: Api, inventory: Inventory, eventually: Wait) -> None:
    gitops = inventory.gitops
    with blaming(FLUX_NOT_SETTLED, Ref("Kustomization", gitops.namespace, gitops.kustomization)):
        eventually(
            lambda: settling.observe(api, f"{gitops.namespace}/{gitops.kustomization}", helm=gitops.helm),
            lambda progress: not progress.pending,
            expected="every resource that Flux applies is Ready, and every workload has all its pods ready",
            timeouts="workload",
        )


@then(parsers.parse("a new user can sign in to {name:w}"))
def new_user_signs_in(
    relying_party: GetSsoApplication,
    people: SsoUsers,
    sign_in: SignIn,
    eventually: Wait,
    record: Recorder,
    name: str,
) -> None:
    party, person = _wait_for_login_page(relying_party(name), eventually), people.make()
    outcome = record(f"the login to {name}", sign_in(party, person).follow_redirect(), party.internet)
    with blaming(LOGIN_NOT_COMPLETED, party.ref):
        assert outcome == SignedIn(party.username_of(person)), (
            f"the new user's login to {name} failed: {outcome}"
        )


def _wait_for_login_page(party: SsoApplication, eventually: Wait) -> SsoApplication:
    """Wait until a login can start. A new cluster gets DNS records and certificates after Flux has finished."""
    with blaming(LOGIN_NOT_STARTED, party.ref):
        eventually(
            lambda: party.begin(party.visitor()),
            lambda start: isinstance(start, Start),
            expected=f"a login to {party.name} redirects to the provider",
            timeouts="certificate_issued",
            vantage=party.internet.name,
        )
    return party


@then("no system service on a node has restarted or is unhealthy")
def no_service_died(inventory: Inventory, services_on: ListNodeServices, record: Recorder) -> None:
    services = record("the nodes' services", {node.name: services_on(node.name) for node in inventory.nodes})
    unhealthy_services = {
        name: [service for service in node_services if service.restarts or not service.well]
        for name, node_services in services.items()
    }
    with blaming(
        START_NOT_CLEAN,
        first_name_ref("Node", (name for name in unhealthy_services if unhealthy_services[name])),
    ):
        assert unhealthy_services == (expected := {name: [] for name in services}), describe_mismatch(
            "node services restarted or are unhealthy", unhealthy_services, expected
        )


@then("no container has restarted")
def no_container_restarted(api: Api, record: Recorder) -> None:
    pods = require_any("pod", record("the pods", kubernetes.pods(api)), Ref("Pod", "", ""))
    with blaming(START_NOT_CLEAN, first_object_ref("Pod", (pod for pod in pods if pod.restarts))):
        assert (restarted := [str(pod) for pod in pods if pod.restarts]) == [], (
            f"pods have restarted containers: {format_value(restarted)}"
        )


@then("no container has crashed repeatedly")
def check_crash_loops(target: Target, api: Api, record: Recorder) -> None:
    if verdict := _get_throwaway_verdict(target):
        findings = record("the containers that have exited", verdict.watch_containers(api))
        no_findings(replace(finding, rule=finding.rule or START_NOT_CLEAN) for finding in findings)
    else:
        no_container_crash_looped(api, record)


def no_container_crash_looped(api: Api, record: Recorder) -> None:
    crashes = record("the crash loops", dict(_list_crash_loops(api)))
    with blaming(START_NOT_CLEAN, first_name_ref("Pod", crashes)):
        assert not crashes, f"containers have crashed repeatedly: {'; '.join(crashes.values())}"


def _list_crash_loops(api: Api) -> Iterator[tuple[str, str]]:
    """Yield the name of each pod that has crashed repeatedly, and a description."""
    containers = require_any("container", restarts.list_containers(api))
    for container in containers:
        if container.restarts >= _CRASH_LOOP_RESTARTS and not is_control_plane(
            container.namespace, container.name
        ):
            yield f"{container.namespace}/{container.pod}", str(container)
    # Events also cover pods that have since been replaced.
    pods = {container.pod for container in containers}
    for event in restarts.list_backoff_events(api, datetime.now(UTC) - _EVENT_AGE):
        pod = event.partition(":")[0]
        if "restarting" in event and pod.rpartition("/")[2] not in pods:
            yield pod, event


@pytest.fixture
def minutes(inventory: Inventory) -> float:
    """The bootstrap time limit, in minutes."""
    return inventory.timeouts["bootstrap"].within / 60


def _has_explicit_limit(inventory: Inventory, minutes: float) -> bool:
    """Return whether the user set a bootstrap time limit.

    The `is not` comparison also detects an explicit limit that has the same value as the default.
    """
    default = DEFAULT_TIMEOUTS["bootstrap"]
    return inventory.timeouts["bootstrap"] is not default or minutes != default.within / 60


@then("the bootstrap ended in time")
def check_bootstrap_duration(
    bootstrap: Bootstrap, inventory: Inventory, record: Recorder, minutes: float
) -> None:
    if _has_explicit_limit(inventory, minutes):
        bootstrap_in_time(bootstrap, record, minutes)
    else:
        no_findings(_compare_with_benchmark(_record_duration(bootstrap, record), minutes * 60))


def _compare_with_benchmark(seconds: float, benchmark: float) -> Iterator[Finding]:
    """Yield a warning if the bootstrap took longer than `benchmark` seconds.

    This is not a failure, because the lab's build time depends mostly on the host's speed.
    """
    if seconds > benchmark:
        message = f"Bootstrap took {math.ceil(seconds)} s; the benchmark is {benchmark:g} s."
        advice = "On a slow or busy host, no action is needed. To enforce a limit, set timeouts.bootstrap."
        yield Finding.of(BOOTSTRAP_TOO_SLOW, BOOTSTRAP, message, remediation=advice, level="warning")


def bootstrap_in_time(bootstrap: Bootstrap, record: Recorder, minutes: float) -> None:
    """Fail if the bootstrap took longer than the limit, in wall-clock time."""
    seconds = _record_duration(bootstrap, record)
    is_in_time = seconds <= minutes * 60
    with blaming(BOOTSTRAP_TOO_SLOW, BOOTSTRAP):
        assert is_in_time, (
            f"Bootstrap took {math.ceil(seconds)} s; the limit is {minutes * 60:g} s (`timeouts.bootstrap`)."
        )


def _record_duration(bootstrap: Bootstrap, record: Recorder) -> float:
    return record("seconds until the last gate held", max(_measure_layer_times(bootstrap).values()))
