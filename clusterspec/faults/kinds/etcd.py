"""Fault kinds that change etcd members and alarms with etcdctl."""

from __future__ import annotations

import json
from dataclasses import dataclass

from clusterspec.faults import hosts, reach
from clusterspec.faults.kinds.base import FaultKind
from clusterspec.faults.words import filled
from clusterspec.probes.cluster.etcd import Certificates, Status, endpoint, status
from clusterspec.provisioning.target import Target


@dataclass(frozen=True, slots=True)
class MemberAdded(FaultKind):
    """Add an etcd member that never starts, which raises the quorum by one."""

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        if not _never_started(target):
            _etcdctl(target, "member", "add", "absent", filled(target, "--peer-urls=https://{spare}:2380"))

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        for member in _never_started(target):
            _etcdctl(target, "member", "remove", member)

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return not _never_started(target)


@dataclass(frozen=True, slots=True)
class AlarmsDisarmed(FaultKind):
    """Disarm, on revert, the etcd alarms raised by another part of the fault. Injection changes nothing."""

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        pass

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        _etcdctl(target, "alarm", "disarm")

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return not alarms(target)


def alarms(target: Target) -> str:
    """Return the alarms of all members, one per line. Raises OSError if the first member does not answer."""
    return _etcdctl(target, "alarm", "list").strip()


def has_low_quota(target: Target, node: str) -> bool:
    """Return whether the etcd member on a node responds and has a quota below 1 GiB."""
    lab = reach.lab(target)
    pki = lab.root(lab.controlplanes[0].name) / "etc/kubernetes/pki/etcd"
    files = Certificates(*(pki / name for name in _FILES.values()))
    found = status(
        target.vantages["workstation"], endpoint(hosts.address(target, hosts.one(target, node))), files
    )
    return isinstance(found, Status) and 0 < found.quota_bytes < 2**30


def _never_started(target: Target) -> list[str]:
    """Return the IDs of members that never started and therefore have no name."""
    found = json.loads(_etcdctl(target, "member", "list", "--write-out=json"))["members"]
    return [f"{each['ID']:x}" for each in found if not each.get("name")]


def _etcdctl(target: Target, *argv: str) -> str:
    """Run etcdctl against the member of the first control-plane node. Raises OSError with its output."""
    lab = reach.lab(target)
    first = lab.controlplanes[0]
    pki = lab.root(first.name) / "etc/kubernetes/pki/etcd"
    files = (f"--{option}={pki / name}" for option, name in _FILES.items())
    program = str(lab.artifacts.bin / "etcdctl")
    return reach.within(target, first.name, program, f"--endpoints={endpoint(first.address)}", *files, *argv)


_FILES = {"cacert": "ca.crt", "cert": "healthcheck-client.crt", "key": "healthcheck-client.key"}
