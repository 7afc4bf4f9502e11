"""Names, addresses, answers and certificates of published hosts, on real sockets."""

import itertools
import socket
from datetime import UTC, datetime, timedelta

import pytest

from clusterspec.check.health import Log, Ref, Snapshot
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.websites import checks
from clusterspec.probes.pki import tls
from clusterspec.probes.vantage import LocalVantage
from tests.unit.check.health import rawlogs
from tests.unit.check.websites.routes import (
    gateway,
    ingress,
    item,
    listener,
    middleware,
    route,
    rule,
    snapshot,
    through,
)
from tests.unit.check.websites.world import NO_ROUTE, PAGE, PUBLIC, WIKI, Place, always, backend, said, wiki
from tests.unit.probes.servers import Authority

SITE = (gateway(), route(), *backend())
IPV6 = "2001:db8::1"
ANSWER, CERTIFICATES = "hosts-answer", "hosts-have-certificates"


def test_healthy_website_gets_five_get_requests_and_no_other_host_is_contacted(world):
    world.proxy(wiki)
    world.pod(wiki)
    wildcard = route("all", hosts=["*.example.org"])
    assert checks.list_website_findings(snapshot(*SITE, wildcard), None, world.visitor()) == ()
    assert {(method, host) for method, host, _ in world.requests} == {("GET", WIKI)}
    assert len(world.requests) == 5


def test_only_selected_published_hosts_are_requested(world):
    objects = snapshot(*SITE, route("shop", hosts=["shop.example.org"]))
    found = checks.list_website_findings(
        objects, ["shop.example.org", "foreign.example.org"], world.visitor()
    )
    assert [(finding.object, finding.reason) for finding in found] == [
        ("Name shop.example.org", "NameNotResolved")
    ]


def test_unresolvable_host_is_reported_and_its_other_checks_are_undecided(world):
    world.workstation.names.clear()
    assert said(world.outcome("hosts-resolve", *SITE)) == [f"Name {WIKI}: NameNotResolved"]
    for promise in (ANSWER, CERTIFICATES, "proxy-passes-encoded-paths", "proxy-passes-uploads"):
        outcome = world.outcome(promise, *SITE)
        assert not outcome.is_decided
        assert WIKI in outcome.obstacle


@pytest.mark.parametrize(("code", "is_decided"), [(socket.EAI_NONAME, True), (socket.EAI_AGAIN, False)])
def test_temporary_resolver_failure_leaves_the_check_undecided(monkeypatch, code, is_decided):
    def resolve(*_words, **_how):
        raise socket.gaierror(code, "no")

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    survey = checks.WebsiteSurvey(snapshot(*SITE), checks.WebsiteClient(LocalVantage("here")))
    outcome = checks.check_requirement(survey, "hosts-resolve")
    assert (bool(outcome.findings), bool(outcome.obstacle)) == (is_decided, not is_decided)


def test_unresolvable_internal_host_is_undecided_from_an_outside_workstation(world):
    world.workstation.names.clear()
    internal = (gateway("internal"), route(parent="internal"), *backend())
    assert not world.outcome("hosts-resolve", *internal, at_home=False).is_decided
    assert said(world.outcome("hosts-resolve", *internal)) == [f"Name {WIKI}: NameNotResolved"]


def test_unreachable_private_address_is_undecided_from_an_outside_workstation(world):
    world.workstation.names[WIKI] = ["192.168.1.9"]
    assert not world.outcome(ANSWER, *SITE, at_home=False).is_decided
    assert said(world.outcome(ANSWER, *SITE)) == ["Address 192.168.1.9: NoConnection"]


def test_one_dead_address_is_a_problem_unless_there_is_no_route_to_it(world):
    world.proxy(wiki)
    world.workstation.names[WIKI] = [PUBLIC, IPV6]
    outcome = world.outcome(ANSWER, *SITE)
    assert said(outcome) == [f"Address {IPV6}: NoConnection"]
    assert outcome.findings[0].affects == ()
    world.workstation.has_ipv6 = False
    outcome = world.outcome(ANSWER, *SITE)
    assert said(outcome) == []
    assert [gap.why for gap in outcome.gaps] == ["the workstation has no route to the host's IPv6 address"]


