"""``clusterspec run --preflight``: test the prerequisites of a run and report the missing ones."""

import argparse
import sys
import time

from clusterspec.cli import cluster
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.lab.artifacts.tools import add_tools_to_path
from clusterspec.nightly.preflight import checks, table
from clusterspec.nightly.preflight.specification import ScenarioCollector
from clusterspec.reports.text.console import Style
from clusterspec.target.credentials import refuse_outside_its_lab
from clusterspec.target.private_ca import trust_ca
from clusterspec.target.provider import ProviderOptions, provider_for


def run_preflight(args: argparse.Namespace) -> CommandResult:
    """Test the API, vantage points, programs, credentials and permissions that the inventory requires."""
    inventory = cluster.load_inventory(args, args.inventory)
    if inventory.cluster.provider == "none":
        raise Failure(
            "--preflight tests the access to a cluster, but the inventory has none\n  to do: omit --preflight"
        )
    if inventory.cluster.provider == "lab":
        provider_for(inventory, ProviderOptions()).check()
        return CommandResult(
            "the lab can be built here; its dependencies are built automatically during the run",
            {"missing": []},
        )
    refuse_outside_its_lab(inventory)
    add_tools_to_path()
    started = time.monotonic()
    suite = getattr(args, "suite", None)
    collector = ScenarioCollector(
        inventory, args.inventory, *([f"--suite={suite.absolute()}"] if suite else [])
    )
    with trust_ca(inventory.cluster.ca_file):
        results = checks.run(inventory)
    specification = collector.result()
    results = table.filter_relevant(results, specification)
    passed_checks = [result.check.name for result in results if not result.wrong]
    missing = [
        {"what": result.check.name, "why": result.wrong, "to_do": result.change}
        | ({"unknown": True} if result.is_unknown else {})
        for result in results
        if result.wrong
    ]
    scenario_count = len(specification.scenarios)
    verbose = getattr(args, "verbose", False)
    rows = [
        *table.build_missing_rows(results, specification),
        *(table.build_unsupported_rows(specification) if verbose else ()),
    ]
    supported = (
        f"the inventory supports {scenario_count - len(specification.unsupported)} of {scenario_count} "
        "scenarios"
    )
    style = Style.for_stream(sys.stdout)
    skipped_summary = [] if verbose else table.summarize_unsupported(specification)
    unknown_count = sum(result.is_unknown for result in results)
    counts = f"{len(missing) - unknown_count} missing"
    if unknown_count:
        counts += f", {unknown_count} unknown"
    lines = [
        f"{counts}; {supported}; {time.monotonic() - started:.1f} s",
        *table.format_table(rows, passed_checks, style),
        *(line for note in skipped_summary for line in style.paragraph(note, "", "")),
    ]
    text = "\n".join(lines)
    data = {"works": passed_checks, "missing": missing, "unsupported": dict(specification.unsupported)}
    return CommandResult(text, data, Status.RED if missing else Status.OK)
