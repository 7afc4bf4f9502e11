"""Measures the share of injected faults for which a run prints exactly one problem.

The terminal prints one entry for each root cause in ``results.json``, including those of scenarios that could not be
evaluated. Warnings do not count. If faults share a run, an entry counts for each fault that must fail one of its
scenarios, or else for each fault that may; an entry that no fault explains counts for all of them. A fault passes if,
in each of its runs, it has one entry and shares that entry with no other fault.
"""

import json
import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.lab.faults.fault import Fault
from tests.proof.resuming import RESUME
from tests.shared_lab import REPORTS


@dataclass(frozen=True, slots=True)
class EntryCount:
    """The injected faults of one run, and for each printed entry the faults that it counts for."""

    faults: list[str]
    entries: list[list[str]]

    def count_entries(self, slug: str) -> int:
        return sum(slug in faults for faults in self.entries)

    def has_one_entry(self, slug: str) -> bool:
        return [faults for faults in self.entries if slug in faults] == [[slug]]


def attribute_entries(
    results: Mapping[str, Any], batch: Sequence[Fault], names: Mapping[str, Name]
) -> EntryCount:
    """Assign each entry of a run to its faults. ``names`` has the name of each scenario, by id."""
    slugs = [fault.slug for fault in batch]
    entries: list[list[str]] = []
    for root in results.get("roots", ()):
        scenarios = [names[each] for each in (*root["shown"], *root["consequences"]) if each in names]
        certain = [fault.slug for fault in batch if any(map(fault.is_expected_to_fail, scenarios))]
        possible = [fault.slug for fault in batch if not all(map(fault.must_pass, scenarios))]
        entries.append(certain or possible or slugs)
    return EntryCount(slugs, entries)


class EntryLog:
    """The counts of all runs, in a file, so that a resumed session includes the earlier runs."""

    def __init__(self, file: Path, *, resume: bool) -> None:
        self.file, self.resume, self.has_recorded = file, resume, False

    def record(self, count: EntryCount) -> None:
        self.file.parent.mkdir(parents=True, exist_ok=True)
        with self.file.open("a" if self.resume or self.has_recorded else "w", encoding="utf-8") as file:
            file.write(f"{json.dumps(asdict(count))}\n")
        self.has_recorded = True

    def format_summary(self) -> Iterator[str]:
        """Yield each fault that missed, and then the share. A repeated run replaces its earlier attempt."""
        if not (self.has_recorded or (self.resume and self.file.exists())):
            return
        counts = (EntryCount(**json.loads(line)) for line in self.file.read_text("utf-8").splitlines())
        runs = {tuple(run.faults): run for run in counts}.values()
        faults = {slug for run in runs for slug in run.faults}
        misses = {slug: run for run in runs for slug in run.faults if not run.has_one_entry(slug)}
        for slug, run in misses.items():
            shared = any(slug in each and each != [slug] for each in run.entries)
            yield (
                f"{slug}: problems printed: {run.count_entries(slug)}{', shared with another fault' * shared}"
                f" ({self.file.parent / run.faults[0] / 'output.txt'})"
            )
        hits = len(faults) - len(misses)
        yield (
            f"faults that print exactly one problem: {hits} of {len(faults)} ({hits / len(faults):.0%}); "
            f"runs: {len(runs)}"
        )


ENTRY_LOG = EntryLog(REPORTS / "entries.jsonl", resume=bool(os.environ.get(RESUME)))
