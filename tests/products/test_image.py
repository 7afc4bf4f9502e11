"""The image of the suite runs as a pod does: read-only, as any user, in a container of runc."""

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import requests

from clusterspec.lab.artifacts import system, tools
from clusterspec.lab.nightly_image import build
from clusterspec.lab.nightly_image.build import TAG, BuiltImage
from clusterspec.lab.nightly_image.layers import RESULTS, USER
from clusterspec.nightly.preflight.required_programs import REQUIRED_PROGRAMS
from clusterspec.probes.waiting import Timeouts, eventually
from tests.architecture.code import ROOT
from tests.ports import free_port
from tests.products.conftest import certificate, running
from tests.products.nightly.test_nightly_timer import KUBECONFIG, inventory
from tests.unit.probes.servers import Authority

ANY_USER = 1_000_660_000
"""A user without an account, as OpenShift chooses one."""
PAGE = """
import functools, http.server, pathlib, tempfile, threading
from clusterspec.probes.browser.session import Browser
from clusterspec.probes.vantage import LocalVantage

class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"<title>a page</title>here")

server = http.server.HTTPServer(("127.0.0.1", 0), Page)
threading.Thread(target=server.serve_forever, daemon=True).start()
with Browser(pathlib.Path(tempfile.mkdtemp()), None) as browser:
    with browser.visitor(LocalVantage("here")) as visitor:
        print(visitor.open(f"http://127.0.0.1:{server.server_port}/"))
"""
LACKING = {"talosctl", "tcpdump"}
"""Programs that Debian does not have, or that run on the VPS only."""


@pytest.fixture(scope="module")
def image() -> BuiltImage:
    return build.build()


@dataclass(frozen=True)
class Pods:
    """Runs pods of the image. mounts: paths in a pod, with the folders behind them."""

    bundle: Path
    mounts: Mapping[str, Path]

    def run(self, *argv: str, user: int = ANY_USER, **environment: str) -> subprocess.CompletedProcess[str]:
        """Run a command instead of the image's own; without words, the image's own."""
        settings = json.loads((self.bundle / "image.json").read_text())
        process = settings["process"]
        process |= {"terminal": False, "args": [*process["args"][:1], *argv] if argv else process["args"]}
        process["user"] = {"uid": user, "gid": 0}
        process["env"] += [f"{name}={value}" for name, value in environment.items()]
        process["capabilities"] = {}
        process["noNewPrivileges"] = True
        settings["root"]["readonly"] = True
        settings["mounts"] += [
            {"destination": "/tmp", "type": "tmpfs", "source": "tmpfs", "options": ["mode=1777"]},
            *(_bound(to, source) for to, source in self.mounts.items()),
        ]
        (self.bundle / "config.json").write_text(json.dumps(settings))
        runc = ("runc", f"--root={self.bundle / 'state'}", "run", f"--bundle={self.bundle}")
        command = system.command(tools.system(), [*runc, f"clusterspec-{self.bundle.parent.name}"])
        return subprocess.run(command, capture_output=True, text=True, check=False)


def _bound(to: str, source: Path) -> dict[str, Any]:
    options = ["rbind", "rw" if to == RESULTS else "ro"]
    return {"destination": to, "type": "bind", "source": str(source), "options": options}


@pytest.fixture(scope="module")
def pods(image: BuiltImage, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pods]:
    folder = tmp_path_factory.mktemp("pods")
    subprocess.run(
        ["umoci", "unpack", f"--image={image.layout}:{TAG}", folder / "bundle"],
        check=True,
        capture_output=True,
    )
    (folder / "bundle/config.json").rename(folder / "bundle/image.json")
    for name in ("settings", "results", "results/node-exporter"):
        (folder / name).mkdir()
        (folder / name).chmod(0o777)
    settings = {"core.toml": inventory(), "core.pins": (ROOT / "inventories/lab.pins").read_text()}
    for name, text in settings.items():
        (folder / "settings" / name).write_text(text)
    (folder / "settings/kubeconfig").write_text(KUBECONFIG)
    yield Pods(
        folder / "bundle",
        {
            RESULTS: folder / "results",
            "/etc/clusterspec": folder / "settings",
            "/repository": ROOT / "tests/repository/obeys",
        },
    )
    shutil.rmtree(folder)


