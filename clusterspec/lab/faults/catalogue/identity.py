"""SSO faults in the identity provider, its relying parties, and their shared settings."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import certificates, identity, kubernetes
from clusterspec.lab.faults.kinds.builders import edit_service_config
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT
from clusterspec.lab.faults.kinds.together import Together

_KEYCLOAK = kubernetes.workload_path("identity")
_GITEA = kubernetes.workload_path("gitea")
_INTERNAL_HOSTNAME = "identity.{services.identity.namespace}.svc.cluster.local"
_GITEA_CREDENTIAL = "{credentials.gitea-client.kubernetes_secret.name}"
_PROVIDER_FEATURES = ("identity/identity_provider", "identity/codes")
_LOGINS_REACH_PROVIDER_SCENARIO, _FOREIGN_REDIRECT_REFUSED_SCENARIO, _PROVIDER_SERVES_KEYS_SCENARIO = (
    "logins-reach-provider",
    "foreign-redirect-refused",
    "provider-serves-keys",
)
_TEST_ACCOUNT_ARRIVES_SCENARIO = "test-account-arrives"
"""The scenario that logs in without JavaScript. Among the lab's applications, only Gitea supports that."""
_OUTSIDER_REFUSED_SCENARIO = "outsider-refused"
_SCENARIOS_NEEDING_PROVIDER = (
    *_PROVIDER_FEATURES,
    "login-leads-to-provider",
    "identity/refusals",
    "identity/forgeries",
    _LOGINS_REACH_PROVIDER_SCENARIO,
    _FOREIGN_REDIRECT_REFUSED_SCENARIO,
    _PROVIDER_SERVES_KEYS_SCENARIO,
)
_SCENARIOS_NEEDING_LOGIN = ("identity/single_sign_on", "matrix-login-token", _TEST_ACCOUNT_ARRIVES_SCENARIO)
_ADMIN_GROUP_SCENARIOS = ("sso-admin", "sso-promoted", "sso-demoted")
"""Scenarios in which group membership grants admin permissions."""
_WEBSITES_ANSWER_VISITOR_SCENARIO = "websites-answer-visitor"
_OTHER_CLIENT_CODE_SCENARIO = "forgery-refused[*, a code of another client, *]"
_DEPENDENCIES_ACYCLIC_SCENARIO = "dependencies-acyclic"


def _list_login_scenarios(party: str) -> tuple[str, ...]:
    """Return the scenarios that test successful or rejected logins to an application."""
    return (
        f"wrong-password-refused[{party}]",
        f"outsider-refused[{party}]",
        f"disabled-account-refused[{party}]",
        f"code-needs-client-secret[{party}]",
        f"forgery-refused[{party}, *]",
        f"foreign-audience-refused[{party}]",
        f"identity/single_sign_on[{party}]",
    )


def _list_client_scenarios(party: str) -> tuple[str, ...]:
    """Return the scenarios that use the identity provider with this application's client."""
    return (
        f"id-token-signed-asymmetrically[{party}]",
        f"login-state-unchanged[{party}]",
        f"provider-clock[{party}]",
        f"code-needs-verifier[{party}]",
        f"code-single-use[{party}]",
        f"code-short-lived[{party}]",
    )


