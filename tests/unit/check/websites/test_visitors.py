"""Logins are followed to their callbacks, and what was served is asked for again."""

from dataclasses import replace

import pytest

from clusterspec.check.websites import checking, promises
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.cli.discovery import login_starts
from tests.unit.check.websites.routes import gateway, route, rule, snapshot
from tests.unit.check.websites.shop import AUTH, Shop
from tests.unit.check.websites.world import PUBLIC, WIKI, backend

ROUTE = "HTTPRoute shop/wiki"
UNPUBLISHED = f"Host {WIKI}: Unpublished (warning)"
WITH_API, WITH_MEMBERS = Shop(("/", "/api")), Shop(("/", "/members"), protected=("/members",))
PARTS = ("=/", "/login", "/assets")


@pytest.fixture
def ask(world):
    """``ask(shop, earlier)``: the records by id. api: /api has a Service of its own."""
    served = [Shop()]
    world.proxy(lambda request: served[0](request))  # noqa: PLW0108 - each run replaces it
    place = world.workstation
    for name in (WIKI, AUTH):
        place.names[name], place.ports[name, 443] = [PUBLIC], place.ports[PUBLIC, 443]

    def run(shop, earlier=None, starts=None, *, api=False):
        served[0] = shop
        rules = [
            rule(
                path.lstrip("="),
                "api" if api and path == "/api" else "wiki",
                how="Exact" if path[0] == "=" else "PathPrefix",
            )
            for path in shop.paths
        ]
        objects = snapshot(
            gateway(),
            *([route("wiki", *rules)] if rules else ()),
            route("auth", rule(service="auth"), hosts=(AUTH,)),
            *backend(),
            *backend("auth"),
            *(backend("api") if api else ()),
        )
        before = earlier and earlier[promises.STILL_SERVED]
        found = checking.check_websites_and_logins(
            WebsiteSurvey(objects, world.visitor()), (), starts or {}, before
        )
        return {result.id: result for result in found}

    return run


def said(results):
    return [
        f"{cause.object}: {cause.reason}{' (warning)' * cause.warning}"
        for name in (promises.SIGN_IN, promises.STILL_SERVED)
        for cause in (*results[name].diagnosis, *results[name].warnings)
    ]


def answering(path, status, body=b"no", shop=WITH_API, **headers):
    return replace(shop, answers=((path, (status, headers, body)),))


@pytest.mark.parametrize(
    ("shop", "findings"),
    [
        (Shop(), []),
        (Shop((*PARTS, "/callback")), []),
        (Shop(PARTS), [f"{ROUTE}: CallbackNotServed"]),
        (Shop(callback="http://{wiki}/callback"), ["Client wiki: LoginRejected"]),
        (Shop(("/",), *["https://wikki.example.org/callback"] * 2), [f"{ROUTE}: CallbackNotServed"]),
        (Shop(("/",), *["http://localhost:3000/callback"] * 2), [f"{ROUTE}: CallbackNotServed"]),
        (answering("/login", 500), [f"{ROUTE}: LoginUnavailable"]),
    ],
)
def test_broken_login_is_reported_without_a_baseline_run(shop, findings, ask):
    assert said(ask(shop)) == findings


