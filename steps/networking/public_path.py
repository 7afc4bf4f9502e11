"""Steps that check that an Ingress makes a website reachable from the public internet.

A new website passes four stages, which the steps call hops. First, its DNS record appears on the primary name
server. Second, the record reaches the VPS. Third, cert-manager issues a certificate. Finally, the website responds
to a public client.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.names import (
    CERTIFICATE_NOT_ISSUED,
    OTHER_RECORD_CHANGED,
    RECORD_LEFT_BEHIND,
    ZONE_NOT_SERVED,
)
from clusterspec.journeys.rules.networking import (
    PLANNED_LOGIN_MISSING,
    UNPLANNED_HOST_PUBLIC,
    UPLOAD_NOT_ACCEPTED,
)
from clusterspec.journeys.rules.shared import (
    RECORD_NOT_WRITTEN,
    UNEXPECTED_ANSWER,
    UNEXPECTED_DNS_ANSWER,
    ZONE_NOT_TRANSFERRED,
)
from clusterspec.journeys.shared.logins import (
    Visits,
    describe_visits,
    find_unprotected,
    is_answer,
    visit_paths,
)
from clusterspec.journeys.shared.names import TimeoutsByName, ZoneRecords, is_nxdomain
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.websites import (
    MakeWebsites,
    ResponseClassifier,
    ScratchWebsite,
    Websites,
    expand_wildcard,
    identify_responder,
    is_same_response,
    request_https,
    resolve,
    resolves_to,
)
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import Scratch, Wait
from clusterspec.probes.cluster.kubeapi import TEST_OBJECTS_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.transfer import Record
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import cert_manager
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import SYSTEM_CLOCK, Timeouts
from clusterspec.probes.web import anonymous, ingresses, pages, sessions
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.probes.web.sessions import Announced
from clusterspec.target.inventory import Acme, Inventory

scenarios("networking/public_path.feature")

HOST_REMOVAL_TIMEOUTS = Timeouts(within=15.0, every=1.0)
"""How long to wait for the DNS record and route of another scenario's deleted Ingress to disappear."""
PUBLICATION_STAGES = (
    "resolved by the primary",
    "resolved by the VPS",
    "certificate issued",
    "answers the public internet",
)
SECRET = "new-tls"  # noqa: S105 - a Secret's name
NXDOMAIN = "NXDOMAIN"
MEGABYTE = 10**6


@dataclass(frozen=True, slots=True)
class Publication:
    """The progress of a new website through the publication stages.

    `passed` maps each completed stage to the seconds since `began`, the clock reading at the website's creation.
    """

    website: ScratchWebsite
    began: float = field(default_factory=SYSTEM_CLOCK.now)
    passed: dict[str, float] = field(default_factory=dict[str, float])

    def complete_stage(self, hop: str) -> None:
        self.passed[hop] = round(SYSTEM_CLOCK.now() - self.began, 1)

    def __str__(self) -> str:
        hops = zip(self.passed.items(), [0.0, *self.passed.values()], strict=False)
        return "; ".join(f"{hop}: after {at:g} s (+{at - before:.1f} s)" for (hop, at), before in hops)


@dataclass(frozen=True, slots=True)
class Neighbours:
    """A website to delete (`first`), and the DNS records of other hosts, which must not change.

    `before` has the data of those records before the deletion, keyed by (server address, "HOST TYPE").
    """

    first: ScratchWebsite
    before: Mapping[tuple[str, str], tuple[str, ...]]


def _get_primary_address(inventory: Inventory) -> str:
    return str(inventory.vips.dns)


@when("an Ingress for a new host is created", target_fixture="publication")
def create_ingress(make_website: MakeWebsites) -> Publication:
    return Publication(make_website("new", secret=SECRET, asks=True))


@then("the primary resolves the host to the VPS in time")
def primary_resolves(
    eventually: Wait,
    workstation: Vantage,
    inventory: Inventory,
    publication: Publication,
    timeouts: TimeoutsByName,
) -> None:
    with blaming(RECORD_NOT_WRITTEN, subjects.host_ref(publication.website.host)):
        eventually(
            lambda: resolve(workstation, _get_primary_address(inventory), publication.website.host),
            lambda answer: resolves_to(answer, inventory.address_of("vps")),
            expected=f"the primary name server resolves {publication.website.host} to the VPS",
            timeouts=Timeouts(within=timeouts["record_written"].within, every=0.5),
            vantage=workstation.name,
        )
    publication.complete_stage(PUBLICATION_STAGES[0])


