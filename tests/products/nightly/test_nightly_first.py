"""From `pip install` to the first heartbeat, by the commands of the manual; ``-s`` prints their times."""

import subprocess
import sys

import pytest

from tests.apiserver import objects
from tests.apiserver.server import started
from tests.apiserver.test_tutorial import NODE, application, give_a_pod, kubelet
from tests.architecture.code import ROOT
from tests.products.nightly import first_night
from tests.products.variant import VariantLab


@pytest.fixture
def folder(tmp_path):
    first_night.install(tmp_path)
    return tmp_path


@pytest.fixture
def cluster(tmp_path_factory, monkeypatch):
    """A real API server. The test plays the kubelet of its one node."""
    with started(tmp_path_factory.mktemp("api")) as server, kubelet(server) as port:
        status = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": port}},
        }
        body = [{"op": "add", "path": f"/status/{key}", "value": value} for key, value in status.items()]
        node = objects.k3s_node(server, NODE)
        server.request("PATCH", f"{node}/status", body, content_type="application/json-patch+json")
        application(server, "wiki", "wiki", objects.READY)
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig))
        yield server


def test_first_setup_takes_at_most_six_commands():
    saving_the_inventory = 1
    assert saving_the_inventory + len(first_night.STEPS) <= 6


def test_documented_setup_works_and_notifies_only_about_changes(folder, cluster):
    night = first_night.NIGHT[-1][0]
    with first_night.user(folder) as user:
        user.follows_the_manual()
        told = len(user.titles())
        for status, expected, news in ((objects.crashing(), 1, 1), (None, 1, 1), (objects.READY, 0, 2)):
            if status:
                give_a_pod(cluster, "wiki", "wiki", status)
            done = user.run(night)
            assert (done.returncode, len(user.titles()) - told) == (expected, news), done.stdout + done.stderr
        red, green = user.titles()[told:]
        assert ("Deployment wiki/wiki" in red, " is green" in green) == (True, True), (red, green)


def test_documented_setup_works_on_the_gateway_variant(folder):
    lab = VariantLab("gateway")
    with lab.built():
        argv = [lab.home / "workstation", sys.executable, "-m", "tests.products.nightly.first_night", folder]
        assert subprocess.run(argv, cwd=ROOT, check=False).returncode == 0
