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


def tried(given: argparse.Namespace) -> Answer:
    """Test the API, vantage points, programs, credentials and permissions that the inventory requires."""
    inventory = cluster.described(given, given.inventory)
    if inventory.cluster.provider == "lab":
        provider_for(inventory, Options()).check()
        return Answer("the lab can be built here; a run builds all that it needs", {"missing": []})
    refuse_outside_its_lab(inventory)
    find_own_tools()
    began = time.monotonic()
    suite = getattr(given, "suite", None)
    collecting = Collecting(inventory, given.inventory, *([f"--suite={suite.absolute()}"] if suite else []))
    with trust_ca(inventory.cluster.ca_file):
        results = checks.run(inventory)
    specification = collecting.result()
    results = table.needed(results, specification)
    works = [one.check.name for one in results if not one.wrong]
    missing = [
        {"what": one.check.name, "why": one.wrong, "to_do": one.change} for one in results if one.wrong
    ]
    every = len(specification.scenarios)
    verbose = getattr(given, "verbose", False)
    rows = [*table.missing(results, specification), *(table.left_out(specification) if verbose else ())]
    supported = f"the inventory supports {every - len(specification.unsupported)} of {every} scenarios"
    style, in_short = Style.of(sys.stdout), [] if verbose else table.left_out_in_short(specification)
    lines = [
        f"{len(missing)} missing; {supported}; {time.monotonic() - began:.1f} s",
        *table.lines(rows, works, style),
        *(line for note in in_short for line in style.paragraph(note, "", "")),
    ]
    text = "\n".join(lines)
    data = {"works": works, "missing": missing, "unsupported": dict(specification.unsupported)}
    return Answer(text, data, Status.RED if missing else Status.OK)
