"""The wheel has all that a run needs and nothing else, and works without a checkout and without its extras.

`tests/products/test_install.py` installs it into new environments.
"""

import json
import os
import re
import subprocess
import tomllib
import zipfile
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest
from hatchling.builders.sdist import SdistBuilder
from hatchling.builders.wheel import WheelBuilder
from packaging.requirements import Requirement

from clusterspec.core import extras, paths
from clusterspec.core.findings import catalogue
from tests import warm, wheels
from tests.architecture.code import PACKAGE, ROOT, tracked

SETTINGS = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
PROJECT = SETTINGS["project"]
DATA = (
    "debian-packages.txt",
    "deploy",
    "features",
    "fixtures",
    "inventories",
    "provisioning",
    "setup.sh",
    "steps",
)
ONLY_DEV = ("hypothesis", "jsonschema", "hatchling", "importlinter")


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    with zipfile.ZipFile(wheels.build(tmp_path_factory.mktemp("dist"))) as opened:
        yield opened


@pytest.fixture(scope="module")
def installed(wheel, tmp_path_factory):
    """The packages of a new environment: the wheel, and links to those of this one except for the extras."""
    hidden = (*ONLY_DEV, *(name for names in extras.MODULES.values() for name in names))
    return wheels.install(wheel.filename, tmp_path_factory.mktemp("venv"), hidden)


def python(site, folder, *arguments):
    environment = {**os.environ, "PYTHONPATH": "", "PYTHONDONTWRITEBYTECODE": ""}
    command = [site.parents[2] / "bin/python", *arguments]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def test_the_wheel_has_the_tracked_files_with_their_modes(wheel):
    packed = {each.filename: each.external_attr >> 16 for each in wheel.infolist()}
    wanted = {
        f"clusterspec/{name.removeprefix('clusterspec/')}": path.stat().st_mode
        for path in tracked()
        for name in [path.relative_to(ROOT).as_posix()]
        if name.partition("/")[0] in {"clusterspec", *DATA} and not name.startswith("inventories/")
    }
    assert "clusterspec/provisioning/bootstrap.sh" in wanted
    assert [name for name, mode in wanted.items() if packed.get(name, ~mode) & 0o100 != mode & 0o100] == []
    assert {name.partition("/")[0].partition("-")[0] for name in packed} == {"clusterspec"}


def list_contents(wheel):
    """Return the name, checksum and mode of each file, except for the two that depend on the commit."""
    return sorted(
        (entry.filename, entry.CRC, entry.external_attr)
        for entry in wheel.infolist()
        if not entry.filename.endswith(("/commit.txt", "/RECORD"))
    )


def build_contents(source, output, version="standard"):
    (file,) = WheelBuilder(str(source)).build(directory=str(output), versions=[version])
    with zipfile.ZipFile(file) as built:
        return list_contents(built)


def test_the_source_distribution_builds_the_same_wheel(wheel, tmp_path):
    (sdist,) = SdistBuilder(str(ROOT)).build(directory=str(tmp_path))
    subprocess.run(["tar", "-xf", sdist, "-C", tmp_path], check=True)
    assert build_contents(sdist.removesuffix(".tar.gz"), tmp_path) == list_contents(wheel)


def test_an_editable_install_only_points_to_the_checkout(tmp_path):
    names = [name for name, *_ in build_contents(ROOT, tmp_path, "editable")]
    assert [Path(name).suffix for name in names if ".dist-info/" not in name] == [".pth"]


@pytest.mark.parametrize(
    ("name", "packed"),
    [
        ("reports/out/runs/1/run.json", False),
        ("inventories/mine.toml", False),
        ("inventories/secrets/kubeconfig", False),
        ("provisioning/terraform/terraform.tfstate.backup", False),
        ("inventories/lab.toml", True),
        ("inventories/example-live.toml", True),
    ],
)
def test_the_wheel_omits_user_inventories_reports_and_terraform_state(name, packed):
    assert WheelBuilder(str(ROOT)).config.include_path(name, explicit=True) is packed


def test_the_packaged_pytest_settings_match_pyproject():
    own = tomllib.loads((PACKAGE / "pytest.toml").read_text(encoding="utf-8"))["pytest"]
    checkout = {key: value for key, value in SETTINGS["tool"]["pytest"].items() if key != "pythonpath"}
    more = ["-p", "clusterspec.plugin", "-p", "no:cacheprovider"]
    assert own == {**checkout, "addopts": [*checkout["addopts"], *more]}


def named(requirements):
    """The distributions of a list, with those of the project's own extras in it."""
    found = set()
    for each in map(Requirement, requirements):
        within = [
            named(PROJECT["optional-dependencies"][extra])
            for extra in each.extras
            if each.name == "clusterspec"
        ]
        found.update(*within or [{each.name}])
    return found


