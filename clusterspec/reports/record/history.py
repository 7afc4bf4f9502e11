"""Reads the history of saved runs through the index ``out/history.sqlite``, which has a row for each run.

The index is only a cache. It is rebuilt if it is missing, corrupt or outdated, and built in memory if it is read-only
or from a newer release.

JSON values that many runs share are stored once in the ``texts`` table. Five columns of ``runs`` refer to it:
``specification`` (the list of scenarios), ``unselected``, ``surroundings`` (versions, settings and substitutes),
``measures`` (the names of the durations in ``measured``) and ``failures``. The columns ``verdicts`` (one digit per
scenario), ``starts`` and ``durations`` follow the order of ``specification``.
"""

import contextlib
import json
import os
import sqlite3
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import astuple, dataclass, replace
from functools import cache, cached_property
from itertools import starmap
from pathlib import Path
from typing import Any

from clusterspec.core.state import permissions
from clusterspec.core.state.formats import Unreadable
from clusterspec.reports.evaluation.findings import RunFinding
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import results
from clusterspec.reports.record import clusters, node_ids, store
from clusterspec.reports.record.model import Run, StandIn, Verdict
from clusterspec.reports.record.past import PastProblem, PastRun, parse_summary

FILE = "history.sqlite"
_VERSION = 4
_BUSY_TIMEOUT_SECONDS = 10.0
"""Seconds to wait for another process that writes the index."""
_TABLES = """
create table texts (key integer primary key, content text unique not null);
create table runs (
    id text primary key, stamp integer, facts text, verdicts text, starts text, durations text, measured text,
    specification integer references texts, unselected integer references texts, surroundings integer references texts,
    measures integer references texts, failures integer references texts
);
"""
_UNUSED_TEXTS = """
delete from texts where key not in (
    select specification from runs union select unselected from runs union select surroundings from runs
    union select measures from runs union select failures from runs
)
"""
_FACTS = (
    *(
        "cluster",
        "target",
        "provider",
        "identities",
        "namespace",
        "started",
        "seconds",
        "sentence",
        "selection",
    ),
    *("finished", "faults", "has_flaw", "suites"),
)
"""The fields of `PastRun` in the column ``facts``."""
_CODE_BY_VERDICT = {verdict: str(number) for number, verdict in enumerate(Verdict)}
_VERDICT_BY_CODE = {letter: verdict for verdict, letter in _CODE_BY_VERDICT.items()}


@dataclass(frozen=True, slots=True)
class _Specification:
    """The scenarios of a run, which most runs have in common."""

    ids: tuple[str, ...]
    names: Mapping[str, str]
    chapters: Mapping[str, str]


class _Seconds(Mapping[str, float]):
    """Durations by name. They are decoded on first use, because a report needs them of only a few runs."""

    def __init__(self, names: Sequence[str], encoded: str) -> None:
        self._names, self._encoded = names, encoded

    @cached_property
    def _decoded(self) -> dict[str, float]:
        return dict(zip(self._names, json.loads(self._encoded), strict=True))

    def __getitem__(self, name: str) -> float:
        return self._decoded[name]

    def __contains__(self, name: object) -> bool:
        return name in self._names

    def __iter__(self) -> Iterator[str]:
        return iter(self._names)

    def __len__(self) -> int:
        return len(self._names)


def load_cluster_runs(out: Path, run: Run) -> list[PastRun]:
    """Return the other runs that form the history of a run's cluster, newest first. ``out`` is its folder of runs."""
    own = results.summarize_origin(run)
    others = list_all_runs(out, without=run.id)
    runs = next(
        group for group in clusters.group_by_cluster((own, *others)) if any(past is own for past in group)
    )
    return [past for past in runs if past is not own and is_history(past)]


def list_clusters(out: Path) -> list[list[PastRun]]:
    """Return the history of each cluster that has one, newest first. The cluster that was tested last comes first."""
    groups = ([*filter(is_history, runs)] for runs in clusters.group_by_cluster(list_all_runs(out)))
    return sorted(filter(None, groups), key=lambda runs: runs[0].id, reverse=True)


def is_history(run: PastRun) -> bool:
    """Whether a run says something about its cluster: it has a result, and no fault was injected."""
    return bool(run.verdicts) and not run.faults


def list_all_runs(out: Path, *, without: str = "") -> list[PastRun]:
    """Return the runs in ``out``, in the main folder of runs, and in the folders of all its schedules."""
    runs = list_runs(out, without=without)
    for other in store.list_related_folders(out):
        location = os.path.relpath(other / "runs", out / "runs")
        runs += (replace(run, folder=f"../{location}/{run.id}") for run in list_runs(other))
    return runs


