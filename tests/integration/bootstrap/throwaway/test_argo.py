"""The copy of an Argo CD repository."""

import json

import pytest

from clusterspec.bootstrap.throwaway.planning.deployment import SeveralRoots
from clusterspec.bootstrap.throwaway.planning.plan import make_plan
from clusterspec.target.inventory.throwaway import Throwaway
from tests.integration.bootstrap.throwaway.repositories import (
    ARGO,
    HTTPS,
    NFS,
    URL,
    application,
    describe_changes,
    index_objects,
    list_unlisted_changes,
    write_files,
)
from tests.unit.bootstrap.throwaway.samples import manifest, to_yaml, workload

SCP = "git@git.example:owner/cluster.git"
APPLICATION_SET = {
    "generators": [{"git": {"repoURL": SCP, "revision": "live", "directories": [{"path": "apps/*"}]}}],
    "template": {
        "metadata": {"name": "{{path.basename}}"},
        "spec": application("", repoURL=SCP, path="{{path}}")["spec"],
    },
}


def build_chart(name, **fields):
    return {"apiVersion": "v2", "name": name, "version": "1.0.0", **fields}


def install_chart(image):
    return {
        "helmCharts": [
            {"name": "generic", "repo": "https://charts.example", "valuesInline": {"image": image}}
        ]
    }


FILES = {
    "root/root.yaml": application("root", path="argo"),
    "argo/set.yaml": manifest("ApplicationSet", "apps", ARGO, "argocd", spec=APPLICATION_SET),
    "argo/project.yaml": manifest(
        "AppProject", "a", ARGO, "argocd", spec={"sourceRepos": ["https://git.example/*"]}
    ),
    "argo/credentials.yaml": manifest(
        "Secret",
        "repository",
        metadata={"labels": {"argocd.argoproj.io/secret-type": "repository"}},
        stringData={"url": SCP, "password": "real"},
    ),
    "argo/applications.yaml": (
        application("chart", path="chart"),
        application("dns", repoURL="https://charts.example", chart="external-dns"),
        application("upstream", repoURL="https://git.example/vendor/velero", path="deploy"),
        application(
            "metrics",
            repoURL="https://charts.example",
            chart="metrics",
            helm={"values": "replicas: 1\nremoteWrite: [{url: 'https://metrics.example'}]\n"},
        ),
    ),
    "chart/Chart.yaml": build_chart("chart"),
    "chart/values.yaml": {"repository": HTTPS},
    "chart/templates/child.yaml": to_yaml(
        application("child", repoURL="{{ .Values.repository }}", path="child")
    ),
    "chart/templates/jobs.yaml": (workload("db-backup", kind="CronJob"), workload("charted", volumes=[NFS])),
    "child/media.json": json.dumps(workload("media", volumes=[NFS])),
    "apps/tunnel/kustomization.yaml": {**install_chart("cloudflared:1"), "patches": [{"path": "patch.yaml"}]},
    "apps/tunnel/patch.yaml": manifest("Deployment", "of-the-chart", "apps/v1", spec={"replicas": 2}),
    "apps/tunnel/charts/generic-1.tgz": "archive",
    "apps/tunnel/charts/generic-ui-1.tgz": "archive",
    "01-data/seed.tgz": "archive",
    "v2/seed.tgz": "archive",
    "apps/wiki/kustomization.yaml": install_chart("wiki:1"),
    "apps/gpu/gpu.yaml": workload("gpu"),
}


@pytest.fixture(scope="module")
def plan(tmp_path_factory):
    folder = tmp_path_factory.mktemp("argo")
    settings = Throwaway(skip=("Application argocd/gpu",))
    return make_plan(write_files(folder / "checkout", FILES), folder / "run", settings, URL)


def test_the_root_application_is_found(plan):
    assert (plan.deployment.controller, plan.deployment.root, plan.namespace) == ("Argo CD", "root", "argocd")
    assert [root["spec"]["source"]["repoURL"] for root in plan.roots] == [URL]


