"""Folders that images take whole: an archive by its hash, and a Python application by its lock."""

import hashlib
import os
import zipfile
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.lab.artifacts import maven, pins, pythons, trees
from clusterspec.lab.artifacts.pins import MavenTree, PythonTree
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.programs.progress import Task, silent

TASK = Task(silent, "product", 1, 1)


@pytest.fixture
def archive(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> MavenTree:
    """A product of which a mvn that only copies knows the archive: a program, and what is left out."""
    path = tmp_path / "archive.zip"
    with zipfile.ZipFile(path, "w") as content:
        run = zipfile.ZipInfo("product-1.2/bin/run.sh")
        run.external_attr = 0o755 << 16
        content.writestr(run, '#!/bin/sh\necho "$1" > made; mkdir data; touch data/log\n')
        content.writestr("product-1.2/bin/run.bat", "")
    script = tmp_path / "bin" / "mvn"
    script.parent.mkdir()
    script.write_text(
        "#!/bin/sh\n"
        'for word in "$@"; do case $word in -Dmaven.repo.local=*) local=${word#*=};; esac; done\n'
        "folder=$local/org/example/product/1.2\n"
        f'mkdir -p "$folder" && cp "{path}" "$folder/product-1.2.zip"\n'
    )
    script.chmod(0o755)
    monkeypatch.setenv("PATH", f"{script.parent}:{os.environ['PATH']}")
    digest = hashlib.sha256(path.read_bytes()).hexdigest()
    return MavenTree(
        *("product", "org.example:product", "1.2", "zip", digest, "product-1.2"),
        prepare=("bin/run.sh", "prepared"),
        without=("*.bat", "data"),
    )


def test_key_of_an_archive_changes_with_its_pin(archive: MavenTree) -> None:
    others = [replace(archive, sha256="0"), replace(archive, prepare=()), replace(archive, without=())]
    assert len({maven.key(tree) for tree in (archive, *others)}) == 4


@pytest.fixture
def application(tmp_path: Path) -> PythonTree:
    """An application without any package: its lock is empty."""
    (tmp_path / "product.lock").touch()
    return PythonTree("product", "product", "1.2", tmp_path / "product.lock", ("none",))


def test_key_of_an_application_changes_with_lock_and_interpreter(application: PythonTree) -> None:
    keys = {pythons.key(application, "3.11.2"), pythons.key(application, "3.11.3")}
    keys.add(pythons.key(replace(application, without=()), "3.11.2"))
    application.lock.write_text("six==1.17.0")
    keys.add(pythons.key(application, "3.11.2"))
    assert len(keys) == 4


def test_trees_are_listed_for_the_python_and_maven_pins() -> None:
    go = Go(Path("/go/bin/go"), "go1.27.3", "amd64")
    made = trees.list_trees(pins.load(), go, {pythons.INTERPRETER: "3.11.2"})
    assert [(tree.name, tree.version) for tree in made] == [
        ("synapse", "1.163.2"),
        ("keycloak", "26.4.7"),
    ]
