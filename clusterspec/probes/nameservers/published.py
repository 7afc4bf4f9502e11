"""Read the hostnames of Ingresses, and the ownership TXT records of external-dns."""

import re
from dataclasses import dataclass
lazy from collections.abc import Iterable

from clusterspec.probes.web.ingresses import Route
lazy from clusterspec.probes.nameservers.transfer import Record
lazy from clusterspec.probes.web.ingresses import Ingress

_LABEL = re.compile(r"([\w./-]+)=([^,\"]*)")
_RECORD_TYPE_PREFIXES = ("", "a-", "aaaa-", "cname-")
"""Since 0.12 external-dns puts the record's type before the name; until 0.17 it wrote one without the type too."""


@dataclass(frozen=True, slots=True, order=True)
class Host:
    """A host of an Ingress or a route."""

    name: str
    namespace: str
    ingress: str
    kind: str = "Ingress"

    @property
    def resource(self) -> str:
        """The Ingress, in the format of an ownership TXT record."""
        return f"{self.kind.lower()}/{self.namespace}/{self.ingress}"

    def owned_by(self, record: OwnershipRecord) -> bool:
        """Return whether a record names this Ingress as the owner of this host."""
        return record.is_for(self.name) and record.resource == self.resource

    def __str__(self) -> str:
        return f"{self.name} of {self.kind} {self.namespace}/{self.ingress}"


@dataclass(frozen=True, slots=True, order=True)
class OwnershipRecord:
    """A TXT record with which external-dns marks a DNS record as its own.

    Attributes:
        name: The fully qualified name of the TXT record.
        owner: The `--txt-owner-id` of the external-dns instance.
        resource: The Kubernetes object that requested the record, as "ingress/NAMESPACE/NAME".

    """

    name: str
    owner: str
    resource: str

    def is_for(self, host: str) -> bool:
        """Return whether this record marks the ownership of a host."""
        return self.name in {f"{kind}{host}." for kind in _RECORD_TYPE_PREFIXES}

    def __str__(self) -> str:
        return f"{self.name} belongs to {self.owner}, for {self.resource}"


def extract_route_hosts(routes: Iterable[Ingress], domain: str) -> tuple[Host, ...]:
    """Return the hosts of Ingresses and routes in the domain, sorted."""
    domain_hosts = {
        Host(host.lower(), route.namespace, route.name, route.kind if isinstance(route, Route) else "Ingress")
        for route in routes
        for host in _get_published_hosts(route)
        if f".{host.lower()}".endswith(f".{domain}")
    }
    return tuple(sorted(domain_hosts))


def ownership_records(records: Iterable[Record]) -> tuple[OwnershipRecord, ...]:
    """Return external-dns' ownership TXT records among these records, sorted."""
    return tuple(
        sorted(ownership for record in records if (ownership := _parse_ownership(record)) is not None)
    )


def _get_published_hosts(ingress: Ingress) -> set[str]:
    """Return the hosts that external-dns publishes: those of the rules and of `tls`."""
    return {*ingress.hosts, *ingress.tls}


def _parse_ownership(record: Record) -> OwnershipRecord | None:
    if record.rdtype != "TXT":
        return None
    labels = dict(_LABEL.findall(record.data))
    if labels.get("heritage") != "external-dns":
        return None
    owner, resource = (labels.get(f"external-dns/{key}", "") for key in ("owner", "resource"))
    return OwnershipRecord(record.name, owner, resource)