def test_only_the_archive_of_an_omitted_chart_is_removed_from_the_copy(plan):
    archives = sorted(name for name in plan.copy.names if name.endswith(".tgz"))
    assert archives == ["01-data/seed.tgz", "apps/tunnel/charts/generic-ui-1.tgz", "v2/seed.tgz"]


def test_the_real_git_remote_is_replaced_in_every_file(plan):
    assert [name for name, text in plan.copy.iter_texts() if "owner/cluster" in text] == []
    objects = index_objects(plan.deployment)
    assert objects["Application argocd/child"].get("spec", "source", "targetRevision") in plan.branches
    assert URL in objects["AppProject argocd/a"].get("spec", "sourceRepos")


@pytest.mark.parametrize(
    ("name", "word"),
    [
        ("Application argocd/dns", "DNS"),
        ("Application argocd/upstream", "backups"),
        ("CronJob apps/db-backup", "backups"),
        ("Secret apps/repository", "credentials"),
        ("Deployment apps/gpu", "throwaway.skip"),
    ],
)
def test_a_left_out_object_is_listed_with_its_reason(plan, name, word):
    assert name not in index_objects(plan.deployment)
    assert word in describe_changes(plan, name)


def test_only_the_release_that_writes_to_external_systems_is_left_out(plan):
    assert [item.values for item in plan.deployment.releases if item.chart == "generic"] == [
        {"image": "wiki:1"}
    ]
    assert "tunnel" in describe_changes(plan, "Chart apps/tunnel/generic")


def test_inline_values_templates_and_json_files_are_trimmed(plan):
    assert [item.values for item in plan.deployment.releases if item.chart == "metrics"] == [{"replicas": 1}]
    assert "Deployment apps/charted" in index_objects(plan.deployment)
    assert "nas.example" not in str([obj.body for obj in plan.deployment.objects])
    assert json.loads(plan.copy.read("child/media.json"))["kind"] == "Deployment"


def test_the_plan_lists_every_changed_object(plan):
    assert list_unlisted_changes(plan) == []


def test_a_root_application_for_the_top_folder_is_pointed_at_the_repository_copy(plan_files):
    plan = plan_files({"root.yaml": application("root", path="."), "web.yaml": workload("web")})
    assert plan.roots[0]["spec"]["source"]["repoURL"] == URL


def test_a_root_in_the_values_of_argocd_apps_is_found(plan_files):
    dependency = {"name": "argocd-apps", "version": "2.0.0", "repository": "https://charts.example"}
    files = {
        "system/argocd/Chart.yaml": build_chart("argocd", dependencies=[dependency]),
        "system/argocd/values.yaml": {"argocd-apps": {"applicationsets": {"root": APPLICATION_SET}}},
        "apps/web/web.yaml": workload("web"),
    }
    plan = plan_files(files)
    assert [(root["kind"], root["metadata"]["name"]) for root in plan.roots] == [("ApplicationSet", "root")]
    assert [name for name, text in plan.copy.iter_texts() if "owner/cluster" in text] == []


@pytest.mark.parametrize(("other", "first"), [("infrastructure", "k8s"), ("production", "k8s/apps")])
def test_several_root_applications_are_suggested_together_unless_they_are_environments(
    plan_files, other, first
):
    files = {f"k8s/{name}/root.yaml": application(name, path="web") for name in ("apps", other)}
    with pytest.raises(SeveralRoots) as several:
        plan_files({**files, "web/web.yaml": workload("web")})
    assert several.value.choices[0] == first


def test_url_is_replaced_in_a_file_that_also_has_a_very_long_word(plan_files):
    files = {"root.yaml": application("wiki", path="wiki"), "wiki/a.yaml": workload("wiki")}
    plan = plan_files(files | {"assets/data.txt": f"{'0f' * 2_000_000} {HTTPS}\n"})
    assert plan.copy.read("assets/data.txt").split()[1] == URL
