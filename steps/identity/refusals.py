"""Steps that check that the identity provider rejects wrong passwords and unauthorized or disabled users."""

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.rules.shared import CODE_NOT_ISSUED, INVALID_LOGIN_NOT_REJECTED
from clusterspec.journeys.shared.people import SsoUser, SsoUsers
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, LoginAttempt, SignIn
from clusterspec.probes.oidc import codes
from clusterspec.probes.oidc.signin import REASON_CREDENTIALS, REASON_DISABLED, REASON_FORBIDDEN, Denied
from clusterspec.target.inventory import Inventory

scenarios("identity/refusals.feature")

REASONS = {
    "password": REASON_CREDENTIALS,
    "missing permission": REASON_FORBIDDEN,
    "disabled account": REASON_DISABLED,
}


@when(parsers.parse("the user signs in to {name:S} with a wrong password"), target_fixture="attempt")
def wrong_password(
    sign_in: SignIn, relying_party: GetSsoApplication, name: str, person: SsoUser
) -> LoginAttempt:
    return sign_in(relying_party(name), person, wrong_password=True)


@when(parsers.parse("the user signs in to {name:S} with the right password"), target_fixture="attempt")
def right_password(
    sign_in: SignIn, relying_party: GetSsoApplication, name: str, person: SsoUser
) -> LoginAttempt:
    return sign_in(relying_party(name), person)


@then(parsers.parse("the provider rejects the {reason}"))
def provider_rejects(attempt: LoginAttempt, inventory: Inventory, reason: str) -> None:
    expected_reason = codes.REPORTED_AS.get((inventory.identity.kind, REASONS[reason]), REASONS[reason])
    with blaming(INVALID_LOGIN_NOT_REJECTED, attempt.party.client_ref):
        assert isinstance(attempt.provider_answer, Denied), (
            f"the provider does not reject the login: {attempt.provider_answer}"
        )
        assert attempt.provider_answer.why == expected_reason, (
            f"the identity provider rejected the login for an unexpected reason: {attempt.provider_answer}"
        )


@then(parsers.parse("the provider accepts a user in the allowed group for {name:S}"))
def allowed_user_is_accepted(
    sign_in: SignIn, relying_party: GetSsoApplication, name: str, people: SsoUsers
) -> None:
    # Positive control: a provider that rejects every user may give the same reason.
    party = relying_party(name)
    with blaming(CODE_NOT_ISSUED, party.client_ref):
        assert sign_in(party, people.make()).callback.code, (
            "the provider issued no authorization code for a user in the allowed group"
        )