def test_each_extra_installs_the_modules_that_detect_it():
    assert extras.MODULES.keys() == PROJECT["optional-dependencies"].keys()
    known = packages_distributions()
    for extra, modules in extras.MODULES.items():
        installing = {each.lower().replace("_", "-") for module in modules for each in known[module]}
        assert installing <= named(PROJECT["optional-dependencies"][extra]) - named(PROJECT["dependencies"])


@pytest.mark.parametrize("extra", ["browser", "repository", "nightly"])
def test_the_test_group_repeats_the_requirements_of_an_extra(extra):
    assert set(PROJECT["optional-dependencies"][extra]) <= set(SETTINGS["dependency-groups"]["test"])


def test_the_lock_satisfies_every_requirement():
    # Else: make lock
    locked = dict(re.findall(r"^([\w.-]+)==(\S+)", (ROOT / "requirements.lock").read_text(), re.MULTILINE))
    lists = [PROJECT["dependencies"], *PROJECT["optional-dependencies"].values()]
    lists += SETTINGS["dependency-groups"].values()
    asked = [Requirement(line) for lines in lists for line in lines if isinstance(line, str)]
    foreign = [each for each in asked if each.name != "clusterspec"]
    assert [
        str(each) for each in foreign if each.name not in locked or locked[each.name] not in each.specifier
    ] == []


def test_the_installed_wheel_collects_the_same_scenarios_as_a_checkout(installed, tmp_path):
    def collected(done):
        assert done.returncode == 0, done.stdout + done.stderr
        return [line for line in done.stdout.splitlines() if "::" in line]

    here = collected(warm.run(["pytest", "--collect-only", "-q"], cwd=ROOT))
    there = python(
        installed, tmp_path, "-m", "pytest", "--collect-only", "-q", installed / "clusterspec/steps"
    )
    assert len(here) > 400
    assert sorted(collected(there)) == sorted(here)


def test_a_suite_is_collected_when_its_folder_contains_the_installed_wheel(installed):
    folder = installed.parents[2]
    cluster = '[cluster]\nname = "home"\nprovider = "existing"\ncontext = "home"'
    (folder / "inventory.toml").write_text(f"schema = 1\n{cluster}\n")
    assert python(installed, folder, "-m", "clusterspec", "init").returncode == 0
    selection = ("example", "node-clocks", "--no-report", "--", "--collect-only")
    done = python(installed, folder, "-m", "clusterspec", "run", *selection)
    assert sorted(line.partition("::")[0] for line in done.stdout.splitlines() if "::" in line) == [
        "clusterspec/steps/nodes/kernel.py",
        *["steps/example.py"] * 2,
    ], done.stdout + done.stderr


def test_the_installed_wheel_checks_the_example_and_reports_its_commit(installed, tmp_path):
    done = python(installed, tmp_path, "-m", "clusterspec", "check", "--snapshot", "example")
    assert (done.returncode, done.stdout.splitlines()[-1]) == (1, "report: reports/out/example/index.html")
    release = "+".join(filter(None, (PROJECT["version"], paths.commit().removesuffix(".dirty"))))
    assert f"<dd>{release}" in (tmp_path / "reports/out/example/index.html").read_text(encoding="utf-8")


def test_the_installed_wheel_lists_every_rule(installed, tmp_path):
    done = python(installed, tmp_path, "-m", "clusterspec", "check", "--rules", "-o", "json")
    assert done.returncode == 0, done.stderr
    assert [rule["reason"] for rule in json.loads(done.stdout)["rules"]] == catalogue.list_reasons()


def test_repository_checks_without_their_extra_say_how_to_install_it(installed, tmp_path):
    steps = installed / "clusterspec/steps"
    done = python(installed, tmp_path, "-m", "pytest", "-m", "decision", "--repository=.", steps)
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert done.stderr.strip() == (
        'ERROR: the extra "repository" is not installed: install clusterspec again as "clusterspec[repository]"'
    )


def test_a_browser_probe_without_its_extra_names_the_extra(installed, tmp_path):
    program = (
        "from clusterspec.probes.browser.session import Browser\n"
        "from clusterspec.probes.vantage import LocalVantage\n"
        "with Browser(None, None).visitor(LocalVantage('here')): pass"
    )
    last = python(installed, tmp_path, "-c", program).stderr.splitlines()[-1]
    assert "CannotObserve" in last
    assert "clusterspec[browser]" in last


def test_an_import_error_is_explained_only_for_a_module_of_an_extra():
    assert "clusterspec[nightly]" in extras.explain_import_error(ModuleNotFoundError(name="minio.error"))
    assert extras.explain_import_error(ModuleNotFoundError(name="yaml")) == ""
