"""The variant `cilium` keeps each agent to its machine."""

import pytest
import yaml

from clusterspec.lab import machine
from clusterspec.lab.artifacts import charts
from clusterspec.lab.units import discovery
from clusterspec.lab.variants.cilium import release
from clusterspec.target.inventory.problem import UserError

VOLUMES = """
      - name: lib-modules
        hostPath:
          path: /lib/modules
      - name: host-proc-sys-kernel
        hostPath:
          path: /proc/sys/kernel
"""


@pytest.mark.parametrize("group", ["/clusterspec/made/worker0", "/clusterspec/made/worker0/init"])
def test_node_with_its_own_cgroup_is_accepted_for_cilium(group):
    assert release.require_own_cgroup("made", "worker0", f"1:cpu:/\n0::{group}\n") is None


@pytest.mark.parametrize(
    "line", ["", "0::/", "0::/user.slice", "0::/clusterspec/made", "0::/clusterspec/made/worker01"]
)
def test_node_with_a_shared_cgroup_is_refused_for_cilium(line):
    with pytest.raises(UserError, match="worker0 has no v2 cgroup of its own"):
        release.require_own_cgroup("made", "worker0", f"1:cpu:/clusterspec/made/worker0\n{line}\n")


@pytest.mark.parametrize(
    ("files", "group"),
    [
        (["cgroup.controllers"], "clusterspec/made/worker0/init"),
        (
            ["cpu/cgroup.procs", "unified/cgroup.procs", "unified/cgroup.controllers"],
            "unified/clusterspec/made/worker0",
        ),
        (["cpu/cgroup.procs"], None),
    ],
)
def test_node_cgroup_is_found_in_unified_and_hybrid_cgroup_layouts(tmp_path, monkeypatch, files, group):
    monkeypatch.setattr(machine, "CGROUPS", tmp_path)
    for name in files:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    found = machine.socket_cgroup("made", "worker0")
    assert found == (group and tmp_path / group)
    assert found is None or any(found.is_relative_to(one) for one in machine.cgroups("made", "worker0"))


def test_cilium_agent_does_not_mount_host_kernel_settings_or_modules():
    paths = [line.split()[1] for line in release.isolate_host_mounts(VOLUMES).splitlines() if "path:" in line]
    assert paths == [f"{release.PRIVATE_MOUNTS_DIR}/modules", f"{release.PRIVATE_MOUNTS_DIR}/kernel"]


def test_chart_with_unexpected_host_mounts_is_refused():
    with pytest.raises(UserError, match="mounts /proc/sys/kernel 0 times"):
        release.isolate_host_mounts(VOLUMES.replace("/proc/sys/kernel", "/proc/sys"))


def test_cilium_replaces_flannel_and_kube_proxy():
    units = {unit.name: unit for unit in discovery.discover(["cilium"])}
    assert units["cni"].start is release.install
    assert "kube_proxy" not in units


def test_chart_index_has_only_keys_that_helm_accepts(tmp_path):
    about = b"{apiVersion: v2, name: cilium, version: 1.20.2, displayName: Cilium, links: []}"
    charts.publish([{"Chart.yaml": about}], tmp_path / "charts")
    (entry,) = yaml.safe_load((tmp_path / "charts" / charts.INDEX).read_text())["entries"]["cilium"]
    assert sorted(entry) == ["apiVersion", "digest", "name", "urls", "version"]
