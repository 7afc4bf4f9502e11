"""Known causes of failed SSO logins, wrong permissions and rejected client secrets."""

from collections.abc import Callable

from clusterspec.check.diagnosis import messages
from clusterspec.check.diagnosis.chapters.identity import (
    ID_TOKEN,
    USERINFO,
    Described,
    Login,
    Observations,
    Registered,
)
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    ObjectFinder,
    define_issues,
    find_in_snapshot,
    has_violation,
    match_snapshot,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.oidc.relying_party import NOT_FOUND, Start
from clusterspec.probes.oidc.signin import REASON_REDIRECT_URI, Denied
from clusterspec.probes.oidc.tokens import RefusedExchange
from clusterspec.probes.oidc.walk import Page
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.secret_stores.vault import Logins

_CLIENT_AUTH_ERRORS = frozenset({"invalid_client", "unauthorized_client"})
"""Errors for failed client authentication: the first is from RFC 6749, section 5.2; Keycloak uses the second."""
_HMAC_ALGORITHMS = frozenset({"HS256", "HS384", "HS512"})
_DENY_AUTHENTICATOR = "deny-access-authenticator"
"""The Keycloak authenticator that denies a login."""
_SSO_AUTH_METHODS = frozenset({"oidc", "jwt"})
_MAX_CLOCK_OFFSET_SECONDS = 60
_ALTERED_URI_SCENARIO = "redirect-uri-exact"
"""The scenario that alters redirect URIs: a refusal is its expected result."""


def _list_logins(snapshot: Observations) -> list[Login]:
    return list(value_or(snapshot.logins, {}).values())


def _make_client_finder(is_misconfigured: Callable[[Registered], bool]) -> ObjectFinder:
    def find_clients(snapshot: Observations) -> list[str]:
        realm = value_or(snapshot.realm, None)
        return [party for party, client in realm.clients.items() if is_misconfigured(client)] if realm else []

    return find_in_snapshot(Observations, find_clients)


def _has_wrong_admin_group(snapshot: Observations) -> bool:
    """Return whether Gitea's admin group differs from the inventory."""
    expected = value_or(snapshot.plan, None)
    expected_group = expected.administrators.get("gitea") if expected else None
    return bool(expected_group) and bool(set(value_or(snapshot.gitea_groups, ())) - {expected_group})


def _is_code_lifetime_too_long(snapshot: Observations) -> bool:
    expected, realm = value_or(snapshot.plan, None), value_or(snapshot.realm, None)
    return expected is not None and realm is not None and realm.code_lifetime > expected.code_lifetime


def _is_groups_claim_missing(snapshot: Observations) -> bool:
    """The realm lacks the groups claim in the ID token or in userinfo."""
    realm = value_or(snapshot.realm, None)
    return realm is not None and realm.groups_in < {ID_TOKEN, USERINFO}


def _allows_everyone(snapshot: Observations) -> bool:
    """No step of the flow refuses users outside the allowed group."""
    realm = value_or(snapshot.realm, None)
    return realm is not None and _DENY_AUTHENTICATOR not in realm.taken


def _has_wrong_issuer(snapshot: Observations) -> bool:
    """Return whether a discovery document at the public hostname names a different issuer or host."""
    return any(
        isinstance(document, Described) and not document.own
        for document in value_or(snapshot.described, {}).values()
    )


def _redirects_to_wrong_host(snapshot: Observations) -> bool:
    """Return whether an application redirects to the wrong host although the discovery documents are correct."""
    expected = value_or(snapshot.plan, None)
    starts = [login.start for login in _list_logins(snapshot)]
    wrong_redirects = [
        start for start in starts if isinstance(start, Start) and expected and start.host != expected.host
    ]
    return bool(wrong_redirects) and not _has_wrong_issuer(snapshot)


def _is_certificate_untrusted(snapshot: Observations) -> bool:
    return isinstance(snapshot.shown, Handshake) and not snapshot.shown.verified


def _find_rejected_redirect_uris(evidence: Evidence) -> list[str]:
    """Return the applications whose redirect URI the identity provider rejects."""
    snapshot = evidence.snapshot(Observations)
    logins = value_or(snapshot.logins, {}).items() if snapshot else ()
    rejected_parties = [
        name
        for name, login in logins
        if isinstance(login.arrived, Denied) and login.arrived.why == REASON_REDIRECT_URI
    ]
    if rejected_parties or evidence.scenario.id == _ALTERED_URI_SCENARIO:
        return rejected_parties
    scenario_saw_rejection = any(denial.why == REASON_REDIRECT_URI for denial in evidence.facts(Denied))
    return [evidence.scenario.row.lower()] if scenario_saw_rejection else []


