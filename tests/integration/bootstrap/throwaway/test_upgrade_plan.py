"""What `--upgrade-from` plans, and its verdict on a change that needs no cluster."""

import shutil
import tempfile
from pathlib import Path

import pytest

from clusterspec.bootstrap.throwaway.planning.revisions import Planner
from clusterspec.bootstrap.throwaway.planning.selection import Request
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.verify.upgrade.judging import Judge
from clusterspec.verify.upgrade.result import NOTHING_CHANGED
from tests.integration.bootstrap.throwaway.repositories import (
    URL,
    index_objects,
    kustomization,
    run_git,
    with_flux,
    write_files,
)
from tests.unit.bootstrap.throwaway.samples import SOPS, encrypted, manifest, workload


def build_application(name, tag=1, strategy="Recreate", **container):
    deployment = workload(
        name, f"{name}:{tag}", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    )
    deployment["spec"]["strategy"] = {"type": strategy}
    deployment["spec"]["template"]["spec"]["containers"][0].update(container)
    return {
        f"k8s/{name}.yaml": kustomization(name, f"./apps/{name}"),
        f"apps/{name}/all.yaml": (
            deployment,
            manifest("PersistentVolumeClaim", name, spec={"accessModes": ["ReadWriteOnce"]}),
            manifest("Service", name, spec={"selector": {"app": name}}),
        ),
    }


class PullRequest:
    """A repository with the applications wiki and blog on the branch `main`."""

    def __init__(self, folder):
        self.checkout = folder / "checkout"
        self.checkout.mkdir()
        run_git(self.checkout, "init", "--initial-branch=main")
        self.commit(with_flux(build_application("wiki") | build_application("blog")))

    def commit(self, files):
        run_git(write_files(self.checkout, files), "add", "--all")
        run_git(self.checkout, "commit", "--message=change")

    def remove(self, name):
        shutil.rmtree(self.checkout / "apps" / name)
        (self.checkout / f"k8s/{name}.yaml").unlink()

    def plan(self, files=(), *names, base="main", **settings):
        folder = Path(tempfile.mkdtemp(dir=self.checkout.parent))
        planner = Planner(write_files(self.checkout, dict(files)), folder, Throwaway(**settings), URL)
        return planner.plan_upgrade(base, Request(names))


@pytest.fixture
def pull_request(tmp_path):
    return PullRequest(tmp_path)


def list_images(plan):
    deployments = (obj for obj in plan.deployment.objects if obj.kind == "Deployment")
    return sorted(obj.get("spec", "template", "spec", "containers")[0]["image"] for obj in deployments)


def judge_files(revisions, **settings):
    assert revisions.later is None
    return Judge(revisions, "home", (), Throwaway(**settings)).judge_files().require_evidence()


def test_uncommitted_change_deploys_only_its_application_in_both_versions(pull_request):
    revisions = pull_request.plan(build_application("wiki", 2))
    assert (revisions.changed, revisions.added, revisions.removed) == (("wiki",), (), ())
    assert (list_images(revisions.earlier), list_images(revisions.later)) == (["wiki:1"], ["wiki:2"])


def test_later_commit_on_the_base_branch_is_not_taken_for_a_change(pull_request):
    run_git(pull_request.checkout, "branch", "update")
    pull_request.commit(build_application("blog", 2))
    run_git(pull_request.checkout, "switch", "update")
    assert pull_request.plan(build_application("wiki", 2)).changed == ("wiki",)


def test_unknown_revision_is_a_usage_error(pull_request):
    with pytest.raises(UserError, match="there is no commit 'absent'"):
        pull_request.plan(base="absent")


def test_added_application_alone_is_only_bootstrapped(pull_request):
    revisions = pull_request.plan(build_application("shop"))
    assert (revisions.added, revisions.earlier, list_images(revisions.later)) == (("shop",), None, ["shop:1"])


def test_added_and_removed_applications_are_each_in_one_slice(pull_request):
    pull_request.remove("blog")
    revisions = pull_request.plan(build_application("wiki", 2) | build_application("shop"))
    assert list_images(revisions.earlier) == ["blog:1", "wiki:1"]
    assert list_images(revisions.later) == ["shop:1", "wiki:2"]


@pytest.mark.parametrize("is_dropped", [False, True])
def test_prerequisite_of_one_revision_is_neither_created_nor_pruned_by_the_upgrade(pull_request, is_dropped):
    client = {"env": [{"name": "DB_HOST", "value": "blog.apps.svc"}]}
    pull_request.commit(build_application("wiki", 2, **(client if is_dropped else {})))
    revisions = pull_request.plan(build_application("wiki", 3, **({} if is_dropped else client)))
    assert (list_images(revisions.earlier), list_images(revisions.later)) == (
        ["blog:1", "wiki:2"],
        ["blog:1", "wiki:3"],
    )
    assert revisions.later.selection.requested == ("wiki",)


def test_named_application_replaces_the_selection(pull_request):
    revisions = pull_request.plan(build_application("wiki", 2), "blog")
    assert (revisions.changed, list_images(revisions.earlier)) == (("blog",), ["blog:1"])


