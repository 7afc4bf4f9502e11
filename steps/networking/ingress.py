"""One ingress controller serves every website."""

from __future__ import annotations

from collections import Counter

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.inventory import Planned
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import ingresses
from clusterspec.probes.web.http import Response
from clusterspec.steps.vocabulary.certificates import PORT, shown_at
from clusterspec.steps.vocabulary.ingress import controller_pods, spread_as_planned
from clusterspec.steps.vocabulary.ingress_answers import named, redirected
from clusterspec.steps.vocabulary.record import Recorder, Some, existing
from clusterspec.steps.vocabulary.websites import Websites, request_at
from clusterspec.steps.wiring import Target, Wait
from clusterspec.websites import routes

scenarios("networking/ingress.feature")

PORTS = (80, 443)
VANTAGES = {"the operator's workstation": "workstation", "the VPS": "vps"}
Answers = tuple[Handshake | NetworkFailure, Response | NetworkFailure]
"""The outcome of a TLS handshake, and the response to a plain HTTP request, both for one host."""


@then("the ingress controller has all planned pods, each on another node")
def pods_are_spread(eventually: Wait, api: Api, inventory: Planned) -> None:
    # A rollout may be replacing one of them.
    eventually(
        lambda: controller_pods(api, inventory),
        lambda pods: spread_as_planned(pods, inventory),
        expected=f"{inventory.ingress.replicas} ready pods of the ingress controller, each on another node",
        timeouts="pod_ready",
    )


@then("only the planned IngressClass is a default")
def default_class_is_planned(api: Api, inventory: Planned, record: Recorder) -> None:
    found = record("the IngressClasses", ingresses.classes(api))
    assert [one.name for one in found if one.default] == [inventory.ingress.class_name]


@then("every Ingress has an existing IngressClass")
def classes_exist(api: Api, record: Recorder) -> None:
    known = {"", *(one.name for one in ingresses.classes(api))}
    found = record("the Ingresses of the cluster", ingresses.ingresses(api, selector=NOT_OURS))
    assert [str(one) for one in existing("Ingress", found) if one.class_name not in known] == []


@then("the ingress controller's Service has the ingress VIP")
def service_has_vip(api: Api, inventory: Planned, record: Recorder) -> None:
    namespace, vip = inventory.services["ingress"].namespace, str(inventory.vips.ingress)
    found = record("the Services of the ingress controller", kubernetes.services(api, namespace))
    assert [one.name for one in found if vip in one.external_addresses], f"none of them has {vip}"


@then(parsers.parse("it accepts connections from {place} on ports 80 and 443"))
def vip_accepts_connections(target: Target, inventory: Planned, record: Recorder, place: str) -> None:
    vantage = target.vantages[VANTAGES[place]]
    found = {port: tcp.connect(vantage, str(inventory.vips.ingress), port) for port in PORTS}
    assert not [
        one for one in record("the ingress VIP", found, vantage).values() if not isinstance(one, Connected)
    ]


@when("a client requests an unknown host", target_fixture="answers")
def request_unknown_host(
    unknown_host: str, workstation: Vantage, inventory: Planned, record: Recorder
) -> Answers:
    vip = str(inventory.vips.ingress)
    shown = record("the TLS handshake", tls.handshake(workstation, vip, PORT, unknown_host), workstation)
    return shown, record("the response", request_at(workstation, vip, unknown_host), workstation)


@then(parsers.parse("it receives status {status:d} and no website's certificate"))
def answered_without_certificate(answers: Answers, websites: Websites, status: int) -> None:
    shown, response = answers
    assert getattr(response, "status", None) == status, str(response)
    assert named(shown, websites.hosts) == (), str(shown)


@then("every website's host receives its own certificate")
def websites_have_certificates(
    websites: Websites, workstation: Vantage, inventory: Planned, record: Recorder
) -> None:
    vip = str(inventory.vips.ingress)
    shown = record(
        "the websites' certificates", shown_at(workstation, vip, websites.hosts, None), workstation
    )
    assert {host: str(one) for host, one in shown.items() if not named(one, (host,))} == {}


@then("every website has an Ingress with TLS")
def websites_are_published(websites: Websites) -> None:
    assert websites.unpublished() == {}


@then("the ingress VIP redirects every website from HTTP to HTTPS")
def http_is_redirected(
    workstation: Vantage, inventory: Planned, websites: Websites, record: Recorder
) -> None:
    found = {
        host: request_at(workstation, str(inventory.vips.ingress), host, websites.path(host))
        for host in websites.hosts
    }
    record("the answers to HTTP", found, workstation)
    assert {host: str(one) for host, one in found.items() if not redirected(host, one)} == {}


@then("every host and path belongs to one Ingress")
def paths_are_unique(api: Api, record: Recorder, some: Some) -> None:
    found = record("the Ingresses of the cluster", ingresses.ingresses(api, selector=NOT_OURS))
    paths = Counter(path for ingress in some("Ingress", found) for path in ingress.paths)
    assert [path for path, number in paths.items() if number > 1] == []


@then("no Ingress has a list of client addresses, which the VPS replaces by its own")
def clients_are_not_filtered(api: Api, record: Recorder) -> None:
    found = record("the Ingresses of the cluster", routes.every(api))
    assert [str(one) for one in existing("Ingress or route", found) if one.filtered] == []
