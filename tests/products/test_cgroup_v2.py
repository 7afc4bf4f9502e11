"""Labs on a stock host: Debian 13's kernel with cgroup v2 and AppArmor, systemd, and Docker's settings."""

import json
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core import paths
from clusterspec.lab import preconditions
from clusterspec.lab.artifacts import build, debian, pins
from clusterspec.lab.images import definitions, layout, seed
from clusterspec.lab.images.staging import ImageSources
from clusterspec.lab.nightly_image import layers
from clusterspec.target.programs import cache
from clusterspec.target.programs.progress import Task, silent
from tests.products.container import workstation
from tests.products.guest import qemu

STAGES = "env -C /mnt/checkout /mnt/python/bin/python -m tests.products.guest.smallest"
SERVICE = (
    "systemd-run --quiet --service-type=oneshot -p StandardOutput=file:/said -p StandardError=file:/dev/ttyS0"
)
DOCKER = "iptables -P FORWARD DROP && sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.default.rp_filter=1"
BRIDGE_FILTER = "/proc/sys/net/bridge/bridge-nf-call-iptables"
SCENARIOS = (
    "steps/bootstrap/turnkey.py steps/dns/zone_replication.py "
    "--scenario=units-converge-without-help --scenario=axfr-complete"
)
LIMIT = str(32 * 2**20)
HOST = """
iptables --list-rules; ip -brief link; ls /sys/fs/cgroup | grep clusterspec; cat /sys/kernel/security/apparmor/profiles
"""
# The host has just verified the cache. Hashing its gigabytes again under emulation would take a quarter of an hour.
MARK_CACHE_VERIFIED = """
import json, pathlib, sys
from clusterspec.target.programs import cache
for manifest in pathlib.Path(sys.argv[1]).glob("*/artifacts/*/manifest.json"):
    entry = manifest.parent
    stamp = entry.parent / ".locks" / f"{entry.name}.verified"
    stamp.parent.mkdir(exist_ok=True)
    stamp.write_text(cache._metadata_hash(entry, json.loads(manifest.read_text())["key"]))
"""
# $0 is the workstation's folder, and $1 its user. It prints the PID of a process in the engine's network namespace.
START_ENGINE = """
export SYSTEM=$0/system SEED=$0/seed SHARED=$0/home RESOLVER=127.0.0.1 OUTER_NETWORK=$(readlink /proc/1/ns/net)
echo +cpu +cpuset +io +memory +pids >/sys/fs/cgroup/cgroup.subtree_control
mkdir /sys/fs/cgroup/engine
cd /mnt/checkout
{
    sleep infinity | unshare --net sh clusterspec/lab/scripts/power_on.sh /proc/self/ns/net \\
        "$PWD/tests/products/throwaway/engine.sh" "$0" /sys/fs/cgroup/engine &
} >/dev/ttyS0 2>&1
timeout 60 sh -c 'until [ -S "$0" ]; do sleep 1; done' "$0/socket/docker.sock"
chown "$1" "$0/socket/docker.sock"
echo $!
"""


def artifacts(shared: Path, root: Path, work: Path, system: Path) -> None:
    """Put the programs of one node into the shared folder, and its two images on the guest's disk."""
    (shared / "programs/bin").mkdir(parents=True, exist_ok=True)
    for name in ("kubernetes", "etcd", "flannel"):
        shutil.copytree(build.build_artifact(name), shared / "programs/bin", dirs_exist_ok=True)
    images = tuple(image for image in definitions.load() if image.name in {"busybox", "pause"})
    versions, task = debian.versions(pins.load().packages, system), Task(silent, "images", 1, 1)
    (root / "seed").mkdir(parents=True)
    layout.build(
        images, ImageSources(work, {}, system), versions, folder=work, log=shared / "images.log", task=task
    )
    seed.import_images(layout.archive_path(work), root / "seed", shared / "seed.log", task, system)
    record = {
        "bin": "/mnt/artifacts/programs/bin",
        "image_seed": str(seed.containerd_root(Path("/seed"))),
        "images": {image.name: image.reference(versions) for image in images},
        "manifests": "/none",
        "versions": {},
    }
    (shared / "artifacts.json").write_text(json.dumps(record))