IDENTITY_PROVIDER_503 = Fault(
    slug="identity_provider_503",
    kind=kubernetes.scale_to_zero("identity"),
    says="the identity provider has no pods, and its URL returns HTTP 503",
    cause="authentik-503",
    object="Deployment {services.identity.namespace}/{services.identity.workload}",
    must_fail=(*_SCENARIOS_NEEDING_PROVIDER, *_SCENARIOS_NEEDING_LOGIN),
    may_fail=(
        "login-requests-unique",
        "forged-identity-refused",
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        "networking/vps_proxy_resilience",
        "workloads-have-pods",
        "identity-provider-canary",
    ),
    shows=symptoms.detect_provider_status(503),
)
CLIENT_SECRET_DIFFERS = Fault(
    slug="client_secret_differs",
    kind=identity.ProviderChanged("secret gitea", {"is_kept": False}),
    says="Gitea's client secret differs between the identity provider and Vault",
    cause="sso-two-sources",
    object="Client gitea",
    must_fail=(
        "identity/single_sign_on[Gitea]",
        _TEST_ACCOUNT_ARRIVES_SCENARIO,
        "code-needs-client-secret[Gitea]",
        # The login fails before the code or the token is checked.
        "forgery-refused[Gitea, an expired code, the code]",
        "forgery-refused[Gitea, a code of another client, the code]",
        "foreign-audience-refused[Gitea]",
        *_list_client_scenarios("Gitea"),
    ),
)
REDIRECT_URI_MISSING = Fault(
    slug="redirect_uri_missing",
    kind=identity.ProviderChanged("client gitea", {"redirectUris": ["https://nowhere.invalid/callback"]}),
    says="the identity provider has the wrong redirect URI for Gitea",
    cause="redirect-uri-missing",
    object="Client gitea",
    must_fail=(
        "login-leads-to-provider[Gitea]",
        _LOGINS_REACH_PROVIDER_SCENARIO,
        _FOREIGN_REDIRECT_REFUSED_SCENARIO,
        _TEST_ACCOUNT_ARRIVES_SCENARIO,
        *_list_login_scenarios("Gitea"),
        *_list_client_scenarios("Gitea"),
    ),
    may_fail=(_OTHER_CLIENT_CODE_SCENARIO,),
)
REDIRECT_URI_OPEN = Fault(
    slug="redirect_uri_open",
    kind=identity.ProviderChanged("client gitea", {"redirectUris": ["*"]}),
    says="the identity provider accepts any redirect URI for Gitea",
    cause="redirect-uri-open",
    object="Client gitea",
    must_fail=(
        "redirect-uri-exact[Gitea]",
        _FOREIGN_REDIRECT_REFUSED_SCENARIO,
        _TEST_ACCOUNT_ARRIVES_SCENARIO,
    ),
)
CLIENT_PUBLIC = Fault(
    slug="client_public",
    # A public client has no secret and gets a new one when it becomes confidential again. Reverting the first part
    # restores the secret from Vault.
    kind=Together(
        (
            identity.ProviderChanged("secret gitea", {"is_kept": False}),
            identity.ProviderChanged("client gitea", {"publicClient": True}),
        )
    ),
    says="Gitea's client at the identity provider is public, so that it needs no secret",
    cause="client-public",
    object="Client gitea",
    must_fail=("code-needs-client-secret[Gitea]",),
)
GROUPS_CLAIM_ABSENT = Fault(
    slug="groups_claim_absent",
    kind=identity.ProviderChanged(
        "mapper groups groups", {"config": {"id.token.claim": "false", "userinfo.token.claim": "false"}}
    ),
    says="the identity provider issues no groups claim",
    cause="groups-claim-absent",
    object="IdentityProvider {services.identity.host}",
    must_fail=_ADMIN_GROUP_SCENARIOS,
    # Vault may refuse logins without this claim.
    may_fail=(
        "identity/single_sign_on[Vault]",
        "code-needs-client-secret[Vault]",
        "redirect-uri-exact[Vault]",
        "forgery-refused[Vault, *]",
        "foreign-audience-refused[Vault]",
        _OTHER_CLIENT_CODE_SCENARIO,
    ),
)
ISSUER_INTERNAL = Fault(
    slug="issuer_internal",
    kind=kubernetes.set_environment(_KEYCLOAK, {"KC_HOSTNAME": f"http://{_INTERNAL_HOSTNAME}"}),
    says="the identity provider advertises an issuer URL that resolves only inside the cluster",
    cause="oidc-internal-authorize-url",
    object="IdentityProvider {services.identity.host}",
    must_fail=(*_PROVIDER_FEATURES, _PROVIDER_SERVES_KEYS_SCENARIO),
    # Clients that cached the discovery document still have the public URLs; the login pages have the internal ones.
    may_fail=(
        "identity/any_provider",
        "identity/login_start",
        "identity/refusals",
        "identity/forgeries",
        *_SCENARIOS_NEEDING_LOGIN,
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
    ),
    shows=symptoms.detect_provider_issuer(_INTERNAL_HOSTNAME),
)
GITEA_BEFORE_ITS_SECRET = Fault(
    slug="gitea_before_its_secret",
    kind=kubernetes.ObjectRemoved(
        f"{kubernetes.collection_path('gitea', 'external-secrets.io/v1beta1 externalsecrets')}/{_GITEA_CREDENTIAL}",
        made=f"{kubernetes.collection_path('gitea', 'v1 secrets')}/{_GITEA_CREDENTIAL}",
        rolls=_GITEA,
    ),
    says="Gitea starts before its client secret exists",
    cause="gitea-crashloop-10h",
    object="Secret {services.gitea.namespace}/{credentials.gitea-client.kubernetes_secret.name}",
    must_fail=(
        "login-leads-to-provider[Gitea]",
        "login-requests-unique[Gitea]",
        *_list_login_scenarios("Gitea"),
        *_list_client_scenarios("Gitea"),
        "nothing-starts-before-its-secrets",
        "bootstrap-allows-first-login",
    ),
    may_fail=(
        "bootstrap-without-crash-loop",
        "gitea-restore",
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        _DEPENDENCIES_ACYCLIC_SCENARIO,
        "identity/any_provider",
        _TEST_ACCOUNT_ARRIVES_SCENARIO,
        _OTHER_CLIENT_CODE_SCENARIO,
        "code-needs-client-secret[Gitea]",
        "redirect-uri-exact[Gitea]",
        "forgery-refused[Gitea, *]",
        "foreign-audience-refused[Gitea]",
        "bootstrap/second_run",
    ),
    shows=symptoms.detect_waiting_container("{services.gitea.namespace}", "CreateContainerConfigError"),
)
SYNAPSE_ROUTE_404 = Fault(
    slug="synapse_route_404",
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("matrix", "networking.k8s.io/v1 ingresses/*"),
        {"spec": {"rules": {EACH_ELEMENT: {"http": {"paths": {EACH_ELEMENT: {"path": "/somewhere-else"}}}}}}},
    ),
    says="the Ingress has no path to Synapse's API",
    cause="synapse-route-404",
    object="Ingress of {services.matrix.host}",
    must_fail=(
        "login-leads-to-provider[Matrix]",
        "login-requests-unique[Matrix]",
        *_list_login_scenarios("Matrix"),
        "identity/matrix_client",
    ),
    may_fail=(
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        _OTHER_CLIENT_CODE_SCENARIO,
        "code-needs-client-secret[Matrix]",
        "redirect-uri-exact[Matrix]",
        "forgery-refused[Matrix, *]",
        "foreign-audience-refused[Matrix]",
    ),
)
PROVIDER_CLOCK_OFF = Fault(
    slug="provider_clock_off",
    kind=kubernetes.set_environment(
        _KEYCLOAK,
        {
            "LD_PRELOAD": "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1",
            "FAKETIME": "+10m",
            # The monotonic clock stays real: otherwise Java's timeouts expire either never or immediately.
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        },
    ),
    says="the identity provider's clock is ten minutes ahead (shifted with libfaketime)",
    cause="provider-clock-off",
    object="IdentityProvider {services.identity.host}",
    must_fail=("provider-clock",),
    # Each application decides whether it accepts a token from the future.
    may_fail=(*_SCENARIOS_NEEDING_LOGIN, "identity/forgeries"),
    shows=symptoms.detect_rollout(_KEYCLOAK, "FAKETIME"),
)
PROVIDER_CERTIFICATE_UNTRUSTED = Fault(
    slug="provider_certificate_untrusted",
    kind=Together(
        (
            kubernetes.scale_to_zero("cert-manager"),
            certificates.UntrustedCertificate("identity"),
        )
    ),
    says="the identity provider serves a certificate from an untrusted CA",
    cause="provider-certificate-untrusted",
    object="Certificate of {services.identity.host}",
    must_fail=(
        *_SCENARIOS_NEEDING_PROVIDER,
        *_SCENARIOS_NEEDING_LOGIN,
        "website-chain-of-environment",
    ),
    may_fail=(
        "certificates/*",
        "networking/*",
        "forged-identity-refused",
        "identity/login_start",
        "dns/external_dns",
        "bootstrap/second_run",
        "workloads-have-pods",
        "identity-provider-canary",
    ),
    shows=symptoms.detect_certificate_chain("identity", by=""),
    alone=True,
)
CODE_LIFETIME_LONG = Fault(
    slug="code_lifetime_long",
    kind=identity.ProviderChanged("realm", {"accessCodeLifespan": 3600}),
    says="an authorization code is valid for an hour",
    cause="code-lifetime-long",
    object="IdentityProvider {services.identity.host}",
    must_fail=(
        "code-short-lived",
        "forgery-refused[*, an expired code, *]",
    ),
)
SIGNED_WITH_A_SECRET = Fault(
    slug="signed_with_a_secret",
    kind=identity.ProviderChanged("client vault", {"attributes": {"id.token.signed.response.alg": "HS256"}}),
    says="ID tokens for Vault are signed with HS256, using the client secret",
    cause="hs256-no-signing-key",
    object="Client vault",
    must_fail=(
        "id-token-signed-asymmetrically[Vault]",
        "identity/single_sign_on[Vault]",
        "code-needs-client-secret[Vault]",
        "foreign-audience-refused[Vault]",
    ),
)
OUTSIDERS_LET_IN = Fault(
    slug="outsiders_let_in",
    kind=identity.ProviderChanged("step outsiders", {"requirement": "DISABLED"}),
    says="users outside the allowed group may sign in",
    cause="nonexistent-group",
    object="IdentityProvider {services.identity.host}",
    must_fail=(_OUTSIDER_REFUSED_SCENARIO,),
)
ADMIN_GROUP_FORGOTTEN = Fault(
    slug="admin_group_forgotten",
    kind=edit_service_config(
        "gitea", "configure.sh", '--admin-group "[^"]*"', '--admin-group "an-empty-group"'
    ),
    says="Gitea's admin group is set to a group without members",
    cause="admin-group-forgotten",
    object="Application gitea",
    must_fail=tuple(f"{scenario}[Gitea]" for scenario in _ADMIN_GROUP_SCENARIOS),
    shows=symptoms.detect_rollout(_GITEA, "clusterspec/restarted-for"),
)
