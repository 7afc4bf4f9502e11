"""The index of saved runs, ``out/history.sqlite``, with one row for each ``results.json``.

The index is only a cache. It is rebuilt if it is missing, corrupt or outdated, and built in memory if it is read-only
or from a newer release.

JSON values that many runs share are stored once in the ``texts`` table. Four columns of ``runs`` refer to it:
``specification`` (the list of scenarios), ``surroundings`` (component versions and inventory settings),
``measures`` (the names of the durations in ``measured``) and ``findings``. The columns ``verdicts`` (one digit per
scenario) and ``durations`` follow the order of ``specification``.
"""

import contextlib
import json
import sqlite3
from collections.abc import Callable, Mapping
from dataclasses import astuple, dataclass
from functools import cache
from pathlib import Path
from typing import Any

from clusterspec.core import text
from clusterspec.core.state import permissions
from clusterspec.core.state.formats import Unreadable
from clusterspec.reports.evaluation.findings import RunFinding
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import results
from clusterspec.reports.record import node_ids, store
from clusterspec.reports.record.model import Verdict
from clusterspec.reports.record.past import PastRun, parse_summary

FILE = "history.sqlite"
_VERSION = 3
_AFTER_ALL_IDS = "~"
"""A string that sorts after every run id."""
_BUSY_TIMEOUT_SECONDS = 10.0
"""Seconds to wait for another process that writes the index."""
_TABLES = """
create table texts (key integer primary key, content text unique not null);
create table runs (
    id text primary key, stamp integer, cluster text, target text, started text, seconds real, verdict text,
    sentence text, selection text, finished integer, faults text, verdicts text, durations text, causes text,
    measured text, specification integer references texts, surroundings integer references texts,
    measures integer references texts, findings integer references texts
);
create index places on runs (cluster, target, id);
"""
_UNUSED_TEXTS = """
delete from texts where key not in (
    select specification from runs union select surroundings from runs
    union select measures from runs union select findings from runs
)
"""
_CODE_BY_VERDICT = {verdict: str(number) for number, verdict in enumerate(Verdict)}
_VERDICT_BY_CODE = {letter: verdict for verdict, letter in _CODE_BY_VERDICT.items()}


@dataclass(frozen=True, slots=True)
class _Specification:
    """The scenarios of a run, which most runs have in common."""

    ids: tuple[str, ...]
    names: Mapping[str, str]
    chapters: Mapping[str, str]


def query_index[T](out: Path, question: Callable[[History], T], *, before: str = _AFTER_ALL_IDS) -> T:
    """Index the runs with an id lower than ``before``, then return ``question(index)``."""
    file = out / FILE
    if (out / "runs").is_dir():
        try:
            with contextlib.suppress(OSError):  # SQLite reports it too
                permissions.create_private_file(file)
            return _run_query(History(out, str(file)), question, before)
        except sqlite3.OperationalError:  # locked, read-only, full or newer
            pass
        except (
            sqlite3.DatabaseError,
            LookupError,
            TypeError,
            ValueError,
        ):  # corrupt: the next run rebuilds it
            with contextlib.suppress(OSError):
                file.unlink()
    return _run_query(History(out, ":memory:"), question, before)


def _run_query[T](index: History, query: Callable[[History], T], before: str) -> T:
    with contextlib.closing(index):
        index.refresh(before=before)
        return query(index)


