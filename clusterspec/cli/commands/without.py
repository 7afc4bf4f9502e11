"""``clusterspec without``: which workloads stop, and which data is gone, if a zone or a node is lost."""

import argparse
import sys
from collections.abc import Iterator

from clusterspec.cli import parsing
from clusterspec.cli.commands import check
from clusterspec.cli.output import CommandResult, Failure, Status
lazy from clusterspec.check import health
lazy from clusterspec.check.health.nodes import failure_domains
lazy from clusterspec.check.health.nodes.failure_domains import Loss
lazy from clusterspec.check.health.secrets.unread import find_unread_secrets
lazy from clusterspec.check.health.snapshot import Snapshot
lazy from clusterspec.core.text import join_with_and
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import LocalVantage
lazy from clusterspec.reports.text import console
lazy from clusterspec.reports.text.console import Style
lazy from clusterspec.target import kubeconfig, vantages

_HELP_DETAILS = """\
examples:
  clusterspec without topology.kubernetes.io/zone          each zone in turn
  clusterspec without kubernetes.io/hostname=worker-1      one node
Simulates the scheduler and changes nothing. The result is red if a workload stays down or data has no copy elsewhere,
and unknown if the objects do not show where a copy is stored."""
_REQUIRED_KINDS = ("Node", "Pod", "PersistentVolume", "PersistentVolumeClaim")
_LIMITATIONS_NOTE = (
    "workloads that depend on a stopped workload are not listed; storage replica locations are known only "
    "for Longhorn"
)


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "without",
        "show which workloads stop and which data is lost if the nodes with a label fail",
        _run_without,
        *("--kubeconfig", "--context"),
        more=_HELP_DETAILS,
    )
    parser.add_argument("label", metavar="LABEL[=VALUE]", help="the label of the nodes that fail")
    parser.add_argument(
        "--snapshot",
        type=parsing.parse_path,
        metavar="FILE",
        help="read a snapshot file instead of the cluster, as `clusterspec check` does",
    )
    check.add_secrets(parser)


def _run_without(args: argparse.Namespace) -> CommandResult:
    snapshot = _load_snapshot(args)
    label, has_value, value = str(args.label).partition("=")
    values = [*failure_domains.group_nodes_by_label(snapshot, label)]
    if not values:
        known_labels = {
            key for node in snapshot.of("Node").values() for key in node["metadata"].get("labels") or ()
        }
        raise Failure(f"no node has the label {label}{parsing.suggest_similar(label, known_labels)}")
    if has_value and value not in values:
        raise Failure(f"no node has {args.label}; the values are {join_with_and(values)}")
    try:
        losses = [
            failure_domains.simulate_domain_loss(snapshot, label, value)
            for value in ([value] if has_value else values)
        ]
    except health.MALFORMED_OBJECT_ERRORS as error:
        if not args.snapshot:
            raise
        raise Failure(f"{args.snapshot} cannot be read: it contains a malformed Kubernetes object") from error
    unread = find_unread_secrets(snapshot, (secret for loss in losses for secret in loss.secrets))
    remarks = [*([unread.describe()] if unread else ()), _LIMITATIONS_NOTE]
    style = console.Style.for_stream(sys.stdout)
    lines = console.join_blocks([*(_format_loss(loss, style) for loss in losses), style.notes(remarks)])
    document = {"losses": [*map(_serialize_loss, losses)], "remarks": remarks}
    status = _get_exit_status(losses)
    return CommandResult(
        "\n".join(lines), document, Status.UNKNOWN if unread and status is Status.OK else status
    )


def _get_exit_status(losses: list[Loss]) -> Status:
    unreplicated = [data for loss in losses for data in loss.data if not data.has_peers]
    stops_something = any(loss.control_plane or loss.stopped for loss in losses)
    if stops_something or any(not (data.backup or data.doubt) for data in unreplicated):
        return Status.RED
    return Status.UNKNOWN if any(data.doubt for data in unreplicated) else Status.OK


def _load_snapshot(args: argparse.Namespace) -> Snapshot:
    if args.snapshot and (args.kubeconfig or args.context):
        raise Failure("--snapshot cannot be combined with --kubeconfig or --context")
    if args.snapshot:
        try:
            snapshot = health.load(parsing.resolve_snapshot(args.snapshot))
        except health.Unreadable as error:
            raise Failure(f"{args.snapshot} cannot be read: {error}") from None
        snapshot.secrets_declined = args.secrets in {"none", "names"}
    else:
        access = kubeconfig.find(args.kubeconfig, args.context)
        api = Api(access.path, LocalVantage(vantages.DISPLAY_NAMES["workstation"]))
        # Logs are read because only a backup's log shows that it skipped files.
        snapshot = health.capture_snapshot(api, secrets=args.secrets or "referenced")
    # A file without PVCs does not need to contain PersistentVolumes.
    required_kinds = (
        _REQUIRED_KINDS
        if snapshot.of("PersistentVolumeClaim") or not snapshot.clock_inferred
        else _REQUIRED_KINDS[:2]
    )
    if snapshot.incomplete:
        raise Failure(f"the snapshot is incomplete: {snapshot.incomplete}", Status.UNKNOWN)
    if snapshot.namespace:
        raise Failure(f"the snapshot has only the namespace {snapshot.namespace}", Status.UNKNOWN)
    if unread := [kind for kind in required_kinds if kind not in snapshot.complete]:
        raise Failure(
            f"{unread[0]} objects are required for the simulation, but were not read", Status.UNKNOWN
        )
    return snapshot


def _format_loss(loss: Loss, style: Style) -> Iterator[str]:
    yield from style.paragraph(f"without {loss.domain} ({join_with_and([*loss.nodes])}):", "bold", "")
    effects = [*_describe_effects(loss)]
    for effect, description in effects:
        yield from style.paragraph(description, "" if effect == "moves" else "red", f"  {effect:<7}", " " * 9)
    if not effects:
        yield from style.paragraph("nothing stops, and no data is gone", "green")


def _describe_effects(loss: Loss) -> Iterator[tuple[str, str]]:
    if loss.control_plane:
        yield "stops", f"the control plane, so no pod can be rescheduled: {loss.control_plane}"
    yield from (("stops", f"{workload}: {reason}") for workload, reason in loss.stopped.items())
    for lost_data in loss.data:
        if lost_data.backup and lost_data.doubt:
            backup_status = f"its last backup is from {lost_data.backup}, but {lost_data.doubt}"
        elif lost_data.backup:
            backup_status = f"its last backup is from {lost_data.backup}"
        elif lost_data.doubt:
            backup_status = f"no backup is known: {lost_data.doubt}"
        else:
            backup_status = "it has no backup elsewhere"
        peers = "; other pods of its StatefulSet keep their volumes" if lost_data.has_peers else ""
        yield "gone", f"{lost_data.ref}: {backup_status}{peers}"
    if loss.moved:
        yield "moves", join_with_and([*map(str, loss.moved)])


def _serialize_loss(loss: Loss) -> dict[str, object]:
    return {
        "domain": loss.domain,
        "nodes": loss.nodes,
        "control_plane": loss.control_plane or None,
        "stopped": [{"object": str(workload), "why": reason} for workload, reason in loss.stopped.items()],
        "moved": [*map(str, loss.moved)],
        "data": [
            {
                "object": str(lost_data.ref),
                "last_backup": lost_data.backup or None,
                "has_peers": lost_data.has_peers,
                "doubt": lost_data.doubt or None,
            }
            for lost_data in loss.data
        ],
    }
