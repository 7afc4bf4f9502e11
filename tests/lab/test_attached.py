"""An attached lab gives the same verdicts as a lab that the run has built."""

import subprocess
import sys
import tempfile
from collections.abc import Collection
from pathlib import Path

from clusterspec.reports.evaluation.pins import RUN
from clusterspec.runner.collection import pins
from tests.shared_lab import INVENTORY, ROOT, Kept, Outcome, outcome

PINS = pins.parse(INVENTORY.with_suffix(pins.SUFFIX).read_text(encoding="utf-8"))
PROFILE = "conformance"
WORKERS = 3
SOME = "(address or routes or sealing or pools or services)"
"""Some scenarios of every chapter, including those that observe the machines."""


def test_verdicts_are_the_same_for_an_attached_run_and_the_building_run(kept: Kept) -> None:
    attached = kept.specification("-m", PROFILE, "-k", SOME, workers=WORKERS)
    built = _by_the_builder(kept, attached.verdicts) or _as_lab(kept)
    assert attached.verdicts == {name: built.verdicts[name] for name in attached.verdicts}
    pinned = {name: PINS[name].expected for name in attached.verdicts}
    assert RUN in pinned.values(), attached.end
    expected = {name: "pass" if pin == RUN else pin for name, pin in pinned.items()}
    assert attached.verdicts == expected, attached.end


def _by_the_builder(kept: Kept, names: Collection[str]) -> Outcome | None:
    """Return the newest run of this checkout, if it has built this lab and run these scenarios."""
    newest = outcome(0, "", ROOT / "reports/out")
    same = newest.results.get("identity") == kept.target().identity and newest.results["provider"] == "lab"
    return newest if same and set(names) <= newest.verdicts.keys() else None


def _as_lab(kept: Kept) -> Outcome:
    """Run the same scenarios with the lab's own provider, which converges the running lab and keeps it."""
    out = Path(tempfile.mkdtemp(dir=kept.folder, prefix="run-"))
    command = [
        *(sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "-m", PROFILE, "-k", SOME),
        *("--target=lab", "--keep", f"--lab-name={kept.lab}", f"--run-dir={out}"),
        f"--numprocesses={WORKERS}",
    ]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    return outcome(done.returncode, done.stdout + done.stderr, out)
