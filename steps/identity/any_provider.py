"""Steps that check, without an account, that logins work and cannot be forged, with any identity provider.

Each When step begins with `follow_logins()`, which visits every website anonymously. `website.entrance` is the login
that the visit led to, and `website.stranger` is the client for further requests. `logins.clients` has one website for
each OIDC client. A foreign redirect URI is one that is not registered for the OIDC client.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from pytest_bdd import scenarios, then, when

from clusterspec.check.websites import sign_in
from clusterspec.check.websites.sign_in import LOGIN_ADDRESS_INTERNAL, LOGIN_UNAVAILABLE
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.rules.identity import (
    FORGED_IDENTITY_ACCEPTED,
    LOGIN_AT_OTHER_PROVIDER,
    LOGIN_MISSING,
)
from clusterspec.journeys.rules.shared import PROVIDER_ENDPOINT_FAILS
from clusterspec.journeys.shared.entrances import MAX_CONCURRENT_VISITS, FollowLogins, Logins, Website
from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.journeys.subjects import first_name_ref
from clusterspec.probes import refusals
from clusterspec.probes.oidc import authorization, forgeries, issuers
from clusterspec.probes.oidc.authorization import ForeignRedirect, Reply
from clusterspec.probes.oidc.forgeries import Tried
from clusterspec.probes.oidc.issuers import Provider
from clusterspec.probes.oidc.walk import host_of, strip_query
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.target.inventory import ParsedInventory, signin
from clusterspec.target.inventory.applications import get_application

scenarios("identity/any_provider.feature")

NO_LOGIN = "no published host leads to a login; add a URL that does to sign_in.websites"
USUAL_ADMINISTRATOR = "admin"


@dataclass(frozen=True, slots=True)
class LoginReplies:
    """All websites with their logins, and the identity provider's response to each client's login request."""

    logins: Logins
    replies: Sequence[tuple[Website, Reply]]


def _probe_websites[T](probe: Callable[[Website], T], websites: Sequence[Website]) -> list[tuple[Website, T]]:
    outcomes = map_concurrently(
        lambda number: probe(websites[number]), range(len(websites)), most=MAX_CONCURRENT_VISITS
    )
    return list(zip(websites, outcomes.values(), strict=True))


def _catch_unobservable[T](probe: Callable[[Website], T]) -> Callable[[Website], T | CannotObserve]:
    """Wrap a probe to return CannotObserve, so that one unobservable website does not hide another's failure."""

    def run_probe(website: Website) -> T | CannotObserve:
        try:
            return probe(website)
        except CannotObserve as error:
            return error

    return run_probe


def _require_all_observed(results: Sequence[tuple[Website, object]]) -> None:
    for _, result in results:
        if isinstance(result, CannotObserve):
            raise result


@when("an anonymous client follows the login redirects of every website", target_fixture="followed")
def logins_are_followed(follow_logins: FollowLogins, record: Recorder) -> LoginReplies:
    logins = follow_logins()
    replies = _probe_websites(
        lambda website: authorization.follow_authorization(website.stranger, website.entrance.login),
        logins.clients,
    )
    return _record_logins_or_stop(LoginReplies(logins, replies), record)


def _record_logins_or_stop(followed: LoginReplies, record: Recorder) -> LoginReplies:
    has_something_to_check = followed.replies or any(_find_outages(followed)) or any(_check_logins(followed))
    if not has_something_to_check:
        others = sorted({website.entrance.provider for website in followed.logins.websites} - {""})
        reason = (
            f"logins lead only to {', '.join(others)}; set sign_in.issuer to a provider that may be tested"
        )
        followed.logins.end_without_logins(reason if others else NO_LOGIN)
    for website, reply in followed.replies:
        record(f"the answer to the login of {website.entrance.host}", str(reply), website.stranger.vantage)
    return followed


@then("every website and every provider answers")
def logins_are_answered(followed: LoginReplies) -> None:
    outages = list(_find_outages(followed))
    with blaming(LOGIN_UNAVAILABLE, first_name_ref("Host", (host for host, _ in outages))):
        assert not outages, "\n".join(text for _, text in outages)


