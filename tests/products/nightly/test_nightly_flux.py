"""A feature that is pushed to Git appears in the report of the next scheduled run, without any other command.

The test follows "Deploy from Git" in docs/nightly.md on a separate branch. It needs the lab and builds the image.
"""

import json
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from clusterspec.lab.faults import target_access
from clusterspec.lab.images import published
from clusterspec.lab.lab import MEMORY_LIMIT, Lab
from clusterspec.lab.machine import limit_memory
from clusterspec.lab.nightly_image import build
from clusterspec.lab.units.layer_01_infrastructure import git_server, upstream_registry
from clusterspec.probes.waiting import Timeouts, eventually
from tests.integration.nightly import git_suite
from tests.products.nightly.test_nightly_kubernetes import CRONJOB, ENDED, NAMESPACE, OF_A_SHARD
from tests.shared_lab import Kept

NAME = "nightly-from-git"
"""The name of the branch, the GitRepository and the Kustomization."""
APPLIED = Timeouts(within=300.0, every=2.0)
POD = "/spec/jobTemplate/spec/template/spec"


def get_object(lab: Lab, namespace: str, name: str) -> dict[str, Any]:
    return json.loads(lab.kubectl("get", f"--namespace={namespace}", name, "--output=json").stdout)


def write_repository(lab: Lab, folder: Path) -> None:
    """Publish the image in the lab, and write the documented folder for small nodes and a run every minute."""
    image = build.build()
    tag = image.digest.rpartition(":")[2][:12]
    storage = lab.root(upstream_registry.HOST) / upstream_registry.FOLDER.lstrip("/")
    published.copy(storage, CRONJOB, tag, image.layout)
    git_suite.write_documented_folder(folder)
    # Built-in scenarios may fail with this small inventory; they should not delay the report.
    with (folder / "cluster.toml").open("a") as inventory:
        inventory.write('[timeouts]\nworkload = "30s"\n[nightly]\nworkers = 1\n')
    changes = {
        "/spec/schedule": "* * * * *",
        f"{POD}/terminationGracePeriodSeconds": 10,
        f"{POD}/containers/0/resources/requests": {"cpu": "10m", "memory": "64Mi"},
    }
    patch = [{"op": "replace", "path": path, "value": value} for path, value in changes.items()]
    file = folder / "kustomization.yaml"
    kustomization = yaml.safe_load(file.read_text())
    kustomization["images"][0] |= {
        "newName": f"{upstream_registry.docker_hub_hostname(lab)}/{CRONJOB}",
        "newTag": tag,
    }
    kustomization["patches"].append({"target": {"kind": "CronJob"}, "patch": json.dumps(patch)})
    file.write_text(yaml.safe_dump(kustomization))
    lab.run(["git", "init", f"--initial-branch={NAME}", folder])


def push_commit(lab: Lab, folder: Path, title: str) -> str:
    """Commit all files, update the server's branch, and return the commit's hash."""
    git = ["git", "-C", folder, "-c", "user.name=operator", "-c", "user.email=operator@localhost"]
    lab.run([*git, "add", "--all"])
    lab.run([*git, "commit", f"--message={title}"])
    # A real push would run the server's hook on this machine.
    lab.run(["git", f"--git-dir={git_server.repository(lab)}", "fetch", folder, f"+{NAME}:{NAME}"])
    return lab.run([*git, "rev-parse", "HEAD"]).strip()


def remove_installation(lab: Lab) -> None:
    for name in (f"kustomization/{NAME}", f"gitrepository/{NAME}", f"namespace/{NAMESPACE}"):
        lab.kubectl("delete", "--namespace=flux-system", "--ignore-not-found", name, timeout=300.0)
    lab.run(["git", f"--git-dir={git_server.repository(lab)}", "update-ref", "-d", f"refs/heads/{NAME}"])


@contextmanager
def reconcile_branch(lab: Lab) -> Generator[None]:
    """Let Flux apply the branch until the block ends."""
    source = get_object(lab, "flux-system", "gitrepository/flux-system")
    metadata = {"name": NAME, "namespace": "flux-system"}
    repository = {
        "apiVersion": source["apiVersion"],
        "kind": "GitRepository",
        "metadata": metadata,
        "spec": source["spec"] | {"ref": {"branch": NAME}, "interval": "10s"},
    }
    kustomization = {
        "apiVersion": "kustomize.toolkit.fluxcd.io/v1",
        "kind": "Kustomization",
        "metadata": metadata,
        "spec": {"interval": "1m", "prune": True, "sourceRef": {"kind": "GitRepository", "name": NAME}},
    }
    try:
        limit_memory(lab.name, MEMORY_LIMIT + OF_A_SHARD)
        lab.apply(json.dumps({"apiVersion": "v1", "kind": "List", "items": [repository, kustomization]}))
        yield
    finally:
        remove_installation(lab)
        limit_memory(lab.name, MEMORY_LIMIT)


def await_next_report(lab: Lab, commit: str) -> dict[str, str]:
    """Wait until Flux has applied a commit and a Job with the resulting ConfigMaps has ended; return its verdicts."""
    eventually(
        lambda: get_object(lab, "flux-system", f"kustomization/{NAME}").get("status", {}),
        lambda status: status.get("lastAppliedRevision", "").endswith(commit),
        expected=f"Flux has applied {commit}",
        timeouts=APPLIED,
    )
    volumes = git_suite.get_pod_spec([get_object(lab, NAMESPACE, f"cronjob/{CRONJOB}")])["volumes"]
    finished_jobs = eventually(
        lambda: [
            job["metadata"]["name"]
            for job in get_object(lab, NAMESPACE, "jobs")["items"]
            if job["spec"]["template"]["spec"]["volumes"] == volumes
            and any(entry["type"] in {"Complete", "Failed"} for entry in job["status"].get("conditions", ()))
        ],
        bool,
        expected="a scheduled run of this commit has ended",
        timeouts=ENDED,
    )
    volume = get_object(lab, NAMESPACE, f"pvc/{CRONJOB}")["spec"]["volumeName"]
    reports = list(lab.state.glob(f"hosts/*/root/var/lib/volumes/{volume}*/cluster/results.json"))
    assert reports, lab.kubectl("logs", f"--namespace={NAMESPACE}", f"job/{finished_jobs[0]}").stdout
    return {
        scenario["id"]: scenario["verdict"] for scenario in json.loads(reports[0].read_text())["scenarios"]
    }


def test_a_pushed_feature_is_in_the_next_report(kept: Kept, tmp_path: Path) -> None:
    lab, folder = target_access.require_lab(kept.target()), tmp_path / "repository"
    remove_installation(lab)  # a killed test may have left one
    write_repository(lab, folder)
    first_commit = push_commit(lab, folder, "Add nightly runs")
    with reconcile_branch(lab):
        before = await_next_report(lab, first_commit)
        assert before["example-api-is-served"] == before["example-namespace-is-active"] == "pass"
        assert "wiki-deployable" not in before

        git_suite.add_feature(folder, "wiki")
        after = await_next_report(lab, push_commit(lab, folder, "Test the wiki"))
        assert after["wiki-deployable"] == "pass"
