"""The planned services answer from the public internet."""

from __future__ import annotations

import re

from pytest_bdd import parsers, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Acme, Planned
from clusterspec.probes import planned
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.planned import Answered
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import pages
from clusterspec.probes.web.pages import Page
from clusterspec.steps.vocabulary.certificates import PORT
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.rules import LOGIN_NOT_STARTED, UNEXPECTED_ANSWER, UNEXPECTED_CERTIFICATE

scenarios("planned/services.feature")


@then(parsers.parse("from the public internet {service} answers over HTTPS as itself"))
def service_answers(
    internet: Vantage, inventory: Planned, acme: Acme, record: Recorder, service: str
) -> None:
    host = _host(inventory, service)
    answer = record(f"https://{host}", planned.product(internet, host, service, acme.chosen.roots), internet)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host)):
        assert isinstance(answer, Answered) and answer.itself, f"{host}: {answer}"  # noqa: PT018 - one claim


@then(parsers.parse("from the public internet a login to {service} leads to the identity provider"))
def login_leads_to_provider(
    internet: Vantage, inventory: Planned, acme: Acme, record: Recorder, service: str
) -> None:
    path = planned.LOGINS.get(service, "/").format(provider=inventory.identity.kind)
    page = pages.visit(internet, f"https://{_host(inventory, service)}{path}", acme.chosen.roots, abroad=True)
    with blaming(LOGIN_NOT_STARTED, Ref("Host", "", _host(inventory, service))):
        assert _signs_in_at(record(f"a login to {service}", page, internet), inventory.host_of("identity")), (
            str(page)
        )


def _signs_in_at(page: object, host: str) -> bool:
    return isinstance(page, Page) and page.asks == f"a sign-in at {host}"


@then("the public internet gets the ingress controller's certificate for the parent domain")
def own_website_is_in_cluster(
    workstation: Vantage, internet: Vantage, inventory: Planned, acme: Acme, record: Recorder
) -> None:
    host, roots = inventory.dns.parent, acme.chosen.roots
    shown = {
        "at the ingress VIP": tls.handshake(workstation, str(inventory.vips.ingress), PORT, host, roots),
        "in public": tls.handshake(internet, host, PORT, host, roots),
    }
    with blaming(UNEXPECTED_CERTIFICATE, Ref("Host", "", host)):
        assert _same(*record(f"the certificates of {host}", shown).values()), "; ".join(
            f"{place}: {handshake}" for place, handshake in shown.items()
        )


def _same(inside: object, outside: object) -> bool:
    if not isinstance(inside, Handshake) or not isinstance(outside, Handshake):
        return False
    return inside.verified and inside.fingerprints[0] == outside.fingerprints[0]


def _host(inventory: Planned, service: str) -> str:
    """Return the host of a service in the inventory; by default, its name in the cluster's domain."""
    name = re.sub(r"[^a-z]+", "-", service.lower())
    found = inventory.services.get(name)
    return (found.host if found else None) or f"{name}.{inventory.cluster.domain}"
