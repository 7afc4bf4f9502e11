"""The commit that is waited for, and the files that it has changed."""

import pytest

from clusterspec.core.kube.gitops import normalize_repository_url as identity
from clusterspec.target.inventory.problem import UserError
from clusterspec.verify.changes.artifacts import CopyOperation
from clusterspec.verify.gitops import delivery
from clusterspec.verify.gitops.change import Change
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from tests.unit.verify.story import NEW, Repository


def test_a_later_commit_contains_the_target_only_if_a_checkout_confirms_it(tmp_path):
    (tmp_path / "checkout").mkdir()
    repository = Repository(tmp_path / "checkout")
    first, second, third = (repository.commit({"file": str(number)}) for number in range(3))
    target = TargetCommit.from_revision("HEAD~", GitHistory(repository.folder))
    assert [target.is_in(commit) for commit in (first, second, third, "")] == [False, True, True, False]
    elsewhere = TargetCommit.from_revision(second[:7].upper(), GitHistory(tmp_path))
    assert [elsewhere.is_in(commit) for commit in (first, second, third)] == [False, True, False]


@pytest.mark.parametrize("name", ["", "abc", "HEAD", "--all", "main; true"])
def test_an_unresolvable_revision_is_refused(name, tmp_path):
    with pytest.raises(UserError, match="is neither a commit SHA nor a Git ref"):
        TargetCommit.from_revision(name, GitHistory(tmp_path))


def test_a_pushed_commit_that_is_not_yet_fetched_is_awaited(tmp_path):
    repository = Repository(tmp_path)
    fetched, pushed = repository.commit({"file": "1"}), repository.commit({"file": "2"})
    repository.git("update-ref", "refs/remotes/origin/main", pushed)
    repository.commit({"file": "not pushed"})

    def awaited(commit):
        return TargetCommit.find_unfetched([delivery.Source("git", "main", (commit,))], GitHistory(tmp_path))

    assert awaited(fetched).commit == pushed
    assert awaited(pushed) is None
    assert awaited(NEW) is None, "the checkout is of another repository"


def test_repository_identity_is_the_same_for_each_protocol():
    same = (
        "https://ops:canary@Git.example.org/ops/cluster.git",
        "ssh://git@git.example.org:2222/ops/cluster/",
        "git@git.example.org:ops/cluster.git",
    )
    assert set(map(identity, same)) == {"git.example.org/ops/cluster"}
    assert identity("https://git.example.org/ops/cluster-2") == "git.example.org/ops/cluster-2"


@pytest.mark.parametrize(
    ("copy", "file", "place"),
    [
        (CopyOperation("apps/web/**", ""), "apps/web/base/a.yaml", "base/a.yaml"),
        (CopyOperation("apps/web/**", ""), "apps/webmail/a.yaml", ""),
        (CopyOperation("**", "all/"), "apps/a.yaml", "all/apps/a.yaml"),
        (CopyOperation("apps/web/", "x/"), "apps/web/a.yaml", "x/web/a.yaml"),
        (CopyOperation("apps/*.yaml", "x/"), "apps/a.yaml", "x/apps/a.yaml"),
        (CopyOperation("apps/*.yaml", "x/"), "apps/web/a.yaml", ""),
        (CopyOperation("apps/a.yaml", "x/"), "apps/a.yaml", "x/a.yaml"),
        (CopyOperation("apps/a.yaml", "chart/values.yaml"), "apps/a.yaml", "chart/values.yaml"),
        (CopyOperation("apps/**", "", ("*.{md,txt}",)), "apps/web/README.md", ""),
        (CopyOperation("apps/**", "", ("test[0-9]/**",)), "apps/test1/a.yaml", ""),
    ],
)
def test_copy_operation_maps_a_source_file_to_its_artifact_path(copy, file, place):
    assert copy.place(file) == place


def test_chart_inputs_include_its_local_dependencies_but_not_its_readme(tmp_path):
    repository, needs = Repository(tmp_path), "dependencies: [{repository: 'file://../common'}]"
    old = repository.commit({"wiki/Chart.yaml": needs, "common/Chart.yaml": "name: common"})
    new = repository.commit({"common/_names.tpl": "", "wiki/README.md": "", "other/Chart.yaml": ""})
    assert Change(GitHistory(tmp_path), old, new).built_from("wiki") == {"common/_names.tpl"}


def test_changed_files_are_listed_since_the_newest_known_ancestor(tmp_path):
    repository = Repository(tmp_path)
    first, second, _, last = (repository.commit({name: ""}) for name in "abcd")
    assert Change.up_to(last, GitHistory(tmp_path), [first, second, NEW]).files == {"c", "d"}
    assert Change.up_to(last, GitHistory(tmp_path)).files == {"d"}
