"""``clusterspec run --preflight``: test the prerequisites of a run and report the missing ones."""

from __future__ import annotations

import argparse
import sys
import time

from clusterspec.cli import cluster
from clusterspec.cli.output import Answer, Status
from clusterspec.preflight import checks, table
from clusterspec.preflight.specification import Collecting
from clusterspec.provisioning.credentials import refuse_outside_its_lab
from clusterspec.provisioning.private_ca import trust_ca
from clusterspec.provisioning.provider import Options, provider_for
from clusterspec.reports.console import Style
from clusterspec.runner.options import find_own_tools


def tried(args: argparse.Namespace) -> Answer:
    """Test the API, vantage points, programs, credentials and permissions that the inventory requires."""
    inventory = cluster.described(args, args.inventory)
    if inventory.cluster.provider == "lab":
        provider_for(inventory, Options()).check()
        return Answer("the lab can be built here; a run builds all that it needs", {"missing": []})
    refuse_outside_its_lab(inventory)
    find_own_tools()
    started = time.monotonic()
    suite = getattr(args, "suite", None)
    collector = Collecting(inventory, args.inventory, *([f"--suite={suite.absolute()}"] if suite else []))
    with trust_ca(inventory.cluster.ca_file):
        results = checks.run(inventory)
    specification = collector.result()
    results = table.needed(results, specification)
    passed_checks = [result.check.name for result in results if not result.wrong]
    missing = [
        {"what": result.check.name, "why": result.wrong, "to_do": result.change}
        for result in results
        if result.wrong
    ]
    scenario_count = len(specification.scenarios)
    verbose = getattr(args, "verbose", False)
    rows = [*table.missing(results, specification), *(table.left_out(specification) if verbose else ())]
    supported = (
        f"the inventory supports {scenario_count - len(specification.unsupported)} of {scenario_count} "
        "scenarios"
    )
    style, skipped_summary = (
        Style.for_stream(sys.stdout),
        [] if verbose else table.left_out_in_short(specification),
    )
    lines = [
        f"{len(missing)} missing; {supported}; {time.monotonic() - started:.1f} s",
        *table.lines(rows, passed_checks, style),
        *(line for note in skipped_summary for line in style.paragraph(note, "", "")),
    ]
    text = "\n".join(lines)
    data = {"works": passed_checks, "missing": missing, "unsupported": dict(specification.unsupported)}
    return Answer(text, data, Status.RED if missing else Status.OK)