@then("within the zone's refresh interval the VPS resolves it too")
def vps_resolves(
    eventually: Wait,
    internet: Vantage,
    inventory: Inventory,
    publication: Publication,
    within_refresh: Timeouts,
) -> None:
    with blaming(ZONE_NOT_TRANSFERRED, subjects.host_ref(inventory.address_of("vps"))):
        eventually(
            lambda: resolve(internet, inventory.address_of("vps"), publication.website.host),
            lambda answer: resolves_to(answer, inventory.address_of("vps")),
            expected=f"the name server on the VPS resolves {publication.website.host} to the VPS's address",
            timeouts=within_refresh,
            vantage=internet.name,
        )
    publication.complete_stage(PUBLICATION_STAGES[1])


@then("cert-manager issues its certificate")
def certificate_is_issued(eventually: Wait, api: Api, publication: Publication) -> None:
    namespace = publication.website.namespace
    with blaming(CERTIFICATE_NOT_ISSUED, subjects.host_ref(publication.website.host)):
        eventually(
            # Requests, orders and challenges are observed for the report: they show where an issuance is stuck.
            lambda: (
                *cert_manager.list_certificates(api, namespace),
                *cert_manager.list_issuance_steps(api, namespace),
            ),
            lambda resources: any(
                isinstance(resource, cert_manager.CertificateResource) and resource.ready
                for resource in resources
            ),
            expected=f"the certificate of {publication.website.host} is issued",
            timeouts="certificate_issued",
        )
    publication.complete_stage(PUBLICATION_STAGES[2])


@then("the website answers the public internet with a trusted certificate")
def website_is_public(eventually: Wait, internet: Vantage, publication: Publication, acme: Acme) -> None:
    with blaming(UNEXPECTED_ANSWER, subjects.host_ref(publication.website.host)):
        eventually(
            lambda: identify_responder(request_https(internet, publication.website.host, acme.chosen.roots)),
            publication.website.served_by,
            expected=f"https://{publication.website.host} responds with a trusted certificate",
            timeouts="website_answers",
            vantage=internet.name,
        )
    publication.complete_stage(PUBLICATION_STAGES[3])


@then("the report records how long each stage took")
def hops_are_reported(publication: Publication, record: Recorder, internet: Vantage) -> None:
    record("the hops of a new website", publication, internet)
    with blaming(UNEXPECTED_ANSWER, subjects.host_ref(publication.website.host)):
        assert tuple(publication.passed) == PUBLICATION_STAGES, (
            f"the completed publication stages are {format_value(tuple(publication.passed))}; expected "
            f"{format_value(PUBLICATION_STAGES)}"
        )


@given("the VPS resolves the hosts of two new Ingresses", target_fixture="neighbours")
def two_ingresses(
    make_website: MakeWebsites,
    eventually: Wait,
    workstation: Vantage,
    internet: Vantage,
    inventory: Inventory,
    websites: Websites,
    within_refresh: Timeouts,
    timeouts: TimeoutsByName,
) -> Neighbours:
    first, second = make_website("first"), make_website("second")
    _wait_for_records(
        eventually,
        internet,
        inventory,
        (first, second),
        timeouts["record_written"].within + within_refresh.within,
    )
    return Neighbours(
        first,
        _query_records(workstation, internet, inventory, (second.host, *websites.hosts)),
    )


def _wait_for_records(
    eventually: Wait,
    internet: Vantage,
    inventory: Inventory,
    sites: tuple[ScratchWebsite, ...],
    within: float,
) -> None:
    with blaming(UNEXPECTED_DNS_ANSWER, subjects.host_ref(inventory.address_of("vps"))):
        eventually(
            lambda: {site.host: resolve(internet, inventory.address_of("vps"), site.host) for site in sites},
            lambda responses: all(
                resolves_to(answer, inventory.address_of("vps")) for answer in responses.values()
            ),
            expected="the VPS resolves the hosts of both Ingresses",
            timeouts=Timeouts(within),
            vantage=internet.name,
        )


def _query_records(
    workstation: Vantage, internet: Vantage, inventory: Inventory, hosts: tuple[str, ...]
) -> Mapping[tuple[str, str], tuple[str, ...]]:
    """Return the A and TXT records of these hosts at the primary and at the VPS."""
    servers = ((workstation, _get_primary_address(inventory)), (internet, inventory.address_of("vps")))
    return {
        (server, f"{host} {kind}"): _require_response(vantage, server, host, kind).data(kind)
        for vantage, server in servers
        for host in hosts
        for kind in ("A", "TXT")
    }


