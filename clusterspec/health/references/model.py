"""A reference from one object to another."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from clusterspec.findings.ref import Ref

Need = Literal["now", "start", "perhaps"]
"""When a target is needed: all the time; at the next start or renewal; or it is optional, or may be an output."""
Role = Literal[
    "",
    "certificate",  # the Secret that a route serves
    "issuer",
    "authority",  # the Secret with which an issuer signs
    "store",
    "generator",  # of a secret's value
    "source",  # a repository or a chart
    "substitutions",  # the variables of a Kustomization
    "prerequisite",  # it only has to be ready first
    "scale-target",
    "policy-target",
    "pull-secret",
    "peers",  # the Service that names the pods of a StatefulSet
]
"""What a target is to the object that names it, where a rule depends on that."""
SUPPLIERS = frozenset[Role]({"issuer", "store"})
"""What an object gets its content from."""


@dataclass(frozen=True, slots=True)
class Reference:
    """What an object names in one of its fields.

    Attributes:
        target: the object that is named; it may not exist.
        where: the field, in words for a message. Code decides by the other attributes.
        need: when the target is needed.
        key: of a Secret or a ConfigMap.
        port: of a Service.
        host: of a route's rule or certificate.
        path: of a route's rule.
        role: what the target is to the object.
        volume: the name of the pod's volume that is made from the target.

    """

    target: Ref
    where: str
    need: Need = "now"
    key: str = ""
    port: int | str = 0
    host: str = ""
    path: str = ""
    role: Role = ""
    volume: str = ""
