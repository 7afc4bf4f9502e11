"""A Docker engine in private network, mount, PID and cgroup namespaces, with a node image for kind."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import paths
from clusterspec.lab import machine
from clusterspec.lab.artifacts import pins, tools
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import conda
from tests.products import built
from tests.products.throwaway import debian
from tests.products.throwaway.production import RESOLVER, Production, start_production

HERE = Path(__file__).parent
NODE_IMAGE = "clusterspec.lab/kind-node:test"
_NODE_FILES = {
    "entrypoint": "kind/entrypoint",
    "containerd.toml": "etc/containerd/config.toml",
    "pods.conflist": "kind/pods.conflist",
    "default-cni.yaml": "kind/manifests/default-cni.yaml",
    "default-storage.yaml": "kind/manifests/default-storage.yaml",
}
_TIMEOUTS = Timeouts(within=300.0, every=0.5)


@dataclass(frozen=True)
class Engine:
    """Runs programs as on a workstation that has Docker and is connected to the simulated production.

    `pid` is a process in the engine's network namespace.
    """

    folder: Path
    pid: int
    production: Production

    def build_command(self, *argv: object, **environment: object) -> list[str]:
        """Return the command that runs a program in the engine's network, with the production's DNS server."""
        variables = {
            # The lab's programs provide Chromium on a machine that has none.
            "PATH": f"{self.folder / 'bin'}:{Path(sys.executable).parent}:/usr/sbin:/usr/bin:{tools.folder()}",
            "HOME": self.folder / "home",
            "LANG": "C.UTF-8",
            "PYTHONPATH": paths.ROOT,
            "DOCKER_HOST": f"unix://{self.folder}/socket/docker.sock",
            **environment,
        }
        return [
            *("nsenter", f"--target={self.pid}", "--net", "unshare", "--mount"),
            *("sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"', str(self.folder / "resolv.conf")),
            *("env", "-i", *(f"{name}={value}" for name, value in variables.items())),
            *map(str, argv),
        ]

    def run(self, *argv: object, **environment: object) -> str:
        """Run a command that must succeed, and return its output."""
        process = subprocess.run(
            self.build_command(*argv, **environment), capture_output=True, text=True, check=False
        )
        assert process.returncode == 0, process.stdout + process.stderr
        return process.stdout

    def list_clusters(self) -> list[str]:
        """Return the names of the kind clusters."""
        return self.run("kind", "get", "clusters").split()


@contextmanager
def start_engine(
    folder: Path,
    seed: Path,
    search_domain: str = "",
    start_network: Callable[[Path], AbstractContextManager[Production]] = start_production,
) -> Iterator[Engine]:
    """Start the engine and the production; needs root. `folder` must have a short path, because it holds a socket."""
    assert not (machine.CGROUPS / "cgroup.controllers").exists(), "the engine of these tests needs cgroup v1"
    system = debian.unpack_system()
    _install_clients(folder, system)
    with (
        start_network(folder) as production,
        start_daemon(
            folder, system, seed, connect=production.connect_network, search_domain=search_domain
        ) as pid,
    ):
        engine = Engine(folder, pid, production)
        _import_node_image(engine, system)
        yield engine


@contextmanager
def start_daemon(
    folder: Path,
    system: Path,
    seed: Path,
    *,
    shared: Path | None = None,
    connect: Callable[[int], object] = lambda _pid: None,
    search_domain: str = "",
) -> Iterator[int]:
    """Start the Docker or Podman of `system`, and yield the PID of a process in its network namespace.

    That namespace has no link unless `connect` adds one. Containers can mount the folder `shared` by its path.
    """
    environment = {
        "PATH": os.environ["PATH"],
        "SYSTEM": str(system),
        "SEED": str(seed),
        "SHARED": str(shared or ""),
        "RESOLVER": RESOLVER,
        "SEARCH_DOMAIN": search_domain,
        "OUTER_NETWORK": str(Path("/proc/self/ns/net").readlink()),
    }
    with _create_cgroups() as cgroups:
        power_on = [
            "sh",
            machine.SCRIPTS / "power_on.sh",
            "/proc/self/ns/net",
            HERE / "engine.sh",
            folder,
            *cgroups,
        ]
        with subprocess.Popen(
            ["unshare", "--net", "sh", "-ec", 'echo ready; read -r _; exec "$@"', "sh", *power_on],
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            bufsize=0,
        ) as init:
            assert init.stdout.readline() == b"ready\n"
            connect(init.pid)
            init.stdin.write(b"\n")

            def has_socket() -> bool:
                assert init.poll() is None, "the engine has exited"
                return (folder / "socket/docker.sock").exists()

            eventually(has_socket, bool, expected="the engine listens", timeouts=_TIMEOUTS)
            yield init.pid


def install_client(file: Path, system: Path) -> None:
    """Write a script that runs the program of the same name in `system`."""
    libraries = system / "usr/lib/x86_64-linux-gnu"
    argv = [libraries / "ld-linux-x86-64.so.2", "--library-path", libraries, system / "usr/bin" / file.name]
    file.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, argv))} "$@"\n')
    file.chmod(0o755)


def _install_clients(folder: Path, system: Path) -> None:
    for name in ("bin", "home"):
        (folder / name).mkdir()
    (folder / "resolv.conf").write_text(f"nameserver {RESOLVER}\n")
    (folder / "bin/kind").symlink_to(built.programs("kind") / "kind")
    for name in ("kubectl", "kustomize"):
        (folder / "bin" / name).symlink_to(conda.programs(name) / name)
    install_client(folder / "bin/docker", system)


@contextmanager
def _create_cgroups() -> Iterator[tuple[Path, ...]]:
    """Create cgroups like those of a lab machine, which have the same CPU weight."""
    name = f"kind-{os.getpid()}"
    try:
        for cgroup in machine.cgroups(name, "engine"):
            machine._make_cgroup(cgroup)
        yield machine.cgroups(name, "engine")
    finally:
        machine.remove_cgroups(name)


def _import_node_image(engine: Engine, system: Path) -> None:
    extra = engine.folder / "node"
    for source, target in _NODE_FILES.items():
        (extra / target).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(HERE / "node" / source, extra / target)
    (extra / "kind/version").write_text(pins.load().conda("kubernetes").version)
    archive = [
        *(
            "tar",
            "--create",
            "--exclude=docker*",
            "--exclude=./usr/bin/etcd",
            "--exclude=./etc/containerd",
            "--transform=s,^kube,usr/bin/kube,",
        ),
        *(
            "-C",
            system,
            ".",
            "-C",
            extra,
            *_NODE_FILES.values(),
            "kind/version",
            "-C",
            conda.programs("kubernetes"),
            "kubeadm",
            "kubelet",
            "kubectl",
        ),
    ]
    settings = ['--change=ENTRYPOINT ["/kind/entrypoint"]', "--change=STOPSIGNAL SIGKILL"]
    docker_import = shlex.join(["docker", "import", *settings, "-", NODE_IMAGE])
    engine.run("bash", "-o", "pipefail", "-c", f"{shlex.join(map(str, archive))} | {docker_import}")
