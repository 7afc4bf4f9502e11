"""The web server of the reports on the lab, with a ReadWriteOnce volume. BusyBox replaces both images."""

import copy

import pytest
import yaml

from clusterspec.core import paths
from clusterspec.nightly.install.plan import STATE_DIR
from tests import shared_lab
from tests.lab.test_readonly import kubectl

WRITE = f"""cd {STATE_DIR}; umask 077; mkdir -p cluster; echo private > cluster/run.json
mkdir -p pages; echo private > pages/unpublished; umask 022; echo "the report" > pages/index.html"""
PROXY = "/api/v1/namespaces/clusterspec/services/clusterspec-pages:80/proxy"


@pytest.fixture
def target():
    with shared_lab.kept() as lab:
        target = lab.target()
        kubectl(target, "create", "namespace", "clusterspec")
        try:
            yield target
        finally:
            kubectl(target, "delete", "namespace", "clusterspec", "--wait=false")
    shared_lab.remove()


def test_a_run_writes_beside_the_server_and_the_service_has_only_the_published_pages(target, tmp_path):
    def run(*words):
        return kubectl(target, "--namespace=clusterspec", *words)

    def apply(manifest):
        (tmp_path / "manifest.yaml").write_text(yaml.safe_dump(manifest))
        run("apply", "-f", tmp_path / "manifest.yaml")

    (tmp_path / "deploy").symlink_to(paths.DEPLOY / "kubernetes")
    (tmp_path / "kustomization.yaml").write_text("resources: [deploy/base]\ncomponents: [deploy/pages]\n")
    by_kind = {one["kind"]: one for one in yaml.safe_load_all(run("kustomize", tmp_path))}
    image = kubectl(
        target, "get", "-n", "test-app", "deployments", "-o=jsonpath={..containers[0].image}"
    ).split()[0]
    by_kind["PersistentVolumeClaim"]["spec"]["accessModes"] = ["ReadWriteOnce"]
    server = by_kind["Deployment"]["spec"]["template"]["spec"]["containers"][0]
    server |= {
        "image": image,
        "command": ["busybox", "httpd", "-f", "-p", "8080", "-h", "/usr/share/nginx/html"],
    }
    pod = copy.deepcopy(by_kind["CronJob"]["spec"]["jobTemplate"]["spec"]["template"])
    (night,) = pod["spec"]["containers"]
    night |= {
        "image": image,
        "command": ["busybox", "sh", "-ec", WRITE],
        "args": [],
        "env": [],
        "resources": {},
    }
    night["volumeMounts"], pod["spec"]["volumes"] = (
        [one for one in mounts if one["name"] == "runs"]
        for mounts in (night["volumeMounts"], pod["spec"]["volumes"])
    )
    run("create", "serviceaccount", "clusterspec")
    # The server comes first, as with Kustomize, so the kubelet creates the folder of pages.
    for kind in ("PersistentVolumeClaim", "NetworkPolicy", "Service", "Deployment"):
        apply(by_kind[kind])
    run("rollout", "status", "deployment/clusterspec-pages", "--timeout=55s")
    apply({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "night"}, "spec": {"template": pod}})
    run("wait", "job/night", "--for=condition=Complete", "--timeout=55s")

    assert len(set(run("get", "pods", "-o=jsonpath={..nodeName}").split())) == 1
    assert run("get", "--raw", f"{PROXY}/") == "the report\n"
    for name in ("unpublished", "cluster/run.json"):
        with pytest.raises(AssertionError, match=r"NotFound|Forbidden"):
            run("get", "--raw", f"{PROXY}/{name}")
