"""A reference from one object to another."""

from dataclasses import dataclass
from typing import Literal

from clusterspec.core.findings.ref import Ref

NeededWhen = Literal["now", "start", "perhaps"]
"""When a target is needed: always ("now"), at the next start or renewal, or possibly never ("perhaps")."""
ReferenceRole = Literal[
    "",
    "certificate",  # the Secret that a route serves
    "issuer",
    "authority",  # the CA Secret with which an issuer signs certificates
    "store",  # a SecretStore or ClusterSecretStore
    "generator",  # an object that generates a secret value
    "source",  # a repository or a chart
    "substitutions",  # the variables of a Kustomization
    "prerequisite",  # an object that must be ready first (dependsOn)
    "scale-target",
    "policy-target",
    "pull-secret",
    "peers",  # the headless Service that gives StatefulSet pods their DNS records
]
"""The purpose of a reference, for rules that depend on it."""
SUPPLIER_ROLES = frozenset[ReferenceRole]({"issuer", "store"})
"""Roles of targets that supply an object's content."""


@dataclass(frozen=True, slots=True)
class Reference:
    """A reference from one field of an object to another object.

    Attributes:
        target: the referenced object, which may not exist.
        where: a description of the field, for messages only. Logic must use the other attributes.
        key: the referenced Secret or ConfigMap key.
        host: the hostname of the route rule or certificate.
        path: the path of the route rule.
        volume: the name of the pod's volume that is made from the target.

    """

    target: Ref
    where: str
    need: NeededWhen = "now"
    key: str = ""
    port: int | str = 0
    host: str = ""
    path: str = ""
    role: ReferenceRole = ""
    volume: str = ""
