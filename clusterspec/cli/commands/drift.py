"""``clusterspec drift``: list or accept settings that changed outside Git.

The current settings are compared with a baseline file, source by source. The cluster's workloads and other objects
(`TRACKED_OBJECTS_KEY`) are checked only for removals.
"""

import argparse
import sys
from collections.abc import Mapping, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.commands import run
from clusterspec.cli.output import CommandResult, Failure, Status
lazy from clusterspec.check.drift import baseline
lazy from clusterspec.cli import cluster
lazy from clusterspec.core.findings.finding import Finding
lazy from clusterspec.lab.artifacts import tools
lazy from clusterspec.probes.settings.holdings import TRACKED_OBJECTS_KEY, find_losses
lazy from clusterspec.probes.settings.recorded import Settings, find_drift
lazy from clusterspec.reports.evaluation.digest import NextStep
lazy from clusterspec.reports.text import console
lazy from clusterspec.target.private_ca import trust_ca
lazy from clusterspec.target.provider import ProviderOptions, provider_for

_HELP_DETAILS = """\
Reads the settings of Vault, the identity provider, the applications, the DNS zone and RBAC, if the inventory has them,
and changes nothing. Also lists workloads, CronJobs, Ingresses, Services and volumes that were fully or partly removed.
Accepted settings are stored without secrets in INVENTORY.settings.json; commit that file to Git."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "drift",
        "list the settings that changed outside Git, or accept them",
        _run_drift,
        *("--inventory", "--kubeconfig", "--context"),
        more=_HELP_DETAILS,
    )
    parser.add_argument(
        "--accept",
        nargs="?",
        const="*",
        metavar="OBJECT",
        help="accept the current settings of all objects, or only of OBJECT (* is a wildcard)",
    )
    parser.set_defaults(suite=None)


def _run_drift(args: argparse.Namespace) -> CommandResult:
    run.locate_inventory(args)
    tools.add_tools_to_path()
    inventory = cluster.load_inventory(args, args.inventory)
    provider = provider_for(inventory, ProviderOptions())
    file = baseline.locate_baseline(Path(getattr(provider, "attached_inventory", args.inventory)))
    with trust_ca(inventory.cluster.ca_file):
        accepted, current = baseline.read(file), baseline.read_current_settings(provider.attach())
    findings: list[Finding] = []
    for source, settings in current.settings.items():
        if source in accepted:
            compare = find_losses if source == TRACKED_OBJECTS_KEY else find_drift
            findings += compare(accepted[source], settings)
    new_sources = [source for source in current.settings if source not in accepted]
    if args.accept is not None:
        findings = [finding for finding in findings if fnmatchcase(finding.object, args.accept)]
        if args.accept != "*" and not findings:
            raise Failure(f"no changed object matches {args.accept!r}")
        baseline.write(file, _merge_accepted(args.accept, accepted, current.settings))
        summary = f"accepted in {file}: {', '.join(current.settings) if args.accept == '*' else args.accept}"
    elif new_sources:
        summary = f"no settings have been accepted yet for {', '.join(new_sources)}"
    else:
        summary = "" if findings else f"no change in {', '.join(current.settings)}"
    status = Status.UNKNOWN if current.unread else Status.OK
    if args.accept is None and findings:
        status = Status.RED
    elif args.accept is None and any(source != TRACKED_OBJECTS_KEY for source in new_sources):
        status = Status.UNKNOWN  # files of earlier releases have no object list, but still count as complete
    data = {"file": file, "changes": [finding.as_json() for finding in findings], "unread": current.unread}
    has_unaccepted = args.accept is None and bool(findings or new_sources)
    lines = _format_changes(findings, current.unread, summary, has_unaccepted=has_unaccepted)
    return CommandResult("\n".join(lines), data, status)


def _merge_accepted(
    pattern: str, accepted: Mapping[str, Settings], current_settings: Mapping[str, Settings]
) -> dict[str, Settings]:
    """Merge the current settings of matching objects into the accepted ones. Only "*" adds a source."""
    merged = dict(accepted)
    for source, settings in current_settings.items():
        if pattern == "*" or source in accepted:
            unmatched = {
                name: old for name, old in accepted.get(source, {}).items() if not fnmatchcase(name, pattern)
            }
            merged[source] = unmatched | {
                name: new for name, new in settings.items() if fnmatchcase(name, pattern)
            }
    return merged


def _format_changes(
    findings: Sequence[Finding], unread: Mapping[str, str], summary: str, *, has_unaccepted: bool
) -> list[str]:
    """Format the changes. ``has_unaccepted`` means that some settings have not been accepted."""
    style = console.Style.for_stream(sys.stdout, verbose=True)
    # The evidence lists every changed value, so the message is redundant. The advice is printed once.
    changes = [replace(finding, message="", remediation="") for finding in findings]
    remarks = [*(f"{source} could not be read: {reason}" for source, reason in unread.items()), summary]
    step = NextStep("To accept all changes", "clusterspec drift --accept") if has_unaccepted else NextStep()
    footer_lines = (line for remark in remarks if remark for line in style.paragraph(remark, "", ""))
    return console.join_blocks(
        (console.format_findings(changes, (), style), [*footer_lines, *style.next_step(step, "")])
    )
