"""Store the result of each push, and summarise the results in a table."""

import json
import statistics
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from bench.commits.cases import HARMFUL, HARMLESS, NOT_APPLIED

NETWORK, INVENTORY = "--network", "with an inventory"
MODES = (NETWORK, INVENTORY)
REFERENCE = "the other checkout"


@dataclass(frozen=True, slots=True)
class Verdict:
    """One `verify` run. `late` is the seconds from cluster convergence to the verdict, or None."""

    answer: dict[str, Any]
    seconds: float
    late: float | None = None
    printed: str = ""


@dataclass(frozen=True, slots=True)
class Result:
    """One push. `commit` is the harmful commit, if any; `error` says how the witness contradicts `kind`."""

    name: str
    kind: str
    commit: str = ""
    ready: bool = True
    verdicts: Mapping[str, Verdict] = field(default_factory=dict[str, Verdict])
    error: str = ""
    harm: str = ""
    """How the witness of an unseen harmful commit failed."""

    def score(self, mode: str) -> str:
        """Return the verdict. A red verdict on a harmful commit becomes "right", "wrong" or "no commit"."""
        answer = self.verdicts[mode].answer
        verdict = str(answer.get("verdict", "no verdict"))
        if self.kind != HARMFUL or verdict != "red":
            return verdict
        blamed_commits = {
            problem["commit"] for problem in answer.get("problems", ()) if problem.get("commit")
        }
        if any(not self.commit.startswith(commit) for commit in blamed_commits):
            return "wrong"
        return "right" if blamed_commits else "no commit"

    def is_miss(self, mode: str) -> bool:
        """Return whether the verdict is wrong for this kind of commit."""
        good = {HARMFUL: {"right"}, HARMLESS: {"green"}, NOT_APPLIED: {"unknown", "red"}}
        return self.score(mode) not in good[self.kind]

    def __str__(self) -> str:
        scores = "; ".join(
            f"{mode}: {self.score(mode)} in {verdict.seconds:.0f} s"
            for mode, verdict in self.verdicts.items()
        )
        mark = "error" if self.error else "miss" if any(map(self.is_miss, self.verdicts)) else "ok"
        parts = (f"{mark:<6}{self.kind:<12}{self.name}", scores and f"({scores})", self.error or self.harm)
        return "  ".join(filter(None, parts))


def append(file: Path, result: Result) -> None:
    """Append a result on a new line, even if a killed run truncated the previous line."""
    with file.open("a", encoding="utf-8") as stream:
        stream.write(f"\n{json.dumps(asdict(result))}")


def read(file: Path) -> list[Result]:
    """Return the first result of each push, ignoring repeats."""
    by_name: dict[str, Result] = {}
    for line in file.read_text(encoding="utf-8").splitlines() if file.exists() else ():
        try:
            entry = json.loads(line)
        except ValueError:
            continue
        verdicts = {mode: Verdict(**verdict) for mode, verdict in entry.pop("verdicts").items()}
        by_name.setdefault(entry["name"], Result(**entry, verdicts=verdicts))
    return list(by_name.values())


def _format_share(results: Sequence[Result], mode: str, counts: Callable[[Result, str], bool]) -> str:
    """A push without any verdict stays in the denominator."""
    scored = [
        result for result in results if mode in result.verdicts or (mode == NETWORK and not result.verdicts)
    ]
    if not scored:
        return "not run"
    count = sum(mode in result.verdicts and counts(result, mode) for result in scored)
    return f"{count} of {len(scored)} ({count / len(scored):.0%})".replace("%", " %")


def _format_median(results: Sequence[Result], mode: str) -> str:
    times = [result.verdicts[mode].late for result in results if mode in result.verdicts]
    latencies = [late for late in times if late is not None]
    return f"{statistics.median(latencies):.1f} s" if latencies else "not run"


def table(results: Sequence[Result]) -> Iterator[str]:
    """Yield the lines of the figures, and then every error and miss."""
    harmful, harmless, unapplied = (
        [result for result in results if result.kind == kind] for kind in (HARMFUL, HARMLESS, NOT_APPLIED)
    )

    def is_green(result: Result, mode: str) -> bool:
        return result.score(mode) == "green"

    def is_right(result: Result, mode: str) -> bool:
        return result.score(mode) == "right" and not result.error

    yield f"| figure | `{NETWORK}` | {INVENTORY} | aim |"
    yield "|---|--:|--:|--:|"
    for title, group, counts, aim in (
        ("not applied, and green", unapplied, is_green, "0"),
        ("harmful, and red with the right commit", harmful, is_right, "80 %; 95 %"),
        (
            "the same of those that leave every pod Ready",
            [push for push in harmful if push.ready],
            is_right,
            "",
        ),
        ("harmful, and green", harmful, is_green, ""),
        ("harmless, and not green", harmless, Result.is_miss, "at most 1 %"),
    ):
        yield f"| {title} | {' | '.join(_format_share(group, mode, counts) for mode in MODES)} | {aim} |"
    medians = " | ".join(_format_median(harmless, mode) for mode in MODES)
    yield f"| from the settled cluster to the verdict on a harmless push, median | {medians} | 15 s; 60 s |"
    yield ""
    yield f"{len(results)} pushes, {sum(bool(result.error) for result in results)} with an error"
    yield from (
        str(result) for result in results if result.error or any(map(result.is_miss, result.verdicts))
    )
