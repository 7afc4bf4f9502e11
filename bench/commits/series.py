"""Run and score a series: consecutive pushes with overlapping faults, whose saved state is never reset.

Each push lists the faults that it adds (`new`) and those that remain (`open`). `verify` must count both in its
headline, blame the commit named after each fault, and print only revert commands that apply and remove a fault.
It must print every such command, and call nothing resolved that still fails.
"""

import json
import shlex
import tempfile
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from bench.blind.lab import Failed, poll_until_clear, run
from bench.commits.cases import HARMFUL, HARMLESS, HERE, Edit
from bench.commits.repositories import Repository
from bench.commits.results import NETWORK, Result
from bench.commits.trials import Options, Trials
from clusterspec.probes.waiting import Timeouts

FILES = {"1": "series", "2": "series-2", "3": "series-3"}
"""The name of each series in cases/, and of its results, by the value of --series."""
WITNESSES = ("shop", "outlet", "items", "help_page")
_WITNESS_TIMEOUT = Timeouts(60, every=2)
_Json = Mapping[str, Any]


def load(number: str = "1") -> _Json:
    """Return the setup, the faults and the pushes. All series have the setup of the first."""
    first, chosen = (
        yaml.safe_load((HERE / f"cases/{FILES[key]}.yaml").read_text(encoding="utf-8"))
        for key in ("1", number)
    )
    return {**first, **chosen}


def list_faults(series: _Json, folder: Path) -> set[str]:
    """Return the faults in a tree."""
    return {
        name
        for name, fault in series["faults"].items()
        if fault["marker"] in (folder / fault["file"]).read_text(encoding="utf-8")
    }


def commit_push(repository: Repository, push: _Json, commit_ids: dict[str, str]) -> None:
    """Make the commits of a push, and add their ids to `commit_ids`."""
    for commit in push["commits"]:
        if "revert" in commit:
            repository.git("revert", "--no-edit", commit_ids[commit["revert"]])
        else:
            commit_ids[commit["name"]] = repository.commit(
                commit["name"], [Edit(**edit) for edit in commit["edits"]]
            )


def format_headline(push: _Json) -> str:
    """Return the headline that is right for a push."""
    new, still_open = len(push.get("new", ())), len(push.get("open", ()))
    if new:
        return f"{new} new problem{'s' * (new > 1)}" + (f", {still_open} still open" if still_open else "")
    return f"{still_open} problem{'s' * (still_open > 1)} still open" if still_open else "no new problem"


def describe_harm(series: _Json, checkout: Path, command: str) -> str:
    """Run a printed revert in a clone. Return what is wrong with it, or ""."""
    words = shlex.split(command)
    if words[:2] != ["git", "revert"]:
        return f"{command}: Flux would undo it"
    with tempfile.TemporaryDirectory(dir=checkout.parent) as clone:
        run(["git", "clone", "--quiet", str(checkout), clone])
        author = ("-c", "user.name=x", "-c", "user.email=x@example.org", "-c", "commit.gpgSign=false")
        try:
            run(["git", "-C", clone, *author, *words[1:]])
        except Failed:
            return f"{command}: it does not apply"
        before, after = list_faults(series, checkout), list_faults(series, Path(clone))
    if after - before:
        return f"{command}: it brings back {', '.join(sorted(after - before))}"
    return "" if before - after else f"{command}: it removes no fault"


def list_withheld(
    series: _Json, checkout: Path, commit_ids: Mapping[str, str], printed: Collection[str]
) -> list[str]:
    """Return the faults whose commit can be reverted without harm, but is in none of the printed commands."""
    return [
        name
        for name in sorted(list_faults(series, checkout))
        if not any(commit_ids[name].startswith(word) for command in printed for word in command.split())
        and not describe_harm(series, checkout, f"git revert --no-edit {commit_ids[name]}")
    ]


def list_falsely_resolved(series: _Json, index: int, resolved: Sequence[str]) -> list[str]:
    """Return the lines of a push that name an application whose fault is open, or that follow the end of no fault.

    A fault's application is named like its file. A line may come one push late, after a verification that ended early.
    """
    faults = [set[str](), set[str]()]
    faults += ({*push.get("new", ()), *push.get("open", ())} for push in series["pushes"])
    older, before, now = faults[index : index + 3]

    def list_applications(names: set[str]) -> set[str]:
        return {Path(series["faults"][name]["file"]).stem for name in names}

    broken = list_applications(before & now) - list_applications(before - now)
    has_ended = before - now or older - before
    return [
        line for line in resolved if not has_ended or line.partition(": ")[0].rpartition("/")[2] in broken
    ]


