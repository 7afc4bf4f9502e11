"""Benchmark `clusterspec check` against kubectl on a real API server with 8, 500 and 5,000 pods."""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import requests

from clusterspec.core import paths
from clusterspec.target.inventory.problem import UserError
from tests.apiserver import objects
from tests.apiserver.server import ADMIN, ApiServer, started

SIZES = (500, 5000)
_SMALL_POD_COUNT = 8
_CPU_SECONDS = "seconds of processor"
_KUBECTL = str(Path(sys.executable).with_name("kubectl"))
_REPLICAS, _WORKLOADS = 10, 10
"""Pods of a Deployment, and Deployments of a namespace."""
_CONTAINER = {
    "name": "app",
    "image": "example.org/app:1",
    "env": [{"name": f"SETTING_{number}", "value": "a value of usual length"} for number in range(30)],
}
"""This container makes a pod about 5 KB, a typical size."""


class _KeepAliveServer(ApiServer):
    """The same server over one connection: a handshake for each request would take most of the time."""

    session: requests.Session

    def request(
        self, method: str, path: str, body: Any = None, *, content_type: str = "application/json"
    ) -> Any:
        headers = {"Authorization": f"Bearer {self.tokens[ADMIN]}", "Content-Type": content_type}
        response = self.session.request(
            method, self.url + path, json=body, headers=headers, verify=str(self.authority), timeout=60
        )
        response.raise_for_status()
        return response.json()


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Yield the figures of a healthy cluster of each size, and of the largest with a crash loop."""
    runs = [dict[str, float]() for _ in range(args.runs)]
    with tempfile.TemporaryDirectory() as name, started(Path(name)) as server, requests.Session() as session:
        session.trust_env = False
        client = _KeepAliveServer(server.folder, server.port, server.tokens)
        client.session = session
        objects.k3s_node(client)
        objects.Namespace(client, "home", _CONTAINER).workload("app", *[objects.READY] * _SMALL_POD_COUNT)
        kinds = server.kubectl("api-resources", "--verbs=list", "-o", "name").split()
        for before, size in zip((0, 0, *SIZES), (0, *SIZES), strict=False):
            _create_pods(client, before, size)
            for run in runs:
                run.update(_compare_with_kubectl(server, kinds, f"{size or _SMALL_POD_COUNT:,} pods"))
        objects.Namespace(client, "broken").workload("wiki", objects.crashing())
        for run in runs:
            run.update(_measure_check(server, f"{SIZES[-1]:,} pods and a crash loop", status=1))
    yield from runs


def _create_pods(server: ApiServer, before: int, size: int) -> None:
    for first in range(before, size, _REPLICAS * _WORKLOADS):
        namespace = objects.Namespace(server, f"team-{first}", _CONTAINER)
        for number in range(_WORKLOADS):
            namespace.workload(f"app{number}", *[objects.READY] * _REPLICAS)


def _compare_with_kubectl(server: ApiServer, kinds: Sequence[str], what: str) -> dict[str, float]:
    """Return the figures of a check, and its CPU time relative to `kubectl get` of every kind."""
    command = [_KUBECTL, f"--kubeconfig={server.kubeconfig}", "get", ",".join(kinds), "-A", "-o", "json"]
    reference = measure_command(command, server.folder, f"kubectl with {what}", status=0)[_CPU_SECONDS]
    figures = _measure_check(server, what, status=0)
    return {
        **figures,
        f"{what}: processor relative to kubectl": figures[f"{what}: {_CPU_SECONDS}"] / reference,
    }


def _measure_check(server: ApiServer, what: str, *, status: int) -> dict[str, float]:
    command = [sys.executable, "-m", "clusterspec", "check", f"--kubeconfig={server.kubeconfig}"]
    figures = measure_command(command, server.folder, f"the check of {what}", status=status)
    return {f"{what}: {name}": value for name, value in figures.items()}


def measure_command(command: Sequence[str], folder: Path, what: str, *, status: int) -> dict[str, float]:
    """Run a command, and return its time and memory use. Raises UserError unless it exits with `status`."""
    environment = {**os.environ, "PYTHONPATH": str(paths.ROOT), "PYTHONDONTWRITEBYTECODE": ""}
    log, start_time = folder / "check.log", time.monotonic()
    with (
        log.open("wb") as output,
        subprocess.Popen(command, cwd=folder, env=environment, stdout=output, stderr=output) as process,
    ):
        _, wait_status, usage = os.wait4(process.pid, 0)
    if os.waitstatus_to_exitcode(wait_status) != status:
        raise UserError(f"{what} has the wrong exit status", log.read_text(encoding="utf-8")[-2000:])
    return {
        "seconds": time.monotonic() - start_time,
        _CPU_SECONDS: usage.ru_utime + usage.ru_stime,
        "peak memory, MiB": usage.ru_maxrss / 1024,
    }
