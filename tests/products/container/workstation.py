"""A user who is not root, with a checkout, make and the client of an engine that has no network."""

from __future__ import annotations

import errno
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.core import paths
from clusterspec.lab.artifacts import build
from clusterspec.target.programs import conda
from tests.products.container import base_image
from tests.products.throwaway import debian, engine

USER = 4321
VOLUME = "clusterspec-lab"
_HOST_PROGRAMS = "bash sh make cat cksum cut dirname env grep id sed sleep tail timeout uname"
"""All that the user has besides the client. In particular, there is no Python."""


@dataclass(frozen=True)
class Workstation:
    """`client` is docker or podman, and `pid` is a process in the engine's network namespace."""

    folder: Path
    client: str
    pid: int

    @property
    def checkout(self) -> Path:
        """The user's copy of the project."""
        return self.folder / "home/my projects, 2/clusterspec"

    def build_command(self, *argv: object) -> list[str]:
        """Return the command that runs a program as the user."""
        address = f"unix://{self.folder}/socket/docker.sock"
        return [
            *("nsenter", f"--target={self.pid}", "--net"),
            *("setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"),
            *("env", "-i", f"--chdir={self.checkout}", f"PATH={self.folder}/bin", f"HOME={self.folder}/home"),
            f"{'DOCKER_HOST' if self.client == 'docker' else 'CONTAINER_HOST'}={address}",
            *map(str, argv),
        ]

    def run(self, *argv: object) -> str:
        """Run a command that must succeed, and return its output."""
        process = subprocess.run(
            self.build_command(*argv), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        assert process.returncode == 0, process.stdout + process.stderr
        return process.stdout

    def count_resources(self) -> dict[str, int]:
        """Count what a run could leave in the engine and in its namespaces."""
        init = Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split()[0]
        mount_points = [line.split()[4] for line in Path(f"/proc/{init}/mountinfo").read_text().splitlines()]
        return {
            "containers": len(self.run(self.client, "ps", "--all", "--quiet").split()),
            "networks": len(self.run(self.client, "network", "ls", "--quiet").split()),
            "volumes": len(set(self.run(self.client, "volume", "ls", "--quiet").split()) - {VOLUME}),
            "links": Path(f"/proc/{self.pid}/net/dev").read_text().count("veth"),
            "mounts": sum(
                point.endswith(("/merged", "/shm")) or "/netns/" in point for point in mount_points
            ),
        }

    def list_foreign_files(self) -> list[Path]:
        """Return the files in the checkout that do not belong to the user."""
        return [path for path in self.checkout.rglob("*") if path.lstat().st_uid != USER]

    def take_ownership(self) -> None:
        """Give the home folder, which includes the checkout, to the user."""
        home = self.folder / "home"
        for path in (home, *home.rglob("*")):
            os.lchown(path, USER, USER)

    def prepare_environment(self) -> None:
        """Build the image and the Python environment, and compile the project, without starting a lab."""
        command = self.build_command("make", "quickstart", "OPTIONS=--collect-only --quiet")
        process = subprocess.run(command, capture_output=True, text=True, check=False)
        # make fails, because no run has finished.
        assert "tests collected" in process.stdout, process.stdout + process.stderr

    def seed_volume(self, variants: Sequence[str] = ("minimal",)) -> None:
        """Put hard links to a lab's artifacts into the volume, because nothing can be downloaded."""
        if VOLUME not in self.run(self.client, "volume", "ls", "--quiet").split():
            self.run(self.client, "volume", "create", VOLUME)
        store = self.folder / f"data/volumes/{VOLUME}/_data/cache/clusterspec/artifacts"
        (store / ".locks").mkdir(parents=True, exist_ok=True)
        for entry in _list_cache_entries(variants):
            if not (store / entry.name).exists():
                _link_from_cache(entry, store)
                # This file is rewritten in place, so it must be a copy.
                for marker in (entry.parent / ".locks").glob(f"{entry.name}.verified"):
                    shutil.copy(marker, store / ".locks")


def _link_from_cache(source: Path, target: Path) -> None:
    """Copy a folder as hard links. Real copies of the artifacts would double the disk space that the tests need."""
    command = ["cp", "--archive", "--link", source, target]
    process = subprocess.run(command, capture_output=True, text=True, check=False)
    if process.returncode != 0:
        # cp repeats the cause for every file.
        cause = process.stderr.partition("\n")[0]
        if os.strerror(errno.EXDEV) in cause:
            cause += "\nSet TMPDIR to a directory on the cache's mount that every user can enter."
        pytest.fail(cause, pytrace=False)


def _list_cache_entries(variants: Sequence[str]) -> list[Path]:
    """Return the cache entries that the set-up and the lab would download or build."""
    built = build.ensure(variants=variants)
    return [
        *(
            built.system.parent,
            built.image_seed.parent,
            *map(conda.programs, ("kubectl", "kustomize", "helm")),
        ),
        *(row.entry for row in build.status(variants=variants)),
    ]


def copy_checkout(target: Path) -> None:
    """Copy the project's files, including uncommitted ones, without its Python environment."""
    target.mkdir(parents=True)
    files = "git ls-files -z --cached --others --exclude-standard"
    copy = (
        f'{files} | tar --create --null --ignore-failed-read --files-from=- | tar --extract --directory="$0"'
    )
    subprocess.run(["bash", "-o", "pipefail", "-c", copy, target], cwd=paths.ROOT, check=True)


@contextmanager
def start_workstation(client: str) -> Iterator[Workstation]:
    """Start the engine, with the base image and a seeded volume; needs root."""
    system = debian.unpack_system(client)
    # The user must be able to reach it, and it holds a socket, whose path must be short.
    with tempfile.TemporaryDirectory(prefix="container-") as name:
        folder = Path(name)
        folder.chmod(0o755)
        for part in ("bin", "home", "seed"):
            (folder / part).mkdir()
        for program in _HOST_PROGRAMS.split():
            (folder / "bin" / program).symlink_to(shutil.which(program, path="/usr/bin:/bin"))
        _link_from_cache(system, folder / "system")
        engine.install_client(folder / "bin" / client, folder / "system")
        if client == "podman":
            _configure_podman(folder / "upper")
        with engine.start_daemon(folder, system, folder / "seed", shared=folder / "home") as pid:
            workstation = Workstation(folder, client, pid)
            copy_checkout(workstation.checkout)
            workstation.take_ownership()
            os.chown(folder / "socket/docker.sock", USER, USER)
            command = [client, "import", *base_image.IMPORT_OPTIONS, "-", base_image.read_name()]
            with base_image.build_archive().open("rb") as archive:
                subprocess.run(workstation.build_command(*command), stdin=archive, check=True)
            workstation.seed_volume()
            yield workstation


def _configure_podman(root: Path) -> None:
    """Do without systemd and a DNS server, and keep the resource limits, which root cannot always raise."""
    (root / "etc/containers").mkdir(parents=True)
    (root / "etc/containers/containers.conf").write_text(
        '[containers]\ndefault_ulimits = ["nofile=16384:16384", "nproc=16384:16384"]\nlog_driver = "k8s-file"\n'
    )