def _require_response(vantage: Vantage, server: str, host: str, kind: str) -> Answer:
    """Query a server and require a response, because two equal failures would count as unchanged records."""
    answer = dns.query(vantage, server, host, kind, recurse=False)
    with blaming(ZONE_NOT_SERVED, subjects.host_ref(server)):
        assert isinstance(answer, Answer), f"the DNS query to {server} failed: {answer}"
    return answer


def _extract_data(answer: Answer | NetworkFailure, kind: str) -> tuple[str, ...]:
    return answer.data(kind) if isinstance(answer, Answer) else (str(answer),)


@when("the first of the two Ingresses is deleted")
def delete_first(scratch: Scratch, neighbours: Neighbours) -> None:
    scratch.delete("Ingress", neighbours.first.name)


@then("the primary answers NXDOMAIN for its host in time")
def host_is_gone_at_primary(
    eventually: Wait,
    workstation: Vantage,
    inventory: Inventory,
    neighbours: Neighbours,
    timeouts: TimeoutsByName,
) -> None:
    with blaming(RECORD_LEFT_BEHIND, subjects.host_ref(neighbours.first.host)):
        eventually(
            lambda: resolve(workstation, _get_primary_address(inventory), neighbours.first.host),
            is_nxdomain,
            expected=f"the primary name server returns {NXDOMAIN} for {neighbours.first.host}",
            timeouts=Timeouts(within=timeouts["record_written"].within, every=0.5),
            vantage=workstation.name,
        )


@then("within the zone's refresh interval the VPS answers NXDOMAIN too")
def host_is_gone_at_vps(
    eventually: Wait,
    internet: Vantage,
    inventory: Inventory,
    neighbours: Neighbours,
    within_refresh: Timeouts,
) -> None:
    with blaming(ZONE_NOT_TRANSFERRED, subjects.host_ref(inventory.address_of("vps"))):
        eventually(
            lambda: resolve(internet, inventory.address_of("vps"), neighbours.first.host),
            is_nxdomain,
            expected=f"the VPS returns {NXDOMAIN} for {neighbours.first.host}",
            timeouts=within_refresh,
            vantage=internet.name,
        )


@then("both servers keep all other records")
def other_records_are_unchanged(
    workstation: Vantage, internet: Vantage, inventory: Inventory, neighbours: Neighbours, record: Recorder
) -> None:
    hosts = tuple(dict.fromkeys(line.partition(" ")[0] for _server, line in neighbours.before))
    records = record(
        "the records of all other hosts", _query_records(workstation, internet, inventory, hosts)
    )
    with blaming(
        OTHER_RECORD_CHANGED,
        subjects.first_name_ref(
            "Host",
            (key[1].partition(" ")[0] for key in records if records[key] != neighbours.before.get(key)),
        ),
    ):
        assert records == neighbours.before, describe_mismatch(
            "the DNS records of other hosts changed", records, neighbours.before
        )


@then("each website serves its own page to the public internet, with a trusted certificate")
def websites_are_public(
    internet: Vantage, websites: Websites, own_answers: ResponseClassifier, acme: Acme, record: Recorder
) -> None:
    responses = {
        host: request_https(internet, host, acme.chosen.roots, path=websites.path(host))
        for host in websites.hosts
    }
    failures = dict(_find_unserved(record("the websites", responses, internet), own_answers, internet, acme))
    with blaming(UNEXPECTED_ANSWER, subjects.first_name_ref("Host", failures)):
        assert failures == {}, f"websites do not serve their own page: {format_value(failures)}"


def _find_unserved(
    responses: Mapping[str, Response | NetworkFailure],
    classifier: ResponseClassifier,
    internet: Vantage,
    acme: Acme,
) -> Iterable[tuple[str, str]]:
    for host, response in responses.items():
        if not classifier.is_own_response(host, response):
            yield host, str(response)
        elif isinstance(response, Response) and response.status in REDIRECTS:
            final_page = pages.follow(internet, f"https://{host}{classifier.paths[host]}", acme.chosen.roots)
            if not isinstance(final_page, pages.Page) or final_page.dead_end:
                yield host, str(final_page)


@then("a public resolver resolves each host to the VPS only")
def hosts_resolve_to_vps(
    internet: Vantage, inventory: Inventory, websites: Websites, record: Recorder
) -> None:
    resolved = {
        host: _extract_data(dns.query(internet, inventory.resolver, host, "A"), "A")
        for host in websites.hosts
    }
    planned = {host: (inventory.address_of("vps"),) for host in websites.hosts}
    with blaming(UNEXPECTED_DNS_ANSWER, subjects.first_mismatch_ref("Host", resolved, planned)):
        assert (addresses := record("the addresses of the hosts", resolved, internet)) == planned, (
            describe_mismatch("the public resolver returns the wrong addresses", addresses, planned)
        )


