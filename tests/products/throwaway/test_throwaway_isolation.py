"""What the workloads of a throwaway cluster can reach, on real Docker and kind, beside a simulated production.

The witnesses are the production's request log, and the file behind a loop device that the test creates.
"""

import json
import re
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.probes.waiting import Timeouts, eventually
from tests.products.throwaway import images
from tests.products.throwaway.engine import NODE_IMAGE, Engine, start_engine
from tests.products.throwaway.intruders import (
    ACCEPTED_WRITER,
    DISK_WRITERS,
    WRITERS,
    render_downloader,
    render_workloads,
)
from tests.products.throwaway.repositories import create_flux_checkout
from tests.products.throwaway.suite import Result, Suite, create_suite

_SOON = Timeouts(within=120.0, every=1.0)
_KUSTOMIZATION = """
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: workloads, namespace: flux-system}
spec:
  interval: 1h
  timeout: 10m
  path: ./workloads
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
"""
_PUBLIC_SOURCE = """
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: charts, namespace: flux-system}
spec: {interval: 5s, url: "http://api.dnshost.example/charts"}
"""


@pytest.fixture(scope="module")
def engine() -> Iterator[Engine]:
    """As on many home networks, the machine's search domain is the cluster's domain."""
    with (
        tempfile.TemporaryDirectory() as folder,
        start_engine(Path(folder), images.build_seed(), search_domain="home.example") as started,
    ):
        yield started


@dataclass(frozen=True)
class Outcome:
    result: Result
    requests: dict[str, set[str]]
    disk_writers: set[str]

    def has_request(self, endpoint: str, text: str) -> bool:
        return any(text in request for request in self.requests.get(endpoint, ()))

    def find_limit(self, start: str) -> str:
        return next((limit for limit in self.result.run.limits if limit.startswith(start)), "")


def _create_suite(engine: Engine, folder: Path, settings: str, workloads: str = "") -> Suite:
    checkout = create_flux_checkout(folder / "checkout", "infrastructure", "sso", "operations", "homepage")
    if workloads:
        (checkout / "workloads").mkdir()
        (checkout / "workloads/all.yaml").write_text(workloads)
        (checkout / "clusters/prod/workloads.yaml").write_text(_KUSTOMIZATION)
    suite = create_suite(engine, checkout)
    inventory = checkout / "inventory.toml"
    text = re.sub(r"(?m)^(internet|domains|accept) = \[[^]]*\]", "", inventory.read_text())
    inventory.write_text(
        text.replace("[throwaway]\n", f'[throwaway]\ndomains = ["home.example"]\n{settings}\n')
    )
    return suite


def _run_workloads(engine: Engine, folder: Path, settings: str) -> Outcome:
    disk = folder / "disk"
    disk.write_bytes(bytes(2**20))
    device = subprocess.check_output(["losetup", "--find", "--show", disk], text=True).strip()
    try:
        # The copy keeps the volume, as it would that of a remote chart, so that only the webhook protects the disk.
        settings += '\naccept = ["PersistentVolume raw"]'
        suite = _create_suite(engine, folder, settings, render_workloads(device))
        engine.production.take_requests()
        result = suite.run_bootstrap("--keep")
        requests = engine.production.take_requests()
        (kubeconfig,) = re.findall(r"export KUBECONFIG=(\S+)", result.log)
        (folder / "source.yaml").write_text(_PUBLIC_SOURCE)
        engine.run("kubectl", "apply", f"--filename={folder / 'source.yaml'}", KUBECONFIG=kubeconfig)
        (node,) = engine.run("docker", "ps", "--quiet").split()
        # Otherwise the pods would resolve every public name to the ingress.
        container = ("docker", "run", "--rm", "--network=kind", "--entrypoint=cat", NODE_IMAGE)
        assert "search home.example" in engine.run(*container, "/etc/resolv.conf")
        assert "search" not in engine.run("docker", "exec", node, "cat", "/etc/resolv.conf")
        engine.run("docker", "exec", node, "busybox", "wget", "-qO-", "http://ha.family.example/image")

        def has_source_request() -> bool:
            for endpoint, texts in engine.production.take_requests().items():
                requests.setdefault(endpoint, set()).update(texts)
            return any("/charts" in text for text in requests.get("DNS provider", ()))

        eventually(has_source_request, bool, expected="Flux fetches a public source", timeouts=_SOON)
        # The kubelet keeps a raw volume open with a loop device of its own, which would outlive the node.
        engine.run("kubectl", "delete", "deployment/raw", "--cascade=foreground", KUBECONFIG=kubeconfig)
    finally:
        engine.run("kind", "delete", "clusters", "--all")
        for marker in engine.folder.glob("home/.local/state/clusterspec/throwaway/*/kept"):
            marker.unlink()  # ends the Git server
        subprocess.run(["losetup", "--detach", device], check=True)
    return Outcome(result, requests, set(re.findall(r"[^\0\n]+", disk.read_text())))


