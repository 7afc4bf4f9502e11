"""The hosts that objects publish, with their paths, listeners and guards."""

import pytest

from clusterspec.check.health.ingress import hosts as published
from clusterspec.check.health.ingress.hosts import find_host, published_hosts
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import traefik_rules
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

WIKI = "wiki.example.org"
OIDC = {"clientID": "wiki", "provider": {"issuer": "https://id.example.org"}}


def hosts(*items):
    return published_hosts(snapshot(*items))


def protected(*items):
    return [path.value for path in hosts(*items)[WIKI].protected]


def traefik_route(match, **more):
    rules = [{"match": match, "services": [{"name": "wiki", "port": 80}], **more}]
    return item("traefik.io/v1alpha1", "IngressRoute", "shop/wiki", routes=rules, tls={})


@pytest.mark.parametrize(
    ("publisher", "protocol"),
    [
        (ingress(tls=[{"hosts": [WIKI]}]), "http"),
        (route(), "http"),
        (route(kind="GRPCRoute"), "grpc"),
        (route(kind="TLSRoute"), "tls"),
        (traefik_route(f"Host(`{WIKI}`)"), "http"),
    ],
)
def test_every_route_kind_publishes_the_same_host(publisher, protocol):
    traefik = item(
        "v1",
        "Service",
        "network/traefik",
        labels={"app.kubernetes.io/name": "traefik"},
        status={"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}},
    )
    host = hosts(gateway("edge", listener(), listener("tls", "TLS")), traefik, publisher)[WIKI]
    assert host.routes == (Ref(publisher["kind"], "shop", "wiki"),)
    assert (host.addresses, host.tls, host.services) == (
        ("192.0.2.1",),
        True,
        (Ref("Service", "shop", "wiki"),),
    )
    assert [(path.value, path.protocol) for path in host.paths] == [("/", protocol)]


def test_hosts_are_found_in_an_object_list_without_a_snapshot():
    assert published.find_hosts_in_objects([gateway(), route()])[WIKI].gateways == (
        Ref("Gateway", "network", "edge"),
    )


@pytest.mark.parametrize(
    ("own", "named", "expected"),
    [
        (WIKI, (), {WIKI: 1}),
        (
            "*.example.org",
            ("a.b.example.org", "wiki.example.com"),
            {"a.b.example.org": 1, "wiki.example.com": 0},
        ),
        (WIKI, ("*.example.org",), {WIKI: 1}),
        ("", (), {}),
    ],
)
def test_published_hosts_are_the_intersection_of_route_and_listener_hostnames(own, named, expected):
    found = hosts(gateway("edge", listener(hostname=own)), route(hosts=named))
    assert {name: len(host.listeners) for name, host in found.items()} == expected


@pytest.mark.parametrize(
    "items",
    [
        (route(),),
        (gateway(), route(sectionName="other")),
        (gateway("edge", listener(allowedRoutes={})), route()),
        (gateway("edge", listener(protocol="TCP")), route()),
    ],
)
def test_route_that_no_listener_accepts_still_publishes_its_host(items):
    assert hosts(*items)[WIKI].listeners == ()


def test_mesh_routes_acme_solvers_and_test_ingresses_publish_no_host():
    mesh = route()
    mesh["spec"]["parentRefs"] = [{"kind": "Service", "name": "wiki", "group": ""}]
    solver = ingress("solver", labels={"acme.cert-manager.io/http01-solver": "true"})
    assert hosts(mesh, solver, ingress(labels={"app.kubernetes.io/managed-by": "clusterspec"})) == {}


def test_listener_port_is_mapped_to_its_load_balancer_port():
    service = item(
        "v1",
        "Service",
        "network/traefik",
        status={"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}},
        ports=[{"port": 443, "targetPort": 8443}],
    )
    assert hosts(gateway("edge", listener(port=8443)), route(), service)[WIKI].listeners[0].port == 443
    assert hosts(gateway("edge", listener(port=8443)), route())[WIKI].listeners[0].port == 8443


def test_https_route_takes_precedence_over_the_http_redirect():
    edge = gateway("edge", listener(), listener("http", "HTTP", 80))
    redirect = route("a", rule(service="", filters=[{"type": "RequestRedirect"}]), sectionName="http")
    host = hosts(edge, redirect, route(sectionName="https"))[WIKI]
    assert host.path_for("/").route.name == "wiki"


@pytest.mark.parametrize(
    ("pattern", "sample"),
    [("/maps(/|$)(.*)", "/maps"), ("/(.*)", "/"), ("/v[12]/x", ""), ("/api/.+", "/api/a")],
)
def test_sample_path_is_derived_from_a_path_pattern(pattern, sample):
    assert hosts(ingress(paths=[pattern]))[WIKI].paths[0].sample == sample


def test_wildcard_host_matches_subdomains_without_their_own_route():
    found = hosts(ingress(), ingress("all", "*.example.org"))
    assert [find_host(found, name).name for name in (WIKI, "x.example.org")] == [WIKI, "*.example.org"]
    assert find_host(found, "example.org") is None


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (
            "Host(`a.org`) && (Path(`/x`) || PathPrefix(`/y`))",
            [("a.org", "/x", False), ("a.org", "/y", False)],
        ),
        ("Host(`a.org`, `b.org`)", [("a.org", "/", False), ("b.org", "/", False)]),
        ("Host(`a.org`) && Header(`X-Key`, `c.org`)", [("a.org", "/", True), ("a.org", "/", True)]),
        ("Host(`a.org`) && !PathPrefix(`/x`) && !Host(`b.org`)", [("a.org", "/", False)]),
        ("HostRegexp(`.+`)", []),
        ("(Host(`a.org`) &&", []),
    ],
)
def test_traefik_rule_is_parsed_into_hosts_and_paths(text, expected):
    assert [
        (way.host, way.path, way.conditional) for way in traefik_rules.parse_alternatives(text)
    ] == expected


