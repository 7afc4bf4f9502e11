"""The database of the variant `postgres`, backed up by CloudNativePG's plugin barman-cloud."""

from __future__ import annotations

import base64
from dataclasses import replace
from typing import TYPE_CHECKING

from clusterspec.provisioning.graph import Layer, Unit
from clusterspec.provisioning.lab import certificates
from clusterspec.provisioning.lab.units import rollout
from clusterspec.provisioning.lab.variants.postgres import database, store

if TYPE_CHECKING:
    from clusterspec.provisioning.lab.lab import Lab

NAMESPACE, SERVICE = "cnpg-system", "barman-cloud"


def install(lab: Lab) -> None:
    """Apply the plugin's operator, with the certificates by which it and CloudNativePG know each other."""
    pairs = {"server": _pair(lab, "server", SERVICE), "client": _pair(lab, "client")}
    sidecar = _encoded(lab.artifacts.images["barman-cloud-sidecar"].encode())
    lab.apply(lab.kustomize(SERVICE, SERVICE, namespace=NAMESPACE, certificates=pairs, sidecar=sidecar))


def _pair(lab: Lab, side: str, *serves: str) -> dict[str, str]:
    """Return the data of a Secret. Each side trusts exactly the other's certificate, so the authority is not in it."""
    authority, target = lab.pki / SERVICE / "ca", lab.pki / SERVICE / side
    if not target.with_suffix(".crt").exists():
        certificates.authority(authority, SERVICE)
        certificates.sign(authority, target, f"{SERVICE}-{side}", serves=serves)
    return {f"tls{end}": _encoded(target.with_suffix(end).read_bytes()) for end in (".crt", ".key")}


def _encoded(content: bytes) -> str:
    return base64.b64encode(content).decode()


def create(lab: Lab) -> None:
    """Apply the ObjectStore, and the Cluster that archives to it."""
    lab.apply(lab.render("object_store.yaml", store=store))
    database.create(lab, instances=1)


UNITS: tuple[Unit[Lab], ...] = (
    *(
        replace(one, needs=(*one.needs, "barman_cloud"), start=create) if one.name == "database" else one
        for one in database.UNITS
    ),
    Unit(
        name="barman_cloud",
        layer=Layer.SERVICES,
        needs=("cloudnative_pg",),
        start=install,
        gate=rollout.complete(NAMESPACE, f"deployment/{SERVICE}"),
    ),
)
