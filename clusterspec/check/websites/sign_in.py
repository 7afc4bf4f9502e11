"""Follow each SSO login from the website to the identity provider and back to the callback, without credentials."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.check.diagnosis.website_rules import CALLBACK_NOT_SERVED
from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.check.websites import entrances
from clusterspec.check.websites.outcome import HostNotChecked, HostPassed, HostResult
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import BROKEN, OK, Link
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.oidc import authorization
from clusterspec.probes.oidc.authorization import Reply
from clusterspec.probes.oidc.entrances import Entrance, Stranger, is_cluster_internal
from clusterspec.probes.oidc.walk import Page, host_of, strip_query
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TlsFailed
from clusterspec.probes.together import map_concurrently

LOGIN_REJECTED = Rule(
    "LoginRejected",
    summary="The identity provider rejects a website's OIDC authorization request.",
    remediation="Compare the request with the client's settings at the provider, and correct the side that has "
    "changed.",
    failing="The application sends a redirect URI with `http`, and the client has one with `https`.",
    harmless="The provider returns HTTP 401 to prompt for a password.",
)
LOGIN_ADDRESS_INTERNAL = Rule(
    "LoginAddressInternal",
    summary="A website redirects browsers to a login URL that is not public or does not use TLS.",
    remediation="Configure the application or its proxy to redirect browsers to the identity provider's public URL.",
    failing="The login leads to `http://keycloak.auth.svc`.",
    harmless="Only the application itself contacts the provider at that address.",
)
LOGIN_UNAVAILABLE = Rule(
    "LoginUnavailable",
    summary="A website or its identity provider does not respond, or returns a server error.",
    remediation="Follow the login with `curl -vL`, and read the log of the last server in the redirect chain.",
    failing="The SSO login button leads to HTTP 500.",
    harmless="The callback returns HTTP 500 for a request without an authorization code.",
)

_MAX_CONCURRENT_LOGINS = 8
"""The number of concurrent logins. It is low because most websites share one provider."""


@dataclass(frozen=True, slots=True)
class LoginFlowResult:
    """The result of following the login flow that starts at one URL.

    `entrance` holds the start URL and the login URL to which it leads, and `route` serves the start URL. `callback` is
    the response of the OIDC callback URL, or None if it was not requested.
    """

    entrance: Entrance
    route: Ref
    results: tuple[HostResult, ...] = ()
    callback: Page | NetworkFailure | None = None


def follow_logins(
    survey: WebsiteSurvey, starts: Mapping[str, Sequence[str]], down: Collection[str]
) -> list[LoginFlowResult]:
    """Follow the logins of all hosts that respond over HTTPS, except those known to be `down`.

    `starts` holds additional paths at which a login starts, by hostname.
    """
    start_points = [
        (host, endpoint.url(path), route)
        for host in survey.hosts.values()
        if host.name not in down
        for endpoint in survey.answering(host)[:1]
        if endpoint.tls
        for path, route in _list_start_paths(host, starts.get(host.name, ())).items()
    ]
    flows = map_concurrently(
        lambda start: _follow_login(survey, *start_points[start], down),
        range(len(start_points)),
        most=_MAX_CONCURRENT_LOGINS,
    )
    return list(flows.values())


def create_anonymous_client(survey: WebsiteSurvey, host: PublishedHost) -> Stranger:
    """Return an anonymous client that connects from the machine on which the host's DNS name was resolved."""
    return Stranger(survey.names[host.name].vantage, survey.visitor.roots, frozenset(survey.hosts))


def get_oidc_client(entrance: Entrance) -> Ref:
    """Return the website's OIDC client, or the identity provider if the client is unknown."""
    request = entrance.request
    return Ref("Client", "", request.client_id) if request else Ref("IdentityProvider", "", entrance.provider)


def make_rejection_finding(entrance: Entrance, reply: Reply) -> Finding:
    """Return the finding that the identity provider rejected an authorization request."""
    request = entrance.request
    sent = (f"redirect_uri={request.redirect_uri} scope={' '.join(request.scopes)}",) if request else ()
    message = f"{entrance.provider} rejects the login of {strip_query(entrance.url)} with {reply}"
    return Finding.of(LOGIN_REJECTED, get_oidc_client(entrance), message, *sent, affects=(entrance.host,))


def is_internal(entrance: Entrance) -> bool:
    """Whether a browser is sent to a login that only the cluster reaches, or that has no TLS."""
    return is_cluster_internal(entrance.provider) or not entrance.login.startswith("https://")


def _list_start_paths(host: PublishedHost, starts: Sequence[str]) -> dict[str, Ref]:
    rules = ((start, host.path_for(strip_query(start))) for start in starts)
    return entrances.list_start_paths(host) | {
        start: rule.route if rule else host.routes[0] for start, rule in rules
    }


