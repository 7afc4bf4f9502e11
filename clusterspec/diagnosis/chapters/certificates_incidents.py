"""Known causes of certificates that are missing, expired, or of the wrong ACME environment."""

from __future__ import annotations

from clusterspec.diagnosis.chapters import dns
from clusterspec.diagnosis.chapters.certificates import Look
from clusterspec.diagnosis.incident import Incident, contradicted, either, on
from clusterspec.diagnosis.look import seen


def _expired(look: Look) -> bool:
    """A website has an expired certificate."""
    sites = seen(look.websites, {}).values()
    return any(each.own is not None and each.own.not_after < each.at for each in sites)


def _by_http(look: Look) -> bool:
    """An issuer has an HTTP-01 solver."""
    issuers = seen(look.issuers, ())
    return any({"HTTP-01"} <= solver.challenges for each in issuers for solver in each.solvers)


def _no_issuer(look: Look) -> bool:
    """A Certificate is not Ready, and its issuer does not exist."""
    issuers = seen(look.issuers, ())
    waiting = (each for each in seen(look.certificates, ()) if not each.ready)
    return bool(issuers) and not all(each.names_one_of(issuers) for each in waiting)


def _mixed(look: Look) -> bool:
    """A website's chain, or the issuers' directory, is not of the planned environment."""
    plan = seen(look.plan, None)
    if plan is None:
        return False
    shown = {name for each in seen(look.websites, {}).values() for name in each.authorities}
    directories = {each.directory for each in seen(look.issuers, ()) if each.directory}
    return not shown <= {plan.environment} or (bool(directories) and plan.directory not in directories)


INCIDENTS = (
    Incident(
        slug="dns01-record-late",
        symptom="A DNS-01 challenge stays pending: the VPS does not have its TXT record.",
        cause="The VPS does not retrieve the zone, or too rarely.",
        cure="Find out why zone transfers to the VPS fail.",
        matches=on(dns.Look, lambda look: look.frozen),
        reproduce="pytest -m conformance --fault dns01_record_late",
    ),
    Incident(
        slug="expired-certificate",
        symptom="From one day to the next, browsers reject the website.",
        cause="cert-manager is down, or its challenges have failed for a month.",
        cure="Start cert-manager; read the status of its Challenges.",
        matches=on(Look, _expired),
        reproduce="pytest -m conformance --fault certificate_expired",
    ),
    Incident(
        slug="http01-unreachable",
        symptom="HTTP-01 challenges stay pending.",
        cause="The VPS forwards port 443 only.",
        cure="Use DNS-01 solvers only.",
        matches=either(contradicted, on(Look, _by_http)),
        about=(
            "certificates/issuance",
            "decisions/repository/certificates",
            "decision-dns01-only",
        ),
        reproduce="pytest -m conformance --fault proven_by_http",
    ),
    Incident(
        slug="issuer-missing",
        symptom="A Certificate is never Ready, and no Order exists for it.",
        cause="issuerRef names an issuer that does not exist.",
        cure="Name the inventory's issuer.",
        matches=either(contradicted, on(Look, _no_issuer)),
        about=(
            "certificates/issuance",
            "decisions/repository/certificates",
            "decision-issuers-exist",
        ),
        reproduce="pytest -m conformance --fault issuer_unknown",
    ),
    Incident(
        slug="le-rate-limit",
        symptom="The authority refuses a certificate for a week, with the ACME error rateLimited.",
        cause="Rebuilds requested more than five certificates for the same names in a week.",
        cure="Rebuild with staging; keep the production certificates across rebuilds.",
        about=(
            "certificates/*",
            "certificates-issued",
        ),
        unproven="The lab's authorities have no rate limits.",
    ),
    Incident(
        slug="profile-mixed",
        symptom="After a switch of the ACME environment, some websites keep the old certificate.",
        cause="The certificates were not requested again, or a second setting selects the environment.",
        cure="Delete the Certificates' Secrets after a switch; keep a single setting.",
        matches=either(contradicted, on(Look, _mixed)),
        about=(
            "decisions/repository/certificates",
            "decision-one-acme-switch",
        ),
        reproduce="pytest -m conformance --fault staging_in_production",
    ),
    Incident(
        slug="staging-ca-untrusted",
        symptom="After a switch to staging, services that call each other by public names fail with x509.",
        cause="The cluster's trust bundle has no staging root.",
        cure="Add the staging root to the bundle in the staging overlay.",
        about=(
            "certificates/*",
            "website-chain-of-environment",
            "staging-root-trusted-inside-only",
            "testssl-clean",
        ),
        unproven="No fault switches the whole lab to staging.",
    ),
)
