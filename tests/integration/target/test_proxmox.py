"""Tests that start programs; the related unit tests are in tests/unit/target/test_proxmox.py."""

import os
import sys
from dataclasses import replace
from pathlib import Path

from clusterspec.target.inventory import PowerCommands, load
from clusterspec.target.power import CommandPower
from tests.unit.target.test_proxmox import EXAMPLE, TOKEN, Host, _without_pauses, host

__all__ = ["_without_pauses", "host"]


def test_power_commands_of_the_example_inventory_stop_and_start_a_vm(
    host: Host, tmp_path: Path, monkeypatch
) -> None:
    """As processes, with the token in the file that the example names."""
    (tmp_path / ".config/clusterspec").mkdir(parents=True)
    (tmp_path / ".config/clusterspec/proxmox-token").write_text(f"{TOKEN}\n")
    monkeypatch.delenv("PROXMOX_VE_API_TOKEN")
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    example = load(EXAMPLE)
    assert example.power

    def here(command: tuple[str, ...]) -> tuple[str, ...]:
        kept = [word for word in command if not word.startswith("--url=")]
        assert len(kept) == len(command) - 1
        return (*kept, f"--url={host.url}", f"--roots={host.roots}")

    commands = PowerCommands(*map(here, (example.power.off, example.power.on, example.power.status)))
    power = CommandPower.of(replace(example, power=commands))
    assert power
    power.off("worker0")
    assert not power.is_on("worker0")
    power.on("worker0")
    assert (host.posted, host.status[2000]) == (["stop 2000", "start 2000"], "running")
