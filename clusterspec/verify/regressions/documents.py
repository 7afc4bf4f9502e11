"""Follows the URLs in OIDC and Matrix discovery documents, and in a registry's authentication challenge."""

import re
from collections.abc import Iterator
from dataclasses import replace
from urllib.parse import urlsplit

from clusterspec.check.websites import served, sign_in
from clusterspec.check.websites.browser import describe_response
from clusterspec.core.jsonobjects import mapping_or_empty, parse_json_object
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web.pages import Page
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.signals import Signal, Signals, SignalState

_OIDC_FIELDS = ("jwks_uri", "token_endpoint", "userinfo_endpoint")
_TOKEN_SERVICE = re.compile(r'(?i)^bearer .*?realm="(https?://[^"]+)"')
_PRIVATE_PARTS = re.compile(r"(?<=//)[^/]*@|[?#].*")


def observe_links(context: SignalContext, document: Signal, page: Page, before: Signals) -> Iterator[Signal]:
    """Yield a signal for each URL that a response publishes or used to publish."""
    host, suffix = document.memory["host"], f" of {document.name}"
    links = {f"{field}{suffix}": _PRIVATE_PARTS.sub("", url) for field, url in _extract_links(page)}
    for name, url in links.items():
        try:
            state, detail = _request_link(context, host, url)
        except ValueError:
            state, detail = "broken", "is not a valid URL"
        if state == "works" and url.startswith("http:") and page.url.startswith("https:"):
            state, detail = "broken", "does not use TLS"
        yield Signal(
            name, document.objects, state, f"{url} {detail}", {"host": host} if state == "works" else {}
        )
    for name in before:
        if name.endswith(suffix) and name not in links:
            state = "broken" if page.served and "/.well-known/" in name else "suspect"
            yield Signal(name, document.objects, state, "the response no longer contains this URL")


def _extract_links(page: Page) -> Iterator[tuple[str, str]]:
    if challenge := _TOKEN_SERVICE.search(page.response.headers.get("www-authenticate", "")):
        yield "the token service", challenge[1]
    document = parse_json_object(page.response.body) or {}
    yield from ((field, str(document[field])) for field in _OIDC_FIELDS if document.get(field))
    if issuer := document.get("issuer"):
        yield "issuer", f"{str(issuer).rstrip('/')}/.well-known/openid-configuration"
    if base_url := mapping_or_empty(document, "m.homeserver").get("base_url"):
        yield "m.homeserver", f"{str(base_url).rstrip('/')}/_matrix/client/versions"
    if server := str(document.get("m.server") or ""):
        # Without a port, other servers look for an SRV record and then use 8448.
        yield "m.server", f"https://{server}{'' if ':' in server else ':8448'}/_matrix/key/v2/server"


def _request_link(context: SignalContext, publisher: str, url: str) -> tuple[SignalState, str]:
    """Request a URL, unless it belongs to a third party. Raises ValueError if it is malformed."""
    survey, target = context.survey, urlsplit(url)
    name, is_secure = target.hostname or "", target.scheme == "https"
    client = sign_in.create_anonymous_client(survey, survey.hosts[publisher])
    if name in context.endpoints:
        endpoint = replace(
            context.endpoints[name], port=target.port or (443 if is_secure else 80), tls=is_secure
        )
        page = survey.page(endpoint, target.path or "/")
        state, detail = served.classify_response(page), describe_response(page)
    elif name in survey.hosts:
        return "unknown", "is on a host that does not respond"
    elif "." not in name or name.endswith((".svc", ".cluster.local")) or name.startswith(("127.", "0.")):
        return "broken", "cannot be reached from outside the cluster"
    elif client.may_ask(name):
        reply = client.page(url)
        if isinstance(reply, NetworkFailure):
            state, detail = "fails", str(reply)
        else:
            state, detail = served.classify_status(reply.status), f"HTTP {reply.status}"
    else:
        return "suspect", "is not served by this cluster"
    if state == "missing" and target.path.startswith("/_matrix/key/"):
        return "suspect", f"returns {detail}"  # federation may be switched off
    return "broken" if state in {"missing", "fails"} else "works", f"returns {detail}"