def test_address_that_serves_a_default_page_is_reported(world):
    world.proxy(wiki)
    world.proxy(NO_ROUTE, IPV6)
    world.pod(wiki)
    world.workstation.names[WIKI] = [PUBLIC, IPV6]
    assert said(world.outcome(ANSWER, *SITE)) == [f"Address {IPV6}: DefaultPage"]


def test_dns_record_that_bypasses_the_load_balancer_gets_the_right_address_as_advice(world):
    world.proxy(wiki)
    world.workstation.names[WIKI] = ["192.0.2.7"]
    (cause,) = world.outcome(ANSWER, *SITE).findings
    assert cause.remediation.startswith(f"Point the DNS record of {WIKI} to {PUBLIC}")


LOOP = always(302, Location="/")


@pytest.mark.parametrize(
    ("proxy", "pod", "expected"),
    [
        (NO_ROUTE, wiki, ["HTTPRoute shop/wiki: DefaultPage"]),
        (always(404, b"a page of errors"), wiki, ["HTTPRoute shop/wiki: DefaultPage"]),
        (always(200, b"<title>Welcome to nginx!</title>"), wiki, ["HTTPRoute shop/wiki: DefaultPage"]),
        (always(200, b"It works"), wiki, ["HTTPRoute shop/wiki: DefaultPage (warning)"]),
        (NO_ROUTE, None, ["HTTPRoute shop/wiki: DefaultPage (warning)"]),
        (NO_ROUTE, NO_ROUTE, []),
        (always(200, PAGE + b"<script src=cdn>"), wiki, []),
        (always(401), always(401), []),
        (always(403), wiki, []),
        (always(302, Location="https://docs.example.com/"), wiki, []),
        (always(502), wiki, ["HTTPRoute shop/wiki: ErrorAnswer"]),
        (always(400), wiki, ["HTTPRoute shop/wiki: ErrorAnswer"]),
        (always(500), always(500), ["Deployment shop/wiki: ErrorAnswer"]),
        (LOOP, LOOP, ["Deployment shop/wiki: RedirectLoop"]),
        (LOOP, wiki, ["HTTPRoute shop/wiki: RedirectLoop"]),
        (always(302, Location="http://wiki.shop.svc/"), wiki, ["HTTPRoute shop/wiki: RedirectLoop"]),
        (always(301, Location=f"http://{WIKI}:8080/"), wiki, ["HTTPRoute shop/wiki: ErrorAnswer"]),
    ],
)
def test_proxy_default_page_is_distinguished_from_the_application_response(world, proxy, pod, expected):
    world.proxy(proxy)
    if pod:
        world.pod(pod)
    assert said(world.outcome(ANSWER, *SITE)) == expected


def test_redirect_that_sets_a_cookie_is_not_a_loop(world):
    world.proxy(
        lambda request: (
            wiki(request) if request.headers["Cookie"] else (302, {"Location": "/", "Set-Cookie": "a=b"}, b"")
        )
    )
    outcome = world.outcome(ANSWER, *SITE)
    assert (said(outcome), len(outcome.kept)) == ([], 1)


def test_error_after_a_redirect_is_compared_at_its_own_path(world):
    def broken(request):
        return (302, {"Location": "/ui?code=s3cr3t"}, b"") if request.path == "/" else (500, {}, b"private")

    world.proxy(broken)
    world.pod(broken)
    outcome = world.outcome(ANSWER, *SITE)
    assert said(outcome) == ["Deployment shop/wiki: ErrorAnswer"]
    assert "s3cr3t" not in repr(outcome)


def test_a_single_failed_request_is_only_a_warning(world):
    answers = itertools.chain([always(503)], itertools.repeat(wiki))
    world.proxy(lambda request: next(answers)(request))  # noqa: PLW0108 - each request takes the next
    assert said(world.outcome(ANSWER, *SITE)) == [f"Host {WIKI}: FailsSometimes (warning)"]


