"""Steps that check that every website has a valid certificate from the selected ACME environment."""

from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta

import pytest
from pytest_bdd import scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch, describe_set_mismatch, format_value
from clusterspec.journeys.rules.certificates import (
    ISSUER_NOT_AS_PLANNED,
    ISSUER_NOT_READY,
    TRUST_BUNDLE_DIFFERS,
)
from clusterspec.journeys.rules.names import CERTIFICATE_NOT_ISSUED
from clusterspec.journeys.rules.shared import UNEXPECTED_CERTIFICATE
from clusterspec.journeys.shared.certificates import (
    PORT,
    HandshakesByHost,
    collect_handshakes,
    get_roots,
    get_staging_roots,
    is_verified,
)
from clusterspec.journeys.shared.record import Recorder, RequireSome, require_any
from clusterspec.journeys.shared.websites import (
    MakeWebsites,
    ScratchWebsite,
    Websites,
    websites_of_the_cluster,
)
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import Scratch, StopAsUnsupported, Wait
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import cert_manager, certificates, tls
from clusterspec.probes.pki.cert_manager import CertificateResource, Issuer
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Acme, AcmeEnvironment, Inventory

scenarios("certificates/issuance.feature")

WILDCARD = "wildcard"
DNS_01 = "DNS-01"
_CERT_MANAGER = Ref("cert-manager", "", "")
HandshakesWith = Callable[[AcmeEnvironment], HandshakesByHost]


@pytest.fixture
def handshakes_with(
    workstation: Vantage,
    inventory: Inventory,
    websites: Websites,
    acme: Acme,
    unsupported: StopAsUnsupported,
    record: Recorder,
) -> HandshakesWith:
    """Return a function that connects to each website at the ingress VIP, trusting an ACME environment's roots."""

    def handshakes(environment: AcmeEnvironment) -> HandshakesByHost:
        roots = get_roots(acme, environment, unsupported)
        by_host = collect_handshakes(workstation, str(inventory.vips.ingress), websites.hosts, roots)
        return require_any("website", record("the handshakes at the ingress VIP", by_host, workstation))

    return handshakes


@then("every website's chain verifies with the chosen environment's roots")
def chains_verify(handshakes_with: HandshakesWith, acme: Acme) -> None:
    handshakes = handshakes_with(acme.chosen)
    invalid = {
        host: str(handshake)
        for host, handshake in handshakes.items()
        if not _is_issued_by(handshake, acme.chosen)
    }
    with blaming(UNEXPECTED_CERTIFICATE, subjects.first_name_ref("Host", invalid)):
        assert invalid == {}, (
            f"certificates do not verify against the selected ACME environment: {format_value(invalid)}"
        )


def _is_issued_by(handshake: Handshake | NetworkFailure, environment: AcmeEnvironment) -> bool:
    """Return whether the server's certificate chain verifies and comes from this ACME environment.

    An environment without its own root CA file uses a general trust store, which trusts many CAs. In that case the
    issuer's organization must match too.
    """
    issuer = handshake.issuer if isinstance(handshake, Handshake) else ""
    return is_verified(handshake) and (
        environment.roots is not None or f"O={environment.organization}" in issuer
    )


@then("no website's chain verifies with the other environment's roots")
def chains_do_not_verify_elsewhere(handshakes_with: HandshakesWith, acme: Acme) -> None:
    handshakes = _require_handshakes(handshakes_with(acme.other))
    trusted = {host: str(handshake) for host, handshake in handshakes.items() if is_verified(handshake)}
    with blaming(UNEXPECTED_CERTIFICATE, subjects.first_name_ref("Host", trusted)):
        assert trusted == {}, (
            f"certificates verify against the ACME environment that is not selected: {format_value(trusted)}"
        )


def _require_handshakes(handshakes: HandshakesByHost) -> HandshakesByHost:
    failures = {host: outcome for host, outcome in handshakes.items() if not isinstance(outcome, Handshake)}
    with blaming(UNEXPECTED_CERTIFICATE, subjects.first_name_ref("Host", failures)):
        assert not failures, f"TLS handshakes failed: {format_value(failures)}"
    return handshakes


@then("every certificate names its host and is valid for the number of days in the inventory")
def certificates_are_valid(handshakes_with: HandshakesWith, acme: Acme) -> None:
    until = datetime.now(UTC) + timedelta(days=acme.days_left)
    invalid = {
        host: str(handshake)
        for host, handshake in handshakes_with(acme.chosen).items()
        if not _is_valid(handshake, host, until)
    }
    with blaming(UNEXPECTED_CERTIFICATE, subjects.first_name_ref("Host", invalid)):
        assert invalid == {}, (
            f"certificates are missing, do not cover their host, or expire within {acme.days_left} "
            f"days: {format_value(invalid)}"
        )


