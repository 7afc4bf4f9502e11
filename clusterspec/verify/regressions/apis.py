"""Detect API paths of known products, such as a registry's /v2/, that have stopped working.

The product behind each host is recognized by its container images. Each of its paths is requested anonymously, and the
kind of response is compared with the earlier run. `documents` then follows the URLs that the response publishes.
"""

from collections.abc import Iterator, Mapping
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.check.health.network.services import Service
from clusterspec.check.websites import served
from clusterspec.check.websites.browser import PageResult, describe_response
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web.pages import Page
from clusterspec.verify.regressions import documents
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.signals import Signal, Signals, SignalState

_OIDC = "/.well-known/openid-configuration"
_MATRIX_DISCOVERY = ("/.well-known/matrix/client", "/.well-known/matrix/server")
_PATHS_BY_IMAGES: Mapping[tuple[str, ...], tuple[str, ...]] = {
    ("gitea", "forgejo"): ("/api/v1/version", "/v2/", _OIDC),
    ("registry", "distribution", "zot", "zot-linux-amd64", "zot-linux-arm64"): ("/v2/",),
    ("harbor-core", "nginx-photon"): ("/v2/", "/api/v2.0/ping"),
    ("synapse", "dendrite-monolith", "matrix-conduit"): (
        "/_matrix/client/versions",
        "/_matrix/client/v3/login",
        "/_matrix/client/v1/media/config",
        "/_matrix/federation/v1/version",
        "/_matrix/key/v2/server",
        *_MATRIX_DISCOVERY,
    ),
    ("vault", "openbao"): ("/v1/sys/seal-status",),
    ("dex", "authelia", "zitadel", "pocket-id"): (_OIDC,),
    ("grafana",): ("/api/health",),
    ("prometheus",): ("/api/v1/status/buildinfo",),
    ("alertmanager",): ("/api/v2/receivers",),
    ("argocd",): ("/api/version",),
    ("nextcloud",): ("/status.php", "/remote.php/dav/", "/.well-known/caldav"),
    ("immich-server",): ("/api/server/ping",),
    ("jellyfin",): ("/System/Info/Public",),
    ("minio",): ("/minio/health/live",),
}
"""Paths that an anonymous GET does not modify. A path counts only after it has worked once."""
_PROTOCOL_PREFIXES = ("/v2/", "/_matrix/", "/.well-known/", "/remote.php/", "/v1/sys/", "/realms/")
"""Paths whose clients are programs that cannot follow a redirect to a login page."""
_OPTIONAL_PREFIXES = (
    "/_matrix/federation/",
    "/_matrix/key/",
    "/api/version",
    "/api/health",
    "/minio/health/",
)
"""Paths that operators hide on purpose: federation, and endpoints that only disclose a version or health."""
_WORKING_RESPONSES = frozenset({"data", "challenge"})
_DETAIL_BY_RESPONSE = {"page": " with an HTML page", "empty": " with no content"}


def observe_apis(context: SignalContext, before: Signals) -> Iterator[Signal]:
    """Request the API paths of every working host."""
    yield from context.keep_unreachable(before)
    hosts = context.survey.hosts
    by_host = map_concurrently(
        lambda name: [*_observe_host(context, hosts[name], before)], context.endpoints, most=16
    )
    for signals in by_host.values():
        yield from signals


def _list_paths(context: SignalContext, host: PublishedHost) -> dict[str, bool]:
    """Return the paths to request, each with whether it belongs to a feature that may be switched off."""
    workloads = (ref for service in host.services for ref in Service(context.snapshot, service).workloads())
    images = {image for ref in workloads if context.is_running(ref) for image in context.list_images(ref)}
    paths: dict[str, bool] = {}
    for names, product_paths in _PATHS_BY_IMAGES.items():
        if not images.isdisjoint(names):
            paths |= {path: path.startswith(_OPTIONAL_PREFIXES) for path in product_paths}
            if "gitea" in names:  # its registry and OIDC provider are optional
                paths |= dict.fromkeys(product_paths[1:], True)
    for path in (_OIDC, *_MATRIX_DISCOVERY):
        if (rule := host.path_for(path)) and rule.value.startswith("/.well-known"):
            paths[path] = False
    for login in map(urlsplit, context.login_urls):
        if login.hostname == host.name:
            realm, is_keycloak, _ = login.path.partition("/protocol/openid-connect/")
            paths[f"{realm}{_OIDC}" if is_keycloak else _OIDC] = False
    return paths


def _observe_host(context: SignalContext, host: PublishedHost, before: Signals) -> Iterator[Signal]:
    for path, is_optional in _list_paths(context, host).items():
        name, rule = f"{host.name}{path}", host.path_for(path)
        routes = tuple(dict.fromkeys((*([rule.route] if rule else ()), *host.routes)))
        page = context.survey.page(context.endpoints[host.name], path)
        kind, previous = _classify_response(page), before.get(name)
        state = _compare_responses(path, previous.memory.get("response", "") if previous else "", kind)
        if is_optional and kind == "missing":
            state = "suspect"
        detail = describe_response(page) + _DETAIL_BY_RESPONSE.get(kind, "")
        has_responded = kind in _WORKING_RESPONSES or state == "works"
        memory = {"host": host.name, "response": kind} if has_responded else {}
        signal = Signal(name, routes, state, detail, memory)
        yield signal
        if isinstance(page, Page) and kind in _WORKING_RESPONSES:
            yield from documents.observe_links(context, signal, page, before)


def _classify_response(page: PageResult) -> str:
    """Return the kind of a response.

    HTTP 2xx is "data", "page" (HTML) or "empty". 401 is "challenge", a redirect to a login is "login", and a redirect
    loop, 5xx or network error "fails". Other statuses keep their `served.State`, such as "refused" for 403.
    """
    state = served.classify_response(page)
    if not isinstance(page, Page) or page.dead_end:
        return "fails"
    if page.response.status == HTTPStatus.UNAUTHORIZED:
        return "challenge"
    if page.redirects and page.asks:
        return "login"
    if not page.served:
        return "unclear" if state == "open" else state
    start = page.response.body.lstrip()[:15].lower()
    if start.startswith((b"<!doctype html", b"<html", b"<title")):
        return "page"
    return "data" if start else "empty"


def _compare_responses(path: str, previous: str, current: str) -> SignalState:
    """Rate the current kind of response. A new or lifted access restriction may be intended, so it is "suspect"."""
    if current == "unclear":
        return "unknown"
    if current == "refused" or (previous, current) in {("data", "challenge"), ("challenge", "data")}:
        return "suspect"
    if current == "login":
        return "broken" if path.startswith(_PROTOCOL_PREFIXES) else "suspect"
    if current == "empty":
        return "broken" if previous == "data" else "works"
    return "works" if current in _WORKING_RESPONSES else "broken"