@pytest.mark.parametrize(
    ("before", "after", "findings"),
    [
        (Shop(), Shop(version=2), []),
        (Shop(), WITH_MEMBERS, []),
        (Shop(), answering("/callback", 400), []),
        (WITH_API, Shop(), []),
        (WITH_API, answering("/api", 410), []),
        (WITH_API, answering("/api", 404, shop=Shop()), [UNPUBLISHED]),
        (Shop(), Shop(()), [UNPUBLISHED]),
        (WITH_MEMBERS, answering("/members", 404, shop=Shop()), [UNPUBLISHED]),
        (WITH_API, replace(WITH_API, protected=("/api",)), [f"{ROUTE}: LoginAdded (warning)"]),
        (WITH_API, answering("/api", 404), [f"{ROUTE}: NoLongerServed"]),
        (WITH_API, answering("/api", 404, shop=Shop(("/", "/apii"))), [f"{ROUTE}: NoLongerServed"]),
        (
            WITH_API,
            answering("/api", 302, Location="https://wikki.example.org/"),
            [f"{ROUTE}: NoLongerServed"],
        ),
        (Shop(has_login=False), answering("/", 403), [f"{ROUTE}: NoLongerServed"]),
        (
            Shop(has_login=False),
            answering("/", 200, b"<title>Provider</title>"),
            [f"{ROUTE}: NoLongerServed"],
        ),
        (Shop(has_login=False), Shop(("=/",), has_login=False), [f"{ROUTE}: NoLongerServed"]),
        (Shop(), Shop(("/",), *["https://{wiki}/wiki/callback"] * 2), [f"{ROUTE}: NoLongerServed"]),
        (Shop(), Shop(has_login=False), [f"{ROUTE}: LoginGone"]),
        (WITH_MEMBERS, Shop(("/", "/members")), [f"{ROUTE}: LoginGone"]),
        (WITH_MEMBERS, Shop(("/", "/member"), protected=("/member",)), [f"{ROUTE}: LoginGone"]),
    ],
)
def test_path_that_is_no_longer_served_since_the_baseline_is_reported(before, after, findings, ask):
    assert said(ask(after, ask(before))) == findings


FRONT = (200, {}, b'<title>Wiki</title><script src="/assets/1.js"></script>')
NOTHING = (404, {}, b"no")


@pytest.mark.parametrize(
    ("script", "items", "service_stays", "findings"),
    [
        ('fetch("/api/items")', NOTHING, True, [f"{ROUTE}: NoLongerServed"]),
        ("fetch(`/api/items?page=${n}`)", FRONT, True, [f"{ROUTE}: NoLongerServed"]),
        ('fetch("/api/items")', (200, {}, b"[]"), True, []),
        ('fetch("/api/items")', NOTHING, False, []),
        ('fetch("https://elsewhere.example.org/api/items")', NOTHING, True, []),
        ('fetch("/apiary")', NOTHING, True, []),
    ],
)
def test_removed_route_is_reported_if_a_script_still_requests_its_path(
    script, items, service_stays, findings, ask
):
    answers = (
        ("/", FRONT),
        ("/assets/1.js", (200, {}, script.encode())),
        ("/api", NOTHING),
        ("/api/items", items),
    )
    before = ask(Shop(("/", "/api"), has_login=False, answers=answers), api=True)
    assert said(ask(Shop(has_login=False, answers=answers), before, api=service_stays)) == findings


def test_lost_path_is_a_problem_until_it_is_fixed(ask):
    lost = answering("/api", 404)
    later = ask(lost, ask(lost, ask(WITH_API)))
    assert said(later) == [f"{ROUTE}: NoLongerServed"]
    assert said(ask(WITH_API, later)) == []


def test_host_outage_is_reported_once_and_keeps_the_baseline(ask):
    down = ask(answering("/", 502), ask(WITH_API))
    assert (len(down[promises.HOSTS_RESPOND].diagnosis), said(down)) == (1, [])
    assert said(ask(answering("/api", 404), down)) == [f"{ROUTE}: NoLongerServed"]


def test_the_synapse_login_is_checked_although_no_page_links_to_it(ask):
    objects = snapshot(gateway(), route("wiki", rule("/_matrix", "synapse")), *backend("synapse"))
    (start,) = (starts := login_starts.map_login_paths(objects))[WIKI]
    login = f"https://{AUTH}/authorize?client_id=wiki&response_type=code&redirect_uri=https://{WIKI}/callback"
    synapse = answering(start.partition("?")[0], 302, shop=Shop(("/_matrix",)), Location=login)
    assert said(ask(synapse, starts=starts)) == [f"{ROUTE}: CallbackNotServed"]