def _is_valid(handshake: object, host: str, valid_until: datetime) -> bool:
    return isinstance(handshake, Handshake) and handshake.covers(host) and handshake.not_after >= valid_until


@then("the trust bundle of every namespace has a staging root exactly when staging is chosen")
def bundles_fit_environment(
    api: Api, inventory: Inventory, acme: Acme, unsupported: StopAsUnsupported, record: Recorder
) -> None:
    internal_ca, staging = inventory.internal_ca, _read_staging_roots(acme, unsupported)
    bundles = record(
        "the trust bundles", cert_manager.read_ca_bundles(api, internal_ca.bundle, internal_ca.bundle_key)
    )
    with blaming(TRUST_BUNDLE_DIFFERS, Ref("Bundle", "", internal_ca.bundle)):
        assert (
            has_staging_root := {
                name: bool(staging & {root.fingerprint for root in bundle})
                for name, bundle in bundles.items()
            }
        ) == (
            expected := dict.fromkeys(
                {inventory.services["cert-manager"].namespace, *bundles}, acme.environment == "staging"
            )
        ), describe_mismatch("staging root CA in the trust bundle, by namespace", has_staging_root, expected)


def _read_staging_roots(acme: Acme, unsupported: StopAsUnsupported) -> set[str]:
    """Return the fingerprints of staging's root certificates."""
    file = get_staging_roots(acme, unsupported)
    return {root.fingerprint for root in certificates.read_all(file.read_bytes(), str(file))}


@then("every issuer is Ready", target_fixture="issuers")
def issuers_are_ready(api: Api, record: Recorder) -> tuple[Issuer, ...]:
    issuers = require_any("issuer", record("the issuers", cert_manager.list_issuers(api)))
    with blaming(ISSUER_NOT_READY, _get_first_issuer(issuer for issuer in issuers if not issuer.ready)):
        assert (unready := [str(issuer) for issuer in issuers if not issuer.ready]) == [], (
            f"issuers are not Ready: {format_value(unready)}"
        )
    return issuers


def _get_first_issuer(issuers: Iterable[Issuer]) -> Ref:
    ref = subjects.first_object_ref("ClusterIssuer", issuers)
    return Ref("Issuer", ref.namespace, ref.name) if ref.namespace else ref


@then(
    "every Certificate is Ready, from an existing issuer of its namespace or the cluster",
    target_fixture="resources",
)
def certificates_are_ready(
    api: Api, issuers: tuple[Issuer, ...], eventually: Wait, some: RequireSome
) -> tuple[CertificateResource, ...]:
    some("Certificate", cert_manager.list_certificates(api, selector=NON_TEST_SELECTOR))
    with blaming_last_poll(
        CERTIFICATE_NOT_ISSUED,
        lambda resources: subjects.first_object_ref("Certificate", _find_unissued(resources, issuers)),
    ):
        return eventually(
            lambda: require_any(
                "Certificate", cert_manager.list_certificates(api, selector=NON_TEST_SELECTOR)
            ),
            lambda resources: not _find_unissued(resources, issuers),
            expected="every Certificate is Ready and refers to an existing issuer",
            # A first issuance may be under way.
            timeouts="certificate_issued",
            abort_if=lambda resources: (
                "; ".join(str(resource) for resource in resources if not resource.names_one_of(issuers))
                or None
            ),
        )


def _find_unissued(
    resources: Iterable[CertificateResource], issuers: tuple[Issuer, ...]
) -> list[CertificateResource]:
    """Return the Certificates that are not Ready. Any with a missing issuer come first, as they abort the wait."""
    unissued = (resource for resource in resources if not (resource.ready and resource.names_one_of(issuers)))
    return sorted(unissued, key=lambda resource: resource.names_one_of(issuers))


@then("on the reference platform, every website with TLS has a Certificate from the issuer in the inventory")
def websites_have_certificates(
    api: Api,
    inventory: Inventory,
    resources: tuple[CertificateResource, ...],
    record: Recorder,
    some: RequireSome,
) -> None:
    if inventory.conventions:
        websites = websites_of_the_cluster(api, inventory, record, some)
        with blaming(ISSUER_NOT_AS_PLANNED, Ref("ClusterIssuer", "", inventory.acme.issuer)):
            issuers = _get_website_issuers(websites, resources)
            assert issuers == (expected := {f"ClusterIssuer/{inventory.acme.issuer}"}), describe_set_mismatch(
                "the websites' certificate issuers differ from the inventory", issuers, expected
            )


def _get_website_issuers(websites: Websites, resources: tuple[CertificateResource, ...]) -> set[str]:
    by_secret = {(resource.namespace, resource.secret): resource.issuer for resource in resources}
    secrets = {secret for route in websites.ingresses for secret in route.secrets}
    return {by_secret.get(secret, f"no Certificate for {secret}") for secret in secrets}


