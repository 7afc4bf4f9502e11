"""Known causes of certificates that are missing, expired, or of the wrong ACME environment."""

from __future__ import annotations

from clusterspec.diagnosis.chapters import dns
from clusterspec.diagnosis.chapters.certificates import Snapshot
from clusterspec.diagnosis.known_issue import KnownIssue, contradicted, either, on
from clusterspec.diagnosis.snapshot import value_or


def _expired(snapshot: Snapshot) -> bool:
    """A website has an expired certificate."""
    sites = value_or(snapshot.websites, {}).values()
    return any(each.own is not None and each.own.not_after < each.at for each in sites)


def _by_http(snapshot: Snapshot) -> bool:
    """An issuer has an HTTP-01 solver."""
    issuers = value_or(snapshot.issuers, ())
    return any({"HTTP-01"} <= solver.challenges for each in issuers for solver in each.solvers)


def _no_issuer(snapshot: Snapshot) -> bool:
    """A Certificate is not Ready, and its issuer does not exist."""
    issuers = value_or(snapshot.issuers, ())
    waiting = (each for each in value_or(snapshot.certificates, ()) if not each.ready)
    return bool(issuers) and not all(each.names_one_of(issuers) for each in waiting)


def _mixed(snapshot: Snapshot) -> bool:
    """A website's chain, or the issuers' directory, is not of the planned environment."""
    plan = value_or(snapshot.plan, None)
    if plan is None:
        return False
    shown = {name for each in value_or(snapshot.websites, {}).values() for name in each.authorities}
    directories = {each.directory for each in value_or(snapshot.issuers, ()) if each.directory}
    return not shown <= {plan.environment} or (bool(directories) and plan.directory not in directories)


KNOWN_ISSUES = (
    KnownIssue(
        slug="dns01-record-late",
        symptom="A DNS-01 challenge stays pending: the VPS does not have its TXT record.",
        cause="The VPS does not retrieve the zone, or too rarely.",
        remediation="Find out why zone transfers to the VPS fail.",
        matches=on(dns.Snapshot, lambda snapshot: snapshot.frozen),
        reproduce="clusterspec lab run --profile conformance --fault dns01_record_late",
    ),
    KnownIssue(
        slug="expired-certificate",
        symptom="From one day to the next, browsers reject the website.",
        cause="cert-manager is down, or its challenges have failed for a month.",
        remediation="Start cert-manager; read the status of its Challenges.",
        matches=on(Snapshot, _expired),
        reproduce="clusterspec lab run --profile conformance --fault certificate_expired",
    ),
    KnownIssue(
        slug="http01-unreachable",
        symptom="HTTP-01 challenges stay pending.",
        cause="The VPS forwards port 443 only.",
        remediation="Use DNS-01 solvers only.",
        matches=either(contradicted, on(Snapshot, _by_http)),
        about=(
            "certificates/issuance",
            "decisions/repository/certificates",
            "decision-dns01-only",
        ),
        reproduce="clusterspec lab run --profile conformance --fault proven_by_http",
    ),
    KnownIssue(
        slug="issuer-missing",
        symptom="A Certificate is never Ready, and no Order exists for it.",
        cause="issuerRef names an issuer that does not exist.",
        remediation="Name the inventory's issuer.",
        matches=either(contradicted, on(Snapshot, _no_issuer)),
        about=(
            "certificates/issuance",
            "decisions/repository/certificates",
            "decision-issuers-exist",
        ),
        reproduce="clusterspec lab run --profile conformance --fault issuer_unknown",
    ),
    KnownIssue(
        slug="le-rate-limit",
        symptom="The authority refuses a certificate for a week, with the ACME error rateLimited.",
        cause="Rebuilds requested more than five certificates for the same names in a week.",
        remediation="Rebuild with staging; keep the production certificates across rebuilds.",
        about=(
            "certificates/*",
            "certificates-issued",
        ),
        unproven="The lab's authorities have no rate limits.",
    ),
    KnownIssue(
        slug="profile-mixed",
        symptom="After a switch of the ACME environment, some websites keep the old certificate.",
        cause="The certificates were not requested again, or a second setting selects the environment.",
        remediation="Delete the Certificates' Secrets after a switch; keep a single setting.",
        matches=either(contradicted, on(Snapshot, _mixed)),
        about=(
            "decisions/repository/certificates",
            "decision-one-acme-switch",
        ),
        reproduce="clusterspec lab run --profile conformance --fault staging_in_production",
    ),
    KnownIssue(
        slug="staging-ca-untrusted",
        symptom="After a switch to staging, services that call each other by public names fail with x509.",
        cause="The cluster's trust bundle has no staging root.",
        remediation="Add the staging root to the bundle in the staging overlay.",
        about=(
            "certificates/*",
            "website-chain-of-environment",
            "staging-root-trusted-inside-only",
            "testssl-clean",
        ),
        unproven="No fault switches the whole lab to staging.",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
