"""Talos' own machined and apid, in container mode, as one machine of a lab beside a workstation.

No image can be pulled there, so etcd and the kubelet never start. The network has no router, and every address in the
configuration is the workstation's.
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from clusterspec.core import paths
from clusterspec.lab import machine, network
from clusterspec.lab.artifacts import system, tools
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.lab.images import libraries
from clusterspec.lab.topology import Host, Network, Nic, Topology
from clusterspec.probes.nodes import talos_api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import NamespaceVantage
from clusterspec.probes.waiting import Timeouts, eventually
from tests.products import built

BOOT = Path(__file__).with_name("boot.sh")
LAB = f"talos-{hashlib.sha256(bytes(paths.ROOT)).hexdigest()[:6]}"
LAN = Network("lan", "192.0.2.0/24")
NODE = Host("controlplane0", "controlplane", (Nic("eth0", LAN.name, "192.0.2.11"),))
DESK = Host("workstation", "workstation", (Nic("eth0", LAN.name, "192.0.2.2"),))
WORKSTATION = NamespaceVantage("the workstation", network.netns_name(LAB, DESK.name))
_FOLDERS = """dev proc sys run system tmp var old opt usr/bin usr/lib usr/lib64 usr/libexec/kubernetes etc/cni/net.d
etc/cri/conf.d/hosts etc/kubernetes/manifests etc/ssl/certs etc/containerd etc/iscsi etc/nvme usr/etc"""
_FILES = """usr/etc/in-container etc/hosts etc/machine-id etc/os-release etc/ssl/certs/ca-certificates.crt
etc/cri/conf.d/cri.toml etc/cri/conf.d/01-registries.part etc/cri/conf.d/20-customization.part
etc/cri/conf.d/base-spec.json etc/iscsi/initiatorname.iscsi etc/nvme/hostid etc/nvme/hostnqn"""
"""machined mounts its own over these."""
_OF_THE_SOURCE = {
    "containerd.toml": "etc/containerd/config.toml",
    "cri-containerd.toml": "etc/cri/containerd.toml",
    "cri-plugin.part": "etc/cri/conf.d/00-base.part",
}


def _root(root: Path, extensions: Sequence[str]) -> None:
    """Write what Talos' image has of machined's needs, as its Dockerfile lists them."""
    for folder in _FOLDERS.split():
        (root / folder).mkdir(parents=True)
    for link, target in {"bin": "usr/bin", "sbin": "usr/bin", "lib": "usr/lib", "lib64": "usr/lib64"}.items():
        (root / link).symlink_to(target)
    for file in _FILES.split():
        (root / file).touch()
    for file, place in _OF_THE_SOURCE.items():
        shutil.copyfile(built.source_of("machined") / "hack" / file, root / place)
    layers = [{"image": f"{number}.sqsh", "metadata": {"name": one}} for number, one in enumerate(extensions)]
    (root / "etc/extensions.yaml").write_text(json.dumps({"layers": layers}))
    (root / "etc/hostname").write_text(NODE.name)
    (root / "etc/resolv.conf").write_text(f"nameserver {DESK.address}\n")
    shutil.copy(built.programs("machined") / "machined", root / "usr/bin/init")
    for name in ("containerd", "containerd-shim-runc-v2"):
        shutil.copy(built.programs("containerd") / name, root / "usr/bin")
    for program in map(SystemPath, ("/usr/sbin/runc", "/usr/bin/env", "/usr/bin/setpriv", "/usr/bin/umount")):
        source = system.file(tools.system(), program)
        shutil.copy(source, root / "usr/bin")
        for library in libraries.list_shared_libraries(source, tools.system()):
            library.copy_in(root).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(system.file(tools.system(), library), library.copy_in(root))


def _configuration(folder: Path, cluster: Mapping[str, object]) -> bytes:
    """Write the operator's talosconfig into the folder; return the node's configuration."""
    registry = f"{DESK.address}:5000"
    patch = {
        "machine": {
            "time": {"disabled": True},
            "certSANs": [NODE.address],
            "kubelet": {"image": f"{registry}/kubelet:v1.34.1"},
            "network": {"nameservers": [DESK.address]},
        },
        "cluster": {"etcd": {"image": f"{registry}/etcd:v3.6.5"}, **cluster},
    }
    talosctl = built.programs("talosctl") / "talosctl"
    options = ("--talos-version=v1.11", "--kubernetes-version=1.34.1", "--with-cluster-discovery=false")
    short = ("--with-docs=false", "--with-examples=false", f"--config-patch={json.dumps(patch)}")
    for words in (
        ("gen", "config", "alone", f"https://{NODE.address}:6443", *options, *short),
        ("--talosconfig=talosconfig", "config", "endpoint", NODE.address),
    ):
        subprocess.run([talosctl, *words], cwd=folder, env={"HOME": str(folder)}, check=True)
    return (folder / "controlplane.yaml").read_bytes()


def _remove() -> None:
    for host in (NODE, DESK):
        machine.power_off(LAB, host)
    machine.remove_cgroups(LAB)
    network.remove(network.netns_name(LAB, LAN.name))


@contextmanager
def booted(folder: Path, extensions: Sequence[str] = (), **cluster: object) -> Iterator[Path]:
    """Run the node until the block ends; provide the talosconfig. cluster: for this part of its configuration."""
    _root(folder / "root", extensions)
    variables = {"USERDATA": base64.b64encode(_configuration(folder, cluster)).decode()}
    variables |= {"LAB": LAB, "HOST": NODE.name, "STARTER": str(os.getpid())}
    variables |= {
        machine.LAB_ENV_VAR: LAB,
        machine.HOST_ENV_VAR: NODE.name,
        "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
    }
    space, groups = network.NETNS / network.netns_name(LAB, NODE.name), machine.cgroups(LAB, NODE.name)
    console, talosconfig = folder / "console.log", folder / "talosconfig"
    _remove()  # what a killed run has left
    try:
        network.create_segment(LAB, LAN)
        for host in (NODE, DESK):
            network.connect_host(LAB, Topology((LAN,), (NODE, DESK)), host)
        for group in groups:
            machine._make_cgroup(group)
        start = [
            "setsid",
            "--fork",
            "sh",
            machine.SCRIPTS / "power_on.sh",
            space,
            BOOT,
            folder / "root",
            *groups,
        ]
        with console.open("wb") as output:
            subprocess.run(
                start, env=variables, stdin=subprocess.DEVNULL, stdout=output, stderr=output, check=True
            )

        def version() -> object:
            try:
                return talos_api.version(WORKSTATION, NODE.address, talosconfig)
            except CannotObserve as error:
                return error

        eventually(
            version,
            lambda found: isinstance(found, str),
            expected=f"apid answers; see {console}",
            timeouts=Timeouts(within=600.0, every=2.0),
            abort_if=lambda _: None if machine.list_lab_pids(LAB) else console.read_text()[-2000:],
        )
        yield talosconfig
    finally:
        _remove()
