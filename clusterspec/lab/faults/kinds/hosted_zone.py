"""A fault kind that changes a record at the lab's external DNS provider, which only the `gateway` variant has."""

import base64
from dataclasses import dataclass

from dns import tsig, update

from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.base import Change
from clusterspec.lab.variants.gateway import hosted_zone, layout
from clusterspec.probes.nameservers import dns
from clusterspec.target.target import Target

_TSIG_SECRET_PATH = kubernetes.secret_path(hosted_zone.KEY_NAMESPACE, hosted_zone.KEY_SECRET)


@dataclass(frozen=True, slots=True)
class RecordChanged(Change):
    """Create or replace a DNS record with a signed dynamic update, as cert-manager does for challenges.

    `label` is the record name relative to the zone, and `content` is the new record data.
    """

    zone: str
    label: str
    type: str
    content: str

    @property
    def name(self) -> str:
        """The fully qualified record name."""
        return f"{self.label}.{self.zone}"

    @property
    def places(self) -> frozenset[str]:
        """The resource that no other active fault may change: the DNS record."""
        return frozenset({f"{self.type} of {self.name}"})

    def _why_not(self, target: Target) -> str | None:
        return (
            None
            if kubernetes.get_object(target, _TSIG_SECRET_PATH)
            else f"{_TSIG_SECRET_PATH} does not exist"
        )

    def _read(self, target: Target, _place: str) -> list[str]:
        answer = dns.query(target.vantages["workstation"], layout.DNS_PROVIDER_ADDRESS, self.name, self.type)
        if not isinstance(answer, dns.Answer):
            raise OSError(f"the query to the DNS provider for {self.name} failed: {answer}")
        return list(answer.data(self.type))

    def _alter(self, _target: Target, _place: str, _saved: list[str]) -> list[str]:
        return [self.content]

    def _write(self, target: Target, _place: str, value: list[str]) -> None:
        encoded = (kubernetes.get_object(target, _TSIG_SECRET_PATH) or {})["data"]["key"]
        key = tsig.Key(hosted_zone.KEY_NAME, base64.b64decode(encoded).decode(), tsig.HMAC_SHA256)
        change = update.UpdateMessage(self.zone, keyring=key)
        change.delete(self.label, self.type)
        for content in value:
            change.add(self.label, hosted_zone.TTL_SECONDS, self.type, content)
        answer = dns.exchange(
            target.vantages["workstation"],
            layout.DNS_PROVIDER_ADDRESS,
            change,
            tcp=True,
            timeout=5.0,
            port=dns.PORT,
        )
        if not isinstance(answer, dns.Answer) or answer.rcode != "NOERROR":
            raise OSError(f"the DNS provider did not update {self.name}: {answer}")
