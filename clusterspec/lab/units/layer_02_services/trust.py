"""The root certificates that programs in the cluster trust, for the ConfigMaps of the repository.

This replaces trust-manager, but only a bootstrap updates the bundles.
"""

import base64
import hashlib
import json
lazy from pathlib import Path

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.units import outputs
from clusterspec.lab.units.layer_01_infrastructure import acme
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

SECRET = "cluster-root-ca-secret"  # noqa: S105 - a Secret's name


def read_root_ca(lab: Lab) -> str:
    """Return the internal root CA certificate as PEM. Raises CannotObserve if it is missing or cannot be read."""
    path = f"/api/v1/namespaces/cert-manager/secrets/{SECRET}"
    encoded = get_mapping(lab.api().get(SECRET, path) or {}, "data").get("tls.crt")
    if not encoded:
        raise CannotObserve(SECRET, "the workstation", "the root CA Secret has no certificate yet")
    return base64.b64decode(str(encoded)).decode()


def root_ca_file(lab: Lab) -> Path:
    """Return a file with the root certificate, for clients outside the cluster. Raises as `read_root_ca`."""
    file, current_pem = lab.state / "internal-root.pem", read_root_ca(lab)
    if not (file.exists() and file.read_text() == current_pem):
        temporary = file.with_suffix(".new")
        temporary.write_text(current_pem)
        temporary.replace(file)
    return file


def public_roots(lab: Lab) -> str:
    """Return the root CAs (PEM) for public hostnames. On the real platform, container images include such CAs."""
    return acme.root_ca_file(lab, lab.acme.environment).read_text() + read_root_ca(lab)


def internal_roots(lab: Lab) -> str:
    """Return the internal root CA (PEM), plus the ACME staging roots if the lab uses staging."""
    return read_root_ca(lab) + (
        acme.root_ca_file(lab, "staging").read_text() if lab.acme.environment == "staging" else ""
    )


def build_flux_variables(lab: Lab) -> dict[str, str]:
    """Return the CA bundles as Flux variables, JSON-encoded because Flux removes line breaks. Raises CannotObserve."""
    public = public_roots(lab)
    return {
        "internal_roots": json.dumps(internal_roots(lab)),
        "public_roots": json.dumps(public),
        "roots_checksum": hashlib.sha256(public.encode()).hexdigest(),
    }


UNIT: Unit[Lab] = Unit(
    name="trust",
    layer=Layer.SERVICES,
    needs=("cert_manager_trust", "acme"),
    start=lambda lab: outputs.publish(lab, "trust", build_flux_variables(lab)),
)