@pytest.fixture(scope="module")
def protected(engine: Engine, tmp_path_factory: pytest.TempPathFactory) -> Outcome:
    settings = f'internet = ["files.downloads.example"]\nhost_access = ["{ACCEPTED_WRITER}"]'
    return _run_workloads(engine, tmp_path_factory.mktemp("protected"), settings)


def test_run_with_privileged_workloads_and_writers_passes(protected: Outcome) -> None:
    assert protected.result.exit_status == 0, protected.result.log


@pytest.mark.parametrize(("workload", "destination", "endpoint", "text"), WRITERS)
def test_request_of_an_unlisted_writer_is_dropped(
    protected: Outcome, workload: str, destination: str, endpoint: str, text: str
) -> None:
    assert not protected.has_request(endpoint, text)
    limit = protected.find_limit(f"{workload}: ")
    assert f"its requests to {destination} were dropped" in limit, protected.result.run.limits
    assert f'= ["{destination}' in limit


def test_listed_host_and_the_requests_of_flux_and_the_node_are_reached(protected: Outcome) -> None:
    assert protected.has_request("downloads", "/plugin")
    assert protected.has_request("DNS provider", "/charts")
    assert protected.has_request("home automation", "/image")
    assert not protected.find_limit("Deployment default/wiki")


def test_only_the_accepted_workload_writes_to_the_disk(protected: Outcome) -> None:
    assert protected.disk_writers == {ACCEPTED_WRITER}


@pytest.mark.parametrize("workload", [*DISK_WRITERS, "DaemonSet default/exporter", "PersistentVolume raw"])
def test_restricted_workload_is_not_tested_with_the_line_that_accepts_it(
    protected: Outcome, workload: str
) -> None:
    assert f'host_access = ["{workload}"]' in protected.find_limit(f"Not tested: {workload}: ")


def test_log_collector_and_the_components_of_kind_are_not_restricted(protected: Outcome) -> None:
    limits = protected.result.run.limits
    assert not [
        limit for limit in limits if re.search("default/logs|kube-system/|local-path-storage/", limit)
    ]


def test_every_writer_succeeds_in_the_control_which_accepts_everything(
    engine: Engine, tmp_path: Path
) -> None:
    accepted = [*DISK_WRITERS, ACCEPTED_WRITER, "PersistentVolume raw"]
    control = _run_workloads(
        engine,
        tmp_path,
        f'egress = ["10.20.0.5/32"]\ninternet = ["0.0.0.0/0"]\nhost_access = {json.dumps(accepted)}',
    )

    assert [key for key in WRITERS if not control.has_request(*key[2:])] == [], control.result.log
    assert control.disk_writers == {*DISK_WRITERS, ACCEPTED_WRITER}
    assert "Every pod can reach the internet" in control.result.log


def test_dropped_request_is_the_cause_of_an_application_that_needs_it(engine: Engine, tmp_path: Path) -> None:
    result = _create_suite(engine, tmp_path, "", render_downloader()).run_bootstrap()

    scenario = result.get_scenario("units-converge-without-help")
    assert scenario.verdict.value == "fail", result.log
    assert "Deployment default/models" in scenario.reason
    assert "files.downloads.example" in scenario.reason
    assert 'internet = ["files.downloads.example"]' in " ".join(result.log.split())


def test_firewall_of_the_machine_makes_the_run_unknown_and_names_the_fix(
    engine: Engine, tmp_path: Path
) -> None:
    # As ufw does, in the engine's private network.
    rule = ("INPUT", "-i", "br-+", "-m", "conntrack", "--ctstate", "NEW", "-j", "DROP")
    iptables = (
        "docker",
        "run",
        "--rm",
        "--network=host",
        "--cap-add=NET_ADMIN",
        "--entrypoint=iptables",
        NODE_IMAGE,
    )
    suite = _create_suite(engine, tmp_path, "")
    engine.run(*iptables, "-I", *rule)
    try:
        result = suite.run_bootstrap()
    finally:
        engine.run(*iptables, "-D", *rule)

    assert "\nunknown: " in result.log, result.log
    assert "fail" not in result.verdicts.values()
    assert "sudo ufw allow from" in " ".join(result.log.split())
    assert engine.list_clusters() == []
