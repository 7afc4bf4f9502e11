"""`clusterspec next-node` between two nodes, on a cluster that is red for something else."""

import threading

import pytest

from clusterspec import cli
from tests.apiserver.objects import Namespace, condition, crashing
from tests.apiserver.test_one_engine import add_node

NODE = "/api/v1/nodes/first"


@pytest.fixture(scope="module")
def cluster(apiserver):
    add_node(apiserver, "first", condition("Ready", "True"))
    Namespace(apiserver, "shop").workload("wiki", crashing())
    return apiserver


@pytest.fixture(autouse=True)
def _without_inventory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def cordon(cluster, *, closed):
    cluster.request("PUT", NODE, cluster.request("GET", NODE) | {"spec": {"unschedulable": closed}})


def test_next_node_waits_until_the_previous_node_is_uncordoned(cluster, capsys):
    access = ("--kubeconfig", str(cluster.kubeconfig))
    assert cli.main(["check", "--no-logs", *access]) == 1
    cordon(cluster, closed=True)
    assert cli.main(["next-node", *access]) == 1
    assert "Node first  Cordoned" in capsys.readouterr().out
    returning = threading.Timer(2, cordon, [cluster], {"closed": False})
    returning.start()
    assert cli.main(["next-node", "--wait", "2m", *access]) == 0
    returning.join()
    assert "loopback: safe to drain the next node" in capsys.readouterr().out


def test_next_node_is_unknown_without_permissions(cluster):
    assert cli.main(["next-node", "--kubeconfig", str(cluster.kubeconfig_of("alice"))]) == 2
