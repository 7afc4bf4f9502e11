"""What a proxy must pass, and what it must keep from a stranger, on real sockets."""

import pytest

from clusterspec.check.health.ingress.hosts import published_hosts
from clusterspec.check.websites.visits import is_internal_only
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
from tests.unit.check.websites.world import NO_ROUTE, PUBLIC, WIKI, Place, always, backend, said, wiki

SITE = (gateway(), route(), *backend())
LOGIN = middleware("door", forwardAuth={"address": "http://door.example.org/"})
SIGN_IN = always(302, Location="https://id.example.org/auth?client_id=wiki&response_type=code")
PROTECTED, INTERNAL = "protected-paths-ask-for-login", "internal-hosts-not-public"


def refusing(code, status=400):
    return lambda request: (status, {"Location": "/"}, b"") if code in request.path else wiki(request)


def limited(request):
    return (413, {}, b"") if int(request.headers.get("Content-Length", 0)) > 10**6 else wiki(request)


def without_upgrade(request):
    del request.headers["Upgrade"]
    return wiki(request)


@pytest.mark.parametrize(
    ("proxy", "pod", "expected"),
    [
        (wiki, wiki, []),
        (refusing("%23"), wiki, ["Gateway network/edge: EncodedPathRefused"]),
        (refusing("%2F"), wiki, ["Gateway network/edge: EncodedPathRefused"]),
        (refusing("%2F"), refusing("%2F"), []),
        (refusing("%2F", 307), wiki, ["Gateway network/edge: EncodedPathRefused (warning)"]),
        (refusing("%2F"), None, ["Gateway network/edge: EncodedPathRefused (warning)"]),
        (refusing("%23"), None, ["Gateway network/edge: EncodedPathRefused"]),
    ],
)
def test_proxy_that_rejects_encoded_paths_is_reported(world, proxy, pod, expected):
    world.proxy(proxy)
    if pod:
        world.pod(pod)
    outcome = world.outcome("proxy-passes-encoded-paths", *SITE)
    assert (said(outcome), outcome.is_decided) == (expected, True)


@pytest.mark.parametrize("may_write", [False, True])
def test_rejected_upload_is_attributed_to_the_object_that_sets_the_limit(world, may_write):
    def of(*items):
        return said(world.outcome("proxy-passes-uploads", *items, may_write=may_write))

    small = middleware("small", buffering={"maxRequestBodyBytes": 10**6})
    with_limit = (gateway(), route("wiki", rule(filters=through("small"))), small, *backend())
    annotated = ingress(annotations={"nginx.ingress.kubernetes.io/proxy-body-size": "1m"}, tls=[{}])
    world.proxy(wiki)
    world.pod(wiki)
    assert of(*with_limit) == []
    world.proxy(limited)
    assert of(*with_limit) == ["Middleware shop/small: UploadRefused"]
    assert of(annotated, *backend()) == ["Ingress shop/wiki: UploadRefused"]
    assert of(*SITE) == ["Gateway network/edge: UploadRefused (warning)"]
    world.pod(limited)
    assert of(*with_limit) == []
    assert ("POST" in {method for method, _, _ in world.requests}) == may_write


@pytest.mark.parametrize(
    ("proxy", "pod", "expected", "is_decided"),
    [
        (wiki, wiki, [], True),
        (without_upgrade, wiki, ["HTTPRoute shop/wiki: WebSocketRefused"], True),
        (without_upgrade, without_upgrade, [], False),
        (SIGN_IN, wiki, [], False),
        (NO_ROUTE, wiki, [], False),
    ],
)
def test_proxy_that_drops_websocket_upgrades_is_reported(world, proxy, pod, expected, is_decided):
    world.proxy(proxy)
    world.pod(pod)
    outcome = world.outcome("proxy-passes-websockets", *SITE)
    assert (said(outcome), outcome.is_decided) == (expected, is_decided)


@pytest.mark.parametrize(
    ("proxy", "expected", "is_decided"),
    [
        (SIGN_IN, [], True),
        (always(401), [], True),
        (always(302, Location="https://door.example.org/?rd=wiki"), [], True),
        (wiki, ["Middleware shop/door: LoginNotAsked"], True),
        (
            always(200, b"<input type=password><button>Create</button>"),
            ["Middleware shop/door: LoginNotAsked"],
            True,
        ),
        (always(200, b"<p>All pages</p><input type=password>"), [], False),
        (always(302, Location="https://www.example.org/"), [], False),
        (
            lambda request: (wiki if request.path == "/api" else SIGN_IN)(request),
            ["Middleware shop/door: LoginNotAsked"],
            True,
        ),
        (always(500), [], False),
        (NO_ROUTE, [], False),
    ],
)
def test_protected_path_that_asks_for_no_login_is_reported(world, proxy, expected, is_decided):
    world.proxy(proxy)
    rules = (rule(path, filters=through("door")) for path in ("/", "/api"))
    outcome = world.outcome(PROTECTED, gateway(), route("wiki", *rules), LOGIN, *backend())
    assert (said(outcome), outcome.is_decided) == (expected, is_decided)


