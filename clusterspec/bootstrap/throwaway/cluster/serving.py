"""Commit the copy of the repository, and serve it to the cluster over Git's HTTP protocol."""

import contextlib
import secrets
import socket
import subprocess
import sys
from collections.abc import Generator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from clusterspec.bootstrap.throwaway.cluster import git_server
from clusterspec.bootstrap.throwaway.planning.plan import Plan
from clusterspec.bootstrap.throwaway.rewrite.sources import BRANCH, name_branch
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.target import certificates
from clusterspec.target.inventory.problem import UserError

NAMESPACE = "clusterspec-throwaway"
REPOSITORY = "repository.git"
_GIT_TIMEOUT_SECONDS = 300.0
_GIT_VARIABLES = {"GIT_CONFIG_NOSYSTEM": "1"}


@dataclass(frozen=True, slots=True)
class Server:
    """Where the cluster reaches the Git server and the webhook. `ca` has signed the webhook's certificate."""

    address: str
    port: int
    path: str
    ca: str


def make_url() -> str:
    """Return a new URL for the copy. It names a Service, so the copy is final before the cluster exists."""
    return f"http://git.{NAMESPACE}.svc/{secrets.token_hex(12)}/{REPOSITORY}"


def commit_copy(workspace: Workspace, plan: Plan) -> str:
    """Store the copy as the first or the next commit of the served repository, and return its id. Raises UserError."""
    environment = workspace.build_environment() | _GIT_VARIABLES
    identity = ("-c", "user.name=clusterspec", "-c", "user.email=clusterspec@example.invalid")

    def run_git(*arguments: str) -> str:
        return workspace.run(["git", *arguments], environment, _GIT_TIMEOUT_SECONDS).strip()

    def commit(folder: Path, branch: str) -> str:
        environment.update(
            GIT_WORK_TREE=str(folder), GIT_INDEX_FILE=str(workspace.folder / f"{branch}.index")
        )
        run_git("read-tree", "--empty")
        run_git("add", "--all", "--force")
        reference = f"refs/heads/{branch}"
        parents = (
            f"-p{parent}" for parent in run_git("for-each-ref", "--format=%(objectname)", reference).split()
        )
        message = "A copy of the repository, rewritten for a throwaway cluster"
        commit_id = run_git(*identity, "commit-tree", *parents, "-m", message, run_git("write-tree"))
        run_git("update-ref", reference, commit_id)
        return commit_id

    run_git("init", "--quiet", "--bare", f"--initial-branch={BRANCH}", REPOSITORY)
    environment["GIT_DIR"] = str(workspace.folder / REPOSITORY)
    for folder in sorted({*plan.deployment.repository.source_folders.values()}):
        commit(plan.copy.root / folder, name_branch(folder))
    tip = commit(plan.served, BRANCH)
    for branch in sorted(plan.branches - {BRANCH, f"refs/heads/{BRANCH}"}):
        run_git("update-ref", f"refs/heads/{branch.removeprefix('refs/heads/')}", tip)
    return tip


def find_source_address(node_address: str) -> str:
    """Return the address from which this machine reaches a node. No packet is sent. Raises UserError."""
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.connect((node_address, 9))
            return str(probe.getsockname()[0])
    except OSError as error:
        raise UserError(
            f"this machine has no route to the node at {node_address} ({error.strerror})",
            "set throwaway.host_address to the address at which the cluster reaches this machine",
        ) from None


@contextlib.contextmanager
def serve_copy(workspace: Workspace, url: str, address: str) -> Generator[Server]:
    """Run the Git server. It listens on `address`, or on all addresses if that is behind NAT."""
    folder, path, bound = workspace.folder, urlsplit(url).path, address
    certificates.issue_certificate(
        folder / "ca", folder / git_server.CERTIFICATE, "webhook", serves=(address,)
    )
    with socket.socket() as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            bound = ""
    arguments = (folder / REPOSITORY, workspace.kept_marker, bound)
    variables = {git_server.PATH_VARIABLE: path, "PYTHONPATH": str(Path(__file__).parents[4])}
    server = subprocess.Popen(
        [sys.executable, "-P", "-m", git_server.__name__, *map(str, arguments)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        env=workspace.build_environment() | _GIT_VARIABLES | variables,
        start_new_session=True,
    )
    with server.stdin or contextlib.nullcontext(), server.stdout or contextlib.nullcontext():
        try:
            if not (port := server.stdout.readline().strip() if server.stdout else b"").isdigit():
                raise UserError(f"the Git server for the copy did not start on {bound or 'any address'}", "")
            yield Server(address, int(port), path, (folder / "ca.crt").read_text(encoding="ascii"))
        finally:
            if workspace.kept_marker.exists():
                server.returncode = 0  # keeps Popen from warning about a running child
            else:
                server.kill()
                server.wait()


def build_service(address: str, port: int) -> list[dict[str, Any]]:
    """Return the objects that route the host of `make_url` to the Git server."""
    metadata = {"name": "git", "namespace": NAMESPACE}
    # An API server on this machine may call the webhook on loopback, but Kubernetes refuses it as an endpoint.
    endpoints = (
        [] if address.startswith("127.") else [{"addresses": [address], "conditions": {"ready": True}}]
    )
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}},
        {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"ports": [{"port": 80}]}},
        {
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {**metadata, "labels": {"kubernetes.io/service-name": "git"}},
            "addressType": "IPv4",
            "endpoints": endpoints,
            "ports": [{"name": "", "port": port}],
        },
    ]
