"""Fault kinds that change etcd members and alarms with etcdctl.

These kinds need a lab, and save no state.
"""

import json
from dataclasses import dataclass

from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.cluster.etcd import Certificates, Status, etcd_client_url, get_member_status
from clusterspec.target.target import Target


@dataclass(frozen=True, slots=True)
class MemberAdded(FaultKind):
    """Add an etcd member that never starts, which raises the quorum by one."""

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        if not _list_unstarted_members(target):
            # The "{spare}" placeholder expands to an unused address in the node network.
            _run_etcdctl(
                target, "member", "add", "absent", expand_text(target, "--peer-urls=https://{spare}:2380")
            )

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        for member in _list_unstarted_members(target):
            _run_etcdctl(target, "member", "remove", member)

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return not _list_unstarted_members(target)


@dataclass(frozen=True, slots=True)
class AlarmsDisarmed(FaultKind):
    """A cleanup step that disarms etcd alarms when a composite fault is reverted.

    Another step of the same fault raises the alarms. Injecting this step changes nothing.
    """

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        pass

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        _run_etcdctl(target, "alarm", "disarm")

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return not list_alarms(target)


def list_alarms(target: Target) -> str:
    """Return the alarms of all members, one per line. Raises OSError if the first member does not answer."""
    return _run_etcdctl(target, "alarm", "list").strip()


def has_low_quota(target: Target, node: str) -> bool:
    """Return whether the etcd member on a node responds and has a quota below 1 GiB."""
    lab = target_access.require_lab(target)
    pki = lab.root(lab.controlplanes[0].name) / "etc/kubernetes/pki/etcd"
    files = Certificates(*(pki / name for name in _TLS_FILES.values()))
    member_status = get_member_status(
        target.vantages["workstation"],
        etcd_client_url(hosts.get_node_address(target, hosts.select_one(target, node))),
        files,
    )
    return isinstance(member_status, Status) and 0 < member_status.quota_bytes < 2**30


def _list_unstarted_members(target: Target) -> list[str]:
    """Return the IDs of members that never started and therefore have no name."""
    members = json.loads(_run_etcdctl(target, "member", "list", "--write-out=json"))["members"]
    return [f"{member['ID']:x}" for member in members if not member.get("name")]


def _run_etcdctl(target: Target, *argv: str) -> str:
    """Run etcdctl against the member of the first control-plane node. Raises OSError with its output."""
    lab = target_access.require_lab(target)
    first_node = lab.controlplanes[0]
    pki = lab.root(first_node.name) / "etc/kubernetes/pki/etcd"
    files = (f"--{option}={pki / name}" for option, name in _TLS_FILES.items())
    program = str(lab.artifacts.bin / "etcdctl")
    return target_access.run_in_netns(
        target, first_node.name, program, f"--endpoints={etcd_client_url(first_node.address)}", *files, *argv
    )


_TLS_FILES = {"cacert": "ca.crt", "cert": "healthcheck-client.crt", "key": "healthcheck-client.key"}