@then("the issuer in the inventory has the chosen environment's directory URL")
def issuer_uses_environment(api: Api, acme: Acme, record: Recorder) -> None:
    issuers = record("the issuers", cert_manager.list_issuers(api))
    directories = {issuer.name: issuer.directory for issuer in issuers if not issuer.namespace}
    with blaming(ISSUER_NOT_AS_PLANNED, Ref("ClusterIssuer", "", acme.issuer)):
        assert directories.get(acme.issuer) == acme.chosen.directory, (
            f"the ACME server of issuer {acme.issuer} is {format_value(directories.get(acme.issuer))}; "
            f"the inventory expects {format_value(acme.chosen.directory)}"
        )


@then("every ACME issuer has only DNS-01 solvers, one of them for the domain")
def only_dns01_solvers(api: Api, inventory: Inventory, record: Recorder) -> None:
    issuers = record(
        "the ACME issuers", [issuer for issuer in cert_manager.list_issuers(api) if issuer.directory]
    )
    with blaming(ISSUER_NOT_AS_PLANNED, _CERT_MANAGER):
        assert [
            issuer
            for issuer in issuers
            if any(solver.is_for(inventory.cluster.domain) for solver in issuer.solvers)
        ], (
            f"no ACME issuer has a solver for {inventory.cluster.domain}; the issuers are: {format_value(issuers)}"
        )
    with blaming(ISSUER_NOT_AS_PLANNED, _get_first_issuer(filter(_has_other_solver, issuers))):
        assert (other_issuers := [str(issuer) for issuer in issuers if _has_other_solver(issuer)]) == [], (
            f"issuers have solvers other than DNS-01: {format_value(other_issuers)}"
        )


def _has_other_solver(issuer: Issuer) -> bool:
    return not all(solver.kind.startswith(f"{DNS_01} ") for solver in issuer.solvers)


@then("every recent challenge is DNS-01")
def only_dns01_challenges(api: Api, record: Recorder) -> None:
    pending = record("the pending challenges", cert_manager.list_challenges(api))
    presented = record("the types of challenge in the last hour", cert_manager.list_presented_challenges(api))
    with blaming(ISSUER_NOT_AS_PLANNED, _CERT_MANAGER):
        assert (challenge_types := presented | {challenge.kind for challenge in pending}) <= {DNS_01}, (
            f"recent ACME challenges used {format_value(challenge_types)}; expected only {DNS_01}"
        )


@when("cert-manager issues a certificate for exactly one wildcard name", target_fixture="wildcard")
def issue_wildcard_certificate(
    eventually: Wait,
    api: Api,
    scratch: Scratch,
    make_website: MakeWebsites,
    acme: Acme,
    record: Recorder,
    within_issuance: Timeouts,
) -> str:
    """Return the wildcard name."""
    wildcard = f"*.{make_website.name('wild')}"
    scratch.apply("certificate.yaml", name=WILDCARD, host=wildcard, issuer=acme.issuer, renew_before="")
    return _wait_for_issuance(eventually, api, scratch, wildcard, record, within_issuance)


def _wait_for_issuance(
    eventually: Wait, api: Api, scratch: Scratch, wildcard: str, record: Recorder, timeouts: Timeouts
) -> str:
    with blaming(CERTIFICATE_NOT_ISSUED, Ref("Certificate", scratch.namespace, WILDCARD)):
        eventually(
            lambda: cert_manager.list_certificates(api, scratch.namespace),
            lambda resources: any(resource.ready for resource in resources),
            expected=f"a certificate for {wildcard} is issued",
            timeouts=timeouts,
        )
        stored = record(
            "the certificate", cert_manager.read_stored_certificate(api, scratch.namespace, WILDCARD)
        )
        assert stored is not None and stored.sans == (wildcard,), (  # noqa: PT018 - one check
            f"the issued certificate is {format_value(stored)}; expected one for exactly {wildcard}"
        )
    return wildcard


@when("a website has a hostname that matches the wildcard", target_fixture="website")
def website_below(make_website: MakeWebsites, wildcard: str) -> ScratchWebsite:
    return make_website("below", host=wildcard.replace("*", "any-name"), secret=WILDCARD)


@then("the ingress VIP serves that website with the wildcard certificate")
def wildcard_is_served(
    eventually: Wait,
    workstation: Vantage,
    inventory: Inventory,
    website: ScratchWebsite,
    wildcard: str,
    acme: Acme,
) -> None:
    with blaming(UNEXPECTED_CERTIFICATE, subjects.host_ref(website.host)):
        eventually(
            lambda: tls.handshake(
                workstation, str(inventory.vips.ingress), PORT, website.host, acme.chosen.roots
            ),
            lambda handshake: is_verified(handshake) and getattr(handshake, "sans", ()) == (wildcard,),
            expected=f"{website.host} presents the certificate for {wildcard}",
            timeouts="website_answers",
            vantage=workstation.name,
        )
