"""Logins: the identity provider and its relying parties."""

from clusterspec.core.findings.rule import Rule

TEST_ACCOUNT_REFUSED = Rule(
    "TestAccountRefused",
    summary="The identity provider refuses the test account.",
    remediation="Sign in manually with the test account to check its username and password.",
)
FORGED_IDENTITY_ACCEPTED = Rule(
    "ForgedIdentityAccepted",
    summary="A website that requires a login accepts a forged cookie, an unsigned token or an identity header.",
    remediation="Configure the application to verify cookies and tokens, and its proxy to remove identity headers "
    "from requests.",
)
LOGIN_MISSING = Rule(
    "LoginMissing",
    summary="A website listed in sign_in.websites does not require a login.",
    remediation="Re-enable authentication for the website, or remove the website from sign_in.websites.",
)
LOGIN_AT_OTHER_PROVIDER = Rule(
    "LoginAtOtherProvider",
    summary="A website listed in sign_in.websites redirects to a different identity provider than the one in "
    "the inventory.",
    remediation="Correct the issuer in the application's settings, or in the inventory.",
)
AUTHORIZATION_REQUEST_DIFFERS = Rule(
    "AuthorizationRequestDiffers",
    summary="The issuer, client ID, redirect URI or scopes of an application's OIDC login differ from the inventory.",
    remediation="Compare the application's OpenID Connect settings and its public URL with the inventory, and "
    "correct the side that has changed.",
)
STATE_PREDICTABLE = Rule(
    "StatePredictable",
    summary="An application reuses the OAuth `state` parameter across logins, or uses one that is too short.",
    remediation="Check the version and the settings of the application's OpenID Connect client.",
)
LOGIN_PAGE_NOT_SHOWN = Rule(
    "LoginPageNotShown",
    summary="The identity provider does not show its login page in response to an application's authorization request.",
    remediation="Find this request in the identity provider's log, and compare the OIDC client's settings with the "
    "inventory.",
)
DISCOVERY_UNUSABLE = Rule(
    "DiscoveryUnusable",
    summary="An OIDC discovery document lacks fields that clients need, or contains URLs that do not match the issuer.",
    remediation="Check the provider's public URL, the forwarded headers of its proxy, and the flows that it has "
    "enabled.",
)
SIGNING_KEYS_UNUSABLE = Rule(
    "SigningKeysUnusable",
    summary="The identity provider publishes no signing key, publishes a symmetric key, or does not sign its "
    "ID tokens with a published RSA key.",
    remediation="Check this OIDC client's signing key and algorithm in the identity provider.",
)
TOKEN_CLAIMS_DIFFER = Rule(
    "TokenClaimsDiffer",
    summary="The issuer, audience, user, state or nonce in an ID token or OIDC callback does not match the "
    "login request.",
    remediation="Check this OIDC client's scopes and claim mappings in the identity provider.",
)
TOKEN_TIMES_WRONG = Rule(
    "TokenTimesWrong",
    summary="A new ID token has already expired, or its issue time differs from the current time.",
    remediation="Compare the clocks of this machine and the identity provider's node, and check the configured "
    "token lifetime.",
)
CODE_EXCHANGE_DIFFERS = Rule(
    "CodeExchangeDiffers",
    summary="The token endpoint rejects a valid authorization code, or accepts a code that is reused, expired "
    "or fails PKCE verification.",
    remediation="Check this OIDC client's PKCE setting, authorization code lifetime and client secret in the "
    "identity provider.",
)
ACCOUNT_DIFFERS = Rule(
    "AccountDiffers",
    summary="An application's user account is missing after a login, exists before the first login, or differs "
    "from the identity provider's data.",
    remediation="Check which OIDC claims the application uses for the name, email address and role, and which "
    "values the identity provider sends.",
)
ROLE_DIFFERS = Rule(
    "RoleDiffers",
    summary="A browser login fails, or the user does not get the role that matches their groups at the "
    "identity provider.",
    remediation="If only the role is wrong, check the groups claim and the application's admin group. Otherwise "
    "read the logs of the application and the identity provider.",
)
SESSION_NOT_ENDED = Rule(
    "SessionNotEnded",
    summary="Signing out fails, or the session remains valid at the application or the identity provider.",
    remediation="Sign out manually, and check the logout settings in the application and in the identity provider.",
)
