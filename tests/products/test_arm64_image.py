"""The arm64 image runs under qemu-user, in a runc container without a network.

The host needs qemu-user-static registered with binfmt_misc. Otherwise the build fails and explains how to install it.
"""

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from clusterspec.lab.nightly_image import build
from clusterspec.lab.nightly_image.layers import RESULTS
from tests.architecture.code import ROOT
from tests.products.test_image import Pods

ELF_MAGIC, ELF_AARCH64 = b"\x7fELF", 183


@pytest.fixture(scope="module")
def pods(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pods]:
    image, folder = build.build(architecture="arm64"), tmp_path_factory.mktemp("arm64")
    subprocess.run(["umoci", "unpack", f"--image={image.layout}:{build.TAG}", folder / "bundle"], check=True)
    (folder / "bundle/config.json").rename(folder / "bundle/image.json")
    (folder / "results").mkdir()
    (folder / "results").chmod(0o777)
    yield Pods(folder / "bundle", {RESULTS: folder / "results"})
    shutil.rmtree(folder)


def read_verdicts(folder: Path) -> dict[str, str]:
    results = json.loads((folder / "results.json").read_text())
    return {scenario["id"]: scenario["verdict"] for scenario in results["scenarios"]}


def test_every_program_and_library_is_for_arm64(pods: Pods) -> None:
    """A static amd64 program would run on this host, so running the programs is not enough."""
    root, machines = pods.bundle / "rootfs", dict[str, int]()
    for file in (*(root / "usr").rglob("*"), *(root / "opt/python").rglob("*")):
        if not file.is_symlink() and file.is_file():
            with file.open("rb") as stream:
                header = stream.read(20)
            if header.startswith(ELF_MAGIC):
                machines[str(file.relative_to(root))] = int.from_bytes(header[18:], "little")
    assert {"opt/python/bin/python3.15", "usr/local/bin/kubectl"} <= machines.keys()
    assert [name for name, machine in machines.items() if machine != ELF_AARCH64] == []


def test_check_gives_the_same_verdicts_as_on_the_host(pods: Pods, tmp_path: Path) -> None:
    check = ("-m", "clusterspec", "check", "--snapshot", "example")
    emulated = pods.run(*check, f"--run-dir={RESULTS}/check")
    # runc also exits with 1 if the container does not start.
    assert (emulated.returncode, "scenarios passed" in emulated.stdout) == (1, True), emulated.stderr
    assert "Traceback" not in emulated.stderr
    subprocess.run([sys.executable, *check, f"--run-dir={tmp_path}"], cwd=ROOT, check=False)
    verdicts = read_verdicts(pods.mounts[RESULTS] / "check")
    assert verdicts == read_verdicts(tmp_path)
    assert {"pass", "fail"} <= set(verdicts.values())


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("kubectl version --client", "Client Version"),
        ("python -m clusterspec.nightly --help", "usage: clusterspec nightly"),
    ],
)
def test_each_program_starts_in_the_arm64_image(pods: Pods, command: str, expected: str) -> None:
    process = pods.run("-c", "import os, sys; os.execvp(sys.argv[1], sys.argv[1:])", *command.split())
    assert (process.returncode, expected in process.stdout) == (0, True), process.stdout + process.stderr