def _find_outages(followed: LoginReplies) -> Iterator[tuple[str, str]]:
    """Yield the host and message of each outage.

    The caller reports outages with an assertion rather than as findings, so that their root cause is diagnosed.
    """
    for website in followed.logins.websites:
        if website.is_broken:
            yield website.entrance.host, str(website.entrance)
    for website, reply in followed.replies:
        if reply.is_outage:
            yield website.entrance.provider, f"a login at {website.entrance.provider} ends with {reply}"


@then("each login page has a public HTTPS URL, and its provider does not reject the authorization request")
def logins_are_accepted(followed: LoginReplies) -> None:
    no_findings(_check_logins(followed))


def _check_logins(followed: LoginReplies) -> Iterator[Finding]:
    for website in followed.logins.websites:
        yield from _check_entrance(website, followed.logins.provider)
    for website, reply in followed.replies:
        if reply.refuses:
            yield sign_in.make_rejection_finding(website.entrance, reply)


def _check_entrance(website: Website, provider: str) -> Iterator[Finding]:
    """Check that a login URL is public and, for a website in `sign_in.websites`, exists at the right provider."""
    entrance = website.entrance
    if entrance.login and sign_in.is_internal(entrance) and (entrance.request or website.promised):
        yield Finding.of(
            LOGIN_ADDRESS_INTERNAL, website.object, f"{entrance}, which is not a public HTTPS address"
        )
    elif not website.promised or entrance.outage is not None:
        return  # the inventory requires no login here, or `_find_outages` reports the outage
    elif not entrance.login and not entrance.needs_browser:
        yield Finding.of(LOGIN_MISSING, website.object, f"{entrance}, although sign_in.websites lists it")
    elif entrance.request and provider and entrance.provider != provider:
        yield Finding.of(LOGIN_AT_OTHER_PROVIDER, website.object, f"{entrance}, and not to {provider}")


@when("the discovery document and the keys of every provider are requested", target_fixture="providers")
def providers_are_described(follow_logins: FollowLogins, record: Recorder) -> Sequence[Provider]:
    logins = follow_logins()
    providers = _discover_providers(logins) or logins.end_without_logins(
        "no OIDC discovery document was found; set sign_in.issuer to the identity provider's issuer URL"
    )
    return [
        record(f"the provider at {provider.issuer}", provider, provider.vantage) for provider in providers
    ]


def _discover_providers(logins: Logins) -> list[Provider]:
    """Fetch the discovery documents of the inventory's issuers, and of any other issuer that a website uses."""
    if logins.websites and not logins.is_reached:
        return []
    client_ids = [party.client_id for party in logins.inventory.relying_parties.values()]
    issuer_urls = {issuers.substitute_client_id(logins.issuer, client_id) for client_id in client_ids}
    issuer_urls.add(logins.issuer)
    provider_host_clients = (
        website.stranger for website in logins.websites if website.entrance.host == logins.provider
    )
    anonymous_client = next(provider_host_clients, logins.stranger)
    providers = {
        issuer: issuers.fetch_configured_provider(anonymous_client, issuer)
        for issuer in sorted(issuer_urls)
        if issuer and issuers.CLIENT_ID_PLACEHOLDER not in issuer
    }
    for website in logins.clients:
        if not any(provider.serves(website.entrance) for provider in providers.values()):
            provider = issuers.find_provider(website.stranger, website.entrance, logins.issuer)
            if provider:
                providers.setdefault(provider.issuer, provider)
    return list(providers.values())


@then("every provider answers")
def providers_answer(providers: Sequence[Provider]) -> None:
    failing = [provider for provider in providers if provider.outage]
    with blaming(
        PROVIDER_ENDPOINT_FAILS,
        first_name_ref("IdentityProvider", (host_of(provider.issuer) for provider in failing)),
    ):
        assert not failing, "\n".join(provider.outage for provider in failing)


@then("each discovery document is complete, and sends browsers to a public HTTPS URL")
def documents_are_usable(providers: Sequence[Provider]) -> None:
    no_findings(finding for provider in providers for finding in issuers.document_findings(provider))


@then("each provider publishes a key that can verify its tokens, and no private or symmetric key")
def keys_are_served(providers: Sequence[Provider]) -> None:
    no_findings(finding for provider in providers for finding in issuers.key_findings(provider))
    if all(provider.keys is None for provider in providers):
        raise CannotObserve("the keys", providers[0].vantage, "the JWKS URL is reachable only from pods")


