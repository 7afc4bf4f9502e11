"""Queries over saved runs, for ``clusterspec report``."""

import difflib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation import changes, findings
from clusterspec.reports.evaluation.states import build_table
from clusterspec.reports.pages import fleet
from clusterspec.reports.record import archive, gitignore, history, store
from clusterspec.reports.record.model import RED, Incident
from clusterspec.reports.record.past import PastRun
from clusterspec.verify import changes as fingerprints

_MAX_SUGGESTIONS = 8
"""The maximum number of names that an error message suggests."""


class NoAnswer(Exception):
    """A query matches no run or scenario. The message suggests an alternative."""


def import_runs(out: Path, places: Sequence[Path]) -> tuple[str, list[str], list[str]]:
    """Import the runs in the directories `places`. Return a summary, the new ids and the ids already present."""
    new_ids, existing_ids = archive.import_runs(out, places)
    archive.prune_runs(out)
    were = "was" if len(existing_ids) == 1 else "were"
    duplicates_note = (
        f"; {text.pluralize(len(existing_ids), 'run')} {were} already imported" if existing_ids else ""
    )
    return (
        f"{text.pluralize(len(new_ids), 'run')} imported into {out}{duplicates_note}.",
        new_ids,
        existing_ids,
    )


def list_changed_objects(out: Path, then: PastRun, now: PastRun) -> list[str] | None:
    """List the changed objects with their fields and commits, or None unless both runs have a fingerprint."""
    before, after = (fingerprints.load_run_fingerprint(history.locate_run(out, run)) for run in (then, now))
    if before is None or after is None or before.cluster != after.cluster:
        return None
    checkout = fingerprints.Checkout(Path())
    blamed = (
        (changed, fingerprints.blame_change(changed, checkout))
        for changed in fingerprints.list_differences(before, after)
    )
    return [
        text.sanitize_text(f"{changed}; {blame}" if blame.range else str(changed))
        for changed, blame in blamed
    ]


def select_runs(
    out: Path, cluster: str | None, earlier: str | None, later: str | None
) -> tuple[PastRun, PastRun]:
    """Select two runs by id or date, each with the newest result that every scenario had then. Raises NoAnswer.

    The later run defaults to the newest. The earlier defaults to the last green run, or else the previous run.
    """
    runs = _list_cluster_runs(out, cluster)
    later_run = _find_run(later, runs) if later else runs[0]
    previous_runs = [run for run in runs if run.id < later_run.id]
    if earlier:
        earlier_run = _find_run(earlier, runs)
    elif previous_runs:
        earlier_run = changes.find_last_green_run(previous_runs, later_run.verdicts) or previous_runs[0]
    else:
        raise NoAnswer(f"There is no run before {later_run.id}, so there is nothing to compare it with.")
    then, now = (
        history.load_with_objects(out, build_table([run for run in runs if run.id <= last.id]).as_run())
        for last in (earlier_run, later_run)
    )
    return then, now


def diff_runs(then: PastRun, now: PastRun, objects: Sequence[str] | None = None) -> dict[str, object]:
    """Return the differences between two runs as JSON values. ``objects`` comes from `list_changed_objects`."""
    broke = changes.find_flipped(then.verdicts, now.verdicts, green=False)
    return {
        "then": then.id,
        "now": now.id,
        "broke": [{"id": scenario, "cause": now.causes.get(scenario) or None} for scenario in broke],
        "recovered": list(changes.find_flipped(then.verdicts, now.verdicts, green=True)),
        "new": [scenario for scenario in now.verdicts if not then.has_in_specification(scenario)],
        "removed": [scenario for scenario in then.verdicts if scenario not in now.verdicts],
        "versions": list(changes.diff_versions(then, now)),
        "inventory": list(changes.diff_settings(then, now)),
        "cluster": list(changes.diff_objects(then.objects, now.objects) if objects is None else objects),
        "findings": findings.encode_comparison(changes.compare_run_findings(then, now)),
    }


def write_fleet(out: Path, incidents: Mapping[str, Incident]) -> Path:
    """Write the page of all clusters; return its path."""
    page = fleet.render(out, history.list_clusters(out), incidents)
    gitignore.create_ignored_folder(out)
    store.write(out / fleet.PAGE, page, Redactor(), list)
    return out / fleet.PAGE


def load_scenario_history(
    out: Path, cluster: str | None, words: str
) -> tuple[str, list[PastRun], Mapping[str, Any]]:
    """Return a scenario's id, the runs of its cluster, and the results of the last run in which it failed.

    `words` is the id or part of the title. If the scenario never failed, the results of its newest run are returned.
    Raises ``NoAnswer``.
    """
    runs = _list_cluster_runs(out, cluster)
    titles = {name: title for run in reversed(runs) for name, title in run.names.items()}
    scenario = _resolve_scenario(words, titles)
    runs_with_scenario = [run for run in runs if scenario in run.verdicts]
    last_red_run = next(
        (run for run in runs_with_scenario if run.verdicts[scenario] in RED), runs_with_scenario[0]
    )
    return scenario, runs, history.load_results(history.locate_run(out, last_red_run))


def _list_cluster_runs(out: Path, cluster: str | None) -> list[PastRun]:
    """Return the history of the most recently tested cluster, or of the latest with this name, newest first."""
    for runs in history.list_clusters(out):
        if cluster is None or any(run.cluster == cluster for run in runs):
            return runs
    where = f" of the cluster {cluster}" if cluster else ""
    raise NoAnswer(f"{out} has no run{where}.")


def _find_run(name: str, runs: Sequence[PastRun]) -> PastRun:
    """Return the newest run whose id starts with ``name``. A date may contain hyphens."""
    prefix = Path(name).name.replace("-", "", 2) if name[4:5] == "-" else Path(name).name
    if match := next((run for run in runs if run.id.startswith(prefix)), None):
        return match
    raise NoAnswer(
        f"No run is named {name}. The latest are {text.join_with_and([run.id for run in runs[:_MAX_SUGGESTIONS]])}."
    )


def _resolve_scenario(words: str, titles: Mapping[str, str]) -> str:
    """Resolve an exact scenario id, or words that match the id or title of exactly one scenario."""
    if words in titles:
        return words
    matches = [name for name, title in titles.items() if words.lower() in f"{name} {title}".lower()]
    if len(matches) == 1:
        return matches[0]
    candidates = matches or difflib.get_close_matches(words, titles, _MAX_SUGGESTIONS, 0.5)
    reason = f"{text.pluralize(len(matches), 'scenario')} match" if matches else "No scenario matches"
    suggestion = f" Did you mean {text.join_with_and(candidates, _MAX_SUGGESTIONS)}?" if candidates else ""
    raise NoAnswer(f"{reason} “{words}”.{suggestion}")
