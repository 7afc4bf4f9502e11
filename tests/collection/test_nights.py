"""Whole nights of a small specification, each in a process of its own."""

import fcntl
import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

from tests import nights
from tests.collection.conftest import FEATURE, STEPS, with_ids


def test_green_nightly_run_detects_and_reverts_the_injected_fault(tmp_path: Path) -> None:
    nights.written(tmp_path, "core", "[nightly]\nworkers = 1\n")
    done = nights.night(tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.splitlines()[-4:][0] == "core is green"
    assert done.stdout.endswith("injected fault: kettle_cold\n")
    assert not (tmp_path / "cold").exists(), "the fault is mended"
    assert (tmp_path / "destroyed").exists(), "the lab is removed"
    results = json.loads((tmp_path / "reports/out/results.json").read_text())
    assert results["faults"] == [], "the report is that of the night, not of the planted fault"


def test_nightly_run_with_outdated_pins_runs_the_pinned_scenarios_and_reports_new_ones(
    tmp_path: Path,
) -> None:
    inventory = nights.written(tmp_path, "core", "[nightly]\nworkers = 2\n")
    inventory.with_suffix(".pins").write_text("[conformance]\nwater-kettle-3: run\n")
    done = nights.night(tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.splitlines()[-5:-3] == [
        "core is green: 1 new scenario to pin: run `clusterspec report pin`",
        "Not pinned, and not run: water-pot-3.",
    ]


def test_first_green_nightly_run_creates_the_pins(tmp_path: Path) -> None:
    nights.written(tmp_path, "core", "[nightly]\nworkers = 1\n").with_suffix(".pins").unlink()
    pins = tmp_path / "reports/out/nights/lab-conformance.pins"
    (tmp_path / "cold").touch()
    done = nights.night(tmp_path)
    assert (done.returncode, pins.exists()) == (1, False), done.stdout + done.stderr
    assert "\nNot pinned yet: " in done.stdout

    (tmp_path / "cold").unlink()
    done = nights.night(tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert pins.read_text().endswith(nights.PINS)

    (tmp_path / "features/water/pot.feature").unlink()
    (tmp_path / "steps/water/pot.py").unlink()
    done = nights.night(tmp_path)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "1 pinned scenario was not recorded: water-pot-3" in done.stdout
    assert f"remove {pins}" in done.stdout


def test_undetected_injected_fault_makes_the_nightly_run_unknown(tmp_path: Path) -> None:
    nights.written(tmp_path, "core", "[nightly]\nworkers = 1\n", STEPS)
    done = nights.night(tmp_path)
    assert done.returncode == 2, done.stdout + done.stderr
    assert (
        "core is unknown: The fault kettle_cold was injected, but not detected by water-kettle-3."
        in done.stdout
    )


def test_concurrent_nightly_run_is_refused(tmp_path: Path) -> None:
    nights.written(tmp_path, "core")
    lock = tmp_path / "reports/out/nights/lab.lock"
    lock.parent.mkdir(parents=True)
    with lock.open("w") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        done = nights.night(tmp_path)
    assert (done.returncode, done.stdout) == (3, "")
    assert done.stderr.startswith("refused: Another run of ")


def test_shards_are_merged_into_one_nightly_result(tmp_path: Path) -> None:
    inventory = nights.written(tmp_path, "core", "[nightly]\nworkers = 2\n")
    (tmp_path / "features/water/spilt.feature").write_text(
        with_ids(FEATURE.replace("@conformance", "@disruptive"), "water/spilt")
    )
    (tmp_path / "steps/water/spilt.py").write_text(STEPS.replace("water/kettle", "water/spilt"))
    inventory.with_suffix(".pins").write_text(f"{nights.PINS}\n[disruptive]\nwater-spilt-3: run\n")
    (tmp_path / "generation").write_text("the lab runs")

    parts = [nights.night(tmp_path, "--profile=all", f"--shard={each}/2@a") for each in (1, 2)]
    assert [each.stdout.splitlines()[-1] for each in parts] == [
        "Shard 1 of 2 is green",
        "Shard 2 of 2 is green",
    ], [each.stdout + each.stderr for each in parts]
    folder = tmp_path / "reports/out"
    assert not (folder / "results.json").exists(), "there is no report before the end of the night"
    done = nights.night(tmp_path, "--profile=all", "--shard=0/2@a")
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.endswith("scenarios: 3 pass\ninjected fault: kettle_cold\n")

    results = json.loads((folder / "results.json").read_text())
    assert (results["selection"], results["finished"], len(results["scenarios"])) == ("", True, 3)
    runs = sorted(file.parts[-4] for file in folder.glob("shards/a/*/runs/*/run.json"))
    assert runs == ["0", "1", "2"], "each scenario has run once, and the disruptive one at the end"


def test_a_missing_shard_makes_the_nightly_run_unknown(tmp_path: Path) -> None:
    nights.written(tmp_path, "core", "[nightly]\nworkers = 1\n")
    (tmp_path / "generation").write_text("the lab runs")
    assert nights.night(tmp_path, "--shard=1/2@a").returncode == 0
    nights.written(tmp_path, "core", '[nightly]\nworkers = 1\ndeadline = "1s"\n')
    done = nights.night(tmp_path, "--shard=0/2@a")
    assert done.returncode == 2, done.stdout + done.stderr
    assert "core is unknown: Shard 2 of 2 is missing: it had not ended after" in done.stdout
    assert "- 1 pinned scenario was not recorded: water-" in done.stdout


def test_nightly_run_in_a_maintenance_window_is_saved_and_injects_no_fault(tmp_path: Path) -> None:
    start, end = (datetime.now(UTC) + timedelta(hours=each) for each in (-1, 1))
    window = f'maintenance = [{{start = {start.isoformat()}, end = {end.isoformat()}, reason = "disks"}}]'
    nights.written(tmp_path, "core", f"[nightly]\nworkers = 1\n{window}\n")
    done = nights.night(tmp_path, "--profile=conformance")
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.endswith(f"2 pass\nnot announced: maintenance until {end:%F %R}+00:00 (disks)\n")
    assert (tmp_path / "reports/out/results.json").exists()


DRILLS = """@conformance
Feature: Data can be restored
  When this fails, it is lost.
""" + "".join(
    f"""
  @id:{name}-restore
  Scenario: The {name} is restored
    Given the newest backup of "home/{name}" is restored
    Then it has data
"""
    for name in ("mail", "wiki")
)
STAND_IN = """
from pytest_bdd import given, parsers, scenarios, then

scenarios("water/restores.feature")


@given(parsers.parse('the newest backup of "{name}" is restored'), target_fixture="copy")
def restored(name):
    return name


@then("it has data")
def has_data(copy):
    assert copy
"""


def test_nightly_runs_rotate_through_the_pinned_restore_tests(tmp_path: Path) -> None:
    inventory = nights.written(tmp_path, "core", "[nightly]\nworkers = 2\n")
    (tmp_path / "features/water/restores.feature").write_text(DRILLS)
    (tmp_path / "steps/water/restores.py").write_text(STAND_IN)
    inventory.with_suffix(".pins").write_text(f"{nights.PINS}mail-restore: run\nwiki-restore: run\n")
    for taken, left in (("mail-restore", "wiki-restore"), ("wiki-restore", "mail-restore")):
        done = nights.night(tmp_path)
        assert done.returncode == 0, done.stdout + done.stderr
        results = json.loads((tmp_path / "reports/out/results.json").read_text())
        assert [scenario["id"] for scenario in results["scenarios"] if "restore" in scenario["id"]] == [taken]
        assert f"These restore tests are deferred to other nightly runs: {left}." in done.stdout
