"""Snapshot of the websites' TLS certificates and of cert-manager's issuers, Certificates and orders."""

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial

from clusterspec.check.diagnosis.snapshot import REQUEST_TIMEOUT_SECONDS, Collector, Context, Unavailable
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import cert_manager, tls
from clusterspec.probes.pki.cert_manager import CertificateResource, IssuanceStep, Issuer
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web import ingresses
from clusterspec.target.inventory.services import Acme

_HTTPS_PORT = 443
_MAX_CONCURRENT_PROBES = 8
"""Maximum number of websites to probe concurrently."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The ACME environment that the inventory selects, such as "production", and its directory URL."""

    environment: str
    directory: str


@dataclass(frozen=True, slots=True)
class Website:
    """The TLS handshakes with one website.

    Attributes:
        shown: The handshakes at the ingress VIP, keyed by the ACME environment whose root CAs were used for
            verification.
        at_vps: The handshake at the VPS, made from the public internet.
        at: The time of the handshakes, in UTC.

    """

    shown: Mapping[str, Handshake | NetworkFailure]
    at_vps: Handshake | NetworkFailure
    at: datetime

    @property
    def authorities(self) -> frozenset[str]:
        """The ACME environments whose root CAs verify the website's certificate chain."""
        handshakes = {
            name: handshake for name, handshake in self.shown.items() if isinstance(handshake, Handshake)
        }
        return frozenset(name for name, handshake in handshakes.items() if handshake.verified)

    @property
    def own(self) -> Handshake | None:
        """A handshake at the ingress VIP, verified or not; None without one."""
        return next(
            (handshake for handshake in self.shown.values() if isinstance(handshake, Handshake)), None
        )


@dataclass(frozen=True, slots=True)
class Observations:
    """The certificate snapshot. `websites` is keyed by hostname.

    `issuance` holds the resources that track issuance, such as CertificateRequests and Orders, including completed
    ones.
    """

    plan: Plan | Unavailable
    websites: Mapping[str, Website] | Unavailable
    issuers: tuple[Issuer, ...] | Unavailable
    certificates: tuple[CertificateResource, ...] | Unavailable
    issuance: tuple[IssuanceStep, ...] | Unavailable


def _require_acme(context: Context) -> Acme:
    if context.inventory.acme is None:
        raise LookupError("the inventory has no [acme]")
    return context.inventory.acme


def _read_expected_settings(context: Context) -> Plan:
    acme = _require_acme(context)
    return Plan(acme.environment, acme.chosen.directory)


def _probe_websites(context: Context) -> Mapping[str, Website]:
    hosts = sorted({host for ingress in context.ask(ingresses.list_ingresses) for host in ingress.tls})
    with ThreadPoolExecutor(max_workers=_MAX_CONCURRENT_PROBES) as pool:
        return dict(zip(hosts, pool.map(partial(_probe_website, context), hosts), strict=True))


def _probe_website(context: Context, host: str) -> Website:
    acme, vip = _require_acme(context), str(context.inventory.vips.ingress)
    vps_address = str(context.inventory.vantages["vps"].address)
    workstation, internet = context.vantages["workstation"], context.vantages["internet"]
    environments = {"production": acme.production, "staging": acme.staging}
    return Website(
        shown={
            name: tls.handshake(
                workstation, vip, _HTTPS_PORT, host, environment.roots, timeout=REQUEST_TIMEOUT_SECONDS
            )
            for name, environment in environments.items()
        },
        at_vps=tls.handshake(internet, vps_address, _HTTPS_PORT, host, timeout=REQUEST_TIMEOUT_SECONDS),
        at=datetime.now(tz=UTC),
    )


COLLECTORS: Mapping[str, Collector] = {
    "plan": _read_expected_settings,
    "websites": _probe_websites,
    "issuers": lambda context: context.ask(cert_manager.list_issuers),
    "certificates": lambda context: context.ask(cert_manager.list_certificates),
    "issuance": lambda context: context.ask(cert_manager.list_issuance_steps),
}
