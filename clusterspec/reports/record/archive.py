"""Applies the retention policy to saved runs, and imports runs that were recorded elsewhere.

For each target, ``results.json`` is kept for the last 400 runs and for the last run of each of 400 days, so frequent
runs still leave a long history. The record, evidence and pages are kept for the last 20 runs, for every run in which
a scenario started failing, and for the run in which that scenario last passed. The fingerprint is kept for those runs
and for the last 100. Any other run keeps a short page, so that links to it still work. A run on which a scenario's
state rests is never deleted.
"""

import contextlib
import json
import os
import shutil
from collections.abc import Iterable, Iterator, Sequence
from collections.abc import Set as AbstractSet
from pathlib import Path

from clusterspec.core.state import atomic, permissions
from clusterspec.reports.evaluation.states import build_table
from clusterspec.reports.pages import short_page
from clusterspec.reports.record import clusters, gitignore, history, store
from clusterspec.reports.record.model import Verdict
from clusterspec.reports.record.past import PastRun

RUNS_WITH_VERDICTS, RUNS_WITH_FINGERPRINTS, RUNS_WITH_EVIDENCE = 400, 100, 20


def prune_runs(
    out: Path,
    *,
    verdicts: int = RUNS_WITH_VERDICTS,
    evidence: int = RUNS_WITH_EVIDENCE,
    regressions: int | None = None,
) -> None:
    """Delete the files in ``out`` that are past retention. Files that cannot be deleted are retried next time.

    ``results.json`` is kept for ``verdicts`` runs and as many days. All files are kept for the last ``evidence``
    runs, and for ``regressions`` runs that show a regression (by default, all).
    """
    saved = history.list_runs(out)
    runs_per_target: dict[tuple[str, str], list[PastRun]] = {}
    for run in saved:
        runs_per_target.setdefault((run.cluster, run.target), []).append(run)
    needed, red = _find_needed(saved, {runs[0].id for runs in runs_per_target.values()})
    for all_runs in runs_per_target.values():
        # Commands that could not start must not displace the last evidence and baseline.
        runs = [run for run in all_runs if run.verdicts]
        to_delete, to_reduce = _find_expired(runs, verdicts, evidence, regressions)
        to_delete += [run.id for run in all_runs if not run.verdicts][evidence:]
        to_reduce = {*to_reduce, *needed.intersection(to_delete)} - red
        recent = {run.id for run in runs[:RUNS_WITH_FINGERPRINTS]}
        for run_id in set(to_delete) - needed:
            shutil.rmtree(out / "runs" / run_id, ignore_errors=True)
        for run_id in to_reduce:
            also_keep = [store.FINGERPRINT_FILE] if run_id in recent else []
            with contextlib.suppress(OSError, store.UnreadableRun):
                _keep_verdicts(out / "runs" / run_id, also_keep)


def _find_needed(runs: Sequence[PastRun], newest_ids: AbstractSet[str]) -> tuple[set[str], set[str]]:
    """Return the runs on which a scenario's state rests, and those of them with the evidence of an open failure.

    A cluster that no inventory leads to any more needs none.
    """
    states = [
        state
        for group in clusters.group_by_cluster(runs)
        if any(run.id in newest_ids for run in group)
        for state in build_table([*filter(history.is_history, group)]).states.values()
    ]
    needed = {run.id for state in states for run in (state.run, state.last_pass, *state.failures[-1:]) if run}
    return needed, {state.run.id for state in states if state.is_red}


def _find_expired(
    runs: Sequence[PastRun], verdicts: int, evidence: int, regressions: int | None
) -> tuple[list[str], list[str]]:
    """Return the ids of runs to delete, and of runs to reduce to their verdicts. ``runs`` is newest first."""
    last_of_day: dict[str, str] = {}
    for run in runs:
        last_of_day.setdefault(store.get_run_day(run.id), run.id)
    retained_ids = {*(run.id for run in runs[:verdicts]), *[*last_of_day.values()][:verdicts]}
    retained = [run for run in runs if run.id in retained_ids]
    keep_in_full = set(sorted(find_regression_boundaries(reversed(retained)), reverse=True)[:regressions])
    to_delete = [run.id for run in runs if run.id not in retained_ids]
    to_reduce = [run.id for run in retained[evidence:] if run.id not in keep_in_full]
    return to_delete, to_reduce


