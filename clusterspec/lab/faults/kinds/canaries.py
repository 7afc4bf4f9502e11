"""Fault kinds that make the data of a built-in canary disappear, and bring it back on revert."""

import secrets
from collections.abc import Iterable
from dataclasses import dataclass

from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds import zones
from clusterspec.lab.faults.kinds.base import Change, FaultKind
from clusterspec.lab.faults.kinds.identity import connect_keycloak
from clusterspec.lab.units.layer_02_services import vault_api
from clusterspec.target.canaries import format_data_name, read_cluster_record
from clusterspec.target.identity.common import Person
from clusterspec.target.secret import Secret
from clusterspec.target.target import Target


def _read_data_name(target: Target, scenario: str) -> str:
    if (record := read_cluster_record(target_access.connect_api(target), scenario)) is None:
        raise LookupError(f"the canary does not exist yet; first run {scenario} without the fault")
    return format_data_name(record.values["unique"])


@dataclass(frozen=True, slots=True)
class CanaryRequired(FaultKind):
    """A precondition that changes nothing. A canary that is created during a fault would be lost on revert."""

    scenario: str

    def _where(self, target: Target) -> Iterable[str]:
        return (_read_data_name(target, self.scenario),)

    def _inject(self, _target: Target, _place: str, _saved: None) -> None:
        pass

    def _revert(self, _target: Target, _place: str, _saved: None) -> None:
        pass

    def _is_reverted(self, _target: Target, _place: str, _saved: None) -> bool:
        return True


@dataclass(frozen=True, slots=True)
class _CanaryDeleted(Change):
    """The place is the name of the canary's data, and its value is whether the data exists."""

    scenario: str

    def _where(self, target: Target) -> Iterable[str]:
        return (_read_data_name(target, self.scenario),)

    def _alter(self, _target: Target, _place: str, _saved: object) -> bool:
        return False


@dataclass(frozen=True, slots=True)
class UserDeleted(_CanaryDeleted):
    """Delete the canary's user in Keycloak."""

    def _read(self, target: Target, place: str) -> bool:
        return place in connect_keycloak(target).people(place)

    def _write(self, target: Target, place: str, value: object) -> None:
        keycloak = connect_keycloak(target)
        keycloak.remove_person(place)
        if value:
            password = Secret(f"the password of {place}", secrets.token_urlsafe(24))
            person = Person(place, f"{place}@example.org", "Canary", "Example", password)
            keycloak.create_person(person, (), enabled=False)


@dataclass(frozen=True, slots=True)
class VaultSecretDeleted(_CanaryDeleted):
    """Mark the only version of the canary's secret as deleted."""

    def _read(self, target: Target, place: str) -> bool:
        metadata = _connect_vault(target).send("GET", f"{target.inventory.vault.engine}/metadata/{place}")
        return not metadata["data"]["versions"]["1"]["deletion_time"]

    def _write(self, target: Target, place: str, value: object) -> None:
        path = f"{target.inventory.vault.engine}/{'undelete' if value else 'delete'}/{place}"
        _connect_vault(target).send("POST", path, {"versions": [1]})


def _connect_vault(target: Target) -> vault_api.Vault:
    lab = target_access.require_lab(target)
    return vault_api.connect(lab, token=vault_api.root_token(lab))


@dataclass(frozen=True, slots=True)
class DnsRecordDeleted(_CanaryDeleted):
    """Delete the A record of the canary's zone."""

    host: str = "host-0"
    address: str = "198.51.100.1"

    def _read(self, target: Target, place: str) -> bool:
        return self.address in zones.run_powerdns_command(
            target, zones.CLUSTER, "pdnsutil", "list-zone", f"{place}.invalid"
        )

    def _write(self, target: Target, place: str, value: object) -> None:
        rrset = (f"{place}.invalid", self.host, "A")
        arguments = ("replace-rrset", *rrset, "60", self.address) if value else ("delete-rrset", *rrset)
        zones.run_powerdns_command(target, zones.CLUSTER, "pdnsutil", *arguments)
