"""Steps that check that the roadmap's applications respond and redirect logins to the identity provider."""

from pytest_bdd import parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import APPLICATION_UNHEALTHY
from clusterspec.journeys.rules.shared import LOGIN_NOT_STARTED
from clusterspec.journeys.shared.products import host_of
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes import planned
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.planned import Answered
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import pages
from clusterspec.probes.web.pages import Page
from clusterspec.probes.workloads.products import Running
from clusterspec.target.inventory import Acme, Inventory

scenarios("planned/services.feature")


@then(parsers.parse("inside its pod {service} returns a response that identifies the product"))
def service_answers(
    api: Api, inventory: Inventory, record: Recorder, running: tuple[Running, ...], service: str
) -> None:
    # Background worker pods use the same image but serve no HTTP port.
    pod = next((candidate for candidate in running if candidate.container(service).port), running[0])
    answer = record(
        f"{planned.PRODUCT_MARKERS[service][0]} in {pod.name}",
        _query_application(api, inventory, pod, service),
    )
    with blaming(APPLICATION_UNHEALTHY, Ref("Pod", pod.namespace, pod.name)):
        assert isinstance(answer, Answered) and answer.itself, f"{service}: {answer}"  # noqa: PT018 - one check


def _query_application(
    api: Api, inventory: Inventory, pod: Running, service: str
) -> Answered | NetworkFailure:
    loopback, port = planned.forward_to_product(api, pod, service)
    return planned.probe_product(loopback, host_of(inventory, service), service, None, port=port)


@then(parsers.parse("from the public internet a login to {service} leads to authentik"))
def login_leads_to_provider(
    internet: Vantage, inventory: Inventory, acme: Acme, record: Recorder, service: str
) -> None:
    path = planned.SSO_LOGIN_PATHS.get(service, "/").format(provider=inventory.identity.kind)
    page = pages.visit(
        internet, f"https://{host_of(inventory, service)}{path}", acme.chosen.roots, abroad=True
    )
    with blaming(LOGIN_NOT_STARTED, Ref("Host", "", host_of(inventory, service))):
        assert _is_login_at(record(f"a login to {service}", page, internet), inventory.host_of("identity")), (
            f"the login to {service} does not lead to the identity provider: {page}"
        )


def _is_login_at(page: object, host: str) -> bool:
    """Return whether the page asks the visitor to sign in at this host."""
    return isinstance(page, Page) and page.asks == f"a sign-in at {host}"