class History:
    """An SQLite index of the evaluated runs in ``out``. Methods raise ``sqlite3.Error``."""

    def __init__(self, out: Path, file: str) -> None:
        self._out = out
        self._database = _open_database(file)
        self._load_specification = cache(self._read_specification)
        self._load_text = cache(self._read_text)
        self._store_text = cache(self._write_text)

    def close(self) -> None:
        """Write the added rows, and close the file."""
        self._database.commit()
        self._database.close()

    def refresh(self, *, before: str = _AFTER_ALL_IDS) -> None:
        """Index new and changed runs with an id lower than ``before``, and drop deleted runs."""
        indexed = dict(self._database.execute("select id, stamp from runs where id < ?", (before,)))
        saved = {folder.name: folder for folder in store.list_saved_runs(self._out) if folder.name < before}
        changed = {
            name: stamp
            for name, folder in saved.items()
            if indexed.get(name) != (stamp := _get_latest_mtime(folder))
        }
        with self._database:
            stale = (indexed.keys() - saved) | (indexed.keys() & changed)
            self._database.executemany("delete from runs where id = ?", ((name,) for name in stale))
            if stale:
                self._database.execute(_UNUSED_TEXTS)
            for name, stamp in changed.items():
                with contextlib.suppress(store.UnreadableRun):
                    self.add(load_summary(saved[name]), stamp)

    def add(self, run: PastRun, stamp: int = 0) -> None:
        """Insert or replace a run's row. ``stamp`` is the latest modification time of its files, in nanoseconds."""
        ids = sorted(run.verdicts)
        row = {
            "id": run.id,
            "stamp": stamp,
            "cluster": run.cluster,
            "target": run.target,
            "started": run.started,
            "seconds": run.seconds,
            "verdict": run.verdict.value,
            "sentence": run.sentence,
            "selection": run.selection,
            "finished": run.finished,
            "faults": _json(run.faults),
            "verdicts": "".join(_CODE_BY_VERDICT[run.verdicts[scenario_id]] for scenario_id in ids),
            "durations": _json([run.durations[scenario_id] for scenario_id in ids]),
            "causes": _json(run.causes),
            "measured": _json(list(run.measured.values())),
            "measures": self._store_text(_json(list(run.measured))),
            "specification": self._store_text(
                _json([[id_, run.chapters[id_], run.names[id_]] for id_ in ids])
            ),
            "surroundings": self._store_text(_json([run.versions, run.settings])),
            "findings": self._store_text(_json([astuple(finding) for finding in run.findings])),
        }
        row = {
            name: text.sanitize_text(value) if isinstance(value, str) else value
            for name, value in row.items()
        }
        placeholders = ", ".join(f":{name}" for name in row)
        self._database.execute(f"insert or replace into runs ({', '.join(row)}) values ({placeholders})", row)  # noqa: S608 - names

    def runs(
        self, cluster: str, target: str, *, before: str = _AFTER_ALL_IDS, limit: int = -1
    ) -> list[PastRun]:
        """The runs of a target with a lower id than ``before``, newest first."""
        rows = self._database.execute(
            "select * from runs where cluster = ? and target = ? and id < ? order by id desc limit ?",
            (text.sanitize_text(cluster), text.sanitize_text(target), before, limit),
        )
        return [self._decode_row(row) for row in rows]

    def latest(self, *, finished: bool = False) -> list[PastRun]:
        """Return each target's newest run, newest first.

        With ``finished``, skip unfinished runs and runs with injected faults.
        """
        rows = self._database.execute(
            "select * from runs where id in (select max(id) from runs where not ? or (finished and faults = '[]') "
            "group by cluster, target) order by id desc",
            (finished,),
        )
        return [self._decode_row(row) for row in rows]

    def verdicts(self) -> dict[tuple[str, str], list[Verdict]]:
        """The verdict of each finished run by cluster and target, oldest first."""
        by_target: dict[tuple[str, str], list[Verdict]] = {}
        for row in self._database.execute(
            "select cluster, target, verdict from runs where finished and faults = '[]' order by id"
        ):
            by_target.setdefault((row["cluster"], row["target"]), []).append(Verdict(row["verdict"]))
        return by_target

    def places(self) -> list[tuple[str, str]]:
        """Return the distinct (cluster, target) pairs that have saved runs."""
        return list(
            map(tuple, self._database.execute("select distinct cluster, target from runs order by 1, 2"))
        )

    def _decode_row(self, row: sqlite3.Row) -> PastRun:
        scenarios = self._load_specification(row["specification"])
        versions, settings = self._load_text(row["surroundings"])
        return PastRun(
            id=row["id"],
            cluster=row["cluster"],
            target=row["target"],
            started=row["started"],
            seconds=row["seconds"],
            verdict=Verdict(row["verdict"]),
            sentence=row["sentence"],
            selection=row["selection"],
            finished=bool(row["finished"]),
            faults=tuple(json.loads(row["faults"])),
            verdicts=dict(
                zip(scenarios.ids, map(_VERDICT_BY_CODE.__getitem__, row["verdicts"]), strict=True)
            ),
            names=scenarios.names,
            chapters=scenarios.chapters,
            durations=dict(zip(scenarios.ids, json.loads(row["durations"]), strict=True)),
            causes=json.loads(row["causes"]),
            measured=dict(zip(self._load_text(row["measures"]), json.loads(row["measured"]), strict=True)),
            versions=versions,
            settings=settings,
            findings=tuple(
                RunFinding(name, reason, tuple(ids)) for name, reason, ids in self._load_text(row["findings"])
            ),
        )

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
        return load_summary(store.run_folder(out, run.id))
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
    results_mtime = _get_mtime(folder / store.RESULTS_FILE)
    return bool(results_mtime) and results_mtime >= _get_mtime(folder / store.RUN_FILE)


def _get_latest_mtime(folder: Path) -> int:
    return max(_get_mtime(folder / store.RESULTS_FILE), _get_mtime(folder / store.RUN_FILE))


def _get_mtime(file: Path) -> int:
    """When the file was written, in nanoseconds; 0 if there is none."""
    try:
        return file.stat().st_mtime_ns
    except OSError:
        return 0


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


def _json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))