@then(
    "every host with an upload size in the inventory accepts a request for that size from the public internet"
)
def uploads_are_accepted(internet: Vantage, inventory: Inventory, acme: Acme, record: Recorder) -> None:
    answers = {
        host: sessions.probe_body_size(internet, host, size * MEGABYTE, acme.chosen.roots)
        for host, size in inventory.uploads.items()
    }
    refused = {
        host: str(answer)
        for host, answer in record("the answers to the announced sizes", answers, internet).items()
        if not isinstance(answer, Announced) or not answer.accepted
    }
    with blaming(UPLOAD_NOT_ACCEPTED, subjects.first_name_ref("Host", refused)):
        assert refused == {}, (
            f"websites did not accept the upload size that the inventory requires: {format_value(refused)}"
        )


@then(
    "of all Ingress hosts and all names in the zone, only those in the inventory answer the public internet"
)
def only_planned_hosts_are_public(
    api: Api,
    internet: Vantage,
    inventory: Inventory,
    websites: Websites,
    own_answers: ResponseClassifier,
    zone_records: ZoneRecords,
    eventually: Wait,
) -> None:
    vps = Pinned(internet, inventory.address_of("vps"))
    with blaming_last_poll(
        UNPLANNED_HOST_PUBLIC,
        lambda answers: subjects.first_name_ref("Host", _list_served_hosts(answers, own_answers)),
    ):
        eventually(
            lambda: _request_by_sni(
                vps,
                websites,
                _list_unplanned_hosts(
                    websites, zone_records(), ingresses.list_ingresses(api, selector=TEST_OBJECTS_SELECTOR)
                ),
            ),
            lambda answers: not _list_served_hosts(answers, own_answers),
            expected="only hosts listed in the inventory are reachable from the public internet",
            timeouts=HOST_REMOVAL_TIMEOUTS,
            vantage=internet.name,
        )


def _list_served_hosts(
    responses: Mapping[str, Response | NetworkFailure], classifier: ResponseClassifier
) -> list[str]:
    """Return the hosts whose response differs from the response for an unknown host."""
    return [
        host
        for host, response in responses.items()
        if isinstance(response, Response) and not is_same_response(response, classifier.unknown)
    ]


def _request_by_sni(
    vps: Pinned, websites: Websites, hosts: Iterable[str]
) -> Mapping[str, Response | NetworkFailure]:
    """Request each host directly at the VPS, which forwards by SNI even if the host has no DNS record."""
    return map_concurrently(
        lambda host: anonymous.get(vps, f"https://{host}{websites.path(host)}", timeout=5.0), hosts
    )


def _list_unplanned_hosts(
    websites: Websites, records: Iterable[Record], test_ingresses: Iterable[Ingress]
) -> list[str]:
    """Return the hosts that have an Ingress or an A record, except inventory hosts and test hosts."""
    hosts = {
        expand_wildcard(dns_record.name.rstrip(".")) for dns_record in records if dns_record.rdtype == "A"
    } | {*websites.hosts}
    return sorted(
        hosts
        - websites.planned
        - {expand_wildcard(host) for ingress in test_ingresses for host in ingress.hosts}
    )


@when(
    "an anonymous client requests each website that needs a login, through the VPS", target_fixture="visits"
)
def visit_anonymously(
    internet: Vantage, inventory: Inventory, websites: Websites, record: Recorder
) -> Visits:
    visits = visit_paths(Pinned(internet, inventory.address_of("vps")), inventory.logins, websites.ingresses)
    # Record plain text. As structured observations, these expected responses would mislead root cause analysis.
    record("the answers to anonymous requests", describe_visits(visits), internet)
    return visits


@then("each of these websites answers")
def websites_answer(visits: Visits) -> None:
    unresponsive = [host for host, responses in visits.items() if not any(map(is_answer, responses.values()))]
    with blaming(UNEXPECTED_ANSWER, subjects.first_name_ref("Host", unresponsive)):
        assert unresponsive == [], f"websites did not respond: {format_value(unresponsive)}"


@then("only their public paths are served without a login")
def login_is_required(inventory: Inventory, visits: Visits, record: Recorder) -> None:
    open_paths = record("the paths that lack a login", find_unprotected(inventory.logins, visits))
    with blaming(
        PLANNED_LOGIN_MISSING, subjects.first_name_ref("Host", (visit.host for visit in open_paths))
    ):
        assert open_paths == [], f"paths are served without a login: {format_value(open_paths)}"