def test_encrypted_secret_has_the_same_placeholder_in_both_revisions(pull_request):
    secret = manifest("Secret", "wiki", stringData={"password": encrypted()}, sops=SOPS)
    pull_request.commit({"apps/wiki/secret.yaml": secret})
    revisions = pull_request.plan(build_application("wiki", 2))
    old, new = (
        index_objects(plan.deployment)["Secret apps/wiki"] for plan in (revisions.earlier, revisions.later)
    )
    assert old.body == new.body


def test_setting_for_a_new_object_does_not_fail_the_earlier_revision(pull_request):
    files = build_application("wiki", 2) | {"apps/wiki/extra.yaml": manifest("ConfigMap", "extra")}
    assert pull_request.plan(files, skip=("ConfigMap apps/extra",)).earlier


def test_change_to_documentation_needs_no_cluster_and_names_the_file(pull_request):
    result = judge_files(pull_request.plan({"README.md": "Hello"}))
    assert (result.colour, result.why) == ("green", NOTHING_CHANGED)
    assert "not checked: README.md: no deployed object changes" in result.format_markdown()


def test_removed_application_lists_the_volumes_that_are_deleted(pull_request):
    pull_request.remove("blog")
    result = judge_files(pull_request.plan())
    assert (result.colour, result.why, result.problems) == ("green", "", ())
    assert [*map(str, result.rows)] == ["blog, blog:1: removed (deletes PersistentVolumeClaim apps/blog)"]


def build_tunnel(tag):
    return build_application("tunnel", image=f"cloudflare/cloudflared:{tag}")


def build_secret(version):
    sops = SOPS | {"lastmodified": f"2026-01-0{version}T00:00:00Z"}
    return {
        "apps/wiki/secret.yaml": manifest("Secret", "wiki", stringData={"password": encrypted()}, sops=sops)
    }


def build_sealed_secret(version):
    spec = {"encryptedData": {"password": f"AgB{version}"}}
    sealed = manifest("SealedSecret", "wiki", spec=spec) | {"apiVersion": "bitnami.com/v1alpha1"}
    return {"apps/wiki/sealed.yaml": sealed}


@pytest.mark.parametrize(
    ("build", "part", "settings", "colour"),
    [
        (build_tunnel, "tunnel", {}, "unknown"),
        (build_tunnel, "tunnel", {"untested": ("wiki",), "skip": ("Service apps/tunnel",)}, "unknown"),
        (build_tunnel, "tunnel", {"untested": ("tunnel",)}, "green"),
        (build_tunnel, "tunnel", {"skip": ("Deployment apps/tunnel",)}, "green"),
        (build_tunnel, "tunnel", {"skip": ("Kustomization flux-system/tunnel",)}, "green"),
        (build_secret, "wiki", {}, "unknown"),
        (build_secret, "wiki", {"untested": ("wiki",)}, "green"),
        (build_sealed_secret, "wiki", {}, "unknown"),
    ],
)
def test_change_that_cannot_be_tested_is_unknown_unless_it_is_skipped_by_name(
    pull_request, build, part, settings, colour
):
    pull_request.commit(build(1))
    result = judge_files(pull_request.plan(build(2), **settings), **settings)
    assert (result.colour, result.conclude().verdict.colour, result.why) == (colour, colour, "")
    assert [(row.name, row.result) for row in result.rows] == [(part, "not tested")]
    assert (f'"{part}"]`' in "".join(result.flaws)) is (colour == "unknown")


def test_untestable_changes_beside_a_tested_one_are_listed(pull_request):
    pull_request.commit(build_tunnel(1) | build_secret(1))
    revisions = pull_request.plan(build_tunnel(2) | build_secret(2) | build_application("blog", 2))
    assert (revisions.later.selection.requested, sorted(revisions.untested)) == (
        ("blog",),
        ["tunnel", "wiki"],
    )


def test_encrypted_file_that_is_not_deployed_is_no_change(pull_request):
    (secret,) = build_secret(1).values()
    assert judge_files(pull_request.plan({"talos/secrets.yaml": secret})).why == NOTHING_CHANGED


def test_folder_that_no_longer_renders_is_red_and_not_taken_for_a_removal(pull_request):
    result = judge_files(pull_request.plan({"apps/wiki/kustomization.yaml": "resources: ["}))
    assert (result.colour, result.rows) == ("red", ())
    assert [entry.cause.object for entry in result.problems] == ["File apps/wiki/kustomization.yaml"]


def test_earlier_revision_without_the_root_is_unknown(pull_request):
    run_git(pull_request.checkout, "mv", "k8s", "cluster")
    pull_request.commit({"cluster/flux-system/gotk-sync.yaml": ""})
    shutil.rmtree(pull_request.checkout / "cluster")
    result = judge_files(pull_request.plan(with_flux(build_application("wiki"))))
    assert (result.colour, result.headline) == ("unknown", "the earlier revision cannot be deployed")


@pytest.mark.parametrize(("before", "level"), [("Recreate", "problem"), ("RollingUpdate", "warning")])
def test_rolling_update_on_one_volume_is_a_problem_only_if_the_change_introduces_it(
    pull_request, before, level
):
    pull_request.commit(build_application("wiki", 2, before))
    findings = pull_request.plan(build_application("wiki", 3, "RollingUpdate")).findings
    assert [(finding.reason, finding.level) for finding in findings] == [("rwo-means-recreate", level)]