def test_route_rule_that_bypasses_the_login_is_reported(world):
    def of(*routes, **how):
        return said(world.outcome(PROTECTED, gateway(), *routes, LOGIN, *backend(), *backend("other"), **how))

    guarded = rule(filters=through("door"))
    world.proxy(lambda request: (wiki if request.path == "/api" else SIGN_IN)(request))
    assert of(route("wiki", guarded, rule("/api"))) == ["HTTPRoute shop/wiki: PathWithoutLogin"]
    assert of(route("wiki", guarded), route("api", rule("/api"))) == [
        "HTTPRoute shop/api: PathWithoutLogin (warning)"
    ]
    assert of(route("wiki", guarded, rule("/api", "other"))) == []
    assert of(route("wiki", guarded, rule("/api")), public_paths={WIKI: ("/api",)}) == []
    world.proxy(lambda request: (SIGN_IN if request.path == "/api" else wiki)(request))
    assert of(route("wiki", rule(), rule("/api", filters=through("door")))) == []


def test_listener_without_the_auth_policy_is_reported_as_a_login_bypass(world):
    edge = gateway("edge", listener(), listener("http", "HTTP", 80))
    objects = (
        edge,
        route(),
        policy("network/p", "Gateway", "edge", section="https", basicAuth={"users": {}}),
        *backend(),
    )
    world.proxy(always(401))
    world.proxy(wiki, port=80)
    assert said(world.outcome(PROTECTED, *objects)) == ["HTTPRoute shop/wiki: PathWithoutLogin"]
    world.proxy(always(301, Location=f"https://{WIKI}/"), port=80)
    assert said(world.outcome(PROTECTED, *objects)) == []


@pytest.mark.parametrize(
    ("public", "inside", "expected", "is_decided"),
    [
        (NO_ROUTE, wiki, [], True),
        (always(200, b"There is nothing here"), wiki, [], True),
        (wiki, wiki, ["HTTPRoute shop/wiki: InternalHostPublic"], True),
        (NO_ROUTE, always(503), [], False),
    ],
)
def test_internal_host_served_at_a_public_address_is_reported(world, public, inside, expected, is_decided):
    world.workstation.names = {WIKI: ["10.0.0.8"], "shop.example.org": [PUBLIC]}
    world.proxy(public)
    world.proxy(inside, "10.0.0.8")
    objects = (
        gateway(),
        gateway("internal"),
        route(parent="internal"),
        route("shop", hosts=["shop.example.org"]),
    )
    outcome = world.outcome(INTERNAL, *objects, *backend())
    assert (said(outcome), outcome.is_decided) == (expected, is_decided)


def test_ip_allowlist_is_tested_only_from_the_internet(world):
    world.proxy(wiki)
    objects = (
        ingress(annotations={"nginx.ingress.kubernetes.io/whitelist-source-range": "10.0.0.0/8"}),
        *backend(),
    )
    assert not world.outcome(INTERNAL, *objects).is_decided
    internet = Place("the internet", ports=dict(world.workstation.ports))
    assert said(world.outcome(INTERNAL, *objects, internet=internet)) == [
        "Ingress shop/wiki: InternalHostPublic"
    ]
    world.proxy(always(403), "192.0.2.2")
    internet.ports[PUBLIC, 443] = world.workstation.ports["192.0.2.2", 443]
    outcome = world.outcome(INTERNAL, *objects, internet=internet)
    assert (said(outcome), outcome.is_decided) == ([], True)


def test_privately_resolved_host_on_a_public_gateway_is_reported_as_exposed(world):
    world.workstation.names = {WIKI: ["10.0.0.8"], "shop.example.org": [PUBLIC]}
    world.proxy(wiki)
    world.proxy(wiki, "10.0.0.8")
    both = route(parent="internal")
    both["spec"]["parentRefs"].append({"name": "public", "namespace": "network"})
    shop = route("shop", hosts=["shop.example.org"], parent="public")
    objects = (gateway("public"), gateway("internal"), both, shop, *backend())
    assert said(world.outcome(INTERNAL, *objects)) == ["HTTPRoute shop/wiki: InternalHostPublic (warning)"]
    internet = Place("the internet", {"shop.example.org": [PUBLIC]}, world.workstation.ports)
    assert said(world.outcome(INTERNAL, *objects, internet=internet)) == [
        "HTTPRoute shop/wiki: InternalHostPublic"
    ]
    internet.names[WIKI] = [PUBLIC]
    assert said(world.outcome(INTERNAL, *objects, internet=internet)) == []


@pytest.mark.parametrize(
    ("ranges", "is_internal"),
    [(["10.0.0.0/8", "fd00::/8"], True), (["10.0.0.0/8", "198.51.100.0/24"], False), (["10.0.0.0/7"], False)],
)
def test_an_ip_allowlist_makes_a_host_internal_only_if_all_its_ranges_are_private(ranges, is_internal):
    listed = middleware("listed", ipAllowList={"sourceRange": ranges})
    objects = snapshot(gateway(), route("wiki", rule(filters=through("listed"))), listed)
    assert is_internal_only(published_hosts(objects)[WIKI]) == is_internal


def test_ingress_route_at_the_same_address_shares_one_proxy_finding(world):
    world.proxy(refusing("%23"))
    world.workstation.names["shop.example.org"] = [PUBLIC]
    rules = [{"match": "Host(`shop.example.org`)", "services": [{"name": "wiki", "port": 80}]}]
    shop = item(
        "traefik.io/v1alpha1", "IngressRoute", "shop/shop", routes=rules, tls={}, ingressClassName="own"
    )
    outcome = world.outcome("proxy-passes-encoded-paths", *SITE, shop)
    assert said(outcome) == ["Gateway network/edge: EncodedPathRefused"]
