"""Read a node's services and etcd status from the Talos API, using talosctl on the workstation.

`talosctl get services -o json` leaves out services that do not run, also failed ones. `talosctl services` lists every
service with its state, but only as a table; so do the commands for etcd.

In every function, `vantage` is the machine that runs talosctl and `node` is the node's address.
"""

import re
import shlex
from dataclasses import dataclass
from datetime import timedelta
from itertools import pairwise
lazy from collections.abc import Mapping
lazy from datetime import datetime
lazy from pathlib import Path

from clusterspec.core import durations
from clusterspec.core.jsonobjects import get_mapping, parse_json_object
from clusterspec.probes.cluster.etcd import EtcdRefused, Member, Status
from clusterspec.probes.network import tcp
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import CannotObserve, Malformed, NetworkFailure
lazy from clusterspec.probes.vantage import Vantage

API_PORT = 50000

_HEADER = ["NODE", "SERVICE", "STATE", "HEALTH", "LAST CHANGE", "LAST EVENT"]
_GAP = re.compile(r" {3,}")
_ROW = re.compile(r"^(\S+) {3,}(\S+) {3,}(\S+) {3,}(\S+) {3,}((?:\S+)? ago) {3,}(.*)$")
_STATES = {
    "Initialized": ServiceState.STARTING,
    "Preparing": ServiceState.STARTING,
    "Waiting": ServiceState.STARTING,
    "Starting": ServiceState.STARTING,
    "Running": ServiceState.RUNNING,
    "Stopping": ServiceState.STOPPING,
    "Finished": ServiceState.FINISHED,
    "Skipped": ServiceState.FINISHED,
    "Failed": ServiceState.FAILED,
}
_COLUMN = re.compile(r"\S+(?: \S+)*")
_STATUS_COLUMNS = ("MEMBER", "LEADER", "LEARNER", "ERRORS")
_MEMBER_COLUMNS = ("ID", "HOSTNAME", "PEER URLS", "CLIENT URLS", "LEARNER")
_ALARM_COLUMNS = ("MEMBER", "ALARM")
_ETCD_ERROR = re.compile(
    r"rpc error: code = (?!PermissionDenied|Unauthenticated)\w+ desc = (?!connection error)(.+)"
)
"""Matches errors from the node's etcd, but not authentication or connection errors."""


def build_services_command(node: str, talosconfig: Path | None = None) -> str:
    """Return the command that lists the services of the node with this address."""
    return shlex.join([*_build_talosctl_argv(node, talosconfig), "services"])


def _build_talosctl_argv(node: str, talosconfig: Path | None) -> list[str]:
    config = [] if talosconfig is None else ["--talosconfig", str(talosconfig)]
    return ["talosctl", *config, "--nodes", node]


def parse(text: str, now: datetime) -> tuple[NodeService, ...]:
    """Return the services, sorted by name, from the table as printed at the time `now` (UTC).

    Talos does not report restarts.

    Raises:
        ValueError: the text is not that table.

    """
    header, *lines = text.strip("\n").splitlines() or [""]
    if _GAP.split(header.strip()) != _HEADER:
        raise ValueError(f"unexpected header in the talosctl service table: {header!r}")
    rows: list[tuple[str, ...]] = []
    for line in lines:
        row = _ROW.match(line)
        if row is not None:
            rows.append(row.groups())
        elif rows:  # an event's text may have line breaks
            rows[-1] = (*rows[-1][:-1], f"{rows[-1][-1]} {line.strip()}")
        elif line.strip():
            raise ValueError(f"unexpected row in the talosctl service table: {line!r}")
    return tuple(sorted((_parse_service(row, now) for row in rows), key=lambda service: service.name))


def _parse_service(row: tuple[str, ...], now: datetime) -> NodeService:
    _node, name, state_name, health, changed, event = row
    state = _STATES.get(state_name, ServiceState.UNKNOWN)
    if state is ServiceState.RUNNING and health == "Fail":
        state = ServiceState.UNHEALTHY
    ago = durations.parse_go(changed.removesuffix(" ago").removeprefix("-"))
    detail = event.strip() if state_name in _STATES else f"{state_name}: {event.strip()}"
    return NodeService(name, state, None if ago is None else now - timedelta(seconds=ago), None, detail)


def dns_servers(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = 10.0
) -> tuple[str, ...]:
    """Return the resolvers of a node; with host DNS its resolv.conf has only 127.0.0.53. Raises CannotObserve."""
    process = vantage.run(
        [*_build_talosctl_argv(node, talosconfig), "get", "resolvers", "--output", "json"], timeout=timeout
    )
    spec = get_mapping(parse_json_object(process.stdout.encode()) or {}, "spec")
    if process.returncode or "dnsServers" not in spec:
        raise CannotObserve(f"the resolvers of {node}", vantage.name, str(process))
    return tuple(map(str, spec["dnsServers"] or ()))


