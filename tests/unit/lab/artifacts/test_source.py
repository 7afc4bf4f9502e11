"""What is taken from a module's source: as it is pinned, with files of ours in its place, and folders of it."""

import json
import re
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.lab.artifacts import gobuild, pins, source
from clusterspec.lab.artifacts.pins import Edit, GoModule
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.inventory.problem import UserError


@pytest.fixture
def product(tmp_path: Path) -> Path:
    """A product's source as Go keeps it: read-only."""
    folder = tmp_path / "product@v1.2.3"
    (folder / "all").mkdir(parents=True)
    (folder / "all" / "providers.go").write_text("package all // every cloud")
    (folder / "templates").mkdir()
    (folder / "templates" / "home").write_text("hello")
    for path in (*folder.rglob("*"), folder):
        path.chmod(0o555 if path.is_dir() else 0o444)
    return folder


@pytest.fixture
def module(tmp_path: Path) -> GoModule:
    folder = tmp_path / "module"
    folder.mkdir()
    (folder / "go.mod").write_text("module ours\n")
    (folder / "go.sum").write_text("example.org/product v1.2.3 h1:abc=\n")
    (folder / "ours.go").write_text("package all // one")
    plain = pins.load().module("victoria-logs")
    instead = {"all/providers.go": "ours.go"}
    return replace(
        plain,
        name="product",
        module="example.org/product",
        version="v1.2.3",
        folder=folder,
        instead=instead,
        folders={"templates": "share/templates"},
    )


@pytest.fixture
def go(tmp_path: Path, product: Path) -> Go:
    """A go that says where the source is and notes how it is called."""
    program = tmp_path / "go"
    answer = json.dumps({"Dir": str(product)})
    program.write_text(
        f"#!/bin/sh\necho \"$*\" > '{tmp_path}/called'\ncp \"$2/go.sum\" '{tmp_path}/sums'\necho '{answer}'\n"
    )
    program.chmod(0o755)
    return Go(program, "go1.27.3", "amd64")


@pytest.mark.parametrize(
    "line", ["", "example.org/product v1.2.4 h1:abc=", "example.org/product v1.2.3/go.mod h1:a="]
)
def test_source_without_a_pinned_hash_is_refused(module: GoModule, go: Go, tmp_path: Path, line: str) -> None:
    (module.folder / "go.sum").write_text(line)
    with pytest.raises(UserError, match=r"has no hash of example\.org/product v1\.2\.3"):
        source.download_source(module, go, tmp_path / "cache")
    assert not (tmp_path / "called").exists()


GO_FILE = 'import (\n\t"fmt"\n\t_ "cloud/a"\n\t"cloud/ab"\n)\ncase a:\ncase b:\ndefault:\n'


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"unimported": {"main.go": ("cloud/a",)}}, GO_FILE.replace('\t_ "cloud/a"\n', "")),
        ({"edits": (Edit("main.go", "case a", until="default"),)}, GO_FILE.replace("case a:\ncase b:\n", "")),
        (
            {"edits": (Edit("main.go", "case b", "end", until=""),)},
            GO_FILE.replace("case b:\ndefault:\n", "end"),
        ),
        ({"unimported": {"main.go": ("cloud",)}}, "does not import cloud"),
        ({"edits": (Edit("main.go", "default", until="case"),)}, "has no 'case' after 'default'"),
        ({"without": ("*.c",)}, "has no file that matches *.c"),
    ],
)
def test_source_patch_removes_imports_and_ranges_or_reports_the_mistake(module, tmp_path, change, expected):
    (tmp_path / "original").mkdir()
    (tmp_path / "original/main.go").write_text(GO_FILE)
    arguments = (replace(module, instead={}, **change), tmp_path / "original", tmp_path / "changed")
    if expected.startswith("import"):
        assert (source.create_patched_copy(*arguments) / "product/main.go").read_text() == expected
    else:
        with pytest.raises(UserError, match=re.escape(expected)):
            source.create_patched_copy(*arguments)


def test_unpatched_module_is_built_in_its_pinned_folder(module: GoModule, go: Go, tmp_path: Path) -> None:
    with gobuild.prepare_build_folder(replace(module, instead={}), go, tmp_path / "cache") as folder:
        assert folder == module.folder
    assert not (tmp_path / "called").exists()


def test_replacing_a_file_missing_from_the_source_is_an_error(
    module: GoModule, product: Path, tmp_path: Path
) -> None:
    gone = replace(module, instead={"all/clouds.go": "ours.go"})
    with pytest.raises(
        UserError, match=r"example\.org/product v1\.2\.3 has no file that matches all/clouds\.go"
    ):
        source.create_patched_copy(gone, product, tmp_path / "changed")


def test_source_edit_changes_only_the_edited_file(module: GoModule, product: Path, tmp_path: Path) -> None:
    edited = replace(module, instead={}, edits=(Edit("templates/home", "hello", "good night"),))
    folder = source.create_patched_copy(edited, product, tmp_path / "changed")
    assert (folder / "product/templates/home").read_text() == "good night"
    assert (folder / "product/all/providers.go").read_text() == "package all // every cloud"


@pytest.mark.parametrize(
    ("file", "text", "times"),
    [("templates/home", "goodbye", 0), ("templates/home", "l", 2), ("none", "l", 0)],
)
def test_edit_is_rejected_unless_its_text_occurs_exactly_once(
    module: GoModule, product: Path, tmp_path: Path, file: str, text: str, times: int
) -> None:
    edited = replace(module, edits=(Edit(file, text, "x"),))
    with pytest.raises(UserError, match=f"{file} of .* has '{text}' {times} times"):
        source.create_patched_copy(edited, product, tmp_path / "changed")


def test_exported_folders_do_not_keep_the_file_modes_of_the_go_cache(
    module: GoModule, product: Path, tmp_path: Path
) -> None:
    (tmp_path / "into").mkdir()
    source.export(module.folders, product, tmp_path / "into")
    home = tmp_path / "into/share/templates/home"
    assert home.read_text() == "hello"
    assert home.stat().st_mode & 0o777 == 0o644
    assert home.parent.stat().st_mode & 0o777 == 0o755


def test_source_key_changes_with_version_folders_and_checksum(module: GoModule) -> None:
    others = [replace(module, version="v9"), replace(module, folders={}), replace(module, go_sum="0")]
    assert len({source.key(each) for each in (module, *others)}) == 4
    assert source.key(replace(module, instead={})) == source.key(module)


def test_build_key_changes_with_source_patches(module: GoModule, go: Go) -> None:
    other = replace(module, instead={})
    edited = replace(other, edits=(Edit("all/providers.go", "every", "one"),))
    assert len({gobuild.key(each, go) for each in (module, other, edited)}) == 3
    assert gobuild.key(replace(module, folders={}), go) == gobuild.key(module, go)
