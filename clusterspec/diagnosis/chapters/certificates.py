"""The certificates of the websites, and cert-manager's issuers, Certificates and their issuance."""

from __future__ import annotations

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial

from clusterspec.diagnosis.look import QUICK, Sight, Subject, Unseen
from clusterspec.inventory.services import Acme
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import cert_manager, tls
from clusterspec.probes.pki.cert_manager import CertificateResource, IssuanceStep, Issuer
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web import ingresses

_HTTPS = 443
_PARALLEL = 8
"""Websites that are probed at the same time."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The planned ACME environment ("production"), and its directory URL."""

    environment: str
    directory: str


@dataclass(frozen=True, slots=True)
class Website:
    """TLS handshakes for one website. at: their time, in UTC.

    shown: at the ingress VIP, verified with the roots of each environment, by its name. at_vps: at the VPS.
    """

    shown: Mapping[str, Handshake | NetworkFailure]
    at_vps: Handshake | NetworkFailure
    at: datetime

    @property
    def authorities(self) -> frozenset[str]:
        """The environments whose roots verify its chain."""
        found = {name: one for name, one in self.shown.items() if isinstance(one, Handshake)}
        return frozenset(name for name, one in found.items() if one.verified)

    @property
    def own(self) -> Handshake | None:
        """A handshake at the ingress VIP, verified or not; None without one."""
        return next((one for one in self.shown.values() if isinstance(one, Handshake)), None)


@dataclass(frozen=True, slots=True)
class Look:
    """websites: by host. issuance: with completed requests and orders."""

    plan: Plan | Unseen
    websites: Mapping[str, Website] | Unseen
    issuers: tuple[Issuer, ...] | Unseen
    certificates: tuple[CertificateResource, ...] | Unseen
    issuance: tuple[IssuanceStep, ...] | Unseen


def _acme(subject: Subject) -> Acme:
    if subject.inventory.acme is None:
        raise LookupError("the inventory has no [acme]")
    return subject.inventory.acme


def _plan(subject: Subject) -> Plan:
    acme = _acme(subject)
    return Plan(acme.environment, acme.chosen.directory)


def _websites(subject: Subject) -> Mapping[str, Website]:
    hosts = sorted({host for each in subject.ask(ingresses.ingresses) for host in each.tls})
    with ThreadPoolExecutor(max_workers=_PARALLEL) as pool:
        return dict(zip(hosts, pool.map(partial(_website, subject), hosts), strict=True))


def _website(subject: Subject, host: str) -> Website:
    acme, vip = _acme(subject), str(subject.inventory.vips.ingress)
    public = str(subject.inventory.vantages["vps"].address)
    inside, outside = subject.vantages["workstation"], subject.vantages["internet"]
    environments = {"production": acme.production, "staging": acme.staging}
    return Website(
        shown={
            name: tls.handshake(inside, vip, _HTTPS, host, each.roots, timeout=QUICK)
            for name, each in environments.items()
        },
        at_vps=tls.handshake(outside, public, _HTTPS, host, timeout=QUICK),
        at=datetime.now(tz=UTC),
    )


SIGHTS: Mapping[str, Sight] = {
    "plan": _plan,
    "websites": _websites,
    "issuers": lambda subject: subject.ask(cert_manager.issuers),
    "certificates": lambda subject: subject.ask(cert_manager.certificate_resources),
    "issuance": lambda subject: subject.ask(cert_manager.issuance_steps),
}
