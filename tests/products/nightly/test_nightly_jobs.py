"""The Job of a night under the real API server and Job controller. The test takes the place of the kubelets.

An evicted pod is run again, a failed scenario is not.
"""

import json
import os
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import conda
from tests.apiserver.server import started
from tests.architecture.code import ROOT
from tests.unit.nightly import example

NAMESPACE = "clusterspec"
SOON = Timeouts(within=300.0, every=1.0)
INDEX = "batch.kubernetes.io/job-completion-index"


@dataclass(frozen=True)
class Cluster:
    """An API server on loopback."""

    kubectl: Path
    kubeconfig: Path

    def ask(self, *arguments: str, given: str = "") -> str:
        """Run kubectl as an administrator; return what it prints."""
        access = [f"--kubeconfig={self.kubeconfig}"]
        if not given:  # objects name their own namespace
            access.append(f"--namespace={NAMESPACE}")
        done = subprocess.run(
            [self.kubectl, *access, *arguments],
            input=given,
            capture_output=True,
            text=True,
            check=False,
            env={"HOME": str(self.kubeconfig.parent)},
        )
        assert done.returncode == 0, done.stderr
        assert "Warning" not in done.stderr, "such as one of Pod Security"
        return done.stdout

    def pods(self, job: str) -> dict[int, list[str]]:
        """The names of the pods of a Job by their index, oldest first."""
        found: dict[int, list[str]] = {}
        chosen = f"--selector=batch.kubernetes.io/job-name={job}"
        for pod in json.loads(
            self.ask("get", "pods", chosen, "--sort-by=.metadata.creationTimestamp", "--output=json")
        )["items"]:
            found.setdefault(int(pod["metadata"]["annotations"][INDEX]), []).append(pod["metadata"]["name"])
        return found

    def end(self, pod: str, status: int, *, evicted: bool = False) -> None:
        """Let a pod end, as its kubelet would report it."""
        ended = {"name": "night", "state": {"terminated": {"exitCode": status}}}
        ended |= {"ready": False, "restartCount": 0, "image": "", "imageID": ""}
        disrupted = {"type": "DisruptionTarget", "status": "True", "reason": "EvictionByEvictionAPI"}
        report: dict[str, Any] = {
            "phase": "Failed" if status else "Succeeded",
            "containerStatuses": [ended],
            "conditions": [disrupted] if evicted else [],
        }
        self.ask("patch", "pod", pod, "--subresource=status", f"--patch={json.dumps({'status': report})}")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with started(tmp_path_factory.mktemp("cluster"), controllers=["job-controller"]) as server:
        yield Cluster(conda.programs("kubernetes") / "kubectl", server.kubeconfig)


@pytest.fixture(scope="module")
def nights(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """The cluster with the CronJob, in a namespace with the strictest rules for pods."""
    objects = example.built(tmp_path_factory.mktemp("manifests"))
    # Roles permit to read Secrets in the namespaces of their applications.
    for name in {item["metadata"].get("namespace", NAMESPACE) for item in yaml.safe_load_all(objects)}:
        cluster.ask("create", "namespace", name)
    cluster.ask("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")
    cluster.ask("apply", "--server-side", "--filename=-", given=objects)
    return cluster


def test_an_evicted_pod_is_run_again_and_a_failed_scenario_is_not(nights: Cluster) -> None:
    nights.ask("create", "job", "night", "--from=cronjob/clusterspec-nightly")
    first = eventually(
        lambda: nights.pods("night"), lambda pods: len(pods) == 4, expected="four pods", timeouts=SOON
    )

    nights.end(first[1][0], 1)
    nights.end(first[2][0], 143, evicted=True)
    again = eventually(
        lambda: nights.pods("night"),
        lambda pods: len(pods[2]) == 2,
        expected="a second pod for the evicted one",
        timeouts=SOON,
    )
    for pod in (first[3][0], again[2][1]):
        nights.end(pod, 0)
    nights.end(first[0][0], 1)

    def status() -> dict[str, Any]:
        return json.loads(nights.ask("get", "job", "night", "--output=json"))["status"]

    ended = eventually(
        status,
        lambda found: any(each["type"] == "Failed" for each in found.get("conditions", ())),
        expected="the Job has failed",
        timeouts=SOON,
    )
    assert (ended["failedIndexes"], ended["completedIndexes"]) == ("0,1", "2,3")
    assert {index: len(pods) for index, pods in nights.pods("night").items()} == {0: 1, 1: 1, 2: 2, 3: 1}


@pytest.mark.parametrize(("step", "status"), [("before", 0), ("after", 1)])
def test_upgrade_gate_exits_with_the_status_of_its_pod(nights: Cluster, step: str, status: int) -> None:
    environment = {
        "PATH": f"{nights.kubectl.parent}:{os.environ['PATH']}",
        "KUBECONFIG": str(nights.kubeconfig),
        "HOME": str(nights.kubeconfig.parent),
    }
    with subprocess.Popen([ROOT / "deploy/kubernetes/gate", step], env=environment) as gate:
        job = f"clusterspec-gate-{step}"
        ((pod,),) = eventually(
            lambda: nights.pods(job), bool, expected="the Job has a pod", timeouts=SOON
        ).values()
        arguments = nights.ask("get", "pod", pod, "--output=jsonpath={.spec.containers[0].args[*]}")
        assert arguments.endswith(f" --gate={step}")
        nights.end(pod, status)
        assert gate.wait(SOON.within) == status
