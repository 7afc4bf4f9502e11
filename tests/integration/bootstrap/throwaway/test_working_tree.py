"""Which files the copy gets."""

import pytest

from clusterspec.bootstrap.throwaway.rewrite.working_tree import copy_working_tree
from clusterspec.target.inventory.problem import UserError
from tests.integration.bootstrap.throwaway.repositories import run_git, write_files
from tests.unit.bootstrap.throwaway.samples import AGE_KEY, KUBECONFIG


@pytest.fixture
def checkout(tmp_path):
    files = {".gitignore": "ignored\n", "changed": "old", "deleted": "old", "folder/file": "old"}
    root = write_files(tmp_path / "checkout", files)
    run_git(root, "init")
    run_git(root, "add", ".")
    return root


def test_the_copy_has_uncommitted_and_untracked_files_but_no_ignored_ones(checkout, tmp_path):
    write_files(checkout, {"changed": "new", "untracked ü": "new", "ignored": "new"})
    (checkout / "deleted").unlink()
    copy = copy_working_tree(checkout, tmp_path / "copy")
    assert {path.name for path in copy.root.iterdir()} == {".gitignore", "changed", "folder", "untracked ü"}
    assert copy.read("changed") == "new"


def test_keys_and_kubeconfigs_are_not_copied_even_through_a_symlink(checkout, tmp_path):
    write_files(checkout, {"age.key": f"{AGE_KEY}\r\n", "admin.conf": KUBECONFIG.encode("utf-16")})
    write_files(tmp_path, {"home/config.yaml": KUBECONFIG})
    (checkout / "key").symlink_to(checkout / "age.key")
    (checkout / "outside.yaml").symlink_to(tmp_path / "home/config.yaml")
    copy = copy_working_tree(checkout, tmp_path / "copy")
    assert copy.omitted.keys() == {"age.key", "admin.conf", "outside.yaml"}
    assert not any((copy.root / name).exists() for name in (*copy.omitted, "key"))


def test_symlinks_are_rewritten_to_point_into_the_copy(checkout, tmp_path):
    (checkout / "absolute").symlink_to(checkout / "folder")
    (checkout / "folder/around").symlink_to("../../checkout/changed")
    copy = copy_working_tree(checkout, tmp_path / "copy")
    assert (copy.root / "absolute").resolve() == copy.root / "folder"
    assert (copy.root / "folder/around").resolve() == copy.root / "changed"


@pytest.mark.parametrize("target", ["checkout/moved", "outside"])
def test_a_tracked_folder_that_became_a_link_is_not_followed(checkout, tmp_path, target):
    (checkout / "folder").rename(tmp_path / target)
    (checkout / "folder").symlink_to(tmp_path / target)
    assert "folder/file" not in copy_working_tree(checkout, tmp_path / "copy").names


def test_a_submodule_is_copied_if_it_is_checked_out(checkout, tmp_path):
    run_git(write_files(checkout / "present", {"file": "text"}), "init")
    (checkout / "absent").mkdir()
    for name in ("present", "absent"):
        run_git(checkout, "update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},{name}")
    copy = copy_working_tree(checkout, tmp_path / "copy")
    assert [name for name in copy.names if name.startswith("present")] == ["present/file"]
    assert copy.omitted == {"absent": "it is a submodule that is not checked out"}


def test_a_missing_checkout_is_a_user_error(tmp_path):
    with pytest.raises(UserError, match="is not a folder"):
        copy_working_tree(tmp_path / "missing", tmp_path / "copy")