def test_failure_is_traced_to_the_workload(world):
    world.proxy(always(503))
    objects = (gateway(), route(), *backend(replicas=0))
    (cause,) = world.outcome(ANSWER, *objects).findings
    assert cause.affects == (WIKI,)
    assert [hop.subject for hop in cause.path] == [
        *(f"Name {WIKI}", f"Address {PUBLIC}", "Gateway network/edge", "Listener https"),
        *("HTTPRoute shop/wiki", "Service shop/wiki", "Deployment shop/wiki"),
    ]
    idle = snapshot(*objects).with_expectations(Expectations(idle_workloads=("shop/wiki",)))
    assert checks.check_requirement(checks.WebsiteSurvey(idle, world.visitor()), ANSWER).findings == ()


def test_closed_target_port_is_reported_on_the_service(world):
    world.proxy(always(502))
    world.pod(wiki, "other")
    assert said(world.outcome(ANSWER, *SITE)) == ["Service shop/wiki: TargetPortClosed"]


@pytest.mark.parametrize(("pod", "cause"), [(None, "Service shop/web"), (wiki, "HTTPRoute shop/wiki")])
def test_a_missing_service_named_in_a_setting_is_not_blamed_if_the_pod_responds(world, pod, cause):
    world.proxy(always(502))
    if pod:
        world.pod(pod)
    objects = backend()
    objects[1]["spec"]["template"]["spec"]["containers"][0]["args"] = ["--peer=http://web"]
    (found,) = world.outcome(ANSWER, gateway(), route(), *objects).findings
    assert (found.object, "listens on all addresses" in found.remediation) == (cause, bool(pod))


@pytest.mark.parametrize(
    ("proxy", "pod", "cause"),
    [
        (always(500), wiki, "HTTPRoute shop/wiki"),
        (always(503), always(500), "Deployment shop/api"),
        (always(500), always(302, Location="/login"), "Deployment shop/api"),
        (always(500), None, "Deployment shop/api"),
        (always(504), wiki, "Deployment shop/api"),
    ],
    ids=["proxy error", "pod error", "pod redirect", "no direct request", "timeout"],
)
def test_a_broken_dependency_is_a_suspect_unless_the_pod_serves_the_page_without_it(world, proxy, pod, cause):
    world.proxy(proxy)
    if pod:
        world.pod(pod)
    objects = backend()
    objects[1]["spec"]["template"]["spec"]["containers"][0]["args"] = ["--peer=http://api"]
    (found,) = world.outcome(ANSWER, gateway(), route(), *objects, *backend("api", replicas=0)).findings
    assert (found.object, found.suspect) == (cause, cause == "Deployment shop/api")


def test_a_broken_dependency_stays_a_suspect_if_the_route_rewrites_the_path(world):
    world.proxy(always(500))
    world.pod(wiki)
    objects = [*backend(), *backend("api", replicas=0)]
    objects[1]["spec"]["template"]["spec"]["containers"][0]["args"] = ["--peer=http://api"]
    rewriting = route("wiki", rule(filters=[{"type": "URLRewrite"}]))
    (found,) = world.outcome(ANSWER, gateway(), rewriting, *objects).findings
    assert (found.object, found.suspect) == ("Deployment shop/api", True)


def test_a_broken_dependency_that_also_guards_the_route_is_blamed_although_the_pod_responds(world):
    world.proxy(always(500))
    world.pod(wiki)
    objects = [*backend(), *backend("api", replicas=0)]
    objects[1]["spec"]["template"]["spec"]["containers"][0]["args"] = ["--peer=http://api"]
    login = middleware("door", forwardAuth={"address": "http://api.shop.svc.cluster.local/"})
    guarded = route("wiki", rule(filters=through("door")))
    (found,) = world.outcome(ANSWER, gateway(), guarded, login, *objects).findings
    assert (found.object, found.suspect) == ("Deployment shop/api", False)