def test_auth_middleware_is_recognized_by_its_settings_and_not_its_name():
    login = middleware("door", forwardAuth={"address": "http://proxy.shop.svc:4180/"})
    chain = middleware("all", chain={"middlewares": [{"name": "door"}, {"name": "all"}]})
    headers = middleware("auth-headers", headers={"frameDeny": True})
    bots = middleware("bots", forwardAuth={"address": "http://crowdsec.shop.svc/"})
    rules = (rule(f"/{name}", filters=through(name)) for name in ("all", "auth-headers", "bots"))
    assert protected(gateway(), route("wiki", *rules), login, chain, headers, bots) == ["/all"]
    named = {"traefik.ingress.kubernetes.io/router.middlewares": "shop-door@kubernetescrd"}
    assert protected(ingress(annotations=named), login) == ["/"]
    assert protected(traefik_route(f"Host(`{WIKI}`)", middlewares=[{"name": "door"}]), login) == ["/"]


def test_auth_annotation_protects_only_its_own_ingress():
    login = {"nginx.ingress.kubernetes.io/auth-url": "https://id.example.org/check"}
    assert protected(ingress(annotations=login), ingress("api", paths=["/api"])) == ["/"]


def test_most_specific_security_policy_decides_which_paths_are_protected():
    def of(*policies):
        wiki = route("wiki", rule(), rule("/admin", name="admin"), labels={"login": "yes"})
        return protected(gateway(), wiki, *policies)

    assert of(policy("shop/p", "HTTPRoute", "wiki", oidc=OIDC)) == ["/", "/admin"]
    assert of(policy("shop/p", "HTTPRoute", "wiki", section="admin", oidc=OIDC)) == ["/admin"]
    assert of(policy("shop/p", "HTTPRoute", "other", oidc=OIDC)) == []
    assert of(policy("shop/p", "HTTPRoute", "wiki", jwt={"optional": True})) == []
    assert of(policy("network/p", "Gateway", "edge", oidc=OIDC)) == ["/", "/admin"]
    cors = policy("shop/q", "HTTPRoute", "wiki", cors={"maxAge": "1h"})
    assert of(policy("network/p", "Gateway", "edge", oidc=OIDC), cors) == []
    selecting = policy("shop/p", "HTTPRoute", "other", oidc=OIDC)
    selecting["spec"]["targetSelectors"] = [{"kind": "HTTPRoute", "matchLabels": {"login": "yes"}}]
    assert of(selecting) == ["/", "/admin"]


def test_host_is_internal_only_if_all_its_gateways_are():
    gateways = (gateway("envoy-internal"), gateway("external"), gateway("plan"))
    assert hosts(*gateways, route(parent="envoy-internal"))[WIKI].internal
    assert not hosts(*gateways, route(parent="plan"))[WIKI].internal
    assert not hosts(*gateways, route(parent="envoy-internal"), route("b", parent="external"))[WIKI].internal
    assert hosts(ingress(ingressClassName="internal"))[WIKI].internal
