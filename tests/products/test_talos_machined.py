"""The scenarios against Talos' own machined and apid, in a node that boots as far as it can without images."""

import os
import subprocess
from collections.abc import Iterator
from ipaddress import IPv4Address
from pathlib import Path

import pytest

from clusterspec.lab import network
from clusterspec.probes.network import namespaces
from clusterspec.probes.nodes import talos, talos_api
from clusterspec.probes.nodes.hosts import shell_host
from clusterspec.probes.nodes.node import list_services
from clusterspec.probes.nodes.supervised import ServiceState
from clusterspec.probes.nodes.system import TalosSystem
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.inventory import Node
from tests.apiserver.server import started
from tests.products import built
from tests.products.talos import node, suite
from tests.products.talos.node import NODE, WORKSTATION
from tests.products.talos.suite import OBSERVING, Results

NODES = (Node(NODE.name, "controlplane", IPv4Address(NODE.address)),)
IT = f"Node {NODE.name}"
SOON = Timeouts(within=300.0, every=2.0)
PLANNED = '[talos]\nversion = "v1.11.5"\nextensions = ["tailscale"]\n[timeouts]\ntalos_healthy = "15s"\n'


@pytest.fixture(scope="module", autouse=True)
def talosctl() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", str(built.programs("talosctl")), prepend=os.pathsep)
        yield


def run(folder: Path, talosconfig: Path, planned: str, *scenarios: str) -> Results:
    """Run scenarios in the workstation's network, whose loopback has the API server without which no run begins."""

    def there() -> Results:
        (folder / "kubernetes").mkdir()
        with started(folder / "kubernetes") as server:
            return suite.run(folder, server, NODES, talosconfig, planned, *scenarios)

    return namespaces.call_in_namespace(network.NETNS / WORKSTATION.namespace, there, None)


class TestANodeThatWaitsForItsImages:
    @pytest.fixture(scope="class")
    @classmethod
    def talosconfig(cls, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
        with node.booted(tmp_path_factory.mktemp("machined"), ["tailscale", "schematic"]) as made:
            eventually(
                lambda: list_services(shell_host(WORKSTATION), "talos", node=NODE.address, talosconfig=made),
                lambda found: {"etcd", "kubelet"} <= {one.name for one in found},
                expected="it tries to start etcd and the kubelet",
                timeouts=SOON,
            )
            yield made

    def test_node_matches_the_inventory_but_fails_the_boot_and_health_scenarios(
        self, talosconfig: Path, tmp_path: Path
    ) -> None:
        results = run(tmp_path, talosconfig, PLANNED, *OBSERVING)
        red = {
            "talos-booted": ("NotBooted", "booting"),
            "talos-conditions-met": ("UnmetCondition", "kubelet not running"),
            "talos-health": ("EtcdUnhealthy", 'service "etcd" not in expected state'),
        }
        assert results.verdicts == dict.fromkeys(OBSERVING, "pass") | dict.fromkeys(red, "fail")
        for scenario, (reason, words) in red.items():
            assert words in results.causes(scenario)[IT, reason]

    def test_version_and_extensions_that_differ_from_the_inventory_are_red(
        self, talosconfig: Path, tmp_path: Path
    ) -> None:
        planned = '[talos]\nversion = "v1.9.1"\nextensions = ["zfs"]\n'
        results = run(tmp_path, talosconfig, planned, "talos-version", "talos-extensions")
        assert results.causes("talos-version") | results.causes("talos-extensions") == {
            (IT, "OtherVersion"): "it runs Talos v1.11.5, not v1.9.1",
            (IT, "ExtensionMissing"): "its image lacks zfs",
            (IT, "ExtensionUnplanned"): "its image also has tailscale",
        }

    def test_node_steps_read_sysctls_paths_mounts_modules_and_services(self, talosconfig: Path) -> None:
        system = TalosSystem(NODE.name, WORKSTATION, NODE.address, talosconfig)
        assert (system.read_sysctl("kernel.ostype"), system.read_sysctl("kernel.absent")) == ("Linux", None)
        assert (system.has_path("/etc"), system.has_path("/etc/absent")) == (True, False)
        assert (system.read_mount("/proc") or {})["type"] == "proc"
        assert (system.has_module("printk"), system.has_module("print")) == (True, False)
        assert system.read_service_state("apid") is ServiceState.RUNNING

    def test_probes_read_services_dns_servers_and_extensions(self, talosconfig: Path) -> None:
        found = list_services(shell_host(WORKSTATION), "talos", node=NODE.address, talosconfig=talosconfig)
        running = {one.name for one in found if one.state is ServiceState.RUNNING}
        assert running & {"apid", "containerd", "machined", "kubelet"} == {"apid", "containerd", "machined"}
        assert talos.dns_servers(WORKSTATION, NODE.address, talosconfig) == (node.DESK.address,)
        assert talos.extensions(WORKSTATION, NODE.address, talosconfig) == ("tailscale", "schematic")

    def test_a_refused_reboot_is_an_error(self, talosconfig: Path) -> None:
        with pytest.raises(CannotObserve, match="not supported in container mode"):
            talos_api.reboot(WORKSTATION, NODE.address, talosconfig)


def test_pod_network_that_overlaps_the_node_network_is_reported_as_a_talos_diagnostic(tmp_path: Path) -> None:
    with node.booted(tmp_path / "node", network={"podSubnets": ["192.0.0.0/16"]}) as talosconfig:
        eventually(
            lambda: talos_api.diagnostics(WORKSTATION, NODE.address, talosconfig),
            bool,
            expected="Talos has found it",
            timeouts=SOON,
        )
        results = run(tmp_path, talosconfig, "", "talos-no-diagnostics")
    assert results.causes("talos-no-diagnostics")[IT, "Diagnostic"].startswith("address-overlap: ")


@pytest.mark.parametrize(
    ("namespaces_", "why"), [((), "not the first process"), (("--pid", "--fork"), "shares its net namespace")]
)
def test_boot_script_refuses_to_run_without_isolated_namespaces(
    tmp_path: Path, namespaces_, why: str
) -> None:
    """The root is empty, so there is no machined that a broken guard could start."""
    command = ["unshare", "--mount", "--uts", *namespaces_, "sh", node.BOOT, tmp_path]
    variables = {"PATH": os.environ["PATH"], "STARTER": str(os.getpid())}
    done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
    assert (done.returncode, why in done.stderr) == (1, True), done.stderr
