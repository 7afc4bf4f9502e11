"""The CronJob's command runs a suite from Git with its own ServiceAccount. The test acts as Flux and the kubelet."""

import json
import os
import shutil

import yaml

from clusterspec.core import paths
from clusterspec.target.programs import conda
from tests import warm
from tests.apiserver.test_tutorial import cluster  # noqa: F401 - a fixture
from tests.integration.nightly import git_suite


def run_nightly(server, folder):
    """Apply the Git folder, mount its ConfigMaps, run the container's command, and return the verdicts."""
    manifests = git_suite.render_manifests(folder / "git")
    # No controller would bind the PVC or schedule the CronJob, and the run would report that.
    applied = [item for item in manifests if item["kind"] not in {"PersistentVolumeClaim", "CronJob"}]
    server.kubectl("apply", "--server-side", "--filename=-", given=yaml.safe_dump_all(applied))
    server.kubectl("apply", "--server-side", "--dry-run=server", "-f-", given=yaml.safe_dump_all(manifests))
    shutil.rmtree(folder / "mounted", ignore_errors=True)
    git_suite.mount_suite(manifests, folder / "mounted")

    (folder / "token").write_text(
        server.kubectl("create", "token", "clusterspec", "-n", "clusterspec").strip()
    )
    shutil.copy(server.authority, folder / "ca.crt")
    kubeconfig = (folder / "git/base/kubeconfig").read_text().replace("/run/secrets/clusterspec", str(folder))
    (folder / "kubeconfig").write_text(kubeconfig.replace("https://kubernetes.default.svc", server.url))
    environment = os.environ | {
        "KUBECONFIG": str(folder / "kubeconfig"),
        "HOME": str(folder),
        "CLUSTERSPEC_CACHE": str(folder / "cache"),
        "PATH": f"{conda.programs('kubernetes')}{os.pathsep}{os.environ['PATH']}",
    }
    arguments = [
        argument.replace(git_suite.MOUNT, str(folder / "mounted")).replace(
            "/var/lib/clusterspec-nightly", str(folder / "runs")
        )
        for argument in git_suite.get_pod_spec(manifests)["containers"][0]["args"][1:]
    ]
    process = warm.run(arguments, cwd=paths.ROOT, env=environment)
    assert process.returncode == 0, process.stdout + process.stderr
    results = json.loads((folder / "runs/cluster/results.json").read_text())
    return {scenario["id"]: scenario["verdict"] for scenario in results["scenarios"]}


def test_an_added_feature_is_in_the_next_report(cluster, tmp_path):  # noqa: F811 - the fixture
    git_suite.write_documented_folder(tmp_path / "git")
    with (tmp_path / "git/cluster.toml").open("a") as inventory:
        inventory.write('[timeouts]\nworkload = "5s"\n')
    before = run_nightly(cluster, tmp_path)
    assert before["example-api-is-served"] == before["example-namespace-is-active"] == "pass"

    git_suite.add_feature(tmp_path / "git", "wiki")
    after = run_nightly(cluster, tmp_path)
    assert {name: after[name] for name in after.keys() - before.keys()} == {"wiki-deployable": "pass"}
    assert "wiki-deployable" in (tmp_path / "runs/cluster/index.html").read_text()
