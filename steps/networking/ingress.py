"""Steps that check that one ingress controller serves every website."""

from collections import Counter

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.check.health.ingress.ingresses import HOST_CLAIMED_TWICE
from clusterspec.check.websites import routes
from clusterspec.check.websites.browser import describe_response
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.networking import (
    CLIENT_ADDRESS_FILTERED,
    DEFAULT_CLASS_DIFFERS,
    HTTP_NOT_REDIRECTED,
    INGRESS_CLASS_MISSING,
    INGRESS_PODS_NOT_SPREAD,
    INGRESS_VIP_NOT_REACHED,
    INGRESS_WITHOUT_TLS,
    UNKNOWN_HOST_SERVED,
)
from clusterspec.journeys.rules.shared import UNEXPECTED_CERTIFICATE
from clusterspec.journeys.shared.certificates import PORT, collect_handshakes
from clusterspec.journeys.shared.ingress import controller_pods, is_spread_as_planned
from clusterspec.journeys.shared.ingress_answers import is_https_redirect, list_covered_hosts
from clusterspec.journeys.shared.record import Recorder, RequireSome, require_any
from clusterspec.journeys.shared.websites import Websites, request_at
from clusterspec.journeys.wiring import Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import ingresses
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Inventory

scenarios("networking/ingress.feature")

HandshakeAndResponse = tuple[Handshake | NetworkFailure, Response | NetworkFailure]
"""The outcome of a TLS handshake, and the response to a plain HTTP request, both for one host."""


@then("the ingress controller has the number of ready pods in the inventory, each on a different node")
def pods_are_spread(eventually: Wait, api: Api, inventory: Inventory) -> None:
    # Poll, because a rollout may be replacing one of the pods.
    with blaming(INGRESS_PODS_NOT_SPREAD, Ref("Namespace", "", inventory.services["ingress"].namespace)):
        eventually(
            lambda: controller_pods(api, inventory),
            lambda pods: is_spread_as_planned(pods, inventory),
            expected=f"{inventory.ingress.replicas} ingress controller pods are ready, each on a different node",
            timeouts="pod_ready",
        )


@then("the IngressClass in the inventory is the only default")
def default_class_is_planned(api: Api, inventory: Inventory, record: Recorder) -> None:
    classes = record("the IngressClasses", ingresses.list_classes(api))
    with blaming(DEFAULT_CLASS_DIFFERS, Ref("IngressClass", "", inventory.ingress.class_name)):
        defaults = [ingress_class.name for ingress_class in classes if ingress_class.default]
        assert defaults == [inventory.ingress.class_name], (
            f"the default IngressClass is {format_value(defaults)}; the inventory expects "
            f"{inventory.ingress.class_name}"
        )


@then("every Ingress has an existing IngressClass")
def classes_exist(api: Api, record: Recorder) -> None:
    class_names = {"", *(ingress_class.name for ingress_class in ingresses.list_classes(api))}
    without_class = [
        ingress
        for ingress in require_any("Ingress", _list_ingresses(api, record))
        if ingress.class_name not in class_names
    ]
    with blaming(INGRESS_CLASS_MISSING, subjects.first_object_ref("Ingress", without_class)):
        assert [str(ingress) for ingress in without_class] == [], (
            f"Ingresses refer to an IngressClass that does not exist: {format_value(without_class)}"
        )


def _list_ingresses(api: Api, record: Recorder) -> tuple[ingresses.Ingress, ...]:
    return record("the Ingresses of the cluster", ingresses.list_ingresses(api, selector=NON_TEST_SELECTOR))


@then("the ingress controller's Service has the ingress VIP")
def service_has_vip(api: Api, inventory: Inventory, record: Recorder) -> None:
    namespace, vip = inventory.services["ingress"].namespace, str(inventory.vips.ingress)
    services = record("the Services of the ingress controller", kubernetes.services(api, namespace))
    with blaming(INGRESS_VIP_NOT_REACHED, subjects.host_ref(vip)):
        assert [service.name for service in services if vip in service.external_addresses], (
            f"no Service of the ingress controller has the address {vip}"
        )


