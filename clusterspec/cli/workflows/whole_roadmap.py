"""``clusterspec report fleet --roadmap``: combine saved runs of all clusters and lab variants.

The page shows the newest scenario results for each item of `cluster.roadmap`.
"""

import json
import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab import stand_ins, variants
from clusterspec.reports.pages import whole_roadmap
from clusterspec.reports.pages.whole_roadmap import SourceRun
from clusterspec.reports.record import gitignore, store
from clusterspec.reports.record.model import CHECK, Run

_END_TO_END_FOLDER = "proof"
"""The folder in which ``make proof-variants`` keeps the runs of each variant under its name."""


def write_roadmap(out: Path, more: Sequence[Path]) -> CommandResult:
    """Write the roadmap page into `out`, using the runs saved under `out` and the directories in `more`.

    Raises ``UnreadableRun``.
    """
    roadmap = whole_roadmap.merge_runs(_load_sources(out, more))
    if roadmap is None:
        raise Failure(
            f"no run in {text.join_with_and([str(folder) for folder in (out, *more)])} has a roadmap\n"
            "  to do: set cluster.roadmap in the inventory and start a run, or pass the folder of runs with --run-dir"
        )
    page = out / whole_roadmap.PAGE
    gitignore.create_ignored_folder(out)
    store.write(page, whole_roadmap.render(roadmap), Redactor(), list)
    lines = [
        roadmap.sentence,
        *(f"  red: {row.written.text}" for row in roadmap.rows if row.state == whole_roadmap.RED),
        *(f"  by {source.place} on {source.commit}: {source.run.id}" for source in roadmap.sources),
    ]
    data = {**whole_roadmap.build_json_document(roadmap), "report": page}
    return CommandResult("\n".join((*map(text.sanitize_text, lines), str(page))), data)


def _load_sources(out: Path, extra_folders: Sequence[Path]) -> Iterator[SourceRun]:
    """Yield the runs, newest first, except fault injections and `clusterspec check` runs, which have no roadmap."""
    folders = _find_run_folders(out)
    for root in extra_folders:
        if not (run_folders := _find_run_folders(root)):
            raise Failure(f"no run is saved in or below {root}")
        folders += run_folders
    for folder in sorted(dict.fromkeys(folders), key=lambda path: path.name, reverse=True):
        run = store.load(folder)
        if not run.faults and run.kind != CHECK:
            page = folder / "index.html"
            yield replace(
                _build_source(run, folder), page=os.path.relpath(page, out) if page.is_file() else ""
            )


def _find_run_folders(root: Path) -> list[Path]:
    return [file.parent.absolute() for file in root.rglob(store.RUN_FILE)]


def _build_source(run: Run, folder: Path) -> SourceRun:
    if run.provider == "lab":
        return SourceRun(
            _format_label(run, _recorded_variants(run)), stand_ins.classify_substitutes(run, None), folder
        )
    detected = stand_ins.detect_attached_variants(run)
    if detected is None:
        return SourceRun(run.cluster, run, folder)
    variant_names = detected or _infer_variant_from_path(folder)
    return SourceRun(
        _format_label(run, variant_names), stand_ins.classify_substitutes(run, variant_names), folder
    )


def _format_label(run: Run, variant_names: Sequence[str]) -> str:
    return f"variant {' + '.join(sorted(variant_names))}" if variant_names else run.cluster


def _recorded_variants(run: Run) -> list[str]:
    return json.loads(run.settings.get("cluster.variants", "[]"))


def _infer_variant_from_path(folder: Path) -> list[str]:
    """Infer the lab variant from a run path that contains proof/VARIANT. Return at most one name."""
    known = variants.list_names()
    return [
        ancestor.name
        for ancestor in folder.parents
        if ancestor.parent.name == _END_TO_END_FOLDER and ancestor.name in known
    ][:1]
