"""The units, the alert rules and the CI recipes fit the program that they start or read."""

import os
import re
import shlex
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from clusterspec import cli
from clusterspec.cli.output import Status
from clusterspec.core import suites
from clusterspec.nightly import command, memory, metrics, session
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.profiles import PROFILES
from clusterspec.target.inventory.nightly import Budgets
from tests.architecture.code import ROOT
from tests.unit.nightly import example
from tests.unit.nightly.test_channels import RED

CI = ROOT / "deploy/ci"
SYSTEMD, RULES = ROOT / "deploy/systemd", ROOT / "deploy/prometheus/clusterspec.rules.yaml"
PLACE = "opt/R&D | 100% café/clusterspec"
EXPOSED = 30
"""The highest accepted exposure of the service, of 100: `systemd-analyze security`."""


@pytest.fixture
def units(tmp_path: Path) -> Path:
    """The folder of the units after `deploy/systemd/install` for a cluster and a lab."""
    for name, provider in {"core": "existing", "lab": "lab"}.items():
        done = install(tmp_path, name, provider)
        assert done.returncode == 0, done.stderr
    return tmp_path / "etc/systemd/system"


def install(
    root: Path, name: str, provider: str | None, place: str = PLACE
) -> subprocess.CompletedProcess[str]:
    """From a checkout below `root`: the place of this one must not matter."""
    if not (checkout := root / place).exists():
        shutil.copytree(SYSTEMD, checkout / "deploy/systemd")
        (checkout / ".venv/bin").mkdir(parents=True)
        (checkout / ".venv/bin/python").symlink_to(sys.executable)
    if provider:
        (root / "etc/clusterspec").mkdir(parents=True, exist_ok=True)
        (root / f"etc/clusterspec/{name}.toml").write_text(f'[cluster]\nprovider = "{provider}"\n')
    environment = {**os.environ, "DESTDIR": str(root)}
    return subprocess.run(
        [checkout / "deploy/systemd/install", name],
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )


def analyze(*arguments: object) -> str:
    done = subprocess.run(
        ["systemd-analyze", *map(str, arguments)], capture_output=True, text=True, check=False
    )
    output = done.stdout + done.stderr
    # The program may run in the lab's Debian system, whose /usr hides a Python in this machine's /usr.
    for line, program in re.findall(r"(?m)^(\S+: Command (.+) is not executable: No such file.*\n)", output):
        assert os.access(program, os.X_OK), line
        output = output.replace(line, "")
    assert done.returncode == 0 or (done.stderr and not output), output
    return output


def test_systemd_accepts_the_units(units: Path) -> None:
    for instance in ("core", "lab"):
        each = [units / f"clusterspec-nightly@{instance}.{kind}" for kind in ("service", "timer")]
        assert "clusterspec" not in analyze("verify", "--man=no", *each)
    assert [file.name for file in units.rglob("*.conf")] == ["lab.conf"]


def test_systemd_service_stays_below_the_exposure_threshold(units: Path) -> None:
    service = units / "clusterspec-nightly@.service"
    assert "Overall exposure" in analyze("security", "--offline=true", f"--threshold={EXPOSED}", service)


def parse(words):
    return cli.parser().read(["nightly", *words])


def test_the_service_starts_a_command_that_exists(units: Path, tmp_path: Path) -> None:
    text = (units / "clusterspec-nightly@.service").read_text()
    (line,) = re.findall(r"^ExecStart=(.*) \$OPTIONS$", text, re.MULTILINE)
    program, _, module, *arguments = shlex.split(line.replace("%%", "%"))
    assert program == str(tmp_path / PLACE / ".venv/bin/python")
    assert f"\nWorkingDirectory={tmp_path / PLACE}\n" in text.replace("%%", "%")
    assert module == "clusterspec.nightly"
    given = parse([*arguments, "--profile=all", "--confirm-target=core"])
    assert given.profile in PROFILES


def test_an_inventory_that_is_missing_is_one_clear_error(tmp_path: Path) -> None:
    done = install(tmp_path, "core", None)
    assert done.returncode == 1
    assert done.stderr.startswith(f"error: {tmp_path}/etc/clusterspec/core.toml does not exist")


@pytest.mark.parametrize(
    ("place", "error"),
    [
        ("home/ada/my code", "is in a home"),
        ("root/clusterspec", "is in a home"),
        ("opt/ada's", "has a quote"),
        ("opt/$HOME", "has a quote"),
    ],
)
def test_a_checkout_that_the_service_could_not_start_is_refused(
    tmp_path: Path, place: str, error: str
) -> None:
    done = install(tmp_path, "core", "existing", place)
    assert done.returncode == 1
    assert error in done.stderr
    assert not (tmp_path / "etc/systemd").exists()


