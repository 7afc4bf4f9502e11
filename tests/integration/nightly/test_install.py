"""Tests that start programs; the related unit tests are in tests/unit/nightly/test_install.py."""

import re
import shlex
import subprocess

import pytest

from clusterspec import cli
from tests.integration.nightly.test_deploy import EXPOSED, analyze
from tests.unit.nightly.test_install import UNIT, described, only_a_channel, write

__all__ = ["write"]


def test_systemd_accepts_the_units_and_they_run_the_installed_package(write, tmp_path):
    file = described(tmp_path / 'my "100%" $cluster')
    status, said = write(
        file, "--at=3:30", "--time-zone=Europe/Berlin", "--profile=all", "--confirm-target=core"
    )
    assert status == 0, said
    assert "no heartbeat was sent" in said
    assert "grace time to 41 hours" in said
    service, timer = (tmp_path / f"out/{UNIT}.{kind}" for kind in ("service", "timer"))
    assert "clusterspec" not in analyze("verify", "--man=no", service, timer)
    assert "Overall exposure" in analyze("security", "--offline=true", f"--threshold={EXPOSED + 5}", service)
    assert "OnCalendar=*-*-* 03:30:00 Europe/Berlin\n" in timer.read_text()
    settings = dict(line.split("=", 1) for line in service.read_text().splitlines() if "=" in line)
    assert settings["TimeoutStartSec"] == f"{42 * 3600}s"
    words = [each.replace("%%", "%").replace("$$", "$") for each in shlex.split(settings["ExecStart"])[:-1]]
    given = cli.parser().read(words[3:])
    assert (given.inventory, given.profile, given.confirm_target) == ([file], "all", "core")
    version = subprocess.run(
        [*words[:3], "--version"], cwd=settings["WorkingDirectory"], capture_output=True, check=True
    )
    assert version.stdout.startswith(b"clusterspec ")


@pytest.mark.parametrize(("every", "minutes"), [("5m", 5), ("6h", 360)])
def test_frequent_timer_can_be_installed_with_only_a_notification_channel(write, tmp_path, every, minutes):
    status, said = write(only_a_channel(tmp_path), "--profile=readonly", f"--every={every}")
    assert (status, "no message tells you when the nightly runs stop" in said) == (0, True), said
    assert " --context=admin " in (tmp_path / "out/clusterspec-nightly@home.service").read_text()
    timer = (tmp_path / "out/clusterspec-nightly@home.timer").read_text()
    assert "RandomizedDelaySec=0\n" in timer
    calendar = re.search("OnCalendar=(.*)", timer)[1]
    starts = analyze("calendar", "--iterations=3", "--base-time=2030-01-01 23:58 UTC", f"{calendar} UTC")
    times = sorted({*re.findall(r"2030-01-02 (\d\d):(\d\d):00 UTC", starts)})
    assert [60 * int(hour) + int(minute) for hour, minute in times] == [0, minutes, 2 * minutes]