def _follow_login(
    survey: WebsiteSurvey, host: PublishedHost, url: str, route: Ref, down: Collection[str]
) -> LoginFlowResult:
    anonymous_client = create_anonymous_client(survey, host)
    entrance = anonymous_client.entrance(url)
    if isinstance(entrance.answer, TlsFailed) and not entrance.login:
        reason = "the login was not followed because a certificate is not trusted"
        return LoginFlowResult(entrance, route, (HostNotChecked(host.name, reason),))
    if not entrance.login:
        return LoginFlowResult(entrance, route, (*_check_missing_provider(entrance, route),))
    results = [*_check_provider(survey, anonymous_client, entrance, route, down)]
    callback = None
    if not any(isinstance(result, Finding) for result in results):
        callback = _request_callback(anonymous_client, entrance, down)
        results += _check_callback(survey, entrance, route, callback)
    if not any(isinstance(result, Finding) for result in results):
        results.append(HostPassed(host.name, f"its login leads to {entrance.provider}"))
    return LoginFlowResult(entrance, route, tuple(results), callback)


def _check_missing_provider(entrance: Entrance, route: Ref) -> Iterator[HostResult]:
    if entrance.dead_end is not None:
        yield Finding.of(LOGIN_UNAVAILABLE, route, str(entrance), affects=(entrance.host,))
    elif entrance.needs_browser:
        yield HostNotChecked(
            entrance.host,
            "the login, if there is one, is started by JavaScript, which this check does not run",
        )


def _check_provider(
    survey: WebsiteSurvey, anonymous_client: Stranger, entrance: Entrance, route: Ref, down: Collection[str]
) -> Iterator[HostResult]:
    host, provider = entrance.host, survey.hosts.get(entrance.provider)
    if entrance.request and is_internal(entrance):
        message = f"{entrance}, which is not a public HTTPS address"
        yield Finding.of(LOGIN_ADDRESS_INTERNAL, route, message, affects=(host,))
        return
    if not anonymous_client.may_ask(entrance.provider):
        yield HostNotChecked(host, "the identity provider belongs to a third party and is not contacted")
        return
    if provider and (provider.name in down or not survey.answering(provider)):
        yield HostNotChecked(host, "the identity provider does not respond")
        return
    try:
        reply = authorization.follow_authorization(anonymous_client, entrance.login)
    except CannotObserve:
        yield HostNotChecked(
            host, "a proxy or firewall in front of the identity provider rejects this client"
        )
        return
    if provider and isinstance(reply.page, TlsFailed):
        yield HostNotChecked(host, "the login was not followed because a certificate is not trusted")
    elif reply.is_outage:
        message = f"the login of {host} at {entrance.provider} ends with {reply}"
        yield _attach_login_path(
            entrance, Finding.of(LOGIN_UNAVAILABLE, get_oidc_client(entrance), message, affects=(host,))
        )
    elif reply.refuses:
        yield _attach_login_path(entrance, make_rejection_finding(entrance, reply))


def _attach_login_path(entrance: Entrance, finding: Finding) -> Finding:
    """Add the website and the provider to a finding's dependency path, because either may have changed."""
    host_links = (
        Link(Ref("Host", "", name), OK) for name in dict.fromkeys((entrance.host, entrance.provider))
    )
    return replace(finding, path=(*host_links, Link(finding.object, BROKEN, finding.reason)))


def _get_callback_url(entrance: Entrance) -> str:
    address = strip_query(entrance.request.redirect_uri) if entrance.request else ""
    try:
        return address if urlsplit(address).scheme in {"http", "https"} and host_of(address) else ""
    except ValueError:
        return ""


def _request_callback(
    anonymous_client: Stranger, entrance: Entrance, down: Collection[str]
) -> Page | NetworkFailure | None:
    """Request the login callback without a code. Only proxy errors count: the application may return 500."""
    address = _get_callback_url(entrance)
    if not address or host_of(address) in down or not anonymous_client.may_ask(host_of(address)):
        return None
    response = anonymous_client.page(address)
    return anonymous_client.page(address) if _is_unreachable(response) else response


def _is_unreachable(response: Page | NetworkFailure) -> bool:
    return isinstance(response, NetworkFailure) or response.status >= HTTPStatus.BAD_GATEWAY


def _check_callback(
    survey: WebsiteSurvey, entrance: Entrance, route: Ref, response: Page | NetworkFailure | None
) -> Iterator[HostResult]:
    if not (callback_url := _get_callback_url(entrance)):
        return
    host = survey.hosts.get(host_of(callback_url))
    message_prefix = f"the login of {entrance.host} returns to {callback_url}"
    if response is None and is_cluster_internal(host_of(callback_url)):
        yield Finding.of(
            CALLBACK_NOT_SERVED,
            route,
            f"{message_prefix}, which is not a public address",
            affects=(entrance.host,),
        )
    elif response is None or (host and not survey.answering(host)):
        yield HostNotChecked(entrance.host, "the login callback is on a host that was not reached")
    elif _is_unreachable(response):
        yield Finding.of(
            CALLBACK_NOT_SERVED, route, f"{message_prefix}: {response}", affects=(entrance.host,)
        )
    elif isinstance(response, Page) and response.status == HTTPStatus.NOT_FOUND:
        if host and host.path_for(urlsplit(callback_url).path or "/"):
            yield HostNotChecked(
                entrance.host, "the login callback returns 404 without an authorization code"
            )
        else:
            message = f"{message_prefix}, which no route serves: HTTP 404"
            yield Finding.of(CALLBACK_NOT_SERVED, route, message, affects=(entrance.host,))
