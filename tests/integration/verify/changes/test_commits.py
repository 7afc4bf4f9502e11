"""A commit is named only when a real checkout shows it."""

import shlex
import subprocess
from dataclasses import replace

import pytest
import yaml

from clusterspec.verify import changes
from clusterspec.verify.changes import origin
from clusterspec.verify.changes.model import FieldChange
from tests.unit.verify.changes.objects import WEB, by_name, container, differences, made, shop, write


class Repository:
    def __init__(self, folder):
        self.folder = folder
        self.git("init", "-q", "-b", "main")
        self.first = self.commit(
            "Begin",
            {
                "apps/kustomization.yaml": kustomization(),
                "base/web.yaml": deployment("web"),
                "apps/blog.yaml": deployment("blog"),
                "apps/app.ini": "workers = 4",
                "staging/web.yaml": deployment("web"),
            },
        )

    def git(self, *arguments):
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments]
        return subprocess.run(
            command, cwd=self.folder, check=True, capture_output=True, text=True
        ).stdout.strip()

    def commit(self, subject, files):
        for name, content in files.items():
            (self.folder / name).parent.mkdir(exist_ok=True, parents=True)
            (self.folder / name).write_text(content)
        self.git("add", "-A")
        self.git("commit", "-qm", subject)
        return self.git("rev-parse", "HEAD")

    def harmless(self, number):
        self.commit("Update the blog", {"apps/blog.yaml": deployment("blog", f"blog:{number}")})
        self.commit("Update staging", {"staging/web.yaml": deployment("web", f"app:{number}")})
        web = (self.folder / "base/web.yaml").read_text()
        self.commit("Explain", {"base/web.yaml": f"# {number}\n{web}", "apps/README.md": str(number)})

    def new_image(self, by="kustomize-controller"):
        before, after = shop(self.first), shop(self.git("rev-parse", "HEAD"))
        before[str(WEB)]["metadata"]["annotations"] = {"deployment.kubernetes.io/revision": "3"}
        container(write(after[str(WEB)], by))["image"] = "registry.example/app:2.0"
        return differences(before, after)[0]


def deployment(name, image="registry.example/app:1.0"):
    return yaml.safe_dump({"kind": "Deployment", "metadata": {"name": name}, "spec": {"image": image}})


def kustomization(**more):
    generators = [{"name": "web", "files": ["app.ini"]}]
    resources = ["../base/web.yaml", "blog.yaml"]
    return yaml.safe_dump(
        {"namespace": "shop", "resources": resources, "configMapGenerator": generators, **more}
    )


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


@pytest.mark.parametrize(
    "files",
    [
        {"base/web.yaml": deployment("web", "registry.example/app:2.0")},
        {
            "apps/kustomization.yaml": kustomization(
                images=[{"name": "registry.example/app", "newTag": "2.0"}]
            )
        },
        {"apps/kustomization.yaml": kustomization(patches=[{"target": {"name": "web"}, "patch": "…"}])},
    ],
)
def test_the_harmful_commit_is_blamed_and_the_suggested_command_reverts_it(repository, files):
    repository.harmless(1)
    bad = repository.commit("Update the shop", files)
    repository.commit("Update the blog", {"apps/blog.yaml": deployment("blog", "blog:9")})
    head = repository.git("rev-parse", "HEAD")
    found = changes.blame_change(repository.new_image(), repository.folder / "staging")
    assert (str(found), found.revert) == (
        f"commit {bad[:10]} “Update the shop”",
        f"git revert --no-edit {bad[:10]}",
    )
    assert (repository.git("rev-parse", "HEAD"), repository.git("status", "--short")) == (head, "")
    repository.git(*shlex.split(found.revert)[1:])
    assert repository.git("diff", f"{bad}^", "--", *files) == ""


@pytest.mark.parametrize(("resources", "is_named"), [(["blog.yaml"], True), (["../base/web.yaml"], False)])
def test_a_pruned_object_is_attributed_to_the_commit_that_unlisted_it(repository, resources, is_named):
    repository.harmless(1)
    unlisting = repository.commit("Tidy", {"apps/kustomization.yaml": kustomization(resources=resources)})
    repository.commit("Explain", {"apps/README.md": "more"})
    after = shop(repository.git("rev-parse", "HEAD"))
    del after[str(WEB)]
    (pruned,) = (one for one in differences(shop(repository.first), after) if one.object == WEB)
    found = changes.blame_change(pruned, repository.folder)
    assert (found.commit and found.commit.id) == (unlisting if is_named else None)


def test_generated_configmap_change_is_attributed_to_the_commit_of_its_source_file(repository):
    bad = repository.commit("More workers", {"apps/app.ini": "workers = 5"})
    repository.harmless(1)
    after = shop(repository.git("rev-parse", "HEAD"))
    write(after["ConfigMap shop/web"])["data"]["app.ini"] = "workers = 5"
    assert (
        changes.blame_change(differences(shop(repository.first), after)[0], repository.folder).commit.id
        == bad
    )