def test_auth_server_without_pods_is_reported_as_the_cause(world):
    world.proxy(always(500))
    login = middleware("door", forwardAuth={"address": "http://door.shop.svc/"})
    objects = (
        gateway(),
        route("wiki", rule(filters=through("door"))),
        login,
        *backend(),
        *backend("door", replicas=0),
    )
    assert [cause.object for cause in world.outcome(ANSWER, *objects).findings] == ["Deployment shop/door"]


@pytest.mark.parametrize(
    ("edge", "reference", "why"),
    [
        (listener(), {"sectionName": "secure"}, "has no listener secure, only https"),
        (listener(hostname="*.example.com"), {}, f"is for *.example.com, not for {WIKI}"),
        (listener(allowedRoutes={}), {}, "only accepts routes from namespace network"),
    ],
)
def test_route_that_no_listener_accepts_is_reported_with_the_reason(world, edge, reference, why):
    world.proxy(NO_ROUTE)
    outcome = world.outcome(ANSWER, gateway("edge", edge), route(**reference), *backend())
    assert said(outcome) == ["HTTPRoute shop/wiki: NoListener"]
    assert outcome.findings[0].message.endswith(why)


def test_broken_second_backend_does_not_mark_the_host_as_down(world):
    world.proxy(lambda request: (503, {}, b"") if request.path == "/api" else wiki(request))
    objects = (gateway(), route("wiki", rule(), rule("/api", "api")), *backend(), *backend("api", replicas=0))
    (cause,) = world.outcome(ANSWER, *objects).findings
    assert (cause.object, cause.affects) == ("Deployment shop/api", ())


def test_host_without_tls_is_requested_over_http(world):
    world.proxy(NO_ROUTE, names=["default"])
    world.proxy(wiki, port=80)
    assert [kept.seen.partition(" ")[0] for kept in world.outcome(ANSWER, ingress(), *backend()).kept] == [
        f"http://{WIKI}/"
    ]
    outcome = world.outcome(CERTIFICATES, ingress(), *backend())
    assert (outcome.is_decided, outcome.obstacle) == (False, "")
    world.proxy(always(308, Location=f"https://{WIKI}/"), port=80)
    assert said(world.outcome(CERTIFICATES, ingress(), *backend())) == [
        f"Host {WIKI}: ServedCertificateInvalid"
    ]


def test_public_host_is_requested_from_the_internet_and_a_private_one_from_the_workstation(world):
    world.proxy(wiki)
    internet = Place("the internet", {WIKI: ["192.0.2.7"]})
    assert said(world.outcome(ANSWER, *SITE, internet=internet)) == ["Address 192.0.2.7: NoConnection"]
    survey = checks.WebsiteSurvey(snapshot(*SITE), world.visitor(internet=Place("the internet")))
    assert checks.check_requirement(survey, ANSWER).kept
    assert [gap.why for gap in checks.list_internet_gaps(survey)] == [
        "the requests were sent from the workstation"
    ]


@pytest.mark.parametrize(
    ("certificate", "expected"),
    [
        ({}, []),
        ({"names": ["other.example.com"]}, [f"Host {WIKI}: ServedCertificateInvalid"]),
        ({"days": -1}, [f"Host {WIKI}: ServedCertificateInvalid"]),
        ({"days": 3}, [f"Host {WIKI}: ServedCertificateEnding"]),
    ],
)
def test_invalid_or_expiring_served_certificate_is_reported(world, certificate, expected):
    world.proxy(wiki, **certificate)
    assert said(world.outcome(CERTIFICATES, *SITE)) == expected
    assert said(world.outcome(ANSWER, *SITE)) == []


@pytest.mark.parametrize(("hours", "expected"), [(5, []), (-5, [f"Host {WIKI}: ServedCertificateEnding"])])
def test_short_lived_certificate_is_reported_only_after_its_renewal_time(world, hours, expected):
    world.proxy(wiki, days=3)
    status = {
        "notAfter": tls.handshake(world.workstation, PUBLIC, 443, WIKI).not_after.isoformat(),
        "renewalTime": (datetime.now(UTC) + timedelta(hours=hours)).isoformat(),
    }
    certificate = item("cert-manager.io/v1", "Certificate", "shop/wiki", dnsNames=[WIKI], status=status)
    assert said(world.outcome(CERTIFICATES, *SITE, certificate)) == expected


