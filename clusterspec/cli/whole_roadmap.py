"""``clusterspec report fleet --roadmap``: combine saved runs of all clusters and lab variants."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from pathlib import Path

from clusterspec import text
from clusterspec.cli.output import Answer, Failure
from clusterspec.provisioning.lab import stand_ins, variants
from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import ignoring, store, whole_roadmap
from clusterspec.reports.model import CHECK, Run
from clusterspec.reports.whole_roadmap import Source

_PROOFS = "proof"
"""The folder in which ``make proof-variants`` keeps the runs of each variant under its name."""


def answer(out: Path, more: Sequence[Path]) -> Answer:
    """Write the roadmap page into ``out`` from the runs under all folders. Raises ``UnreadableRun``."""
    whole = whole_roadmap.merged(_sources(out, more))
    if whole is None:
        raise Failure(
            f"no run in {text.listed([str(each) for each in (out, *more)])} has a roadmap\n"
            "  to do: set cluster.roadmap in the inventory and start a run, or pass the folder of runs with --run-dir"
        )
    page = out / whole_roadmap.PAGE
    ignoring.make(out)
    store.write(page, whole_roadmap.render(whole), Redactor(), list)
    lines = [
        whole.sentence,
        *(f"  red: {row.written.text}" for row in whole.rows if row.state == whole_roadmap.RED),
        *(f"  by {each.place} on {each.commit}: {each.run.id}" for each in whole.sources),
    ]
    data = {**whole_roadmap.document(whole), "report": page}
    return Answer("\n".join((*map(text.clean, lines), str(page))), data)


def _sources(out: Path, more: Sequence[Path]) -> Iterator[Source]:
    """Yield the runs, newest first. Skip fault-injection runs, and checks, which have no roadmap."""
    folders = _recorded(out)
    for place in more:
        if not (found := _recorded(place)):
            raise Failure(f"no run is saved in or below {place}")
        folders += found
    for folder in sorted(dict.fromkeys(folders), key=lambda each: each.name, reverse=True):
        run = store.load(folder)
        if not run.faults and run.kind != CHECK:
            yield _source(run, folder)


def _recorded(place: Path) -> list[Path]:
    return [file.parent.absolute() for file in place.rglob(store.RUN_FILE)]


def _source(run: Run, folder: Path) -> Source:
    if run.provider == "lab":
        return Source(_place(run, _recorded_variants(run)), stand_ins.complete_run(run, None), folder)
    detected = stand_ins.detect_attached_variants(run)
    if detected is None:
        return Source(run.cluster, run, folder)
    chosen = detected or _find_proof_variants(folder)
    return Source(_place(run, chosen), stand_ins.complete_run(run, chosen), folder)


def _place(run: Run, chosen: Sequence[str]) -> str:
    return f"variant {' + '.join(sorted(chosen))}" if chosen else run.cluster


def _recorded_variants(run: Run) -> list[str]:
    return json.loads(run.settings.get("cluster.variants", "[]"))


def _find_proof_variants(folder: Path) -> list[str]:
    """Return the variant in whose folder of end-to-end tests a run is saved."""
    known = variants.names()
    return [each.name for each in folder.parents if each.parent.name == _PROOFS and each.name in known][:1]
