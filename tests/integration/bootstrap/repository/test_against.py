"""`decisions --against`: only what a change brings, and what it would destroy. The commits are real ones."""

import json
import subprocess

import pytest

from clusterspec.cli import main
from tests.integration.bootstrap.repository.test_references import (
    CHARTS,
    DATABASE,
    FRONT,
    SEALED,
    manifest,
    reading,
    release,
    route,
)
from tests.unit.bootstrap.repository.made import config_map, deployment, flux, with_flux, write

KEPT, FIELDS = "data-is-kept", "fields-can-change"
OTHER = {"apps/other.yaml": config_map("other")}


def git(root, *arguments):
    command = ["git", "-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false"]
    subprocess.run([*command, *arguments], cwd=root, check=True, capture_output=True)


def commit(root, files):
    for name in (name for name, text in files.items() if text is None):
        (root / name).unlink()
    write(root, {name: text for name, text in files.items() if text is not None})
    git(root, "init", "-q", "-b", "main")
    git(root, "add", "-A")
    git(root, "commit", "-q", "--allow-empty", "-m", "a change")


@pytest.fixture
def against(tmp_path, capfd):
    def run(before, change, revision="HEAD~", folder=""):
        for files in (before, change):
            commit(tmp_path, files)
        status = main(["decisions", str(tmp_path / folder), f"--against={revision}", "--output=json"])
        answer = json.loads(capfd.readouterr().out)
        return status, [f"{found['rule']} {found['object']}" for found in answer.get("findings", ())]

    return run


def claim(spec="storageClassName: fast, resources: {requests: {storage: 1Gi}}", annotation=""):
    text = manifest("v1", "PersistentVolumeClaim", "data", f"spec: {{{spec}}}")
    return text.replace("namespace: default", f"namespace: default, annotations: {{{annotation}}}")


def argo(name="shop", policy="automated: {prune: true}", finalizers=""):
    text = manifest(
        "argoproj.io/v1alpha1",
        "Application",
        name,
        f"spec:\n  source: {{repoURL: 'https://git.example/a', path: {name}}}\n"
        f"  destination: {{namespace: default}}\n  syncPolicy: {{{policy}}}",
        f"argocd, finalizers: [{finalizers}]",
    )
    return {f"root/{name}.yaml": text, f"{name}/other.yaml": config_map(name)}


ROOT = {"root.yaml": argo("root")["root/root.yaml"], "root/other.yaml": config_map("root")}
SET = """\
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: apps, namespace: argocd}
spec:
  syncPolicy: {preserveResourcesOnDeletion: %s}
  generators: [{git: {directories: [{path: "apps/*"}]}}]
  template:
    metadata: {name: "{{path.basename}}"}
    spec: {source: {repoURL: "https://git.example/a", path: "{{path}}"}}
"""
BY_SET = {"apps/a/data.yaml": claim(), "apps/b/other.yaml": config_map("b")}
CLAIMED = with_flux({**OTHER, "apps/data.yaml": claim()})
LOST = [f"{KEPT} PersistentVolumeClaim default/data"]
REMOVED = {"apps/data.yaml": None}
UNPRUNED = flux("apps", "./apps").replace("prune: true", "prune: false")
MOVED = {**REMOVED, "k8s/db.yaml": flux("db", "./db"), "db/data.yaml": claim()}
FINALIZER = "resources-finalizer.argocd.argoproj.io"
LOCAL = {
    "chart/Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
    "chart/templates/data.yaml": claim(),
    "apps/release.yaml": release("./chart").replace(
        "HelmRepository, name: charts", "GitRepository, name: flux-system"
    ),
}
VOLUME = "{persistence: {data: {size: 1Gi%s}}}"
WAIVER = (
    f'schema = 1\n[[waiver]]\nrule = "{KEPT}"\nobject = "*/data"\nreason = "unused"\nexpires = 2999-01-01\n'
)
DESTRUCTION = {
    "a claim is removed": (CLAIMED, REMOVED, LOST),
    "it is waived": (CLAIMED, {**REMOVED, "clusterspec-waivers.toml": WAIVER}, []),
    "its file is renamed": (CLAIMED, {**REMOVED, "apps/claim.yaml": claim()}, []),
    "Flux does not prune": ({**CLAIMED, "k8s/apps.yaml": UNPRUNED}, REMOVED, []),
    "it is marked": (
        {**CLAIMED, "apps/data.yaml": claim(annotation="kustomize.toolkit.fluxcd.io/prune: disabled")},
        REMOVED,
        [],
    ),
    "it changes its owner": (CLAIMED, MOVED, LOST),
    "it is marked too late": (
        CLAIMED,
        {**MOVED, "db/data.yaml": claim(annotation="kustomize.toolkit.fluxcd.io/prune: disabled")},
        LOST,
    ),
    "it leaves an owner that does not prune": ({**CLAIMED, "k8s/apps.yaml": UNPRUNED}, MOVED, []),
    "its owner is renamed": (CLAIMED, {"k8s/apps.yaml": flux("shop", "./apps")}, LOST),
    "its owner leaves orphans": (
        {**CLAIMED, "k8s/apps.yaml": flux("apps", "./apps", "  deletionPolicy: Orphan\n")},
        {"k8s/apps.yaml": None},
        [],
    ),
    "a database is removed": (
        {**CLAIMED, "apps/db.yaml": DATABASE},
        {"apps/db.yaml": None},
        [f"{KEPT} Cluster default/db"],
    ),
    "a namespace is removed": (
        {**CLAIMED, "apps/a.yaml": manifest("v1", "Namespace", "shop")},
        {"apps/a.yaml": None},
        [f"{KEPT} Namespace shop"],
    ),
    "a release with a claim is removed": (with_flux({**OTHER, **LOCAL}), {"apps/release.yaml": None}, LOST),
    "a release gets another name": (
        with_flux({**OTHER, **LOCAL}),
        {"apps/release.yaml": LOCAL["apps/release.yaml"] + "  releaseName: new\n"},
        LOST,
    ),
    "values lose a volume": (
        with_flux({"apps/a.yaml": CHARTS + release("app-template", VOLUME % "")}),
        {"apps/a.yaml": CHARTS + release("app-template")},
        [f"{KEPT} Volume default/other:persistence.data"],
    ),
    "values lose a retained one": (
        with_flux({"apps/a.yaml": CHARTS + release("app-template", VOLUME % ", retain: true")}),
        {"apps/a.yaml": CHARTS + release("app-template")},
        [],
    ),
    "Argo CD prunes": ({**argo(), "shop/data.yaml": claim()}, {"shop/data.yaml": None}, LOST),
    "Argo CD does not": ({**argo(policy=""), "shop/data.yaml": claim()}, {"shop/data.yaml": None}, []),
    "an Application with its finalizer goes": (
        {**ROOT, **argo(finalizers=FINALIZER), "shop/data.yaml": claim()},
        {"root/shop.yaml": None},
        LOST,
    ),
    "one without goes": ({**ROOT, **argo(), "shop/data.yaml": claim()}, {"root/shop.yaml": None}, []),
    "a set loses a folder": ({"set.yaml": SET % "false", **BY_SET}, {"apps/a/data.yaml": None}, LOST),
    "a set that preserves does": ({"set.yaml": SET % "true", **BY_SET}, {"apps/a/data.yaml": None}, []),
}