def test_expired_certificate_at_one_address_is_reported_for_that_address(world):
    world.proxy(wiki)
    world.proxy(wiki, IPV6, days=-1)
    world.workstation.names[WIKI] = [PUBLIC, IPV6]
    assert said(world.outcome(CERTIFICATES, *SITE)) == [f"Address {IPV6}: ServedCertificateInvalid"]


@pytest.mark.parametrize(
    ("issuer", "expected"),
    [
        ({"selfSigned": {}}, "Authority CN=own authority: PrivateAuthority (warning)"),
        ({"acme": {"server": "https://staging.example"}}, f"Host {WIKI}: ServedCertificateInvalid"),
    ],
)
def test_unknown_ca_is_a_problem_unless_a_private_host_uses_a_private_issuer(
    world, tmp_path, issuer, expected
):
    own = Authority.made(tmp_path, "own")
    world.proxy(wiki, "10.0.0.8", by=own)
    world.workstation.names[WIKI] = ["10.0.0.8"]
    named = {"kind": "ClusterIssuer", "name": "main"}
    certificate = item("cert-manager.io/v1", "Certificate", "shop/wiki", dnsNames=[WIKI], issuerRef=named)
    objects = (*SITE, certificate, item("cert-manager.io/v1", "ClusterIssuer", "main", **issuer))
    assert said(world.outcome(CERTIFICATES, *objects)) == [expected]
    world.proxy(wiki, by=own)
    world.workstation.names[WIKI] = [PUBLIC]
    assert said(world.outcome(CERTIFICATES, *objects)) == [f"Host {WIKI}: ServedCertificateInvalid"]


def test_host_is_not_blamed_for_the_failure_of_its_redirect_target(world):
    world.proxy(always(302, Location="https://shop.example.org/"))
    world.workstation.names["shop.example.org"] = ["192.0.2.7"]
    outcome = world.outcome(ANSWER, *SITE, route("shop", hosts=["shop.example.org"]))
    assert [cause.affects for cause in outcome.findings] == [("shop.example.org",)]


def test_missing_middleware_is_reported_as_the_cause(world):
    world.proxy(NO_ROUTE)
    objects = (
        gateway(),
        route("wiki", rule(filters=through("dor"))),
        middleware("door", basicAuth={}),
        *backend(),
    )
    assert said(world.outcome(ANSWER, *objects)) == ["Middleware shop/dor: NotFound"]


def test_missing_auth_service_is_a_confirmed_cause_if_the_pod_responds(world):
    world.proxy(always(500))
    world.pod(wiki)
    login = middleware("door", forwardAuth={"address": "http://gone.shop.svc.cluster.local/"})
    (cause,) = world.outcome(
        ANSWER, gateway(), route("wiki", rule(filters=through("door"))), login, *backend()
    ).findings
    assert (cause.object, cause.reason, cause.suspect) == ("Service shop/gone", "NotFound", False)


@pytest.mark.parametrize(("pod", "is_blamed"), [(wiki, False), (None, True)])
def test_a_logged_error_is_not_blamed_if_the_pod_responds(world, pod, is_blamed):
    world.proxy(always(500))
    if pod:
        world.pod(pod)
    objects = snapshot(gateway(), route(), *backend())
    errors = rawlogs.log("level=error msg='cannot send the newsletter'")
    logs = [Log(Ref("Pod", "shop", "wiki-1"), "wiki", "", errors=errors)]
    objects = Snapshot(objects.objects.values(), objects.taken, objects.complete, logs=logs)
    (cause,) = checks.check_requirement(checks.WebsiteSurvey(objects, world.visitor()), ANSWER).findings
    assert ("newsletter" in cause.message) == is_blamed
