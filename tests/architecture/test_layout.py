"""Rules of the tree and its imports that the layers in `pyproject.toml` cannot express."""

import ast
import subprocess
from collections import Counter

from tests.architecture.code import PACKAGE, ROOT, STEPS, importing, modules, tracked

ONE_FILE_PER_CASE = ("bench/blind/collection", "tests/corpus/", "tests/repository/breaks")
DATA_FOLDERS = ("recordings", "bad")


def list_imports(*folders, of):
    return [
        f"{module.place(node)} imports {name}"
        for module in modules(*folders, mentioning=importing(*(name.rpartition(".")[2] for name in of)))
        for name, node in module.imports()
        if f"{name}.".startswith(tuple(f"{package}." for package in of))
    ]


def test_the_source_imports_neither_tests_nor_the_folders_that_are_loaded_by_path():
    assert (
        list_imports(of=("tests", "bench", "steps", "fixtures", "clusterspec.steps", "clusterspec.fixtures"))
        == []
    )


def test_steps_import_neither_the_diagnosis_nor_the_lab_nor_reports():
    assert (
        list_imports(*STEPS, of=("clusterspec.check.diagnosis", "clusterspec.lab", "clusterspec.reports"))
        == []
    )


def test_reports_do_not_import_pytest():
    assert list_imports("clusterspec/reports", of=("pytest", "_pytest")) == []


def test_every_package_says_what_belongs_there():
    folders = {module.path.parent for module in modules("clusterspec") if "/k8s/" not in module.name}
    undescribed = [
        folder.relative_to(PACKAGE)
        for folder in folders
        if not (folder / "__init__.py").exists()
        or not ast.get_docstring(ast.parse((folder / "__init__.py").read_bytes()))
    ]
    assert undescribed == []


def test_the_tree_is_small_enough_to_browse():
    names = [path.relative_to(ROOT) for path in tracked()]
    sizes = Counter(name.parent for name in names if not name.as_posix().startswith(ONE_FILE_PER_CASE))
    assert len({name.parts[0] for name in names}) <= 32
    assert {
        folder: size for folder, size in sizes.items() if size > 45 and folder.name not in DATA_FOLDERS
    } == {}


def test_the_tree_has_no_symlink():
    index = subprocess.run(
        ["git", "ls-files", "--stage"], cwd=ROOT, capture_output=True, text=True, check=True
    )
    assert [line for line in index.stdout.splitlines() if line.startswith("120000")] == []