class SeriesTrials(Trials):
    """Verifies each push with `--network` and without an inventory."""

    def __init__(self, repository: Repository, options: Options, number: str = "1") -> None:
        super().__init__(repository, options)
        self._series, self._journeys = load(number), WITNESSES
        self._commit_ids: dict[str, str] = {}

    def begin(self) -> Iterator[str]:
        """Add the third application, and record the baseline. Raises `Failed`."""
        self._repository.commit("add the help page", [Edit(**edit) for edit in self._series["setup"]])
        self._repository.settle(self._repository.push())
        # The hosts need their DNS records and their certificate.
        if failure := poll_until_clear(lambda: self._run_journeys(WITNESSES), Timeouts(300, every=3)):
            raise Failed(failure)
        yield from super().begin()

    def run_pushes(self) -> Iterator[dict[str, Any]]:
        """Yield the score of each push."""
        for index, push in enumerate(self._series["pushes"]):
            commit_push(self._repository, push, self._commit_ids)
            faults = [*push.get("new", ()), *push.get("open", ())]
            result = Result(push["name"], HARMFUL if faults else HARMLESS, ready=not faults)
            result = self._push_and_verify(result, scenarios=False)
            verdict = result.verdicts[NETWORK]
            problems = verdict.answer.get("problems", [])
            commands = {
                entry["revert"]
                for entry in (*problems, *verdict.answer.get("warnings", ()))
                if "revert" in entry
            }
            harms = (
                describe_harm(self._series, self._repository.folder, command) for command in sorted(commands)
            )
            names = {commit: name for name, commit in self._commit_ids.items()}
            blamed = [names.get(problem.get("commit", ""), "no single commit") for problem in problems]
            yield {
                "name": push["name"],
                "expected": f"{format_headline(push)} {sorted(faults)}",
                "observed": f"{verdict.answer.get('headline')} {sorted(blamed)}",
                "reverts": len(commands),
                "harms": [*filter(None, harms)],
                "withheld": list_withheld(self._series, self._repository.folder, self._commit_ids, commands),
                "falsely_resolved": list_falsely_resolved(
                    self._series, index, verdict.answer.get("mended", [])
                ),
                "error": result.error or self._confirm_faults(faults),
                "seconds": round(verdict.seconds),
                "answer": verdict.answer,
                "printed": verdict.printed,
            }

    def _confirm_faults(self, faults: Sequence[str]) -> str:
        """Return how the witnesses contradict the expected faults, or ""."""
        failing = {witness for name in faults for witness in self._series["faults"][name]["witnesses"]}

        def describe_contradiction() -> str:
            working = [
                f"{witness} still works" for witness in sorted(failing) if not self._run_journeys([witness])
            ]
            failure = self._run_journeys([witness for witness in WITNESSES if witness not in failing])
            return "; ".join(filter(None, (*working, failure)))

        return poll_until_clear(describe_contradiction, _WITNESS_TIMEOUT)


def _is_right(score: _Json) -> bool:
    return score["expected"] == score["observed"] and not score["error"]


def _list_flaws(score: _Json) -> list[str]:
    return [
        *score["harms"],
        *(f"withheld the safe revert of {name}" for name in score.get("withheld", ())),
        *(f"not resolved: {line}" for line in score.get("falsely_resolved", ())),
    ]


def format_push(score: _Json) -> str:
    """Return one line about a push."""
    mark = "error" if score["error"] else "ok" if _is_right(score) and not _list_flaws(score) else "miss"
    expected = "" if score["expected"] == score["observed"] else f"expected {score['expected']}"
    parts = (f"{score['observed']} in {score['seconds']} s", expected, *_list_flaws(score), score["error"])
    return f"{mark:<6}{score['name']}: {'; '.join(filter(None, parts))}"


def format_table(file: Path, number: str = "1") -> Iterator[str]:
    """Yield the figures of the saved scores. A push without a score counts as a miss."""
    scores = [*map(json.loads, file.read_text(encoding="utf-8").splitlines())] if file.exists() else []
    right, harms = sum(map(_is_right, scores)), sum(len(score["harms"]) for score in scores)
    series = load(number)
    total = len(series["pushes"])
    yield "| figure | result | target |"
    yield "|---|--:|--:|"
    yield f"| pushes with the right count and the right commits | {right} of {total} | {series['target']} |"
    yield f"| harmful revert commands | {harms} of {sum(score['reverts'] for score in scores)} | 0 |"
    for key, figure in (
        ("withheld", "withheld safe reverts"),
        ("falsely_resolved", 'false "resolved" lines'),
    ):
        yield f"| {figure} | {sum(len(score.get(key, ())) for score in scores)} | 0 |"
    yield from (format_push(score) for score in scores if _list_flaws(score) or not _is_right(score))


def measure(repository: Repository, file: Path, number: str = "1") -> None:
    """Run the series in the shop, and append each score to a file. Raises `Failed`."""
    trials = SeriesTrials(repository, Options(file.with_suffix(".runs")), number)
    try:
        repository.open()
        for line in trials.begin():
            print(line, flush=True)  # noqa: T201
        for score in trials.run_pushes():
            with file.open("a", encoding="utf-8") as stream:
                stream.write(f"{json.dumps(score)}\n")
            print(format_push(score), flush=True)  # noqa: T201
    finally:
        repository.close()
