"""Programs of the lab's Debian packages, in the root of their images."""

import subprocess
from pathlib import Path

import pytest

from clusterspec.lab.images import definitions, staging
from clusterspec.lab.images.staging import ImageSources
from tests.unit.lab.artifacts.test_images import binaries

__all__ = ["binaries"]


@pytest.mark.parametrize(
    ("name", "command", "prints"),
    [
        ("powerdns", ["/usr/sbin/pdns_server", "--no-config", "--version"], "4.7"),
        ("powerdns", ["/usr/bin/pdnsutil", "--version"], "pdnsutil"),
        ("powerdns", ["/usr/bin/mariadb", "--version"], "10.11"),
        ("mariadb", ["/usr/sbin/mariadbd", "--no-defaults", "--version"], "10.11"),
        ("mariadb", ["/bin/sh", "/usr/bin/mariadb-install-db", "--help"], "datadir"),
        ("registry", ["/usr/bin/docker-registry", "--version"], "2.8"),
    ],
)
def test_linked_programs_run_in_their_images(
    tmp_path: Path, binaries: Path, system: Path, name: str, command: list[str], prints: str
) -> None:
    images = {image.name: image for image in definitions.load()}
    wanted = [images["busybox"], images["runtime"], images[name]]
    plan = staging.plan_copies(wanted, ImageSources(binaries, {}, system))
    root = tmp_path / "root"
    root.mkdir()
    for image in wanted:
        staging.stage_image(image, plan[image.name], root)
    printed = subprocess.run(
        ["chroot", str(root), *command], capture_output=True, text=True, timeout=30, check=False
    )
    assert prints in printed.stdout + printed.stderr
