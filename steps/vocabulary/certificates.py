"""The ACME environments, and the certificates that servers present for websites."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

import pytest

from clusterspec.inventory import Acme, AcmeEnvironment, Planned
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.wiring import SayUnsupported

PORT = 443
HandshakesByHost = Mapping[str, "Handshake | NetworkFailure"]
"""Handshakes by host."""


@pytest.fixture
def acme(inventory: Planned) -> Acme:
    """The ACME environments, and the chosen one."""
    return inventory.acme


def get_staging_roots(acme: Acme, unsupported: SayUnsupported) -> Path:
    """Return the file with the staging roots, which no trust store has."""
    return acme.staging.roots or unsupported("the inventory has no staging roots")


def get_roots(acme: Acme, environment: AcmeEnvironment, unsupported: SayUnsupported) -> Path | None:
    """Return the roots of an environment; None for the machine's own trust store (production only)."""
    return get_staging_roots(acme, unsupported) if environment is acme.staging else environment.roots


def collect_handshakes(
    vantage: Vantage, address: str, hosts: Iterable[str], roots: Path | None
) -> HandshakesByHost:
    """Make a TLS handshake for every host at one address, and verify it with these roots."""
    return {host: tls.handshake(vantage, address, PORT, host, roots) for host in hosts}


def is_verified(handshake: Handshake | NetworkFailure) -> bool:
    """Tell whether the server presented a chain that verifies and names the host."""
    return isinstance(handshake, Handshake) and handshake.verified