def find_regression_boundaries(runs: Iterable[PastRun]) -> set[str]:
    """Return the ids of the runs in which a scenario started failing, or last passed before that.

    ``runs`` must be oldest first. Interrupted runs and runs with an injected fault are ignored.
    """
    run_ids: set[str] = set()
    earlier: list[PastRun] = []
    failing: set[str] = set()
    for run in runs:
        if not run.finished or run.faults:
            continue
        failing = {name for name in failing if run.verdicts.get(name) is not Verdict.PASS}
        for name in (run.red | run.excused) - failing:
            if run.verdicts[name] in {Verdict.FAIL, Verdict.UNKNOWN}:
                passes = (past for past in reversed(earlier) if past.verdicts.get(name) is Verdict.PASS)
                run_ids |= {run.id, next(passes, run).id}
                failing.add(name)
        earlier.append(run)
    return run_ids


def _keep_verdicts(folder: Path, also_keep: Sequence[str]) -> None:
    """Delete all files of a run except ``results.json`` and those in ``also_keep``, and shorten its page."""
    kept = {store.RESULTS_FILE, short_page.PAGE, *also_keep}
    others = [folder / name for name in os.listdir(folder) if name not in kept]  # noqa: PTH208 - faster for 400 runs
    if not others:
        return
    if not history.has_current_results(folder):
        results = json.dumps(history.load_results(folder), indent=1, ensure_ascii=False)
        atomic.write(folder / store.RESULTS_FILE, results.encode("utf-8", "backslashreplace"))
    write_short_page(folder)
    for path in others:
        if path.is_dir():
            shutil.rmtree(path, ignore_errors=True)
        else:
            path.unlink(missing_ok=True)


def write_short_page(folder: Path) -> None:
    """Write the page of a run from its results alone. Raises OSError and ``store.UnreadableRun``."""
    page = short_page.render(
        history.load_summary(folder), has_results=(folder / store.RESULTS_FILE).is_file()
    )
    atomic.write(folder / short_page.PAGE, page.encode("utf-8", "backslashreplace"))


def import_runs(out: Path, places: Iterable[Path]) -> tuple[list[str], list[str]]:
    """Import every run folder found under the paths in ``places`` into ``out``.

    A run folder is one that contains ``run.json`` or ``results.json``. Returns the ids of the imported runs, and
    the ids of the runs that ``out`` already had. Raises ``store.UnreadableRun``, or OSError if a run cannot be
    copied.
    """
    imported_ids: list[str] = []
    existing_ids: list[str] = []
    for folder in _find_run_folders(places):
        document = history.load_results(folder)
        run_id = str(document.get("run_id"))
        try:
            target = store.run_folder(out, run_id)
        except ValueError as problem:
            raise store.UnreadableRun(f"{folder}: {problem}") from None
        if run_id in imported_ids or run_id in existing_ids:
            continue
        if target in store.list_saved_runs(out):
            if history.load_results(target).get("cluster") != document.get("cluster"):
                raise store.UnreadableRun(f"{folder} has the same id as a run of another cluster, {target}.")
            existing_ids.append(run_id)
            continue
        gitignore.create_ignored_folder(out)
        _copy(folder, target)
        imported_ids.append(run_id)
    return imported_ids, existing_ids


def _find_run_folders(search_paths: Iterable[Path]) -> Iterator[Path]:
    """Yield run folders, those with a full record first, because ``out`` duplicates the newest results."""
    for search_path in search_paths:
        root = search_path.parent if search_path.is_file() else search_path
        files = {name: [*root.rglob(name)] for name in (store.RUN_FILE, store.RESULTS_FILE)}
        folders = dict.fromkeys(path.parent for name in files for path in files[name])
        if not folders:
            raise store.UnreadableRun(
                f"{search_path} contains no run: neither {store.RUN_FILE} nor {store.RESULTS_FILE}."
            )
        yield from folders


def _copy(folder: Path, target: Path) -> None:
    """Copy a run to a temporary name and rename it, so that readers never see a partial copy."""
    staging = target.with_name(f".{target.name}")
    shutil.rmtree(staging, ignore_errors=True)
    try:
        for source in folder.rglob("*"):
            relative = source.relative_to(folder)
            if {"runs", history.FILE} & {*relative.parts}:
                continue
            if source.is_dir():
                permissions.create_folder(staging / relative)
            else:
                atomic.write(staging / relative, source.read_bytes())
                # The times tell whether the results are as new as the record.
                status = source.stat()
                os.utime(staging / relative, ns=(status.st_atime_ns, status.st_mtime_ns))
        permissions.make_private(staging)
        staging.replace(target)
    finally:
        shutil.rmtree(staging, ignore_errors=True)
