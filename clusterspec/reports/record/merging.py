"""Merges the shards of a run into one run, as if a single process had recorded all events.

A shard is a separate run of a subset of the scenarios.
"""

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.state import atomic
from clusterspec.reports import publish
from clusterspec.reports.record import attachments, codec, store
from clusterspec.reports.record.model import Run, Scenario, Verdict


def merge(out: Path, parts: Mapping[Path, str], selection: str, *, broken_off: Iterable[Path] = ()) -> Run:
    """Merge the runs in several folders, save the result and its reports in ``out``, and return it.

    The result takes the id of the first shard, so merging again replaces it. Raises ``store.UnreadableRun``.

    ``parts`` maps each shard's folder to the pytest options that should have selected its scenarios, and
    ``selection`` has the options for all shards together. ``broken_off`` has the folders of shards that were killed
    and then repeated; their failures still count.
    """
    runs = {folder: store.load(folder) for folder in parts}
    by_id = {record.id: (folder, record) for folder, run in runs.items() for record in run.scenarios}
    for folder in broken_off:
        by_id |= {
            record.id: (folder, record)
            for record in store.load(folder).scenarios
            if record.verdict is Verdict.FAIL and record.id in by_id
        }
    # If a shard ran with a narrower selection than intended, the merged run reports that selection.
    unexpected_selections = [
        run.selection for folder, run in runs.items() if run.selection not in {"", parts[folder]}
    ]
    scenarios = tuple(record for _, record in by_id.values())
    merged = _combine_runs([*runs.values()], scenarios, next(iter(unexpected_selections), selection))
    destination = store.run_folder(out, merged.id)
    for folder, scenario in by_id.values():
        _copy_evidence(scenario, folder, destination)
    fingerprint_files = [folder / store.FINGERPRINT_FILE for folder in runs]
    if existing := [file for file in fingerprint_files if file.is_file()]:
        atomic.write(destination / store.FINGERPRINT_FILE, existing[0].read_bytes())
    record = json.dumps(codec.to_json(merged), ensure_ascii=False).encode("utf-8", "backslashreplace")
    # Each shard was redacted and scanned when it was written.
    atomic.write(destination / store.RUN_FILE, record)
    publish.write_reports(out, destination, merged, Redactor())
    return merged


def _combine_runs(runs: Sequence[Run], scenarios: tuple[Scenario, ...], selection: str) -> Run:
    first = min(runs, key=lambda run: run.id)
    started, updated = min(run.started for run in runs), max(run.updated for run in runs)
    recorded = {scenario.id for scenario in scenarios}
    deselected_count = first.left_out + len(first.scenarios) - len(scenarios)
    return replace(
        first,
        started=started,
        updated=updated,
        finished=max(run.finished for run in runs) if all(run.finished for run in runs) else "",
        interrupted="; ".join(dict.fromkeys(run.interrupted for run in runs if run.interrupted)),
        seconds=(datetime.fromisoformat(updated) - datetime.fromisoformat(started)).total_seconds(),
        selection=selection if deselected_count else "",
        left_out=deselected_count,
        unselected={name: profile for name, profile in first.unselected.items() if name not in recorded},
        scenarios=scenarios,
        facts={name: value for run in runs for name, value in run.facts.items()},
        versions={name: value for run in runs for name, value in run.versions.items()},
        problems=_concat_unique(run.problems for run in runs),
        limits=_concat_unique(run.limits for run in runs),
        weak_secrets=_concat_unique(run.weak_secrets for run in runs),
        rights=_concat_unique(run.rights for run in runs),
        phases=_concat_unique(run.phases for run in runs),
        decisions=_concat_unique(run.decisions for run in runs),
        graphs=_concat_unique(run.graphs for run in runs),
    )


def _concat_unique[T](groups: Iterable[tuple[T, ...]]) -> tuple[T, ...]:
    """The items of all groups in their order, each once."""
    unique: list[T] = []
    for group in groups:
        unique += [element for element in group if element not in unique]
    return tuple(unique)


def _copy_evidence(scenario: Scenario, folder: Path, destination: Path) -> None:
    for attachment in attachments.list_attachments(scenario):
        if (content := attachments.read_content(folder, attachment)) is not None and attachment.path:
            atomic.write(destination / attachment.path, content)
