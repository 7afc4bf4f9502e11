"""Stores restore test results, one file per scenario so that parallel scenarios do not conflict."""

import hashlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.state.formats import Format, Newer
from clusterspec.reports.record import codec

_FOLDER = Path("backups", "drills")
FORMAT = Format("restore test result")


@dataclass(frozen=True, slots=True)
class Drilled:
    """The result of a restore test. Times are in UTC, as Kubernetes writes them.

    Attributes:
        cluster: the UID of the kube-system namespace, which identifies the cluster.
        data: the PVCs and databases that it restores, each like "PersistentVolumeClaim wiki/data".
        tried: the time of the last run.
        passed: when it last passed for this cluster and data; "" if it never has.
        seconds: the duration of the last pass.

    """

    scenario: str
    cluster: str = ""
    data: tuple[str, ...] = ()
    tried: str = ""
    verdict: str = ""
    passed: str = ""
    seconds: float = 0.0


def _build_path(out: Path, inventory: str, scenario: str) -> Path:
    # Examples of a Scenario Outline may have the same slug, so a hash keeps the file names distinct.
    digest = hashlib.sha256(scenario.encode()).hexdigest()[:8]
    return out / _FOLDER / text.make_slug(inventory) / f"{text.make_slug(scenario)[:80]}-{digest}.json"


def _read(file: Path) -> Drilled | None:
    """Return None for a missing or damaged file. Raise ``Newer`` if a newer release wrote it."""
    return FORMAT.recall(file, lambda document: codec.from_json(Drilled, mapping_or_empty(document, "drill")))


def load_results(out: Path, inventory: str = "") -> Iterator[Drilled]:
    """Yield the restore test results saved under `out`, optionally for one inventory file name."""
    for file in sorted((out / _FOLDER).glob(f"{text.make_slug(inventory) if inventory else '*'}/*.json")):
        try:
            if restore_test := _read(file):
                yield restore_test
        except Newer:
            continue


def save_result(out: Path, inventory: str, now: Drilled) -> None:
    """Save the result `now` in the output directory `out`. Raises OSError.

    If the test did not pass, the time and duration of its previous pass for the same cluster and data are kept.
    """
    file = _build_path(out, inventory, now.scenario)
    try:
        previous_result = _read(file)
    except Newer:
        return
    document = codec.to_json(now)
    has_same_target = (
        previous_result
        and now.cluster in {"", previous_result.cluster}
        and set(now.data) <= set(previous_result.data)
    )
    if previous_result and has_same_target and not now.passed:
        document = {**codec.to_json(previous_result), "tried": now.tried, "verdict": now.verdict}
    FORMAT.write(file, {"drill": document})
