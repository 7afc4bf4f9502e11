"""Known causes of certificates that are missing, expired, or of the wrong ACME environment."""

from typing import NamedTuple

from clusterspec.check.diagnosis.chapters import dns
from clusterspec.check.diagnosis.chapters.certificates import Observations
from clusterspec.check.diagnosis.issuers import find_host_issuer, format_issuer
from clusterspec.check.diagnosis.known_issue import (
    KnownIssue,
    define_issues,
    find_in_snapshot,
    has_violation,
    match_snapshot,
)
from clusterspec.check.diagnosis.snapshot import value_or


def _find_expired_hosts(snapshot: Observations) -> list[str]:
    """Return the hosts that present an expired certificate."""
    sites = value_or(snapshot.websites, {}).items()
    return [host for host, site in sites if site.own is not None and site.own.not_after < site.at]


def _find_http01_issuers(snapshot: Observations) -> list[str]:
    """Return the issuers that have an HTTP-01 solver."""
    issuers = value_or(snapshot.issuers, ())
    return [issuer.name for issuer in issuers for solver in issuer.solvers if "HTTP-01" in solver.challenges]


class _CertificateOf(NamedTuple):
    """Identifies the served certificate of a website that has no Certificate resource."""

    hosts: tuple[str]

    def __str__(self) -> str:
        return f"Certificate of {self.hosts[0]}"


def _find_wrong_environment_issuers(snapshot: Observations) -> list[str | _CertificateOf]:
    """Return the issuers whose served certificates come from the wrong ACME environment.

    If there are none, and no issuer uses the expected directory URL, return all ACME issuers.
    """
    expected = value_or(snapshot.plan, None)
    if expected is None:
        return []
    sites = value_or(snapshot.websites, {}).items()
    if hosts := [host for host, site in sites if site.authorities - {expected.environment}]:
        certificates = value_or(snapshot.certificates, ())
        return [find_host_issuer(host, certificates) or _CertificateOf((host,)) for host in hosts]
    acme = [issuer for issuer in value_or(snapshot.issuers, ()) if issuer.directory]
    has_expected_directory = any(issuer.directory == expected.directory for issuer in acme)
    return [] if has_expected_directory else [format_issuer(issuer.namespace, issuer.name) for issuer in acme]


KNOWN_ISSUES = define_issues(
    "ClusterIssuer {acme.issuer}",
    KnownIssue(
        slug="dns01-record-late",
        symptom="A DNS-01 challenge stays pending: the VPS does not have its TXT record.",
        observation="The VPS serves the zone, but is not configured as its secondary name server.",
        cause="Zone transfers fail or are too infrequent, so DNS-01 records arrive late.",
        remediation="Find out why zone transfers to the VPS fail.",
        inspection="Run `dig SOA {cluster.domain}` against {vips.dns} and {vantages.vps.address}, and compare the "
        "serials.",
        matches=match_snapshot(dns.Observations, lambda snapshot: snapshot.frozen),
        object="NameServer vps",
        reproduce="clusterspec lab run --profile conformance --fault dns01_record_late",
    ),
    KnownIssue(
        slug="expired-certificate",
        symptom="Browsers suddenly reject the website's certificate.",
        observation="The website presents an expired certificate.",
        cause="The website has no Certificate resource, cert-manager is down, or ACME challenges keep failing.",
        remediation="Check that cert-manager is running, and read the status of its Challenges.",
        finds=find_in_snapshot(Observations, _find_expired_hosts),
        object="Certificate of *",
        host="*",
        reproduce="clusterspec lab run --profile conformance --fault certificate_expired",
    ),
    KnownIssue(
        slug="http01-unreachable",
        symptom="HTTP-01 challenges stay pending.",
        cause=(
            "The issuer has an HTTP-01 solver; the platform requires DNS-01 because the VPS does not forward "
            "port 80."
        ),
        remediation="Use DNS-01 solvers only.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_http01_issuers),
        object="ClusterIssuer *",
        about=("certificates/issuance", "decision-dns01-only"),
        reproduce="clusterspec lab run --profile conformance --fault proven_by_http",
    ),
    KnownIssue(
        slug="profile-mixed",
        symptom="After a switch of the ACME environment, some websites keep the old certificate.",
        observation=(
            "The issuer or a served certificate belongs to a different ACME environment than the inventory "
            "selects."
        ),
        cause="Certificates were not reissued after a switch between staging and production.",
        remediation="Set the ACME environment (staging or production) in one place, then reissue the certificates "
        "with `cmctl renew`.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_wrong_environment_issuers),
        object="*",
        about=("decision-one-acme-switch",),
        reproduce="clusterspec lab run --profile conformance --fault staging_in_production",
    ),
    inspection="Run `kubectl get certificates,challenges -A`.",
)
