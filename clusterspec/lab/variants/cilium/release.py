"""Install Cilium from its Helm chart, in place of flannel and kube-proxy.

All lab machines share the host's kernel. A Cilium agent attaches BPF programs to the links of its machine's network
namespace and to the root of its machine's cgroup namespace. It pins them in a BPF file system that the chart mounts
in that machine, so all these programs are removed with the machine.
"""

import json
import shutil
import tarfile
from dataclasses import replace
from pathlib import Path

import yaml

from clusterspec.lab import machine
from clusterspec.lab.artifacts import manifests
from clusterspec.lab.units import rollout
from clusterspec.lab.units.layer_01_infrastructure import cni, nodes
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory.problem import UserError
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.probes.vantage import Completed

RELEASE, NAMESPACE = "cilium", "kube-system"
PRIVATE_MOUNTS_DIR = "/var/lib/cilium-lab"
"""The node folder with private replacements for the `SHARED_HOST_PATHS` paths."""
SHARED_HOST_PATHS = ("/proc/sys/kernel", "/lib/modules")
"""Paths that the chart mounts into the agent, and that lab machines share with the host."""
SETTINGS = ("timer_migration", "unprivileged_bpf_disabled")
"""Kernel-wide sysctls that the agent writes. It gets dummy files instead, to protect the host."""


def require_own_cgroup(lab: str, host: str, membership: str) -> None:
    """Raise UserError unless the machine has its own v2 cgroup. ``membership`` is /proc/PID/cgroup of its PID 1."""
    group = next((line[3:] for line in membership.splitlines() if line.startswith("0::")), "")
    if not f"{group}/".startswith(f"/clusterspec/{lab}/{host}/"):
        raise UserError(
            f"{host} has no v2 cgroup of its own, so Cilium would see the host's connections",
            "mount cgroup2 at /sys/fs/cgroup/unified, and recreate the lab",
        )


def isolate_host_mounts(daemonset: str) -> str:
    """Rewrite the agent's DaemonSet template to mount folders of `PRIVATE_MOUNTS_DIR` instead of `SHARED_HOST_PATHS`.

    Raises UserError.
    """
    for path in SHARED_HOST_PATHS:
        volume = f" path: {path}\n"
        if daemonset.count(volume) != 1:
            raise UserError(
                f"Cilium's chart mounts {path} {daemonset.count(volume)} times; expected once",
                "correct SHARED_HOST_PATHS",
            )
        daemonset = daemonset.replace(volume, f" path: {PRIVATE_MOUNTS_DIR}/{Path(path).name}\n")
    return daemonset


def _prepare_chart(lab: Lab) -> Path:
    folder = lab.state / "charts"
    shutil.rmtree(folder / RELEASE, ignore_errors=True)
    (archive,) = (lab.artifacts.manifests / manifests.CHARTS).glob(f"{RELEASE}-*.tgz")
    with tarfile.open(archive) as packed:
        packed.extractall(folder)  # noqa: S202 - the lab has packed it
    template = folder / RELEASE / "templates/cilium-agent/daemonset.yaml"
    template.write_text(isolate_host_mounts(template.read_text()))
    return folder / RELEASE


def _render_values(lab: Lab) -> str:
    # Give Cilium the upper half of the pod network. Nodes get their podCIDR from the lower half, so code that wrongly
    # relies on podCIDR fails reliably.
    _, pool = lab.inventory.cluster.pod_network.subnets()
    # On a cgroup v1 host, the agent mounts the v2 hierarchy itself and sees its machine's cgroup as the root.
    root = (
        "/sys/fs/cgroup"
        if machine.list_cgroup_hierarchies() == (machine.CGROUPS,)
        else "/run/cilium/cgroupv2"
    )
    return lab.render("cilium_values.yaml", pool=pool, cgroup_root=root)


def _run_helm(lab: Lab, *arguments: str, stdin: str = "") -> Completed:
    helm = (str(lab.artifacts.bin / "helm"), f"--kubeconfig={lab.kubeconfig}", f"--namespace={NAMESPACE}")
    return lab.vantage("workstation").run([*helm, *arguments], timeout=180.0, stdin=stdin.encode())


def _is_installed(lab: Lab, values: str) -> bool:
    process = _run_helm(lab, "status", RELEASE, "--output=json")
    if process.returncode:
        return False
    release = json.loads(process.stdout)
    return release["info"]["status"] == "deployed" and release["config"] == yaml.safe_load(values)


def install(lab: Lab) -> None:
    """Install the release unless it has these values, as Terraform's Helm provider does."""
    for running_machine in machine.list_running(lab.name):
        require_own_cgroup(
            lab.name, running_machine.host, Path(f"/proc/{running_machine.pid}/cgroup").read_text()
        )
    for host in lab.nodes:
        for name in SETTINGS:
            lab.write(host.name, f"{PRIVATE_MOUNTS_DIR}/kernel/{name}", "")
    if not _is_installed(lab, values := _render_values(lab)):
        process = _run_helm(
            lab, "upgrade", "--install", RELEASE, str(_prepare_chart(lab)), "--values=-", stdin=values
        )
        if process.returncode:
            raise OSError(str(process))


def readiness_problems(lab: Lab) -> tuple[str, ...]:
    """Return the agents, operator or pod routes that are not ready yet."""
    unready = rollout.readiness_problems(lab, NAMESPACE, "daemonset/cilium", "deployment/cilium-operator")
    return unready or cni.nodes_missing_routes(lab)


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name=cni.UNIT.name,
        layer=Layer.INFRASTRUCTURE,
        needs=("kubelet", "operator_access", "controller_manager", "scheduler"),
        start=install,
        gate=Gate(
            observe=readiness_problems,
            expected="Cilium runs on every node, with routes to the pods on the other nodes",
            timeouts="cni",
            abort_if=rollout.find_fatal_problem,
        ),
    ),
    replace(nodes.UNIT, needs=("kubelet", "cni")),
)