def copy_minimal_cache(shared: Path, root: Path, _work: Path, _system: Path) -> None:
    """Put the minimal lab's artifacts into the guest's cache, because the guest has no network."""
    shared.mkdir()
    built = build.ensure(variants=["minimal"])
    entries = [
        built.system.parent,
        built.image_seed.parent,
        *(row.entry for row in build.status(variants=["minimal"])),
    ]
    (store := root / "cache" / cache.default_root().name / "artifacts").mkdir(parents=True)
    subprocess.run(["cp", "--archive", *entries, store], check=True)


def copy_workstation(shared: Path, root: Path, _work: Path, _system: Path) -> None:
    """Put Docker with the lab's image and volume on the guest's disk. Building them there would take too long."""
    shared.mkdir()
    (target := root / "workstation").mkdir(parents=True)
    with workstation.start_workstation("docker") as user:
        user.prepare_environment()
        parts = [user.folder / name for name in ("bin", "data", "home", "seed", "system")]
        subprocess.run(["cp", "--archive", "--link", *parts, target], check=True)
        (target / "path").write_text(str(user.folder))
    (target / "bin/make").unlink()
    shutil.copy(shutil.which("make"), target / "bin")


@pytest.fixture
def guest(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[qemu.Guest]:
    missing = [name for tool, name in qemu.TOOLS.items() if not shutil.which(tool, path=preconditions.PATH)]
    assert not missing, f"run: apt-get install --no-install-recommends {' '.join(missing)}"
    top = tmp_path_factory.mktemp("guest")
    kernel, shared, root, work, python = (
        top / name for name in ("debian", "artifacts", "root", "work", "python")
    )
    system = build.debian_system()
    for folder in (kernel, work, python):
        folder.mkdir()
    try:
        qemu.unpack(kernel)
        getattr(request, "param", artifacts)(shared, root, work, system)
        # For the guest's Python, whichever runs this test.
        packages = layers.make_packages_layer((paths.ROOT / "requirements.lock").read_text())
        packages.fill(python, top / "python.log", Task(silent, "packages", 1, 1))
        # The guest cannot keep what it compiles, and compiles slowly.
        compiler = [
            python / "opt/python/bin/python",
            "-m",
            "compileall",
            "-qq",
            "clusterspec",
        ]
        subprocess.run(compiler, cwd=paths.ROOT, check=False)
        folders = {
            "checkout": paths.ROOT,
            "python": python / "opt/python",
            "artifacts": shared,
        }
        with qemu.booted(kernel, top, root, folders) as running:
            yield running
    finally:
        for folder in (kernel, shared, root, work, python):
            shutil.rmtree(folder, ignore_errors=True)
        (top / "disk").unlink(missing_ok=True)


def observed(output: str) -> dict[str, Any]:
    lines = (json.loads(line) for line in output.splitlines() if line.startswith("{"))
    return {stage: seen for line in lines for stage, seen in line.items()}


def mark_cache_verified(guest: qemu.Guest, folder: str) -> None:
    guest.run(f"env -C /mnt/checkout /mnt/python/bin/python -c '{MARK_CACHE_VERIFIED}' {folder}")


def check_verdicts(guest: qemu.Guest, run_dir: Path) -> None:
    results = json.loads(guest.run(shlex.join(["cat", str(run_dir / "results.json")])))
    verdicts = {scenario["id"]: scenario["verdict"] for scenario in results["scenarios"]}
    expected = {"units-converge-without-help": "pass", "axfr-complete[the VPS]": "pass"}
    assert verdicts == expected, guest.console.read_text()[-8000:]


def test_the_smallest_lab_runs_on_a_host_with_cgroup_v2_and_systemd(guest: qemu.Guest) -> None:
    stock = "stat -fc %T /sys/fs/cgroup; cat /proc/1/comm /sys/module/apparmor/parameters/enabled; ls /sys/class/net"
    assert guest.run(stock).split() == ["cgroup2fs", "systemd", "Y", "lo"]
    assert guest.run("uname -r").startswith("6.12.")
    guest.run(f"! test -e {BRIDGE_FILTER} && {DOCKER}")
    before = guest.run(HOST)

    # When a service ends, systemd kills all that is left in its cgroup.
    built = observed(guest.run(f"{SERVICE} {STAGES} up pods; ended=$?; cat /said; exit $ended"))
    assert built["up"] == {"controlplane0": True}
    assert built["pods"] == {"limit": LIMIT, "greedy": "OOMKilled", "restarts": 0}
    assert guest.run(f"cat {BRIDGE_FILTER}") == "0"

    # systemd rewrites the controllers of its root group when it reloads.
    guest.run("sysctl -qw net.bridge.bridge-nf-call-iptables=1 && systemctl daemon-reload")
    controllers = guest.run("cat /sys/fs/cgroup/clusterspec/smallest/controlplane0/cgroup.subtree_control")
    assert {"cpu", "cpuset", "memory", "pids"} <= set(controllers.split())

    # A login session is a scope in a user's slice.
    seen = observed(guest.run(f"systemd-run --quiet --scope --slice=user-0 {STAGES} remains cut back down"))
    assert any("httpd" in process["command"] for process in seen["remains"]["processes"])
    assert all(seen["remains"][kind] for kind in ("cgroups", "namespaces", "files"))
    assert (seen["cut"]["limit"], seen["cut"]["remains"]["processes"]) == ("", [])
    assert seen["back"] == {"limit": LIMIT, "greedy": "OOMKilled", "restarts": 1, "ready": [True]}
    assert {kind: left for kind, left in seen["down"].items() if left} == {"lab": "smallest"}
    assert guest.run(HOST) == before
    assert guest.run("lsns --noheadings --type net --type pid --output TYPE | sort | xargs") == "net pid"


@pytest.mark.parametrize("guest", [copy_minimal_cache], indirect=True, ids=["minimal"])
def test_the_minimal_lab_bootstraps_and_transfers_its_zone(guest: qemu.Guest) -> None:
    assert guest.run("stat -fc %T /sys/fs/cgroup; cat /proc/1/comm").split() == ["cgroup2fs", "systemd"]
    guest.run(f"{DOCKER} && apparmor_parser --skip-cache /etc/apparmor.d")
    before = guest.run(HOST)
    assert "(enforce)" in before
    mark_cache_verified(guest, "/cache")

    guest.run(
        "systemd-run --quiet --scope --slice=user-0 env -C /mnt/checkout HOME=/root CLUSTERSPEC_CACHE=/cache "
        "PATH=$PATH:$(echo /cache/*/artifacts/kubernetes-*) "
        "/mnt/python/bin/python -m pytest -p no:cacheprovider --variant=minimal --run-dir=/out "
        f"{SCENARIOS} 2>&1 | cat >/dev/ttyS0"
    )

    check_verdicts(guest, Path("/out"))
    assert guest.run(HOST) == before


@pytest.mark.parametrize("guest", [copy_workstation], indirect=True, ids=["container"])
def test_the_minimal_lab_bootstraps_and_transfers_its_zone_in_a_container(guest: qemu.Guest) -> None:
    assert guest.run("stat -fc %T /sys/fs/cgroup; cat /proc/1/comm").split() == ["cgroup2fs", "systemd"]
    # The Python environment in the volume belongs to the checkout's path.
    folder = Path(guest.run("cat /workstation/path"))
    guest.run(f"mkdir -p {folder} && mount --bind /workstation {folder}")
    mark_cache_verified(guest, f"{folder}/data/volumes/{workstation.VOLUME}/_data/cache")
    before = guest.run(HOST)
    pid = int(guest.run(f"sh -euc {shlex.quote(START_ENGINE)} {folder} {workstation.USER}"))
    user = workstation.Workstation(folder, "docker", pid)

    def build_line(*argv: str) -> str:
        return shlex.join(user.build_command(*argv))

    assert guest.run(build_line("docker", "info", "--format={{.CgroupVersion}}")) == "2"
    quickstart = build_line("make", "quickstart", f"OPTIONS=--run-dir=reports/out/guest {SCENARIOS}")
    guest.run(f"{quickstart} 2>&1 | cat >/dev/ttyS0")

    check_verdicts(guest, user.checkout / "reports/out/guest")
    assert guest.run(f"find {folder}/home ! -uid {workstation.USER}") == ""
    assert guest.run(build_line("docker", "ps", "--all", "--quiet")) == ""
    assert guest.run(HOST) == before