def test_entry_point_starts_python_in_the_checkout_as_the_image_user(pods: Pods) -> None:
    settings = json.loads((pods.bundle / "image.json").read_text())
    assert settings["process"]["user"]["uid"] == USER
    assert settings["process"]["cwd"] == "/opt/clusterspec"
    done = pods.run(user=USER)
    assert "usage: clusterspec nightly" in done.stdout, done.stderr


def test_a_pod_has_a_read_only_root_and_sees_no_host_files(pods: Pods) -> None:
    seen = "import os, pathlib; print(os.getuid(), pathlib.Path('/etc/hostname').exists(), *sorted(os.listdir('/opt')))"
    done = pods.run("-c", seen)
    assert done.stdout == f"{ANY_USER} False clusterspec python\n", done.stderr
    assert "Read-only file system" in pods.run("-c", "open('/opt/clusterspec/new', 'w')").stderr


def test_repository_checks_run_and_are_reported(pods: Pods) -> None:
    done = pods.run("-m", "pytest", "-q", "-m", "decision", "--repository=/repository")
    assert done.returncode == 0, done.stdout + done.stderr
    results = json.loads((pods.mounts[RESULTS] / "results.json").read_text())
    assert results["counts"]["pass"] > 20


def test_scheduled_run_reports_an_unreachable_cluster_as_unknown(pods: Pods) -> None:
    done = pods.run(
        "-m",
        "nightly",
        "--inventory=/etc/clusterspec/core.toml",
        KUBECONFIG="/etc/clusterspec/kubeconfig",
        HEARTBEAT="5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278",
    )
    assert done.returncode == 2, done.stdout + done.stderr
    assert "lab is unknown: cannot observe the identity of the cluster" in done.stdout


def test_chromium_opens_a_page(pods: Pods) -> None:
    done = pods.run("-c", PAGE)
    assert "(HTTP 200, 'a page')" in done.stdout, done.stderr


def test_required_programs_are_in_the_image(pods: Pods) -> None:
    wanted = sorted({"bash", "git", "ssh", *(program.name for program in REQUIRED_PROGRAMS)} - LACKING)
    find = f"import shutil; print(*[each for each in {wanted} if not shutil.which(each)])"
    assert pods.run("-c", find).stdout == "\n"


def test_ssh_starts_for_a_uid_without_a_passwd_entry(pods: Pods) -> None:
    ssh = "import subprocess; subprocess.run(['ssh', '-p', '1', '127.0.0.1'])"
    assert "port 1: Connection refused" in pods.run("-c", ssh).stderr


def test_pushed_image_has_the_same_digest_in_the_registry(
    image: BuiltImage, tmp_path: Path, authority: Authority
) -> None:
    port, pem = free_port(), certificate(authority, "127.0.0.1")
    (tmp_path / "registry.yaml").write_text(
        json.dumps(
            {
                "version": 0.1,
                "storage": {"filesystem": {"rootdirectory": str(tmp_path / "images")}},
                "http": {"addr": f"127.0.0.1:{port}", "tls": {"certificate": str(pem), "key": str(pem)}},
            }
        )
    )
    manifest = f"https://127.0.0.1:{port}/v2/tools/clusterspec/manifests/1"
    push = [
        sys.executable,
        "-m",
        "clusterspec",
        "lab",
        "image",
        f"--push=127.0.0.1:{port}/tools/clusterspec:1",
    ]
    environment = {**os.environ, "SSL_CERT_FILE": str(authority.file)}
    registry = system.command(tools.system(), ["docker-registry", "serve", str(tmp_path / "registry.yaml")])
    with running(tmp_path, *registry, environment={"PATH": os.defpath}):
        eventually(
            lambda: _answers(f"https://127.0.0.1:{port}/v2/", authority.file),
            bool,
            expected="the registry answers",
            timeouts=Timeouts(within=30.0, every=0.2),
        )
        done = subprocess.run(push, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        accepted = {"Accept": "application/vnd.oci.image.manifest.v1+json"}
        found = requests.get(manifest, headers=accepted, verify=str(authority.file), timeout=9)
    assert found.headers["Docker-Content-Digest"] == image.digest


def _answers(url: str, roots: Path) -> bool:
    try:
        return requests.get(url, verify=str(roots), timeout=5).ok
    except requests.ConnectionError:
        return False


def test_the_same_inputs_give_the_same_image(image: BuiltImage, tmp_path: Path) -> None:
    assert build.build(root=tmp_path).digest == image.digest
