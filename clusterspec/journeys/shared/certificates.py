"""Helpers for fetching and verifying the TLS certificates of websites."""

from collections.abc import Iterable, Mapping
from pathlib import Path

import pytest

from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Acme, AcmeEnvironment, Inventory

PORT = 443
HandshakesByHost = Mapping[str, "Handshake | NetworkFailure"]


@pytest.fixture
def acme(inventory: Inventory) -> Acme:
    """The inventory's ACME settings: both environments, and which of them the cluster uses."""
    return inventory.acme


def get_staging_roots(acme: Acme, unsupported: StopAsUnsupported) -> Path:
    """Return the file with the staging roots, which no trust store has."""
    return acme.staging.roots or unsupported("the inventory has no root certificates for the ACME staging CA")


def get_roots(acme: Acme, environment: AcmeEnvironment, unsupported: StopAsUnsupported) -> Path | None:
    """Return an environment's root certificate file, or None to use the system trust store (production only)."""
    return get_staging_roots(acme, unsupported) if environment is acme.staging else environment.roots


def collect_handshakes(
    vantage: Vantage, address: str, hosts: Iterable[str], roots: Path | None
) -> HandshakesByHost:
    """Make a TLS handshake for every host at one address, and verify it with these roots."""
    return {host: tls.handshake(vantage, address, PORT, host, roots) for host in hosts}


def is_verified(handshake: Handshake | NetworkFailure) -> bool:
    """Return whether the server presented a trusted chain that is valid for the host."""
    return isinstance(handshake, Handshake) and handshake.verified
