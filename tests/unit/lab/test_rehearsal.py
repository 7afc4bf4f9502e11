"""What a person reads who watches a rehearsal, and finds afterwards."""

import argparse
import signal
from pathlib import Path
from unittest.mock import Mock

import pytest

from clusterspec.bootstrap.rebuild.agreement import RebuildPlan
from clusterspec.check.drift import baseline
from clusterspec.cli.commands import lab
from clusterspec.lab.artifacts import tools
from clusterspec.lab.layers import rehearsal
from clusterspec.lab.layers.rehearsal import Rehearsal
from clusterspec.target.events import NullListener

AGREE = f"--confirm-plan={'0' * 64}"


def test_rehearsal_shows_the_dry_run_before_confirming_and_announces_the_kill(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    seen: list[str] = []
    ends = iter([(1, f"these have NO BACKUP\nto agree, add {AGREE}\n"), (-signal.SIGKILL, ""), (0, "")])

    def command(_self: Rehearsal, *words: str, **_kill: object) -> tuple[int, str]:
        seen.append(" ".join(("$", *words)))
        return next(ends)

    monkeypatch.setattr(rehearsal, "describe", Mock())
    monkeypatch.setattr(Rehearsal, "command", command)
    monkeypatch.setattr(Rehearsal, "journal", Mock(phases=tmp_path / "phases.jsonl"))
    Rehearsal(Mock(), NullListener()).destroy(seen.append)
    planned, shown, announced, first, killed, second = seen
    assert (planned, first, second) == ("$", f"$ {AGREE} --destroy-only", f"{first} --resume")
    assert "  | these have NO BACKUP\n" in shown
    assert "will kill the command" in announced
    assert "was killed" in killed


@pytest.mark.parametrize(("count", "said"), [(1, "1 resource is deleted"), (2, "2 resources are deleted")])
def test_the_dry_run_counts_the_resources(count: int, said: str) -> None:
    layer = {"deletes": [["a.b", "1"]] * count, "uncovered": []}
    assert str(RebuildPlan("", {"layers": {"02": layer}, "untested": []})).startswith(f"02: {said}\n")


def test_rehearsal_accepts_the_settings_baseline_of_the_rebuilt_lab(monkeypatch: pytest.MonkeyPatch) -> None:
    provider, accept = Mock(), Mock()
    monkeypatch.setattr(lab, "_create_provider", lambda _: provider)
    monkeypatch.setattr(tools, "add_tools_to_path", Mock())
    monkeypatch.setattr(baseline, "accept_first", accept)
    lab.rehearse(argparse.Namespace())
    accept.assert_called_once_with(provider.end_rebuild.return_value, provider.attached_inventory)