def extensions(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = 10.0
) -> tuple[str, ...]:
    """Return the names of a node's system extensions. Raises CannotObserve."""
    arguments = ("get", "extensions", "--output", "jsonpath={.spec.metadata.name}")
    process = vantage.run([*_build_talosctl_argv(node, talosconfig), *arguments], timeout=timeout)
    if process.returncode:
        raise CannotObserve(f"the extensions of {node}", vantage.name, str(process))
    return tuple(process.stdout.split())


@dataclass(frozen=True, slots=True)
class Alarm:
    """An etcd alarm. `member` is the member's hexadecimal ID, and `kind` is "NOSPACE" or "CORRUPT"."""

    member: str
    kind: str


def etcd_status(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = 10.0
) -> Status | NetworkFailure:
    """Return the status of the member of etcd on a control-plane node.

    The connection to the node and the talosctl command may each take `timeout` seconds.

    Raises:
        CannotObserve: talosctl is missing or lacks permission.

    """
    rows = _query_etcd(vantage, node, talosconfig, ("status",), _STATUS_COLUMNS, timeout)
    if isinstance(rows, NetworkFailure):
        return rows
    if not rows:
        return Malformed("talosctl prints no status")
    row = rows[0]
    return Status(
        member=_normalize_id(row["MEMBER"]),
        leader=_normalize_id(row["LEADER"]),
        # The column is new in Talos 1.11.
        version=row.get("PROTOCOL") or "of an unknown version",
        learner=row["LEARNER"] == "true",
        errors=tuple(error.strip() for error in row["ERRORS"].split(",") if error.strip()),
        raft_term=int(row.get("RAFT TERM") or 0),
        database_bytes=_parse_size(row.get("DB SIZE", "")),
    )


def _parse_size(size: str) -> int:
    """Read a size such as "45 MB"; 0 for anything else."""
    match = re.fullmatch(r"([\d.]+) ([kMG]?)B", size)
    return round(float(match[1]) * 1000 ** ("", "k", "M", "G").index(match[2])) if match else 0


def etcd_members(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = 10.0
) -> tuple[Member, ...] | NetworkFailure:
    """Return the etcd members that a node lists, sorted by name. Needs a leader. See `etcd_status`."""
    rows = _query_etcd(vantage, node, talosconfig, ("members",), _MEMBER_COLUMNS, timeout)
    if isinstance(rows, NetworkFailure):
        return rows
    members = (
        Member(
            _normalize_id(row["ID"]),
            row["HOSTNAME"],
            tuple(filter(None, row["PEER URLS"].split(","))),
            tuple(filter(None, row["CLIENT URLS"].split(","))),
            row["LEARNER"] == "true",
        )
        for row in rows
    )
    return tuple(sorted(members, key=lambda member: (member.name, member.id)))


def etcd_alarms(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = 10.0
) -> tuple[Alarm, ...] | NetworkFailure:
    """Return the alarms of all members. See `etcd_status`."""
    rows = _query_etcd(vantage, node, talosconfig, ("alarm", "list"), _ALARM_COLUMNS, timeout)
    if isinstance(rows, NetworkFailure):
        return rows
    return tuple(Alarm(_normalize_id(row["MEMBER"]), row["ALARM"]) for row in rows)


def _query_etcd(
    vantage: Vantage,
    node: str,
    talosconfig: Path | None,
    arguments: tuple[str, ...],
    columns: tuple[str, ...],
    timeout: float,
) -> tuple[Mapping[str, str], ...] | NetworkFailure:
    """Run `talosctl etcd` directly against a node, so that no other node is needed, and return the rows.

    Raises:
        CannotObserve: talosctl is missing or lacks permission.

    """
    connection = tcp.connect(vantage, node, API_PORT, timeout)
    if isinstance(connection, NetworkFailure):
        return connection
    argv = [*_build_talosctl_argv(node, talosconfig), "--endpoints", node, "etcd", *arguments]
    process = vantage.run(argv, timeout=timeout)
    if process.returncode:
        refused = _ETCD_ERROR.search(process.stderr)
        if refused is None:
            raise CannotObserve(f"etcd on {node}", vantage.name, str(process))
        return EtcdRefused(process.returncode, refused[1])
    try:
        return parse_table(process.stdout, columns)
    except ValueError as error:
        return Malformed(str(error))


def parse_table(text: str, columns: tuple[str, ...]) -> tuple[Mapping[str, str], ...]:
    """Parse a table with left-aligned columns into one dictionary per row, keyed by column heading.

    An empty list of alarms or members has no header. Raises ValueError if one of `columns` is missing.
    """
    header, *lines = text.splitlines() or [""]
    headings = list(_COLUMN.finditer(header))
    if header and not set(columns) <= {heading[0] for heading in headings}:
        raise ValueError(f"not a table with {', '.join(columns)}: {header!r}")
    starts = [heading.start() for heading in headings] or [0]
    cells = [slice(start, end) for start, end in pairwise([*starts, None])]
    return tuple(
        {heading[0]: line[cell].strip() for heading, cell in zip(headings, cells, strict=True)}
        for line in lines
        if line.strip()
    )


def _normalize_id(member_id: str) -> str:
    """Return an id without leading zeros, as `probes.cluster.etcd` has it; "" for none."""
    return member_id.lstrip("0")
