"""The fixtures of `resources`: which runs have ended, and what is removed."""

from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NO_PROGRESS, Progress, Timeouts
from clusterspec.runner import options
from clusterspec.runner.fixtures import scratch
from clusterspec.runner.scheduling.shared import SharedRunState
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.leases import RunLease
from clusterspec.target.resources.run import RunIdentity


def config_of(tmp_path: Path, provider: str = "lab") -> Any:
    stash = pytest.Stash()
    stash[options.INVENTORY] = SimpleNamespace(cluster=SimpleNamespace(provider=provider))  # pyright: ignore[reportArgumentType]
    stash[options.SETTINGS] = SimpleNamespace(
        run_id="20251210T210411Z-abc123", worker="gw0", out=tmp_path, provider=None
    )
    return SimpleNamespace(stash=stash)


def test_run_is_reported_as_ended_alive_or_unknown_by_its_owner_lock(tmp_path: Path) -> None:
    run = scratch.get_run_identity(config_of(tmp_path))
    assert (run.nonce, run.worker) == ("abc123", "gw0")
    (tmp_path / "runs" / "20251210T200411Z-dead01").mkdir(parents=True)
    alive = SharedRunState(tmp_path / "runs" / "20251210T190411Z-alive1" / "turns")
    with alive.alive():
        assert [run.is_over(nonce) for nonce in ("dead01", "alive1", "elsewh")] == [True, False, None]


def test_process_has_one_run_identity_that_generates_unique_names(tmp_path: Path) -> None:
    config = config_of(tmp_path)
    assert scratch.get_run_identity(config) is scratch.get_run_identity(config)
    assert scratch.get_run_identity(config).new_name() != scratch.get_run_identity(config).new_name()


@pytest.mark.parametrize(("provider", "begun"), [("existing", ["begun"]), ("lab", [])])
def test_lease_on_an_existing_cluster_starts_with_the_first_generated_name(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, provider: str, begun: list[str]
) -> None:
    asked = list[str]()
    monkeypatch.setattr(RunLease, "begin", lambda _lease: asked.append("begun"))
    run = scratch.get_run_identity(config_of(tmp_path, provider))
    assert asked == []
    run.new_name()
    assert asked == begun


class Things(NamedResourceFactory[str]):
    """Of which one was left, and another does not go."""

    swept = 0
    removed = 0

    def make(self) -> str:
        raise CannotObserve("a thing", "here", "no")

    def remove(self, progress: Progress = NO_PROGRESS, timeouts: Timeouts | None = None) -> None:
        del progress, timeouts
        self.removed += 1

    def sweep(self) -> Iterator[str]:
        Things.swept += 1
        yield "one"
        raise CannotObserve("other removed", "here", "not now")

    def _take_away(self, name: str) -> None:
        raise NotImplementedError(name)


def test_objects_of_killed_runs_are_removed_once_and_own_ones_every_time(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    said: list[str] = []
    monkeypatch.setattr(scratch, "print_progress", lambda _config, line: said.append(line))
    config, run = config_of(tmp_path), RunIdentity("r-abc123")
    for _ in range(2):
        with (
            pytest.raises(CannotObserve, match="a thing"),
            scratch.clean_up_after(config, Things(run)) as things,
        ):
            things.make()
        assert things.removed == 1
    assert Things.swept == 1
    assert said == [
        "removed after an earlier run: one",
        "  … left for the next run: cannot observe other removed from here: not now",
    ]
