"""Check that a host presents a valid certificate that is not about to expire, at every IP address."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from clusterspec.check.diagnosis.website_rules import (
    PRIVATE_AUTHORITY,
    SERVED_CERTIFICATE_ENDING,
    SERVED_CERTIFICATE_INVALID,
)
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.gitops import ownership_conflicts
from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.tracing import requests
from clusterspec.check.tracing.requests import FailedRequest, attach_request_path
from clusterspec.check.websites.outcome import NO_RESPONSE, HostNotChecked, HostPassed, HostResult
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.check.websites.visitor import is_private
from clusterspec.check.websites.visits import front_page
from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.routes import matches_hostname
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web.exchange import Endpoint

_MIN_VALIDITY = timedelta(days=10)


def check_certificates(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Yield the result of each address of a host."""
    visits = survey.visits[host.name].values()
    handshakes = {
        visit.endpoint: visit.handshake for visit in visits if isinstance(visit.handshake, Handshake)
    }
    if not handshakes and (host.tls or not survey.answering(host)):
        yield HostNotChecked(host.name, NO_RESPONSE, blocked=True)
    elif not handshakes:
        yield HostNotChecked(host.name, "the host does not use TLS")
    for endpoint, handshake in handshakes.items():
        has_better_elsewhere = any(
            other.verified and other.not_after > handshake.not_after for other in handshakes.values()
        )
        has_better_elsewhere |= not handshake.verified and any(
            other.verified for other in handshakes.values()
        )
        yield from _check_handshake(
            survey, host, endpoint, handshake, has_better_elsewhere=has_better_elsewhere
        )


def _check_handshake(
    survey: WebsiteSurvey,
    host: PublishedHost,
    endpoint: Endpoint,
    handshake: Handshake,
    *,
    has_better_elsewhere: bool,
) -> Iterator[HostResult]:
    """Check the certificate served at one address.

    If another address of the host serves a better certificate, a problem is attributed to this address only.
    """
    snapshot, now = survey.snapshot, datetime.now(UTC)
    failure = FailedRequest(host, endpoint, front_page(host)[0] or host.served[0], str(handshake), "tls")
    certificate_objects = _find_certificates(snapshot, host.name)
    has_valid_name_and_dates = (
        handshake.covers(host.name) and handshake.not_before <= now < handshake.not_after
    )
    # TLS passthrough is often meant for clients that trust a private CA.
    may_use_private_ca = failure.path.protocol == "tls" or (
        is_private(endpoint.address)
        and any(_has_private_issuer(snapshot, ref) for ref in certificate_objects)
    )
    is_usable = handshake.verified or (
        has_valid_name_and_dates and may_use_private_ca and not has_better_elsewhere
    )
    subject = Ref("Address", "", endpoint.address) if has_better_elsewhere else Ref("Host", "", host.name)
    if not is_usable:
        reason = (
            handshake.why_not
            if handshake.covers(host.name)
            else f"it is for {', '.join(handshake.sans) or handshake.subject}"
        )
        cause = Finding.of(
            SERVED_CERTIFICATE_INVALID, subject, f"the certificate of {host.name} at {endpoint}: {reason}"
        )
        if has_valid_name_and_dates:
            advice = (
                "Serve the full certificate chain. For a private CA, set cluster.ca_file in inventory.toml."
            )
            cause = replace(cause, remediation=advice)
        causes = [] if has_better_elsewhere else requests.find_object_causes(snapshot, failure)
        if not (has_better_elsewhere or handshake.covers(host.name)):
            causes = _find_overwritten_secrets(snapshot, failure, cause) or causes
        affects = () if has_better_elsewhere else (host.name,)
        yield from (
            replace(cause, affects=affects) for cause in causes or [attach_request_path(cause, failure)]
        )
        return
    if not handshake.verified:
        yield Finding.of(
            PRIVATE_AUTHORITY,
            Ref("Authority", "", handshake.issuer),
            f"it signed the certificate of {host.name}",
        )
    if handshake.not_after - now > _MIN_VALIDITY or any(
        _is_renewal_scheduled(item, handshake, now) for item in certificate_objects.values()
    ):
        yield HostPassed(host.name, f"{endpoint}: {handshake}")
    else:
        message = f"the certificate of {host.name} at {endpoint} expires at {handshake.not_after:%Y-%m-%d %H:%M} UTC"
        yield replace(
            attach_request_path(Finding.of(SERVED_CERTIFICATE_ENDING, subject, message), failure), latent=True
        )


def _find_overwritten_secrets(snapshot: Snapshot, failure: FailedRequest, symptom: Finding) -> list[Finding]:
    """Return the host's TLS Secrets that several Certificates write, as the cause of a wrong certificate."""
    secrets = {listener.certificate for listener in failure.host.listeners}
    references = snapshot.derived(ReferenceIndex).of
    secrets.update(
        reference.target for route in failure.host.routes for reference in references.get(route, ())
    )
    return [
        attach_request_path(replace(finding, latent=False).with_evidence(symptom.message), failure)
        for finding in ownership_conflicts.analyze(snapshot)
        if finding.rule is ownership_conflicts.WRITTEN_TWICE and finding.object in secrets
    ]


def _find_certificates(snapshot: Snapshot, host: str) -> dict[Ref, JsonObject]:
    return {
        certificate: item
        for certificate, item in snapshot.of("Certificate").items()
        if any(
            matches_hostname(str(name), host) for name in mapping_or_empty(item, "spec").get("dnsNames") or ()
        )
    }


def _has_private_issuer(snapshot: Snapshot, certificate: Ref) -> bool:
    references = snapshot.derived(ReferenceIndex).of.get(certificate, ())
    issuers = (
        snapshot.get(reference.target) for reference in references if "Issuer" in reference.target.kind
    )
    return any(issuer and "acme" not in mapping_or_empty(issuer, "spec") for issuer in issuers)


def _is_renewal_scheduled(certificate: JsonObject, handshake: Handshake, now: datetime) -> bool:
    """Whether the served certificate is cert-manager's current one and its renewal is still ahead."""
    status = mapping_or_empty(certificate, "status")
    renewal = parse_timestamp(status.get("renewalTime"))
    return (
        parse_timestamp(status.get("notAfter")) == handshake.not_after
        and renewal is not None
        and renewal > now
    )
