"""Redirects, API paths and published URLs that worked must still work."""

import json
from types import SimpleNamespace

import pytest

from clusterspec.verify.regressions import apis, published, redirects
from tests.unit.check.websites.routes import gateway, item, route, rule
from tests.unit.check.websites.world import NO_ROUTE, PAGE, PUBLIC, WIKI, always, wiki
from tests.unit.verify.regressions.runs import Runs, workload

ROUTE = "HTTPRoute shop/wiki"
LOST, REDIRECT = f"{ROUTE}: EndpointLost", f"{ROUTE}: RedirectBroken"
OIDC = "/.well-known/openid-configuration"


def site(image="wiki", *rules):
    return gateway(), route("wiki", *(rules or [rule()])), *workload(image=image)


def serve(world, responses):
    world.proxy(lambda request: responses.get(request.path, wiki)(request))


@pytest.mark.parametrize(
    ("response", "findings"),
    [
        (always(308, Location=f"https://{WIKI}:443/"), []),
        (always(301, Location=f"https://{WIKI}:8443/"), [REDIRECT]),
        (always(301, Location=f"http://{WIKI}/"), [REDIRECT]),
        (always(301, Location=f"https://{WIKI}/nowhere"), [REDIRECT]),
        (NO_ROUTE, [f"{REDIRECT} (warning)"]),
    ],
)
def test_an_http_redirect_that_no_longer_leads_to_the_website_is_reported(world, response, findings):
    run = Runs(world, redirects.observe_redirects)
    world.proxy(wiki)
    world.proxy(always(301, Location=f"https://{WIKI}/"), port=80)
    assert run(*site()) == []
    world.proxy(response, port=80)
    assert run(*site()) == findings
    assert run(gateway()) == []


def test_a_dead_redirect_behind_an_outer_proxy_is_reported_with_its_target(world):
    world.workstation.names[WIKI] = ["192.0.2.9"]
    for address, port in (("192.0.2.9", ""), (PUBLIC, ":8443")):
        world.proxy(wiki, address)
        world.proxy(always(301, Location=f"https://{WIKI}{port}/"), address, 80)
    run = Runs(world, redirects.observe_redirects)
    assert run(*site()) == [f"{REDIRECT} (warning)"]
    assert "load balancer: it redirects to" in run.result.findings[0].message
    assert f"https://{WIKI}:8443/" in run.result.findings[0].message


@pytest.mark.parametrize(
    ("response", "findings"),
    [
        (always(200, b'{"new": 1}'), []),
        (always(429), []),
        (NO_ROUTE, [LOST]),
        (always(500), [LOST]),
        (always(200), [LOST]),
        (always(200, PAGE), [LOST]),
        (always(401), [f"{LOST} (warning)"]),
    ],
)
def test_api_that_responds_differently_after_an_upgrade_is_reported_as_lost(world, response, findings):
    run, responses = Runs(world, apis.observe_apis), {"/v2/": always(200, b"{}")}
    serve(world, responses)
    assert run(*site("registry:2")) == []
    responses["/v2/"] = response
    assert run(*site("registry:3")) == findings
    assert run(*site("registry:3")) == findings
    assert run(*site("another-product")) == []


@pytest.mark.parametrize(
    ("url", "findings"),
    [
        (f"https://{WIKI}/api/", []),
        (f"https://{WIKI}/gone", [LOST]),
        (f"https://{WIKI}:5556/api", [LOST]),
        (f"https://{WIKI}:port/api", [LOST]),
        ("http://dex.shop.svc/api", [LOST]),
        ("", [LOST]),
        ("https://keys.example.net/", [f"{LOST} (warning)"]),
    ],
)
def test_a_discovery_document_url_that_stops_working_is_reported(world, url, findings):
    run, document = Runs(world, apis.observe_apis), {"jwks_uri": f"https://{WIKI}/api"}
    serve(world, {OIDC: lambda _: (200, {}, json.dumps(document).encode())})
    assert run(*site("dex")) == []
    document["jwks_uri"] = url
    assert run(*site("dex")) == findings


def run_with_receiver(run, name="git", path="/hook/secret", *rules):
    receiver = item(
        "notification.toolkit.fluxcd.io/v1", "Receiver", f"shop/{name}", status={"webhookPath": path}
    )
    api = SimpleNamespace(get=lambda *_, **__: receiver)
    return run(*site("notification-controller", *rules), receiver, api=api)


def test_a_webhook_is_compared_without_calling_or_storing_its_path(world):
    run = Runs(world, published.observe_webhooks)
    world.proxy(always(404))
    assert run_with_receiver(run) == []
    assert run_with_receiver(run, "forge", "/hook/other") == ["Receiver shop/forge: WebhookMoved"]
    assert run_with_receiver(run) == []
    assert run_with_receiver(run, "git", "/hook/secret", rule("/hook/", how="Exact")) == [LOST]
    assert run_with_receiver(run) == []
    assert "secret" not in f"{world.requests} {run.result}"
    assert run_with_receiver(run, "git", "/hook/new") == ["Receiver shop/git: WebhookMoved (warning)"]
    world.proxy(NO_ROUTE)
    assert run_with_receiver(run, "git", "/hook/new") == [LOST]
    assert run(*site("notification-controller")) == []


@pytest.mark.parametrize(
    ("address", "is_lost"), [("wiki.shop.svc", False), ("wiki.shop.svc:90", True), ("typo.shop.svc", True)]
)
def test_artifact_url_that_reaches_no_pod_is_reported_as_lost(world, address, is_lost):
    def source(host):
        status = {"artifact": {"url": f"http://{host}/gitrepository/shop/git/{'a1' * 20}.tar.gz"}}
        return item("source.toolkit.fluxcd.io/v1", "GitRepository", "shop/git", status=status)

    run = Runs(world, published.observe_status_urls)
    world.pod(wiki)
    assert run(*workload(), source("wiki.shop.svc.cluster.local.")) == []
    assert [name.split()[-1] for name in run(*workload(), source(address))] == ["EndpointLost"] * is_lost


@pytest.mark.parametrize(("image", "path"), [("argocd", "/api/version"), ("grafana", "/api/health")])
@pytest.mark.parametrize(("status", "finding"), [(404, f"{LOST} (warning)"), (500, LOST)])
def test_hiding_a_version_endpoint_is_only_a_warning(world, image, path, status, finding):
    run, responses = Runs(world, apis.observe_apis), {path: always(200, b"{}")}
    serve(world, responses)
    assert run(*site(image)) == []
    responses[path] = always(status)
    assert run(*site(image)) == [finding]
