"""Observes where the http:// URL of each HTTPS website leads."""

from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.ingress.listeners import HTTP_PORT
from clusterspec.check.health.ingress.routes import find_controller_services
from clusterspec.check.websites import browser, served, visits
from clusterspec.probes.network import tcp
from clusterspec.probes.outcomes import Malformed
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web import exchange
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.pages import Page
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.rules import REDIRECT_BROKEN
from clusterspec.verify.regressions.signals import Signal, Signals, SignalState

_CONNECT_SECONDS = 2.0


def observe_redirects(context: SignalContext, before: Signals) -> Iterator[Signal]:
    """Request each website on port 80, at its DNS address and at its load balancer."""
    yield from context.keep_unreachable(before)
    endpoints = dict(_list_endpoints(context))
    # Connect once per address, because a firewall that drops port 80 makes every request wait.
    by_address = {endpoint.address: endpoint.vantage for endpoint in endpoints.values()}
    connections = map_concurrently(
        lambda address: tcp.connect(by_address[address], address, HTTP_PORT, _CONNECT_SECONDS), by_address
    )
    names = [
        name
        for name, endpoint in endpoints.items()
        if name in before or isinstance(connections[endpoint.address], tcp.Connected)
    ]
    results = map_concurrently(
        lambda name: _check_redirect(context, endpoints[name], before.get(name)), names, most=16
    )
    broken_hosts = {endpoints[name].name for name, (state, _) in results.items() if state == "broken"}
    for name, (state, detail) in results.items():
        host = context.survey.hosts[endpoints[name].name]
        # If several hosts are broken, name the ingress controller first, as their likely common cause.
        proxies = find_controller_services(context.snapshot, host.routes[0]) if len(broken_hosts) > 1 else ()
        memory = {"host": host.name} if state == "works" else {}
        yield Signal(name, (*proxies, *host.routes), state, detail, memory, rule=REDIRECT_BROKEN)


def _list_endpoints(context: SignalContext) -> Iterator[tuple[str, Endpoint]]:
    visitor = context.survey.visitor
    for name, endpoint in context.endpoints.items():
        if endpoint.tls:
            yield f"http://{name}", endpoint
            # A proxy in front of the cluster may redirect by itself, and hide what local clients receive.
            addresses = context.survey.hosts[name].addresses
            if visitor.at_home and addresses and endpoint.address not in addresses:
                direct = replace(endpoint, vantage=visitor.workstation, address=addresses[0])
                yield f"http://{name} at the load balancer", direct


def _check_redirect(
    context: SignalContext, secure: Endpoint, previous: Signal | None
) -> tuple[SignalState, str]:
    """Return "works" if HTTP leads to the website, "broken" at a dead end, and "suspect" if the redirect is gone."""
    survey, plain = context.survey, replace(secure, port=HTTP_PORT, tls=False)
    path = visits.front_page(survey.hosts[secure.name])[1]
    response = exchange.send_request(plain, path)
    if previous and not isinstance(response, Response):  # retry once before reporting a regression
        response = exchange.send_request(plain, path)
    detail = browser.describe_response(response)
    status = response.status if isinstance(response, Response) else None
    location = response.headers.get("location") if isinstance(response, Response) else None
    is_redirect = status in REDIRECTS
    if is_redirect and location == secure.url(path):
        return "works", detail
    if not (is_redirect or previous):  # the website has never been seen to redirect
        return "unknown", detail
    if served.classify_response(survey.page(secure, path)) == "fails":
        return "unknown", "HTTPS does not work at this address either"
    if not is_redirect:
        # Closing port 80, removing its route or serving plain HTTP may all be deliberate.
        is_server_error = status is not None and served.classify_status(status) == "fails"
        return "broken" if is_server_error else "suspect", f"{detail} instead of a redirect"
    page = survey.page(plain, path)  # follow a redirect to any other URL
    state = served.classify_response(page)
    # A 404 counts only if the same path does not also return 404 over HTTPS.
    is_missing = state == "missing" and served.classify_response(survey.page(secure, path)) != "missing"
    if state == "fails" or is_missing or not isinstance(page, Page):
        return "broken", page.reason if isinstance(page, Malformed) else browser.describe_response(page)
    return "works", detail
