"""The image of the suite: what is in its layers, and that equal inputs give an equal image."""

import json
import re
import subprocess
import sys
import tomllib
from collections.abc import Mapping
from dataclasses import replace
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest
from packaging.requirements import Requirement

from clusterspec.core import extras
from clusterspec.lab.images import definitions
from clusterspec.lab.nightly_image import build, layers
from clusterspec.lab.nightly_image.build import BuiltImage
from clusterspec.lab.nightly_image.layers import Layer
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent
from tests.architecture.code import PACKAGES, ROOT, modules

LOCK = """\
linter==1 \\
    --hash=sha256:0
    # via clusterspec (pyproject.toml)
parser==1 \\
    --hash=sha256:0 \\
    --hash=sha256:1
    # via
    #   linter
    #   template
template==1 \\
    --hash=sha256:0
    # via clusterspec (pyproject.toml)
words==1 ; sys_platform == 'linux' \\
    --hash=sha256:0
    # via linter
"""


def names(lock: str) -> list[str]:
    return [line.partition("==")[0] for line in lock.splitlines() if "==" in line and line[0] not in " #"]


def test_dependencies_of_only_an_omitted_package_are_omitted_too() -> None:
    assert names(layers.remove_from_lock(LOCK, {"linter"})) == ["parser", "template"]
    assert layers.remove_from_lock(LOCK, {"linter"}) in LOCK
    assert layers.remove_from_lock(LOCK, {"linter", "template"}) == ""
    assert layers.remove_from_lock(LOCK, set()) == LOCK


def test_a_package_that_is_not_locked_cannot_be_omitted() -> None:
    with pytest.raises(UserError, match=r"requirements\.lock has no lynter"):
        layers.remove_from_lock(LOCK, {"lynter"})


def test_no_development_tool_is_in_the_image() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    extras_of_users = project["project"]["optional-dependencies"].values()
    for_users = {Requirement(entry).name for extra in extras_of_users for entry in extra}
    entries = (entry for group in project["dependency-groups"].values() for entry in group)
    tools = {Requirement(entry).name for entry in entries if isinstance(entry, str)} - for_users
    lock = layers.make_packages_layer((ROOT / "requirements.lock").read_text()).inputs["lock"].decode()
    assert "ruff" in tools
    assert tools & set(names(lock)) == set()


def test_no_package_of_the_image_depends_on_the_python_version() -> None:
    # pip would evaluate the marker for the Python that builds the image, not for the image's Python.
    lock = layers.make_packages_layer((ROOT / "requirements.lock").read_text()).inputs["lock"].decode()
    assert re.findall(r"(?m)^.*python_(?:full_)?version.*", lock) == []


def test_every_package_that_a_run_imports_is_in_the_image() -> None:
    lock = (ROOT / "requirements.lock").read_text()
    inside = set(names(layers.make_packages_layer(lock).inputs["lock"].decode()))
    known = packages_distributions()
    own = {*PACKAGES, "clusterspec", *(file.stem for file in (ROOT / "clusterspec").glob("*.py"))}
    imported: dict[str, str] = {}
    for module in modules():
        # To parse all of them takes seconds. ruff allows one import in a line.
        mentioned = set(re.findall(r"(?m)^ *(?:import|from) (\w+)", module.text))
        if mentioned - imported.keys() - sys.stdlib_module_names - own:
            imported |= {name.partition(".")[0]: module.name for name, _ in module.imports()}
    foreign = (
        imported.keys() - sys.stdlib_module_names - own - {*extras.MODULES["mcp"]}
    )  # no night serves an agent
    assert {"pytest", "playwright", "yaml"} <= foreign
    wanted = {name: {each.lower().replace("_", "-") for each in known[name]} for name in foreign}
    assert {name: imported[name] for name, any_of in wanted.items() if not any_of & inside} == {}


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A Git checkout with files of each kind, and one that Git does not track."""
    root = tmp_path / "checkout"
    for name in (
        "reports/kettle.css",
        "steps/kettle.py",
        "tests/test_kettle.py",
        "tests/recorded/kettle.toml",
        ".ci/run",
    ):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text("degrees = 100\n")
    (root / "steps/kettle.py").chmod(0o775)
    for argv in (("init", "--quiet"), ("add", ".")):
        subprocess.run(["git", "-C", root, *argv], check=True)
    (root / "steps/mine.toml").write_text("untracked")
    return root


def filled(layer: Layer, folder: Path) -> dict[str, int]:
    """Fill a layer; return its files and links with their modes."""
    root = folder / "root"
    root.mkdir()
    layer.fill(root, folder / "log", Task(silent, layer.name, 1, 1))
    return {
        path.relative_to(root).as_posix(): path.lstat().st_mode & 0o777
        for path in root.rglob("*")
        if path.is_symlink() or not path.is_dir()
    }


def test_the_image_has_the_tracked_files_without_tests(checkout: Path, tmp_path: Path) -> None:
    (image,) = definitions.load(Path(layers.__file__).parent)
    files = filled(layers.make_checkout_layer(image, checkout), tmp_path)
    assert files["opt/clusterspec/steps/kettle.py"] == 0o755
    assert {name for name in files if name.startswith("opt")} == {
        "opt/clusterspec/reports/kettle.css",
        "opt/clusterspec/reports/out",
        "opt/clusterspec/steps/kettle.py",
        "opt/clusterspec/steps/__pycache__/kettle.cpython-315.pyc",
    }
    assert {"etc/gitconfig", "usr/local/bin/ssh"} <= files.keys()


def layer(name: str, text: str) -> Layer:
    def fill(root: Path, _log: Path, _task: Task) -> None:
        (root / "words").mkdir()
        (root / "words" / name).write_text(text)

    return Layer(name, {"text": text.encode()}, fill)


def stacked(cache: Path, **texts: str) -> BuiltImage:
    configuration = ("--config.user=10001", "--config.entrypoint=python")
    return build.stack_layers(
        [layer(*each) for each in texts.items()], configuration, CacheLayout(cache), silent
    )


def inodes(built: BuiltImage) -> Mapping[str, int]:
    """The file of each layer."""
    folder = built.layout / "blobs/sha256"
    manifest = json.loads((folder / built.digest.removeprefix("sha256:")).read_text())
    digests = [each["digest"].removeprefix("sha256:") for each in manifest["layers"]]
    return {digest: (folder / digest).stat().st_ino for digest in digests}


def test_equal_inputs_give_an_equal_image(tmp_path: Path) -> None:
    first, second = (stacked(tmp_path / name, low="one", high="two") for name in ("a", "b"))
    assert first.digest == second.digest
    assert first.size == second.size > 0
    assert len(inodes(first)) == 2


def test_changing_a_layer_reuses_the_layers_below(tmp_path: Path) -> None:
    before, after = (stacked(tmp_path, low="one", high=text) for text in ("two", "three"))
    assert before.digest != after.digest
    assert len(inodes(before).items() & inodes(after).items()) == 1  # the same file, not a copy


def test_cache_key_changes_with_each_input(tmp_path: Path) -> None:
    made = layer("only", "text")
    changed = replace(made, inputs={"text": b"text", "more": b""})
    place = CacheLayout(tmp_path)
    folders = {
        build.stack_layers([each], settings, place, silent).layout
        for each in (made, changed)
        for settings in ((), ("--config.user=1",))
    }
    assert len(folders) == 4
