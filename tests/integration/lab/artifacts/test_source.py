"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_source.py."""

from dataclasses import replace
from pathlib import Path

from clusterspec.lab.artifacts import gobuild, source
from clusterspec.lab.artifacts.pins import GoModule
from clusterspec.lab.artifacts.toolchain import Go
from tests.unit.lab.artifacts.test_source import go, module, product

__all__ = ["go", "module", "product"]


def test_module_source_is_downloaded_with_the_pinned_go_sum(
    module: GoModule, go: Go, product: Path, tmp_path: Path
) -> None:
    assert source.download_source(module, go, tmp_path / "cache") == product
    called = (tmp_path / "called").read_text()
    assert called.endswith(" mod download -json example.org/product@v1.2.3\n")
    assert (tmp_path / "sums").read_text() == (module.folder / "go.sum").read_text()


def test_a_patched_module_is_built_in_a_copy_with_the_pinned_files(
    module: GoModule, go: Go, product: Path, tmp_path: Path
) -> None:
    with gobuild.prepare_build_folder(module, go, tmp_path / "cache") as folder:
        assert (folder / "product/all/providers.go").read_text() == "package all // one"
        assert (folder / "product/templates/home").read_text() == "hello"
        assert not (folder / "go.sum").is_symlink(), "another checkout with the same pins uses it too"
    assert "every cloud" in (product / "all" / "providers.go").read_text()
    assert gobuild.discard(tmp_path / "cache")
    assert not folder.exists()


def test_build_folder_includes_the_patched_dependencies_of_a_module(module, go, tmp_path):
    library = replace(module, name="library", copy="changed/library", instead={}, without=("templates/*",))
    program = replace(module, instead={}, beside=(library,))
    with gobuild.prepare_build_folder(program, go, tmp_path / "cache") as folder:
        assert not (folder / "product").exists()
        assert (folder / "changed/library/all/providers.go").exists()
        assert not (folder / "changed/library/templates/home").exists()
    assert gobuild.key(program, go) != gobuild.key(
        replace(program, beside=(replace(library, without=("all/*",)),)), go
    )


def test_packages_are_listed_for_the_download_with_the_tags_of_their_build(
    module: GoModule, go: Go, tmp_path: Path
) -> None:
    go.program.write_text(f'#!/bin/sh\necho "$*" >> "{tmp_path}/listed"\n')

    def pin(package: str, *flags: str) -> GoModule:
        settings = replace(module.settings, flags=flags)
        return replace(module, instead={}, beside=(), binaries={package: package}, settings=settings)

    more = (pin("plain"), pin("daemon", "-tags=omit_systray"))
    first = pin("client", "-tags=omit_systray")
    gobuild.download(
        first, go, build_cache=tmp_path / "cache", log=tmp_path / "log", tick=lambda: None, more=more
    )
    assert (tmp_path / "listed").read_text().splitlines() == [
        "list -tags=omit_systray -deps -f {{if false}}{{end}} client daemon",
        "list -deps -f {{if false}}{{end}} plain",
    ]
