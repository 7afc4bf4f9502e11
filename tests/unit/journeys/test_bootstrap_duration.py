"""The bootstrap duration is a benchmark unless the inventory sets a limit."""

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.core import paths
from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.record import FINDINGS_FILTER
from clusterspec.steps.bootstrap.turnkey import check_bootstrap_duration
from clusterspec.target.inventory import Inventory, load


def run_step(file: Path, seconds: float) -> list[Finding]:
    inventory, findings = Inventory.of(load(file)), list[Finding]()
    bootstrap: Any = SimpleNamespace(phases=[SimpleNamespace(started=0, seconds=seconds, layer="03")])
    record: Any = lambda _what, value: value  # noqa: E731
    token = FINDINGS_FILTER.set(lambda found: findings.extend(found) or ())
    try:
        check_bootstrap_duration(bootstrap, inventory, record, inventory.timeouts["bootstrap"].within / 60)
    finally:
        FINDINGS_FILTER.reset(token)
    return findings


def test_slow_lab_bootstrap_is_only_a_warning() -> None:
    assert run_step(paths.LAB_INVENTORY, 300) == []
    (finding,) = run_step(paths.LAB_INVENTORY, 482.7)
    assert (finding.level, finding.message) == ("warning", "Bootstrap took 483 s; the benchmark is 420 s.")


@pytest.mark.parametrize("limit", [300, 420])
def test_bootstrap_fails_if_it_exceeds_the_limit_in_the_inventory(tmp_path: Path, limit: int) -> None:
    file = tmp_path / "lab.toml"
    file.write_text(
        paths.LAB_INVENTORY.read_text().replace("[timeouts]\n", f'[timeouts]\nbootstrap = "{limit}s"\n')
    )
    assert run_step(file, limit) == []
    with pytest.raises(AssertionError, match=f"Bootstrap took 483 s; the limit is {limit} s"):
        run_step(file, 482.7)