Redirects = Sequence[tuple[Website, ForeignRedirect | CannotObserve]]


@when(
    "the authorization request of every login is repeated with unregistered redirect URIs",
    target_fixture="redirects",
)
def requests_are_altered(follow_logins: FollowLogins, record: Recorder) -> Redirects:
    logins = follow_logins()
    oidc_websites = [website for website in logins.clients if website.entrance.request]
    return _require_conclusive(
        _probe_websites(_catch_unobservable(_try_foreign_redirect), oidc_websites), logins, record
    )


def _try_foreign_redirect(website: Website) -> ForeignRedirect:
    return authorization.try_foreign_redirects(website.stranger, website.entrance.login)


def _require_conclusive(redirects: Redirects, logins: Logins, record: Recorder) -> Redirects:
    """Record the results, and stop the scenario as unsupported or unknown if all of them are inconclusive."""
    for website, result in redirects:
        record(
            f"foreign redirect URIs in the login of {website.entrance.host}",
            str(result),
            website.stranger.vantage,
        )
    inconclusive = [
        str(result) for _, result in redirects if isinstance(result, ForeignRedirect) and result.undecided
    ]
    if len(inconclusive) == len(redirects):
        no_login = "no login redirects to the authorization endpoint of an identity provider in the cluster"
        logins.end_without_logins(inconclusive[0] if inconclusive else no_login)
    return redirects


@then("no provider redirects to an unregistered URI")
def foreign_redirects_are_refused(redirects: Redirects) -> None:
    observed = (result for _, result in redirects if isinstance(result, ForeignRedirect))
    no_findings(finding for result in observed for finding in result.findings)
    _require_all_observed(redirects)


Forgeries = Sequence[tuple[Website, Sequence[Tried] | CannotObserve]]


@when(
    "a forged cookie, an unsigned token and identity headers are sent to every website that requires a login",
    target_fixture="tried",
)
def forgeries_are_presented(follow_logins: FollowLogins, record: Recorder) -> Forgeries:
    logins = follow_logins()
    protected = [website for website in logins.websites if forgeries.is_closed(website.entrance)]
    return _send_forgeries(
        protected or logins.end_without_logins("no published host requires a login"), logins.inventory, record
    )


def _send_forgeries(websites: Sequence[Website], inventory: ParsedInventory, record: Recorder) -> Forgeries:
    def send_to_website(website: Website) -> Sequence[Tried]:
        entrance = website.entrance
        account = _guess_username(inventory, entrance.host)
        return [
            replace(forgeries.try_identity(website.stranger, entrance.url, *forgery), account=account)
            for forgery in forgeries.build_forged_headers(entrance, account).items()
        ]

    # A forged token belongs to no user, so its rejection cannot lock an account.
    with refusals.allow_retries():
        attempts = _probe_websites(_catch_unobservable(send_to_website), websites)
    for website, result in attempts:
        descriptions = (
            str(result) if isinstance(result, CannotObserve) else [str(response) for response in result]
        )
        record(f"forgeries at {strip_query(website.entrance.url)}", descriptions, website.stranger.vantage)
    return attempts


def _guess_username(inventory: ParsedInventory, host: str) -> str:
    """Return a username that probably exists, because a website may trust a header only for known users."""
    for name, party in inventory.relying_parties.items():
        administrator = party.administrator or get_application(inventory, name).administrator
        if administrator and host_of(party.redirect_uri) == host:
            return administrator
    account = (inventory.sign_in.account if inventory.sign_in else None) or USUAL_ADMINISTRATOR
    user = None if signin.TEST_ACCOUNT in inventory.credentials else inventory.users.get(account)
    return (user.username if user else None) or account


@then("none of these requests bypasses the login")
def forgeries_are_refused(tried: Forgeries) -> None:
    no_findings(
        Finding.of(FORGED_IDENTITY_ACCEPTED, website.object, str(answer), remediation=answer.remediation)
        for website, result in tried
        if not isinstance(result, CannotObserve)
        for answer in result
        if answer.opens
    )
    _require_all_observed(tried)