def locate_run(out: Path, run: PastRun) -> Path:
    """Return the folder of a run that was listed for ``out``."""
    return Path(os.path.normpath(out / "runs" / run.id / run.folder))


def list_runs(out: Path, *, without: str = "") -> list[PastRun]:
    """Return the runs in ``out``, newest first. The run with the id ``without`` is not read."""
    file = out / FILE
    if not (out / "runs").is_dir():
        return []
    try:
        with contextlib.suppress(OSError):  # SQLite reports it too
            permissions.create_private_file(file)
        return _read_index(History(out, str(file)), without)
    except sqlite3.OperationalError:  # locked, read-only, full or newer
        pass
    except sqlite3.DatabaseError, LookupError, TypeError, ValueError:  # corrupt: the next run rebuilds it
        with contextlib.suppress(OSError):
            file.unlink()
    return _read_index(History(out, ":memory:"), without)


def _read_index(index: History, without: str) -> list[PastRun]:
    with contextlib.closing(index):
        index.refresh(without=without)
        return index.runs(without=without)


class History:
    """An SQLite index of the evaluated runs in ``out``. Methods raise ``sqlite3.Error``."""

    def __init__(self, out: Path, file: str) -> None:
        self._out = out
        self._database = _open_database(file)
        self._load_specification = cache(self._read_specification)
        self._load_verdicts = cache(self._read_verdicts)
        self._load_surroundings = cache(self._read_surroundings)
        self._load_failures = cache(self._read_failures)
        self._load_text = cache(self._read_text)
        self._store_text = cache(self._write_text)

    def close(self) -> None:
        """Write the added rows, and close the file."""
        self._database.commit()
        self._database.close()

    def refresh(self, *, without: str = "") -> None:
        """Index new and changed runs, except the one with the id ``without``, and drop deleted runs."""
        indexed = dict(self._database.execute("select id, stamp from runs where id != ?", (without,)))
        saved = {name: stamp for name, stamp in store.read_stamps(self._out).items() if name != without}
        changed = {name: stamp for name, stamp in saved.items() if indexed.get(name) != stamp}
        with self._database:
            stale = (indexed.keys() - saved) | (indexed.keys() & changed)
            self._database.executemany("delete from runs where id = ?", ((name,) for name in stale))
            if stale:
                self._database.execute(_UNUSED_TEXTS)
            for name, stamp in changed.items():
                with contextlib.suppress(store.UnreadableRun):
                    self.add(load_summary(store.run_folder(self._out, name)), stamp)

    def add(self, run: PastRun, stamp: int = 0) -> None:
        """Insert or replace a run's row. ``stamp`` is the latest modification time of its files, in nanoseconds."""
        ids = sorted(run.verdicts)
        sets = [sorted(names) for names in (run.red, run.excused, run.planned_passing)]
        shared = {
            "specification": [[id_, run.chapters[id_], run.names[id_]] for id_ in ids],
            "unselected": run.unselected,
            "surroundings": [run.versions, run.settings, [*map(astuple, run.stand_ins)]],
            "measures": [*run.measured],
            "failures": [*sets, run.causes, [*map(astuple, run.findings)], [*map(astuple, run.problems)]],
        }
        row = {
            "id": run.id,
            "stamp": stamp,
            "facts": _json([run.verdict.value, *(getattr(run, name) for name in _FACTS)]),
            "verdicts": "".join(_CODE_BY_VERDICT[run.verdicts[scenario_id]] for scenario_id in ids),
            "starts": _json([run.starts[scenario_id] for scenario_id in ids]),
            "durations": _json([run.durations[scenario_id] for scenario_id in ids]),
            "measured": _json([*run.measured.values()]),
            **{name: self._store_text(_json(value)) for name, value in shared.items()},
        }
        placeholders = ", ".join(f":{name}" for name in row)
        self._database.execute(f"insert or replace into runs ({', '.join(row)}) values ({placeholders})", row)  # noqa: S608 - names

    def runs(self, *, without: str = "") -> list[PastRun]:
        """The indexed runs, newest first."""
        rows = self._database.execute("select * from runs where id != ? order by id desc", (without,))
        return [self._decode_row(row) for row in rows]

    def _decode_row(self, row: sqlite3.Row) -> PastRun:
        scenarios = self._load_specification(row["specification"])
        verdict, *facts = _freeze(json.loads(row["facts"]))
        return PastRun(
            id=row["id"],
            folder=f"../{row['id']}",
            verdict=Verdict(verdict),
            verdicts=self._load_verdicts(row["specification"], row["verdicts"]),
            names=scenarios.names,
            chapters=scenarios.chapters,
            unselected=self._load_text(row["unselected"]),
            starts=_Seconds(scenarios.ids, row["starts"]),
            durations=_Seconds(scenarios.ids, row["durations"]),
            measured=_Seconds(self._load_text(row["measures"]), row["measured"]),
            **dict(zip(_FACTS, facts, strict=True)),
            **self._load_surroundings(row["surroundings"]),
            **self._load_failures(row["failures"]),
        )

    def _read_verdicts(self, specification: int, codes: str) -> Mapping[str, Verdict]:
        ids = self._load_specification(specification).ids
        return dict(zip(ids, map(_VERDICT_BY_CODE.__getitem__, codes), strict=True))

    def _read_surroundings(self, key: int) -> dict[str, Any]:
        versions, settings, stand_ins = self._read_text(key)
        return {"versions": versions, "settings": settings, "stand_ins": tuple(starmap(StandIn, stand_ins))}

    def _read_failures(self, key: int) -> dict[str, Any]:
        red, excused, planned_passing, causes, findings, problems = self._read_text(key)
        return {
            "red": frozenset(red),
            "excused": frozenset(excused),
            "planned_passing": frozenset(planned_passing),
            "causes": causes,
            "findings": tuple(RunFinding(*_freeze(finding)) for finding in findings),
            "problems": tuple(PastProblem(*_freeze(problem)) for problem in problems),
        }

    def _write_text(self, content: str) -> int:
        """Store a shared text unless it is stored already, and return its key."""
        self._database.execute("insert or ignore into texts (content) values (?)", (content,))
        return self._database.execute("select key from texts where content = ?", (content,)).fetchone()["key"]

    def _read_text(self, key: int) -> Any:
        row = self._database.execute("select content from texts where key = ?", (key,)).fetchone()
        return json.loads(row["content"])

    def _read_specification(self, key: int) -> _Specification:
        rows = self._read_text(key)
        return _Specification(
            tuple(name for name, _, _ in rows),
            {name: title for name, _, title in rows},
            {name: chapter for name, chapter, _ in rows},
        )