@pytest.mark.parametrize(("before", "change", "expected"), DESTRUCTION.values(), ids=DESTRUCTION)
def test_destructive_changes_are_reported(against, before, change, expected):
    assert against(before, change) == (1 if expected else 0, expected)


def test_a_render_that_fails_prunes_nothing_and_is_not_green(against):
    change = {"apps/kustomization.yaml": "resources: [gone.yaml]\n"}
    assert against(CLAIMED, change) == (2, ["unread apps/kustomization.yaml"])


SELECTING = deployment() + "  selector: {matchLabels: {app: %s}}\n"
JOB = manifest("batch/v1", "Job", "a", "spec: {template: {spec: {containers: [{name: a, image: 'a:%s'}]}}}")
SIZED = "storageClassName: fast, resources: {requests: {storage: %s}}"
FORCE = "  force: true\n"


@pytest.mark.parametrize(
    ("before", "after", "spec", "is_red"),
    [
        (SELECTING % "a", SELECTING % "b", "", True),
        (SELECTING % "a", SELECTING % "b", FORCE, False),
        (*(CHARTS + release("app-template", VOLUME % f", storageClass: {name}") for name in "ab"), "", True),
        (JOB % "1.0", JOB % "1.1", "", True),
        (claim(), claim().replace("fast", "slow"), "", True),
        (claim(), claim().replace("fast", "slow"), FORCE, True),
        (claim(), claim(SIZED % "512Mi"), "", True),
        (claim(), claim(SIZED % "2Gi"), "", False),
        (claim(), claim(SIZED % "1024Mi" + ", volumeMode: Filesystem"), "", False),
    ],
)
def test_changing_an_immutable_field_is_red_unless_flux_can_safely_recreate_the_object(
    against, before, after, spec, is_red
):
    status, found = against(with_flux({"apps/a.yaml": before}, spec), {"apps/a.yaml": after})
    assert (status, [line.split()[0] for line in found]) == ((1, [FIELDS]) if is_red else (0, []))


def test_only_new_findings_are_reported_when_a_subfolder_is_checked(against):
    old = with_flux({"apps/web.yaml": deployment(image="a:latest"), "notes.yaml": "a: [\n"})
    change = {
        "home/apps/web.yaml": None,
        "home/apps/moved.yaml": "# A comment.\n" + deployment(image="a:latest"),
        "home/apps/new.yaml": deployment("new", "b:latest"),
    }
    found = against({f"home/{name}": text for name, text in old.items()}, change, folder="home")
    assert found == (1, ["versions-are-pinned Deployment default/new"])


def test_removed_secret_is_reported_as_missing_despite_a_nearby_chart(against):
    before = with_flux(
        {"apps/a.yaml": reading("login") + CHARTS + release("wiki"), "apps/login.yaml": SEALED}
    )
    assert against(before, {"apps/login.yaml": None}) == (1, ["targets-exist Deployment default/web"])


def test_objects_merged_into_the_base_branch_later_do_not_count_as_pruned(tmp_path, against):
    commit(tmp_path, with_flux({"apps/a.yaml": FRONT}))
    commit(tmp_path, {"apps/data.yaml": claim()})
    git(tmp_path, "checkout", "-q", "-b", "change", "HEAD~")
    assert against({}, {"apps/route.yaml": route()}, "main") == (0, [])


@pytest.mark.parametrize("revision", ["absent", "--all", ""])
def test_a_revision_that_does_not_exist_is_an_error(against, revision):
    assert against(CLAIMED, {}, revision) == (4, [])