@pytest.mark.parametrize(("also", "is_named"), [({}, True), ({"apps/app.ini": "workers = 6"}, False)])
def test_label_only_commit_does_not_compete_with_a_generator_change(repository, also, is_named):
    labelled = {**yaml.safe_load(deployment("web")), "metadata": {"name": "web", "labels": {"team": "shop"}}}
    repository.commit("Name a team", {"base/web.yaml": yaml.safe_dump(labelled), **also})
    bad = repository.commit("More workers", {"apps/app.ini": "workers = 5"})
    volume = FieldChange(
        "spec.template.spec.volumes[web].configMap.name", "changed", "web-796k65k49d", "web-627kf4m9b4"
    )
    changed = replace(repository.new_image(), fields=(FieldChange("metadata.labels.team", "added"), volume))
    found = origin.blame_changes([changed], changes.Checkout(repository.folder))
    assert (found.commit and found.commit.id) == (bad if is_named else None)


def test_label_only_commit_to_the_same_manifest_is_not_blamed(repository):
    bad = repository.commit("Update the shop", {"base/web.yaml": deployment("web", "app:2")})
    labelled = {
        **yaml.safe_load(deployment("web", "app:2")),
        "metadata": {"name": "web", "labels": {"team": "shop"}},
    }
    repository.commit("Name a team", {"base/web.yaml": yaml.safe_dump(labelled)})
    fields = (FieldChange("metadata.labels.team", "added"), FieldChange("spec.image", "changed"))
    changed = replace(repository.new_image(), fields=fields)
    assert origin.blame_changes([changed], changes.Checkout(repository.folder)).commit.id == bad


def test_change_in_a_rendered_chart_is_attributed_to_the_helm_release_commit(repository):
    def cluster(commit):
        found = shop(commit) | by_name([made("HelmRelease shop/store", spec={})])
        own = {"helm.toolkit.fluxcd.io/name": "store", "helm.toolkit.fluxcd.io/namespace": "shop"}
        found["Deployment shop/db"]["metadata"]["labels"] = own
        return found

    bad = repository.commit("Upgrade", {"apps/blog.yaml": "kind: HelmRelease\nmetadata: {name: store}"})
    repository.commit("Other", {"base/web.yaml": deployment("web", "a")})
    after = cluster(repository.git("rev-parse", "HEAD"))
    container(write(after["Deployment shop/db"], "helm-controller"))["image"] = "db:2"
    assert differences(cluster(repository.first), after)[0].range is None  # a new version of the chart
    write(after["HelmRelease shop/store"])["spec"]["values"] = {"tag": "2.0"}
    assert (
        changes.blame_change(differences(cluster(repository.first), after)[0], repository.folder).commit.id
        == bad
    )


def test_two_commits_that_change_the_same_object_are_only_listed_as_candidates(repository):
    ids = [repository.commit("Update", {"base/web.yaml": deployment("web", image)}) for image in ("a", "b")]
    found = changes.blame_change(repository.new_image(), repository.folder)
    assert (found.commit, found.revert) == (None, "")
    assert [commit.id for commit in found.candidates] == ids[::-1]


def test_no_commit_is_named_or_reverted_if_none_has_touched_the_object(repository):
    repository.harmless(1)
    found = changes.blame_change(repository.new_image(), repository.folder)
    assert (found.commit, found.candidates, found.revert) == (None, (), "")


def test_a_merge_is_reverted_against_its_first_parent(repository):
    repository.git("switch", "-qc", "update")
    repository.commit("Update", {"base/web.yaml": deployment("web", "a")})
    repository.git("switch", "-q", "main")
    repository.git("merge", "-q", "--no-ff", "-m", "Merge", "update")
    merge = repository.git("rev-parse", "HEAD")
    assert (
        changes.blame_change(repository.new_image(), repository.folder).revert
        == f"git revert --no-edit -m 1 {merge[:10]}"
    )


def test_without_a_checkout_that_has_the_revisions_only_the_range_is_known(repository, tmp_path_factory):
    head = repository.commit("Update", {"base/web.yaml": deployment("web", "a")})
    revisions = f"{repository.first[:10]}..{head[:10]}"
    for folder in (None, tmp_path_factory.mktemp("empty"), repository.folder / "absent"):
        found = changes.blame_change(repository.new_image(), folder)
        assert (str(found), found.revert) == (f"within {revisions}", "")


def test_a_manual_edit_is_attributed_to_no_commit(repository):
    repository.commit("Update", {"base/web.yaml": deployment("web", "a")})
    found = changes.blame_change(repository.new_image("kubectl-set"), repository.folder)
    assert (str(found), found.revert) == ("", "kubectl -n shop rollout undo deployment/web --to-revision=3")


def test_a_secret_in_a_commit_subject_is_redacted(tmp_path):
    repository = Repository(tmp_path)
    repository.commit("Update web, token=CANARY", {"base/web.yaml": deployment("web", "app:2.0")})
    assert str(changes.blame_change(repository.new_image(), tmp_path)).endswith(
        "“Update web, token=[redacted: credential]”"
    )
