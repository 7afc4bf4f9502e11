"""Steps that check that cert-manager renews certificates before they expire.

To observe a renewal, one scenario sets `renewBefore` to a few seconds less than the certificate's lifetime. The
`first` fixture is the TLS handshake from before that renewal.
"""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.check.health.operators.reconciliation import RENEWAL_OVERDUE
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.certificates import RENEWAL_NOT_SCHEDULED
from clusterspec.journeys.rules.names import CERTIFICATE_NOT_ISSUED
from clusterspec.journeys.rules.shared import UNEXPECTED_CERTIFICATE
from clusterspec.journeys.shared.certificates import PORT, is_verified
from clusterspec.journeys.shared.record import RequireSome, require_any
from clusterspec.journeys.shared.websites import MakeWebsites, ScratchWebsite
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import Scratch, StopAsUnsupported, Wait
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import cert_manager, tls
from clusterspec.probes.pki.cert_manager import CertificateResource
from clusterspec.probes.pki.certificates import Certificate
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Acme, Inventory

scenarios("certificates/renewal.feature")

RENEWAL_GRACE_PERIOD = timedelta(hours=1)
"""How late a renewal may be before it is overdue. cert-manager retries a failed renewal after an hour."""
SHORT = "short"
LIFETIME_HOURS = 2160
"""The lifetime of the certificates that the ACME CAs issue: 90 days."""


@then("every Certificate has a renewal time before its expiry", target_fixture="resources")
def renewal_is_before_expiry(
    api: Api, eventually: Wait, some: RequireSome
) -> tuple[CertificateResource, ...]:
    some("Certificate", cert_manager.list_certificates(api, selector=NON_TEST_SELECTOR))
    with blaming_last_poll(
        RENEWAL_NOT_SCHEDULED,
        lambda resources: subjects.first_object_ref(
            "Certificate", (resource for resource in resources if _find_unscheduled([resource]))
        ),
    ):
        return eventually(
            lambda: require_any(
                "Certificate", cert_manager.list_certificates(api, selector=NON_TEST_SELECTOR)
            ),
            lambda resources: not _find_unscheduled(resources),
            expected="every Certificate has a renewal time before its expiry",
            timeouts="certificate_issued",
            abort_if=lambda resources: (
                "; ".join(
                    _find_unscheduled([resource for resource in resources if not _is_pending(api, resource)])
                )
                or None
            ),
        )


def _is_pending(api: Api, resource: CertificateResource) -> bool:
    """Return whether a Certificate's first issuance may still be in progress."""
    return resource.not_after is None and resource.names_one_of(cert_manager.list_issuers(api))


def _find_unscheduled(resources: Sequence[CertificateResource]) -> list[str]:
    """Describe each Certificate that has no renewal time before its expiry."""
    return [
        str(resource)
        for resource in resources
        if resource.renewal is None or resource.not_after is None or resource.renewal >= resource.not_after
    ]


@then("no renewal is overdue")
def no_renewal_is_overdue(resources: tuple[CertificateResource, ...]) -> None:
    now = datetime.now(UTC)
    overdue = [
        resource
        for resource in resources
        if resource.renewal is None or resource.renewal + RENEWAL_GRACE_PERIOD < now
    ]
    with blaming(RENEWAL_OVERDUE, subjects.first_object_ref("Certificate", overdue)):
        assert [str(resource) for resource in overdue] == [], (
            f"Certificate renewals are overdue: {format_value(overdue)}"
        )


@given("an ACME environment without rate limits")
def environment_without_limits(acme: Acme, unsupported: StopAsUnsupported) -> None:
    if acme.chosen.is_limited:
        unsupported("a public CA rate-limits certificates for the same hostname")


@given(
    parsers.parse("a website whose certificate is due for renewal {seconds:d} seconds after issuance"),
    target_fixture="website",
)
def website_with_short_certificate(
    scratch: Scratch, make_website: MakeWebsites, acme: Acme, seconds: int
) -> ScratchWebsite:
    site = make_website("short", secret=SHORT)
    scratch.apply(
        "certificate.yaml",
        name=site.secret,
        host=site.host,
        issuer=acme.issuer,
        duration=f"{LIFETIME_HOURS}h",
        renew_before=f"{LIFETIME_HOURS * 3600 - seconds}s",
    )
    return site


@when("the ingress VIP serves the website's first certificate", target_fixture="first")
def first_is_served(
    eventually: Wait,
    workstation: Vantage,
    inventory: Inventory,
    website: ScratchWebsite,
    acme: Acme,
    within_issuance: Timeouts,
) -> Handshake:
    with blaming(UNEXPECTED_CERTIFICATE, subjects.host_ref(website.host)):
        handshake = eventually(
            lambda: _try_handshake(workstation, inventory, website, acme),
            is_verified,
            expected=f"{website.host} has a certificate",
            timeouts=within_issuance,
            vantage=workstation.name,
        )
        assert isinstance(handshake, Handshake)
    return handshake


def _try_handshake(
    workstation: Vantage, inventory: Inventory, website: ScratchWebsite, acme: Acme
) -> Handshake | NetworkFailure:
    return tls.handshake(workstation, str(inventory.vips.ingress), PORT, website.host, acme.chosen.roots)


@then("cert-manager issues a new certificate for the same names")
def certificate_is_renewed(eventually: Wait, api: Api, website: ScratchWebsite, first: Handshake) -> None:
    renewed = _wait_for_renewal(eventually, api, website, first)
    with blaming(CERTIFICATE_NOT_ISSUED, Ref("Certificate", website.namespace, website.secret)):
        assert (renewed.serial != first.serial, renewed.sans) == (True, first.sans), (
            f"the renewed certificate has serial {renewed.serial} and covers "
            f"{format_value(renewed.sans)}; expected a serial other than {first.serial}, covering "
            f"{format_value(first.sans)}"
        )
        assert renewed.not_before > first.not_before, (
            f"the new certificate is valid from {renewed.not_before}, but the old certificate from {first.not_before}"
        )


def _wait_for_renewal(eventually: Wait, api: Api, website: ScratchWebsite, first: Handshake) -> Certificate:
    with blaming(CERTIFICATE_NOT_ISSUED, Ref("Certificate", website.namespace, website.secret)):
        eventually(
            lambda: cert_manager.list_certificates(api, website.namespace),
            lambda resources: any(resource.ready and resource.revision > 1 for resource in resources),
            expected=f"the certificate of {website.host} is issued a second time",
            timeouts="certificate_issued",
        )
        # With a slow ingress controller, `first` may already be the renewed certificate. In that case, this waits for
        # the next renewal.
        stored = eventually(
            lambda: cert_manager.read_stored_certificate(api, website.namespace, website.secret),
            lambda certificate: certificate is not None and certificate.serial != first.serial,
            expected=f"the Secret of {website.host} contains a new certificate",
            timeouts="certificate_issued",
        )
        assert stored is not None
    return stored


@then("the ingress VIP serves the new certificate")
def renewed_is_served(
    eventually: Wait,
    workstation: Vantage,
    inventory: Inventory,
    website: ScratchWebsite,
    acme: Acme,
    first: Handshake,
) -> None:
    with blaming(UNEXPECTED_CERTIFICATE, subjects.host_ref(website.host)):
        eventually(
            lambda: _try_handshake(workstation, inventory, website, acme),
            lambda handshake: (
                isinstance(handshake, Handshake) and handshake.verified and handshake.serial != first.serial
            ),
            expected=f"{website.host} has a newer certificate than {first.serial[:16]}…",
            timeouts="website_answers",
            vantage=workstation.name,
        )
