"""Counts the roadmap items whose scenarios pass, assuming that the lab and its variants give their expected results.

Usage: python -m bench.roadmap

No lab is started; only the repository checks are run. For the lab and each variant, a run record is made up from the
lab's pins file (expected results), the scenarios that the variant adds, and the image definitions.
``clusterspec report fleet --roadmap`` counts saved runs by the same rules.
"""

import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from clusterspec.core import paths, suites
from clusterspec.journeys.features.loading import load_tags_by_name
from clusterspec.lab import stand_ins, variants
from clusterspec.lab.images import definitions
from clusterspec.reports.evaluation.pins import PLANNED, RUN
from clusterspec.reports.evaluation.substitutes import EvidenceKind
from clusterspec.reports.pages import whole_roadmap
from clusterspec.reports.pages.whole_roadmap import CombinedRoadmap, SourceRun
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Run, Scenario, Step, Verdict
from clusterspec.runner.collection import pins
from clusterspec.runner.collection.roadmap import resolve_selectors
from clusterspec.target.inventory import load, roadmap

ADDED_SCENARIOS: dict[str, tuple[str, ...]] = {
    "cilium": ("networking/cilium", "networking/policies"),
    "tailnet": ("networking/tailnet*",),
    "backlog": ("span-found",),
}
"""The scenarios that pass only on each variant, besides the planned ones that its `built` key enables."""
_EVIDENCE_COLUMNS = (EvidenceKind.NAMED, EvidenceKind.OTHER, EvidenceKind.IMITATION)


def predict_runs() -> Iterator[SourceRun]:
    """Yield the expected run of ``make bootstrap``, then that of each variant's end-to-end test."""
    names = load_tags_by_name(paths.FEATURES, lambda: load(paths.LAB_INVENTORY))
    lab_pins = pins.parse(paths.LAB_INVENTORY.with_suffix(pins.SUFFIX).read_text(encoding="utf-8"))
    shipped = resolve_selectors(roadmap.read(roadmap.BUILTIN_ROADMAP), names)
    for variant, added in {"": (), **ADDED_SCENARIOS}.items():
        chosen = [variant] if variant else []
        patterns = (*added, *(pattern for item in variants.load(chosen) for pattern in item.built))
        # The tests of variants do not rebuild the lab, and run only their own disruptive scenarios.
        skipped_profiles = {"decision", "bootstrap", "disruptive"} if variant else {"decision"}
        expected = {
            name: pin.expected for name, pin in lab_pins.items() if pin.profile not in skipped_profiles
        }
        expected |= {
            str(name): RUN
            for name in names
            if any(suites.matches_selector(pattern, name) for pattern in patterns)
        }
        images = definitions.load(variants=chosen)
        place = f"variant `{variant}`" if variant else "default lab"
        run = Run(
            id=place,
            cluster="lab",
            target="lab",
            started="",
            versions={f"image {definitions.REGISTRY}/{image.name}": "" for image in images},
            scenarios=tuple(_predict_scenario(name, result) for name, result in expected.items()),
            roadmap=shipped,
        )
        yield SourceRun(f"{place}, expected", stand_ins.classify_substitutes(run, chosen), Path())


def _predict_scenario(name: str, expected: str) -> Scenario:
    verdict = {RUN: Verdict.PASS, PLANNED: Verdict.PLANNED}.get(expected, Verdict.UNSUPPORTED)
    tags = (PLANNED,) if expected == PLANNED else ()
    return Scenario(
        name, "", name, verdict, reason="expected", tags=tags, steps=(Step("Then", name, verdict),)
    )


def check_repository() -> SourceRun:
    """Run the repository checks on the lab's repository."""
    with tempfile.TemporaryDirectory() as folder:
        options = ("-m", "decision", f"--repository={paths.PLATFORM}", f"--run-dir={folder}")
        command = [sys.executable, "-m", "pytest", "steps/decisions", *options]
        process = subprocess.run(
            command, cwd=Path(__file__).parents[1], capture_output=True, text=True, check=False
        )
        if process.returncode:
            sys.exit(f"The repository checks failed:\n{process.stdout}{process.stderr}")
        (run_folder,) = store.list_run_folders(Path(folder))
        return SourceRun("repository checks on `provisioning/`, run", store.load(run_folder), Path())


def merge_cumulatively() -> dict[str, CombinedRoadmap]:
    """Return the roadmap after each source has been added to those before it."""
    sources = [*predict_runs(), check_repository()]
    return {
        source.place: whole
        for count, source in enumerate(sources, 1)
        if (whole := whole_roadmap.merge_runs(sources[:count]))
    }


def format_table(stages: dict[str, CombinedRoadmap]) -> str:
    """Return the table for docs/figures.md."""
    rows = [
        f"| results | lines that hold | {' | '.join(basis.value for basis in _EVIDENCE_COLUMNS)} |",
        "|---|--:|--:|--:|--:|",
    ]
    for index, (place, whole) in enumerate(stages.items()):
        totals = whole_roadmap.count_holding(whole.rows)
        cells = " | ".join(str(totals[basis.value]) for basis in _EVIDENCE_COLUMNS)
        rows.append(f"| {'+ ' if index else ''}{place} | {sum(totals.values())} | {cells} |")
    return "\n".join(rows)


def main() -> None:
    """Print the table and the total."""
    stages = merge_cumulatively()
    sys.stdout.write(f"{format_table(stages)}\n\n{list(stages.values())[-1].sentence}\n")


if __name__ == "__main__":
    main()
