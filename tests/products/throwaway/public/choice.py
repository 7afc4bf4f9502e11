"""Chooses the application of a repository, and lists the charts that it needs. It reads only files.

Usage: python -m tests.products.throwaway.public.choice CHECKOUT SEED INDEX
"""

from __future__ import annotations

import json
import random
import re
import sys
import tempfile
from pathlib import Path

from clusterspec.bootstrap.repository.simulation.first_steps import list_first_steps
from clusterspec.bootstrap.throwaway.cluster import serving
from clusterspec.bootstrap.throwaway.planning import step_sources
from clusterspec.bootstrap.throwaway.planning.plan import build_plan
from clusterspec.bootstrap.throwaway.planning.selection import Request
from clusterspec.bootstrap.throwaway.rewrite import working_tree
from clusterspec.bootstrap.throwaway.rewrite.placeholders import Placeholders
from clusterspec.bootstrap.throwaway.rewrite.rewriting import Rewriter
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError

_SECRET_OR_VOLUME = re.compile(
    r"secretKeyRef|secretRef|existingSecret|'(External|Sealed)?Secret'"
    r"|[pP]ersistentVolumeClaim|existingClaim|volumeClaimTemplates|storageClass"
)


def choose_application(checkout: Path, seed: str, index: int, folder: Path) -> dict:
    """Shuffle the applications with a hostname and a Secret or a volume, whether or not they can run."""
    settings = load(checkout / "inventory.toml").throwaway
    copy = working_tree.copy_working_tree(checkout, folder / "copy")
    rewriter = Rewriter(copy, settings, Placeholders(folder, settings.secrets), serving.make_url())
    layout, original = rewriter.layout, rewriter.original
    candidates = [
        application
        for application in sorted(layout.applications, key=lambda application: application.name)
        if application.hosts
        and application.workloads
        and any(
            _SECRET_OR_VOLUME.search(str([member.object.body, *(item.values for item in member.releases)]))
            for member in layout.list_members(application)
        )
    ]
    random.Random(seed).shuffle(candidates)
    if len(candidates) <= index:
        return {"error": "no application has a hostname and a Secret or a volume"}
    chosen, charts, deployed = candidates[index], [], ()
    try:
        plan = build_plan(rewriter, Request((chosen.name,)))
        releases, deployed = plan.deployment.releases, plan.selection.deployed
        charts = sorted({f"{release.chart} {release.version}" for release in releases if not release.local})
        entries = step_sources.list_entries(original, settings)
        charts += sorted(
            {
                f"{step.source} {step.version}".strip()
                for step in (step for entry in entries for step in step_sources.expand_entry(original, entry))
                if (step.repository or "://" in step.source) and not step_sources.explain_omission(step)
            }
        )
    except UserError:
        pass  # The run reports it.
    return {
        "application": chosen.name,
        "controller": original.controller,
        "namespace": chosen.namespace,
        "workloads": sorted(chosen.workloads),
        "candidates": len(candidates),
        "prerequisites": [name for name in deployed if name != chosen.name],
        "charts": charts,
        "versions": sorted(
            {
                f"{item.chart.rpartition('/')[2]} {item.version}"
                for item in (*original.releases, *list_first_steps(original.repository))
                if re.fullmatch(r"[\w./:-]+", item.chart) and re.fullmatch(r"v?\d+\.\d+\.\d+", item.version)
            }
        ),
    }


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        json.dump(
            choose_application(Path(sys.argv[1]), sys.argv[2], int(sys.argv[3]), Path(temporary)), sys.stdout
        )
