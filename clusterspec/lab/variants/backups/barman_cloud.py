"""The database of the variant `postgres`, backed up by CloudNativePG's plugin barman-cloud."""

from dataclasses import replace

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.core.text import encode_base64
from clusterspec.lab.units import rollout
from clusterspec.lab.variants.postgres import database, store
from clusterspec.target import certificates
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

NAMESPACE, SERVICE = "cnpg-system", "barman-cloud"


def install(lab: Lab) -> None:
    """Apply the plugin's operator, with the certificates for mutual TLS with CloudNativePG."""
    pairs = {side: _ensure_key_pair(lab, side) for side in ("server", "client")}
    sidecar = encode_base64(lab.artifacts.images["barman-cloud-sidecar"].encode())
    lab.apply(lab.kustomize(SERVICE, SERVICE, namespace=NAMESPACE, certificates=pairs, sidecar=sidecar))


def _ensure_key_pair(lab: Lab, side: str) -> dict[str, str]:
    """Return TLS Secret data. The certificate is self-signed, because each side uses the other's as its CA."""
    target = lab.pki / SERVICE / side
    if not target.with_suffix(".crt").exists():
        key, name = ec.generate_private_key(ec.SECP256R1()), certificates.make_subject(f"{SERVICE}-{side}")
        names = x509.SubjectAlternativeName([x509.DNSName(SERVICE)])
        builder = certificates.start_certificate(name, name, key).add_extension(names, critical=False)
        certificates.write(target, builder.sign(key, hashes.SHA256()), key)
    return {
        f"tls{extension}": encode_base64(target.with_suffix(extension).read_bytes())
        for extension in (".crt", ".key")
    }


def create(lab: Lab) -> None:
    """Apply the ObjectStore, and the Cluster that archives to it."""
    lab.apply(lab.render("object_store.yaml", store=store))
    database.create(lab, instances=1)


UNITS: tuple[Unit[Lab], ...] = (
    *(
        replace(unit, needs=(*unit.needs, "barman_cloud"), start=create) if unit.name == "database" else unit
        for unit in database.UNITS
    ),
    Unit(
        name="barman_cloud",
        layer=Layer.SERVICES,
        needs=("cloudnative_pg",),
        start=install,
        gate=rollout.completion_gate(NAMESPACE, f"deployment/{SERVICE}"),
    ),
)