@when("a client requests an unknown host", target_fixture="answers")
def request_unknown_host(
    unknown_host: str, workstation: Vantage, inventory: Inventory, record: Recorder
) -> HandshakeAndResponse:
    vip = str(inventory.vips.ingress)
    handshake = record("the TLS handshake", tls.handshake(workstation, vip, PORT, unknown_host), workstation)
    return handshake, record("the response", request_at(workstation, vip, unknown_host), workstation)


@then(parsers.parse("it receives status {status:d} and no website's certificate"))
def answered_without_certificate(answers: HandshakeAndResponse, websites: Websites, status: int) -> None:
    handshake, response = answers
    with blaming(UNKNOWN_HOST_SERVED, Ref("IngressController", "", "")):
        assert getattr(response, "status", None) == status, (
            f"the response for an unknown host is {response}; expected HTTP {status}"
        )
        assert list_covered_hosts(handshake, websites.hosts) == (), (
            f"an unknown host receives a website's certificate: {handshake}"
        )


@then("every website's host receives its own certificate")
def websites_have_certificates(
    websites: Websites, workstation: Vantage, inventory: Inventory, record: Recorder
) -> None:
    handshakes = collect_handshakes(workstation, str(inventory.vips.ingress), websites.hosts, None)
    failures = {
        host: str(handshake)
        for host, handshake in record("the websites' certificates", handshakes, workstation).items()
        if not list_covered_hosts(handshake, (host,))
    }
    with blaming(UNEXPECTED_CERTIFICATE, subjects.first_name_ref("Host", failures)):
        assert failures == {}, f"hosts do not present their own certificate: {format_value(failures)}"


@then("every website has an Ingress with TLS")
def websites_are_published(websites: Websites) -> None:
    unpublished = websites.find_unpublished()
    with blaming(INGRESS_WITHOUT_TLS, subjects.first_name_ref("Host", unpublished)):
        assert unpublished == {}, f"websites have no Ingress with TLS: {format_value(unpublished)}"


@then("the ingress VIP redirects every website from HTTP to HTTPS")
def http_is_redirected(
    workstation: Vantage, inventory: Inventory, websites: Websites, record: Recorder
) -> None:
    responses = {
        host: request_at(workstation, str(inventory.vips.ingress), host, websites.path(host))
        for host in websites.hosts
    }
    failures = {
        host: describe_response(answer)
        for host, answer in record("the answers to HTTP", responses, workstation).items()
        if not is_https_redirect(host, answer)
    }
    with blaming(HTTP_NOT_REDIRECTED, subjects.first_name_ref("Host", failures)):
        assert failures == {}, (
            f"HTTP is not redirected to HTTPS on port 443 of the same host: {format_value(failures)}"
        )


@then("every host and path belongs to one Ingress")
def paths_are_unique(api: Api, record: Recorder, some: RequireSome) -> None:
    paths = Counter(
        path for ingress in some("Ingress", _list_ingresses(api, record)) for path in ingress.paths
    )
    repeated = [path for path, number in paths.items() if number > 1]
    with blaming(
        HOST_CLAIMED_TWICE, subjects.first_name_ref("Host", (path.partition("/")[0] for path in repeated))
    ):
        assert repeated == [], f"more than one Ingress defines {format_value(repeated)}"


@then("no Ingress filters by client IP address, because the VPS replaces that address with its own")
def clients_are_not_filtered(api: Api, record: Recorder) -> None:
    all_routes = record("the Ingresses of the cluster", routes.list_http_routes(api))
    filtered = [route for route in require_any("Ingress or route", all_routes) if route.filtered]
    with blaming(CLIENT_ADDRESS_FILTERED, subjects.first_object_ref("Ingress", filtered)):
        assert [str(route) for route in filtered] == [], (
            f"routes filter by client IP address: {format_value(filtered)}"
        )