def test_lab_service_can_be_installed_from_a_home_directory(tmp_path: Path) -> None:
    assert install(tmp_path, "lab", "lab", "home/ada/my code").returncode == 0


def test_alerting_rules_use_only_exported_metrics(tmp_path: Path) -> None:
    known = memory.NightlyState().after(RED).with_delivery("issues", 1.0)
    metrics.write(tmp_path, "core", "smoke", known, Budgets(run=1.0), replace(RED, phases={"run": 2.0}))
    (file,) = tmp_path.glob("*.prom")
    read = set(re.findall(r"clusterspec_night_\w+", RULES.read_text()))
    assert read
    assert read <= set(re.findall(r"^clusterspec_night_\w+", file.read_text(), re.MULTILINE))


def test_cronjob_pods_run_their_shard_and_are_retried_only_after_an_eviction(tmp_path: Path) -> None:
    (cronjob,) = (each for each in yaml.safe_load_all(example.built(tmp_path)) if each["kind"] == "CronJob")
    job = cronjob["spec"]["jobTemplate"]["spec"]
    (container,) = job["template"]["spec"]["containers"]
    module, *arguments = container["args"][1:]
    assert module == "clusterspec.nightly"
    numbers = range(job["completions"])
    given = [" ".join(arguments).replace("$(JOB_COMPLETION_INDEX)", str(each)) for each in numbers]
    shards = [command.parse_shard(parse(each.replace("$(NIGHT)", "a").split()).shard) for each in given]
    assert [each.number for each in shards] == [0, *(each.number for each in shards[0].others)]
    assert job["parallelism"] == job["completions"], "pod 0 waits for the others"
    assert cronjob["spec"]["startingDeadlineSeconds"] >= 3600, "or a late controller manager skips a night"

    evicted, ended = job["podFailurePolicy"]["rules"]
    assert (evicted["action"], ended["action"]) == ("Ignore", "FailIndex")
    assert ended["onExitCodes"]["values"] == [*(each for each in Outcome if each), Status.USAGE]
    assert Status.INTERRUPTED not in ended["onExitCodes"]["values"]
    assert job["template"]["spec"]["terminationGracePeriodSeconds"] > session.GRACE_SECONDS


def test_pod_index_selects_the_inventory_and_shard() -> None:
    files = [Path("a.toml"), Path("b.toml")]
    given = [
        command.select_inventory(files, command.parse_shard(f"{index}/2@n"), Path("out"))
        for index in range(6)
    ]
    assert [(str(file), str(run_dir), shard.number) for file, shard, run_dir in given] == [
        (f"{name}.toml", f"out/{name}", number) for name in "ab" for number in range(3)
    ]


@pytest.mark.parametrize(
    ("words", "error"),
    [
        ("--shard=3/2@n", "the last index is 2, not 3"),
        ("--inventory=b.toml", "several need --shard"),
        ("--inventory=b/a.toml --shard=0/1@n", "two files have the same name"),
    ],
)
def test_ambiguous_inventory_or_out_of_range_shard_index_is_refused(
    words: str, error: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(["nightly", "--inventory=a.toml", *words.split()]) == Status.USAGE
    assert error in capsys.readouterr().err


def test_files_of_a_secret_volume_are_exported_as_environment_variables(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    data = tmp_path / "..2026_12_22"
    data.mkdir()
    for name, text in {"MADE_UP_TOKEN": "\ufeffa\r\n", "MADE_UP_CONFIG": "b", "id_ed25519": "c"}.items():
        (data / name).write_text(text)
        (tmp_path / name).symlink_to(data / name)
    monkeypatch.setattr(os, "environ", {"CREDENTIALS_DIRECTORY": str(tmp_path)})
    command.export_credentials()
    config = str(tmp_path / "MADE_UP_CONFIG")
    assert os.environ == {
        "CREDENTIALS_DIRECTORY": str(tmp_path),
        "MADE_UP_CONFIG": config,
        "MADE_UP_TOKEN": "a",
    }


def test_lab_ci_workflow_runs_a_valid_nightly_command() -> None:
    steps = yaml.safe_load((CI / "lab.yaml").read_text())["jobs"]["lab"]["steps"]
    (line,) = (step["run"] for step in steps if step.get("name") == "Run the specification")
    assert line.startswith(".venv/bin/python -m clusterspec.nightly ")
    assert parse(shlex.split(line)[3:]).profile == "all"


def test_the_entry_point_of_installed_jobs_is_the_nightly_command(tmp_path):
    command = [*suites.get_python_command(), "-m", "clusterspec.nightly", "--inventory=absent.toml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (done.returncode, "absent.toml" in done.stderr) == (Status.USAGE, True)
