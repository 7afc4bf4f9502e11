"""Steps that check that a request through the ingress reaches each selected application."""

from collections.abc import Mapping, Sequence
from functools import partial

from pytest_bdd import given, scenarios, then

from clusterspec.bootstrap.throwaway.verdicts import websites
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.throwaway import APPLICATION_NOT_SERVED
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.vantage import Vantage

scenarios("bootstrap/selected_applications.feature")

Websites = Mapping[str, Sequence[str]]


@given("the hostnames of the selected applications", target_fixture="selected_hosts")
def list_selected_hosts(selected_websites: Websites, record: Recorder) -> Websites:
    return record("the hostnames", selected_websites)


@then("each application answers through the ingress in time")
def applications_answer(selected_hosts: Websites, workstation: Vantage, eventually: Wait) -> None:
    for name, hosts in selected_hosts.items():
        with blaming(APPLICATION_NOT_SERVED, Ref("Website", "", hosts[0])):
            eventually(
                partial(websites.explain_silence, workstation, hosts),
                lambda problems: not problems,
                expected=f"{name} answers through the ingress",
                timeouts="service_answers",
            )
