"""Routes in the scenarios that were written for Ingresses, in `nothing-lost`, and as targets of policies."""

from types import SimpleNamespace

import pytest

from clusterspec.check.health.ingress import hosts
from clusterspec.check.health.references import policy_targets
from clusterspec.check.websites import baseline, routes
from clusterspec.probes.cluster import resources
from clusterspec.probes.cluster.snapshots import _PATHS
from clusterspec.probes.nameservers.published import extract_route_hosts
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.settings.holdings import find_losses
from clusterspec.probes.web import routes as listing_routes
from tests.unit.check.websites.routes import (
    gateway,
    ingress,
    item,
    listener,
    middleware,
    policy,
    route,
    rule,
    snapshot,
    through,
)
from tests.unit.check.websites.world import WIKI
from tests.unit.probes.listings import api_of

OIDC = policy("shop/login", "HTTPRoute", "wiki", oidc={"clientID": "wiki"})
ANNOTATED = ingress(annotations={"nginx.ingress.kubernetes.io/auth-url": "https://id.example.org/"})
BACKUP = item("volsync.backube/v1alpha1", "ReplicationSource", "shop/wiki")


def test_http_route_provides_the_same_host_facts_as_an_ingress():
    edge = gateway("edge", listener(tls={"certificateRefs": [{"name": "all"}]}), listener("http", "HTTP", 80))
    redirect = route("redirect", rule(service=""), sectionName="http")
    (found,) = routes.collect_host_routes(
        hosts.find_hosts_in_objects([edge, redirect, route(sectionName="https"), OIDC]).values()
    )
    assert (found.covers(WIKI), found.secrets, found.paths) == (True, {("network", "all")}, (f"{WIKI}/",))
    assert (found.authenticated, found.rootless) == (True, ())
    assert [host.resource for host in extract_route_hosts([found], "example.org")] == ["httproute/shop/wiki"]


@pytest.fixture
def held(monkeypatch):
    def of(*items, forbidden=()):
        monkeypatch.setattr(
            listing_routes, "read_routing", lambda *_: listing_routes.Routing(items, forbidden)
        )
        return baseline.read_current_settings(api_of(*(entry for entry in items if entry["kind"] in _PATHS)))

    return of


@pytest.mark.parametrize(
    ("before", "after", "lost"),
    [
        ([route()], [], ["HTTPRoute shop/wiki: Deleted"]),
        ([route("wiki", rule(), rule("/api"))], [route()], ["HTTPRoute shop/wiki: RouteLost"]),
        ([route(), OIDC], [route()], ["HTTPRoute shop/wiki: GuardLost"]),
        ([route(parent="internal")], [route()], ["HTTPRoute shop/wiki: GuardLost"]),
        ([BACKUP], [], ["ReplicationSource shop/wiki: Deleted"]),
        ([ingress()], [route()], []),
        ([ANNOTATED], [route(), OIDC], []),
        ([ANNOTATED], [route()], ["Ingress shop/wiki: GuardLost"]),
        ([ANNOTATED], [ingress()], ["Ingress shop/wiki: GuardLost"]),
        (
            [route(), OIDC],
            [route("wiki", rule(filters=through("door"))), middleware("door", basicAuth={})],
            [],
        ),
    ],
)
def test_lost_route_path_or_protection_is_reported(held, before, after, lost):
    gateways = (gateway(), gateway("internal"))
    found = find_losses(held(*gateways, *before), held(*gateways, *after))
    assert [f"{finding.object}: {finding.reason}" for finding in found] == lost


def test_recorded_ingress_may_become_a_route_only_if_it_keeps_its_protection(held):
    accepted = {"Ingress shop/wiki": {"routes": f"{WIKI}/", "guards": "auth-url"}}
    assert find_losses(accepted, held(gateway(), route(), OIDC)) == []
    assert [finding.reason for finding in find_losses(accepted, held(gateway(), route()))] == ["Deleted"]


def test_routes_that_cannot_be_listed_are_not_reported_as_deleted(held):
    assert find_losses(held(ingress()), held(ingress(), forbidden=("HTTPRoute",))) == []
    with pytest.raises(CannotObserve, match="every HTTPRoute"):
        find_losses(held(gateway(), route()), held(forbidden=("HTTPRoute",)))


def selecting(**labels):
    selectors = [{"kind": "HTTPRoute", "matchLabels": labels}]
    return item("gateway.envoyproxy.io/v1alpha1", "SecurityPolicy", "shop/login", targetSelectors=selectors)


@pytest.mark.parametrize(
    ("attached", "message"),
    [
        (policy("shop/login", "HTTPRoute", "wiki", section="admin"), None),
        (policy("shop/login", "HTTPRoute", "wiki", section="staff"), "has no section staff"),
        (policy("network/login", "Gateway", "edge", section="https"), None),
        (policy("network/login", "Gateway", "edge", section="secure"), "has no section secure"),
        (selecting(login="yes"), None),
        (selecting(login="true"), "its targetSelectors match no HTTPRoute"),
    ],
)
def test_policy_with_a_missing_target_is_reported(attached, message):
    wiki = route("wiki", rule(name="admin"), labels={"login": "yes"})
    found = list(policy_targets.analyze(snapshot(gateway(), wiki, attached)))
    assert [message in finding.message for finding in found] == ([True] if message else [])


@pytest.mark.parametrize(("statuses", "is_met"), [(["True"], True), (["True", "False"], False), ([], False)])
def test_route_meets_a_condition_only_if_every_parent_reports_it(statuses, is_met):
    parents = [{"conditions": [{"type": "Accepted", "status": status}]} for status in statuses]
    kind = resources.Served("HTTPRoute", "gateway.networking.k8s.io", "", "httproutes", namespaced=True)
    api = SimpleNamespace(get=lambda *_words, **_how: {**route(), "status": {"parents": parents}})
    assert resources.resource(api, kind, "shop", "wiki").meets("Accepted") == is_met
