"""Merges the shards of a run into one run, as if a single process had recorded all events."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path

from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import attachments, codec, publish, store
from clusterspec.reports.model import Run, Scenario, Verdict
from clusterspec.state import atomic


def merge(out: Path, parts: Mapping[Path, str], selection: str, *, broken_off: Iterable[Path] = ()) -> Run:
    """Merge the runs in several folders, save the result and its reports in ``out``, and return it.

    ``parts`` maps each folder to the options that should have selected its scenarios, and ``selection`` selects all
    of them. ``broken_off`` lists shards that were killed and then repeated; failures that they observed still count.
    The result takes the id of the first shard, so merging again replaces it. Raises ``store.UnreadableRun``.
    """
    runs = {folder: store.load(folder) for folder in parts}
    kept = {each.id: (folder, each) for folder, run in runs.items() for each in run.scenarios}
    for folder in broken_off:
        kept |= {
            each.id: (folder, each)
            for each in store.load(folder).scenarios
            if each.verdict is Verdict.FAIL and each.id in kept
        }
    # If a shard ran with a narrower selection than intended, the merged run reports that selection.
    more = [run.selection for folder, run in runs.items() if run.selection not in {"", parts[folder]}]
    merged = _joined([*runs.values()], tuple(each for _, each in kept.values()), (*more, selection)[0])
    into = store.run_folder(out, merged.id)
    for folder, scenario in kept.values():
        _copy_evidence(scenario, folder, into)
    for fingerprint in [file for folder in runs if (file := folder / store.FINGERPRINT_FILE).is_file()][:1]:
        atomic.write(into / store.FINGERPRINT_FILE, fingerprint.read_bytes())
    record = json.dumps(codec.to_json(merged), ensure_ascii=False).encode("utf-8", "backslashreplace")
    # Each part has been redacted and scanned when it was written.
    atomic.write(into / store.RUN_FILE, record)
    publish.publish(out, into, merged, Redactor())
    return merged


def _joined(runs: Sequence[Run], scenarios: tuple[Scenario, ...], selection: str) -> Run:
    first = min(runs, key=lambda run: run.id)
    started, updated = min(run.started for run in runs), max(run.updated for run in runs)
    left_out = first.left_out + len(first.scenarios) - len(scenarios)
    return replace(
        first,
        started=started,
        updated=updated,
        finished=max(run.finished for run in runs) if all(run.finished for run in runs) else "",
        interrupted="; ".join(dict.fromkeys(run.interrupted for run in runs if run.interrupted)),
        seconds=(datetime.fromisoformat(updated) - datetime.fromisoformat(started)).total_seconds(),
        selection=selection if left_out else "",
        left_out=left_out,
        scenarios=scenarios,
        facts={name: value for run in runs for name, value in run.facts.items()},
        versions={name: value for run in runs for name, value in run.versions.items()},
        problems=_every(run.problems for run in runs),
        limits=_every(run.limits for run in runs),
        weak_secrets=_every(run.weak_secrets for run in runs),
        rights=_every(run.rights for run in runs),
        phases=_every(run.phases for run in runs),
        decisions=_every(run.decisions for run in runs),
        graphs=_every(run.graphs for run in runs),
    )


def _every(groups: Iterable[tuple[codec.T, ...]]) -> tuple[codec.T, ...]:
    """The items of all groups in their order, each once."""
    found: list[codec.T] = []
    for group in groups:
        found += [each for each in group if each not in found]
    return tuple(found)


def _copy_evidence(scenario: Scenario, folder: Path, into: Path) -> None:
    for each in attachments.of_scenario(scenario):
        if (content := attachments.content(folder, each)) is not None and each.path:
            atomic.write(into / each.path, content)