def _find_rejected_clients(snapshot: Observations) -> list[str]:
    """Return the applications whose client secret the identity provider rejects."""
    exchanges = value_or(snapshot.exchanges, {}).items()
    return [
        name
        for name, exchange in exchanges
        if isinstance(exchange, RefusedExchange) and exchange.error in _CLIENT_AUTH_ERRORS
    ]


def _lacks_oidc_mount(evidence: Evidence) -> bool:
    """Return whether Vault has no OIDC or JWT auth method."""
    return any(
        set(auth_methods.kinds.values()).isdisjoint(_SSO_AUTH_METHODS)
        for auth_methods in evidence.facts(Logins)
    )


def _is_matrix_login_missing(snapshot: Observations) -> bool:
    """Return whether the Matrix login endpoint returns HTTP 404."""
    matrix = value_or(snapshot.logins, {}).get("matrix")
    return matrix is not None and isinstance(matrix.start, Page) and matrix.start.status == NOT_FOUND


KNOWN_ISSUES = define_issues(
    "IdentityProvider {services.identity.host}",
    KnownIssue(
        slug="admin-group-forgotten",
        symptom="Logins succeed, but Gitea has no administrators, or the wrong ones.",
        cause="Gitea's authentication source has a different admin group than the inventory.",
        describes=messages.describe_admin_groups,
        remediation="Configure the same admin group in Gitea, the identity provider and the inventory.",
        matches=match_snapshot(Observations, _has_wrong_admin_group),
        object="Application gitea",
        reproduce="clusterspec lab run --profile conformance --fault admin_group_forgotten",
    ),
    KnownIssue(
        slug="client-public",
        symptom="No visible symptom; a leaked authorization code can be exchanged for tokens.",
        cause="The OIDC client is registered as public; the platform requires a confidential client.",
        finds=_make_client_finder(lambda client: client.public),
        object="Client *",
        reproduce="clusterspec lab run --profile conformance --fault client_public",
    ),
    KnownIssue(
        slug="code-lifetime-long",
        symptom="No visible symptom; an authorization code from a log or browser history can be used to sign in.",
        cause="Authorization codes are valid for longer than the inventory allows.",
        describes=messages.describe_code_lifetime,
        remediation="Set the authorization code lifetime to one minute (ten at most), and synchronize the clocks.",
        matches=match_snapshot(Observations, _is_code_lifetime_too_long),
        reproduce="clusterspec lab run --profile conformance --fault code_lifetime_long",
    ),
    KnownIssue(
        slug="groups-claim-absent",
        symptom="Logins succeed, but there are no administrators; Vault may refuse all users.",
        matches=match_snapshot(Observations, _is_groups_claim_missing),
        reproduce="clusterspec lab run --profile conformance --fault groups_claim_absent",
    ),
    KnownIssue(
        slug="hs256-no-signing-key",
        symptom="Some applications reject every login; others accept ID tokens signed with a shared secret.",
        observation="The client's ID tokens are signed with a symmetric (HMAC) algorithm.",
        cause="No signing key is configured for the client.",
        remediation="In the identity provider, configure a signing key and select RS256 for the OIDC client.",
        finds=_make_client_finder(lambda client: client.signature in _HMAC_ALGORITHMS),
        object="Client *",
        about=("id-token-signed-asymmetrically",),
        reproduce="clusterspec lab run --profile conformance --fault signed_with_a_secret",
    ),
    KnownIssue(
        slug="nonexistent-group",
        symptom="The identity provider either rejects all users or lets all users sign in.",
        observation="No step of the authentication flow rejects users outside the allowed group.",
        cause="The allowed group does not exist in the identity provider, or sign-in is not restricted to it.",
        remediation="Create the allowed group in the identity provider, and restrict sign-in to its members.",
        matches=match_snapshot(Observations, _allows_everyone),
        reproduce="clusterspec lab run --profile conformance --fault outsiders_let_in",
    ),
    KnownIssue(
        slug="oidc-internal-authorize-url",
        symptom="Browsers are redirected to a cluster-internal hostname, or applications reject the issuer.",
        observation="The OIDC discovery document at the public hostname names a different issuer or host.",
        cause="The identity provider is configured with its internal address.",
        remediation=(
            "Configure the provider and the applications with the public hostname. Use internal addresses "
            "only for API calls."
        ),
        matches=match_snapshot(Observations, _has_wrong_issuer),
        about=("identity/single_sign_on[Harbor]", "login-leads-to-provider"),
        reproduce="clusterspec lab run --profile conformance --fault issuer_internal",
    ),
    KnownIssue(
        slug="one-variable-two-meanings",
        symptom="One application redirects its login to an internal hostname; other applications work.",
        observation="An application redirects its login to a host other than the identity provider.",
        cause="The application uses the same identity provider URL for internal API calls and for browser redirects.",
        remediation="Configure two identity provider URLs: the public URL for browsers and the internal URL for "
        "API calls.",
        matches=match_snapshot(Observations, _redirects_to_wrong_host),
        about=("identity/*", "login-leads-to-provider"),
        unproven="The lab cannot reproduce this issue, because its applications use only one identity provider "
        "address.",
    ),
    KnownIssue(
        slug="provider-certificate-untrusted",
        symptom="Browsers show a certificate warning, and logins fail with an x509 error in all applications.",
        observation="The identity provider presents a certificate that fails verification.",
        cause="The certificate is from a different CA, such as staging, or is the ingress controller's default.",
        remediation=(
            "Check the provider's Certificate and Secret, and reissue the certificate with the configured "
            "issuer."
        ),
        matches=match_snapshot(Observations, _is_certificate_untrusted),
        object="Certificate of {services.identity.host}",
        host="{services.identity.host}",
        reproduce="clusterspec lab run --profile conformance --fault provider_certificate_untrusted",
    ),
    KnownIssue(
        slug="provider-clock-off",
        symptom='Applications reject every login: "issued in the future", or "expired".',
        observation="The identity provider's clock is off by more than 60 s.",
        cause="Time synchronization is not running on the identity provider's node.",
        describes=messages.describe_provider_clock,
        remediation="Start the time synchronization (NTP) service on the identity provider's node.",
        matches=match_snapshot(
            Observations, lambda snapshot: abs(value_or(snapshot.ahead, 0.0)) > _MAX_CLOCK_OFFSET_SECONDS
        ),
        reproduce="clusterspec lab run --profile conformance --fault provider_clock_off",
    ),
    KnownIssue(
        slug="redirect-uri-missing",
        symptom='The identity provider shows "Invalid parameter: redirect_uri" instead of its sign-in page.',
        observation="The identity provider rejects the application's redirect URI.",
        cause="The OIDC client's registered redirect URI has a different host, path or authentication source name.",
        finds=_find_rejected_redirect_uris,
        object="Client *",
        reproduce="clusterspec lab run --profile conformance --fault redirect_uri_missing",
    ),
    KnownIssue(
        slug="redirect-uri-open",
        symptom="No visible symptom; an attacker can steal authorization codes.",
        cause="A redirect URI of the client contains a wildcard.",
        remediation="Replace the wildcard with the exact redirect URI that the application sends.",
        finds=_make_client_finder(lambda client: client.open),
        object="Client *",
        reproduce="clusterspec lab run --profile conformance --fault redirect_uri_open",
    ),
    KnownIssue(
        slug="sso-two-sources",
        symptom="Every SSO login fails with invalid_client.",
        observation="The identity provider rejects the application's client credentials.",
        cause="The identity provider and the application read the client secret from different sources.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_rejected_clients),
        object="Client *",
        about=("decision-sso-one-source", "cluster-has-vault-value"),
        reproduce="clusterspec lab run --profile conformance --fault client_secret_differs",
    ),
    KnownIssue(
        slug="synapse-route-404",
        symptom="Matrix clients cannot find the homeserver, although its web page may load.",
        observation="The Matrix login endpoint returns HTTP 404.",
        cause=(
            "The Ingress lacks the paths /_matrix and /_synapse, or the well-known file names a different "
            "host."
        ),
        remediation="Route /_matrix and /_synapse to Synapse.",
        matches=match_snapshot(Observations, _is_matrix_login_missing),
        object="Ingress of {services.matrix.host}",
        about=("networking/public_path",),
        host="{services.matrix.host}",
        reproduce="clusterspec lab run --profile conformance --fault synapse_route_404",
    ),
    KnownIssue(
        slug="vault-oidc-silently-skipped",
        symptom="The bootstrap succeeds, but Vault has no auth mount oidc/.",
        observation="Vault has no OIDC or JWT auth method.",
        cause="The bootstrap skipped Vault's OIDC setup because the identity provider was unavailable.",
        remediation="Enable the OIDC auth method, and make the bootstrap fail if it cannot do so.",
        matches=_lacks_oidc_mount,
        object="Application vault",
        about=("secrets/vault", "identity/*", "vault-auth-method"),
        unproven="The lab bootstrap fails if it cannot enable the auth method, and no fault disables it.",
    ),
    inspection="Sign in by hand, and read the log of the identity provider at {services.identity.host}.",
)
