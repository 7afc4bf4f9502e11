"""Save and score the results of the restore benchmark. No lab is needed."""

import json
import subprocess
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from bench.restores.kubectl import Failed, Object, at
from bench.restores.site import PREFIX, VELERO
from clusterspec.check import health
from clusterspec.check.health.snapshots import files
from clusterspec.core import paths

SNAPSHOT, VERDICTS = "snapshot.json.gz", "verdicts.json"
RECORDED = Path(__file__).parents[2] / "tests/unit/check/health/backups/recorded"
OUT = paths.default_runs_dir() / "restores"
MIN_RECALL = 0.9
_GREEN = "backed up"


@dataclass(frozen=True, slots=True)
class Result:
    """A `story.Case` with its `judge.Verdict`."""

    tool: str
    state: str
    namespace: str
    name: str
    returned: bool
    how: str


@dataclass(frozen=True, slots=True)
class Score:
    """Restore results, each paired with the state that `clusterspec backups` reported."""

    pairs: Sequence[tuple[Result, str]]

    @property
    def false(self) -> list[Result]:
        """The cases that were reported as backed up but could not be restored."""
        return [result for result, row in self.pairs if row == _GREEN and not result.returned]

    @property
    def recall(self) -> float:
        """The fraction of restorable cases that were reported as backed up."""
        rows = [row for result, row in self.pairs if result.returned]
        return rows.count(_GREEN) / len(rows) if rows else 0

    @property
    def meets_targets(self) -> bool:
        """Whether there are no false assurances and recall meets its target."""
        return not self.false and self.recall >= MIN_RECALL

    def lines(self) -> Iterator[str]:
        """Yield each disagreement, then the figures."""
        for result, row in self.pairs:
            if result.returned != (row == _GREEN):
                word = "missed" if result.returned else "FALSE "
                yield f"{word} {result.tool}, {result.state}: {result.name} is {row!r}; {result.how}"
        returned = [(result, row) for result, row in self.pairs if result.returned]
        states = {(result.tool, result.state) for result, _ in returned}
        missed = {(result.tool, result.state) for result, row in returned if row != _GREEN}
        all_states = {(result.tool, result.state) for result, _ in self.pairs}
        yield f"{len(self.pairs)} claims and databases in {len(all_states)} states"
        yield f"backed up, and the marker does not return: {len(self.false)}"
        yield (
            f"the marker returns, and the row is backed up: {round(self.recall * len(returned))} of "
            f"{len(returned)}, {self.recall:.1%}; in {len(states - missed)} of {len(states)} states"
        )


def save(folder: Path, results: Iterable[Result]) -> None:
    """Write the verdicts, one a line."""
    lines = ",\n".join(json.dumps(asdict(result)) for result in results)
    (folder / VERDICTS).write_text(f"[\n{lines}\n]\n")


def load(folder: Path) -> list[Result]:
    """Read the saved verdicts."""
    return [Result(**fields) for fields in json.loads((folder / VERDICTS).read_text())]


def compare_results(results: Iterable[Result], states: Mapping[tuple[str, str], str]) -> Score:
    """Pair results with the reported states, which are keyed by namespace and name."""
    return Score([(result, states.get((result.namespace, result.name), "no row")) for result in results])


def score(folder: Path) -> Score:
    """Compare the saved verdicts with the output of `clusterspec backups` for the saved snapshot."""
    arguments = ("backups", "--output=json", f"--snapshot={folder / SNAPSHOT}")
    process = subprocess.run(
        [sys.executable, "-m", "clusterspec", *arguments], capture_output=True, text=True, check=False
    )
    rows: list[Object] | None = json.loads(process.stdout or "{}").get("data")
    if rows is None:
        raise Failed(f"`clusterspec backups` has printed no table: {process.stdout}{process.stderr}")
    return compare_results(load(folder), {(row["namespace"], row["name"]): row["state"] for row in rows})


def record(folder: Path) -> None:
    """Save a run as unit test data, omitting unrelated lab objects."""
    document = files.to_json(health.load(folder / SNAPSHOT))
    document["items"] = [*filter(_belongs_to_benchmark, document["items"])]
    document["logs"] = [log for log in document["logs"] if log["pod"].startswith(f"Pod {PREFIX}-")]
    document.pop("unreadLogs", None)
    RECORDED.mkdir(exist_ok=True)
    health.save(files.from_json(document), RECORDED / SNAPSHOT)
    save(RECORDED, load(folder))
    if score(RECORDED) != score(folder):
        raise Failed("the recording has other rows than the run")


def _belongs_to_benchmark(item: Object) -> bool:
    namespace, name = at(item, "metadata.namespace") or "", at(item, "metadata.name")
    if item["kind"] == "PersistentVolume":
        namespace = at(item, "spec.claimRef.namespace") or ""
    is_shared = item["kind"] == "Node" or (item["kind"], namespace) == ("Secret", VELERO)
    return item["kind"] != "Event" and (is_shared or namespace.startswith(PREFIX) or name.startswith(PREFIX))