def load_summary(folder: Path) -> PastRun:
    """Load the summary of a saved run. Raises ``store.UnreadableRun``."""
    try:
        run = parse_summary(load_results(folder))
    except (LookupError, TypeError, ValueError, AttributeError) as problem:  # unexpected JSON structure
        raise store.UnreadableRun(f"{folder / store.RESULTS_FILE} cannot be read: {problem!r}") from problem
    if run.id != folder.name:
        raise store.UnreadableRun(f"{folder} holds the results of another run, {run.id}.")
    return run


def load_with_objects(out: Path, run: PastRun) -> PastRun:
    """Reload an indexed run with its objects, which the index omits. If that fails, return it unchanged."""
    try:
        return replace(run, objects=load_summary(locate_run(out, run)).objects)
    except store.UnreadableRun:
        return run


def load_results(folder: Path) -> Mapping[str, Any]:
    """Return the parsed ``results.json`` of a saved run.

    If ``run.json`` is newer, for example because the run was killed, the results are computed from it instead.
    Raises ``store.UnreadableRun``.
    """
    if has_current_results(folder):
        try:
            saved = results.FORMAT.read(folder / store.RESULTS_FILE, results.FORMAT.add_version)
        except Unreadable as problem:
            raise store.UnreadableRun(str(problem)) from None
        return saved if "roots" in saved else node_ids.upgrade_results(saved)
    run = store.load(folder)
    return results.build_document(run, evaluate_run(run))


def has_current_results(folder: Path) -> bool:
    """Whether the results are at least as new as the record."""
    results_mtime = store.get_mtime(folder / store.RESULTS_FILE)
    return bool(results_mtime) and results_mtime >= store.get_mtime(folder / store.RUN_FILE)


def _open_database(file: str) -> sqlite3.Connection:
    database = sqlite3.connect(file, timeout=_BUSY_TIMEOUT_SECONDS)
    try:
        database.row_factory = sqlite3.Row
        with database:
            database.execute("begin immediate")
            version = database.execute("pragma user_version").fetchone()[0]
            if version > _VERSION:
                raise sqlite3.OperationalError("the index was written by a newer release")  # noqa: TRY301
            if version != _VERSION:
                for name in ("runs", "texts"):
                    database.execute(f"drop table if exists {name}")
                for statement in _TABLES.split(";"):
                    database.execute(statement)
                database.execute(f"pragma user_version = {_VERSION}")
    except BaseException:
        database.close()
        raise
    return database


def _freeze(values: list[Any]) -> list[Any]:
    """Turn the lists among decoded fields back into tuples."""
    return [(*value,) if value.__class__ is list else value for value in values]


def _json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))
