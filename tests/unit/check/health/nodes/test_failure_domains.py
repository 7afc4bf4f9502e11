"""What the loss of a zone takes along."""

import json

import pytest

from clusterspec import cli
from clusterspec.check import health
from clusterspec.check.health.nodes import failure_domains
from clusterspec.check.health.scenarios.selection import select_opt_in_findings
from tests.apiserver.site import Site
from tests.unit.check.health.backups import objects
from tests.unit.check.health.examples.nodes import failure_domains as examples
from tests.unit.check.health.objects import asks, placed


@pytest.fixture
def site():
    site = Site("shop")
    examples.zones(site)
    return site


def without(site, zone):
    return failure_domains.simulate_domain_loss(objects.taken(site), "zone", zone)


def test_workloads_move_to_surviving_nodes_only_while_capacity_lasts(site):
    placed(site, "a", "first", app=asks("3Gi"))
    placed(site, "b", "second", app=asks("3Gi"))
    placed(site, "ac", "spread")
    loss = without(site, "home")
    assert [workload.name for workload in loss.moved] == ["first"]
    assert [(workload.name, "memory" in why) for workload, why in loss.stopped.items()] == [("second", True)]


def test_a_stateful_set_stops_only_if_it_loses_its_majority(site):
    for number, home in enumerate("abc"):
        examples.local_claim(site, f"data-db-{number}", home)
    placed(site, "abc", "db", kind="StatefulSet")
    for number, pod in enumerate(site.items[-3:]):
        pod["spec"]["volumes"] = [objects.mounting(f"data-db-{number}")[0]]
    assert [*without(site, "home").stopped.values()] == ["1 of its 3 pods remain, which is not a majority"]
    loss = without(site, "cloud")
    assert (loss.stopped, [stored.has_peers for stored in loss.data]) == ({}, [True])


@pytest.mark.parametrize(("nodes", "is_gone"), [("ab", True), ("ac", False)])
def test_a_longhorn_volume_is_lost_only_if_all_replicas_are_in_the_lost_zone(site, nodes, is_gone):
    objects.claim(site)
    placed(site, "c", volumes=[objects.mounting("data")[0]])
    objects.longhorn(site)
    for name in nodes:
        objects.of_tool(site, "longhorn", "Replica", name, {"nodeID": name, "volumeName": "pv-data"})
    loss = without(site, "home")
    assert (bool(loss.stopped), [bool(stored.backup) for stored in loss.data]) == (is_gone, [True] * is_gone)


def test_the_control_plane_is_reported_only_if_it_loses_its_majority(site):
    for node in site.items[1:]:
        node["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = ""
    assert without(site, "home").control_plane == "2 of the 3 control-plane nodes are there"
    assert without(site, "cloud").control_plane == ""


def test_a_failure_domain_label_that_no_node_has_is_a_finding(site):
    (finding,) = select_opt_in_findings(objects.taken(site, failure_domains=("zones",)), "spreading")
    assert str(finding) == "Label zones: StopsWithDomain: no node has this label"


@pytest.mark.parametrize(
    ("label", "status", "words"),
    [
        ("zone=home", 1, "gone   PersistentVolumeClaim shop/data: it has no backup elsewhere"),
        ("zone=cloud", 0, "nothing stops, and no data is gone"),
        ("zone=moon", 4, "the values are cloud and home"),
        ("zones", 4, "no node has the label zones"),
    ],
)
def test_the_without_command_prints_the_loss_and_sets_its_exit_status(tmp_path, capsys, label, status, words):
    health.save(examples.volume_and_backup_at_home(Site("shop")), tmp_path / "snapshot.json")
    arguments = ["without", label, "--snapshot", str(tmp_path / "snapshot.json")]
    assert cli.main(arguments) == status
    assert words in "".join(capsys.readouterr())
    cli.main([*arguments, "--output", "json"])
    assert json.loads(capsys.readouterr().out)["exit_status"] == status
