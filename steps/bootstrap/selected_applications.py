"""Steps that check that a request through the ingress reaches each selected application."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from http import HTTPStatus

from pytest_bdd import given, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.steps.vocabulary._throwaway_rules import APPLICATION_NOT_SERVED
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.wiring import Wait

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
                partial(_explain_silence, workstation, hosts),
                lambda problems: not problems,
                expected=f"{name} answers through the ingress",
                timeouts="service_answers",
            )


def _explain_silence(workstation: Vantage, hosts: Sequence[str]) -> list[str]:
    """Return what each URL gives instead of the application's response; nothing if one reaches it."""
    problems: list[str] = []
    for scheme, host in ((scheme, host) for host in hosts for scheme in ("https", "http")):
        url = f"{scheme}://{host}/"
        response = http.get(workstation, url, verify=False)
        if not isinstance(response, http.Response) or response.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            problems.append(f"{url}: {response}")
        elif scheme == "http" and response.headers.get("location", "").startswith(f"https://{host}"):
            problems.append(f"{url}: only a redirect to HTTPS")
        elif response.status == HTTPStatus.NOT_FOUND and _is_same_for_unknown_host(
            workstation, url, response
        ):
            problems.append(f"{url}: HTTP 404 from the ingress itself, as for a host without a route")
        else:
            return []
    return problems


def _is_same_for_unknown_host(workstation: Vantage, url: str, response: http.Response) -> bool:
    control = http.get(workstation, url.replace("://", "://no-route-", 1), verify=False)
    return isinstance(control, http.Response) and (control.status, control.body) == (
        response.status,
        response.body,
    )
