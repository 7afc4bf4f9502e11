"""What `make proof-changed` compares."""

import os
import subprocess

import pytest

from tests.proof.diff import Change, NoDiff, changes


@pytest.fixture
def git(tmp_path, monkeypatch):
    """A repository whose branch `work` has left main."""
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")

    def run(*words):
        who = ("-c", "user.name=Nobody", "-c", "user.email=nobody@example.org")
        subprocess.run(["git", *who, *words], cwd=tmp_path, check=True, capture_output=True)

    run("init", "--initial-branch=main")
    for name in ("committed", "staged", "unstaged", "renamed", "deleted", "same"):
        (tmp_path / name).write_text(name)
    (tmp_path / ".gitignore").write_text("ignored")
    run("add", ".")
    run("commit", "--message=first")
    run("switch", "--create", "work")
    return run


def test_committed_staged_unstaged_and_untracked_changes_are_listed(git, tmp_path):
    for name in ("committed", "staged", "unstaged", "ignored", "un tracked é"):
        (tmp_path / name).write_text("new")
    git("commit", "--message=second", "committed")
    git("add", "staged")
    git("mv", "renamed", "moved")
    (tmp_path / "deleted").unlink()
    (tmp_path / "binary").write_bytes(b"\xff")
    (tmp_path / "link").symlink_to("nowhere")
    assert changes(tmp_path, "main") == [
        Change("binary", None, os.fsdecode(b"\xff")),
        Change("committed", "committed", "new"),
        Change("deleted", "deleted", None),
        Change("link", None, "nowhere"),
        Change("moved", None, "renamed"),
        Change("renamed", "renamed", None),
        Change("staged", "staged", "new"),
        Change("un tracked é", None, "new"),
        Change("unstaged", "unstaged", "new"),
    ]


def test_later_commits_on_the_base_branch_are_not_listed_as_changes(git, tmp_path):
    git("switch", "main")
    (tmp_path / "same").write_text("later")
    git("commit", "--all", "--message=later")
    assert changes(tmp_path, "work") == [Change("same", "same", "later")]
    git("switch", "work")
    assert changes(tmp_path, "main") == []


@pytest.mark.usefixtures("git")
@pytest.mark.parametrize("base", ["trunk", "--all", ""])
def test_an_unknown_base_is_named(tmp_path, base):
    with pytest.raises(NoDiff, match=f"there is no branch or commit '{base}'"):
        changes(tmp_path, base)


def test_histories_without_a_common_commit_are_not_compared(git, tmp_path):
    git("switch", "--orphan", "other")
    git("commit", "--allow-empty", "--message=other")
    with pytest.raises(NoDiff, match="no common commit"):
        changes(tmp_path, "main")


@pytest.mark.usefixtures("git")
def test_a_copy_inside_another_repository_is_rejected_as_not_a_checkout(tmp_path):
    (tmp_path / "copy").mkdir()
    with pytest.raises(NoDiff, match="not the root of a Git checkout"):
        changes(tmp_path / "copy", "main")


def test_a_folder_without_a_repository_or_a_missing_git_program_is_an_error(tmp_path, monkeypatch):
    with pytest.raises(NoDiff, match="not the root of a Git checkout"):
        changes(tmp_path, "main")
    monkeypatch.setenv("PATH", "")
    with pytest.raises(NoDiff, match="git is not installed"):
        changes(tmp_path, "main")
