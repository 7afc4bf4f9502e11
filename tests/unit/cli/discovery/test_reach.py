"""What the workstation lacks is found, and neither that nor a guess is judged."""

import tomllib
from dataclasses import dataclass, field

import pytest

from clusterspec.cli.discovery import networks, platform, reach
from clusterspec.cli.discovery.draft import render_draft
from clusterspec.cli.discovery.fact import Fact
from clusterspec.probes.nodes import skew
from clusterspec.target.inventory.load import validate_document
from clusterspec.target.inventory.needs import explain_first_unmet, parse_needs
from tests.unit.cli.discovery.clusters import known_of

WAY = {"cluster.name": "home", "cluster.kubeconfig": "k", "credentials.k.environment": "KUBECONFIG"}


@dataclass(frozen=True)
class Network:
    """Stands in for the workstation. closed: addresses and ports. kubelets: the status through the API, by node."""

    closed: set = field(default_factory=set)
    kubelets: dict = field(default_factory=dict)

    def connects(self, port, host):
        return self.closed.isdisjoint({port, host})

    def can_reach_api(self, address):
        return self.connects(6443, address)

    def kubelet_status(self, name):
        return self.kubelets.get(name, 200)


def node(number, *, ready="True", system="Debian"):
    labels = {"node-role.kubernetes.io/control-plane": ""} if number == 1 else {}
    status = {
        "addresses": [{"type": "InternalIP", "address": f"192.0.2.{number}"}],
        "conditions": [{"type": "Ready", "status": ready}],
        "nodeInfo": {"osImage": system},
    }
    return {"metadata": {"name": f"n{number}", "labels": labels}, "status": status}


def cluster(**objects):
    return known_of(objects, "https://api.example")


def inventory(tmp_path, *facts, **values):
    given = [Fact(key.replace("__", "."), value) for key, value in (WAY | values).items()]
    return validate_document(
        tomllib.loads(render_draft([*given, *facts], tmp_path / "mine.toml").text), tmp_path / "mine.toml"
    )


@pytest.mark.parametrize(
    ("network", "places"),
    [
        (Network(), []),
        (Network({2379}), ["etcd"]),
        (Network({"192.0.2.2"}), ["kubelets"]),
        (Network({"192.0.2.3"}), []),  # it is not Ready
        (Network({"wiki.example"}), []),  # from the nodes' network, that is an outage
        (Network({"wiki.example", 10250}), ["kubelets", "websites"]),
        (Network(kubelets={"n1": 500}), []),
        (Network(kubelets={"n1": 403, "n2": 403}), ["node-proxy"]),
        (Network(kubelets={"n1": 500, "n2": None}), ["node-proxy", "pods"]),
    ],
)
def test_closed_port_is_marked_out_of_reach_but_a_cluster_failure_is_not(network, places):
    paths = [{"path": "/", "backend": {"service": {"name": "wiki", "port": {"number": 80}}}}]
    rules = [{"host": "wiki.example", "http": {"paths": paths}}]
    ingress = {"metadata": {"namespace": "wiki", "name": "wiki"}, "spec": {"rules": rules}}
    known = cluster(Node=(node(1), node(2), node(3, ready="Unknown")), Ingress=(ingress,))
    assert [
        name for fact in reach.discover_unreachable_endpoints(known, network) for name in fact.value
    ] == places


@pytest.mark.parametrize(
    ("url", "server"),
    [
        ("https://git.example/me/home.git", ("git.example", 443)),
        ("ssh://git@git.example:2222/me/home", ("git.example", 2222)),
        ("git@git.example:me/home.git", ("git.example", 22)),
        ("https://git.example:port/", None),
        ("", None),
    ],
)
def test_git_server_is_parsed_from_every_url_form(url, server):
    assert reach.parse_git_server(url) == server


@pytest.mark.parametrize(
    ("tags", "key", "entry"),
    [
        (["needs:reach=kubelets"], "places", "kubelets"),
        (["needs:talos-nodes"], "programs", "talosctl"),
        (["needs:probe"], "programs", "kubectl"),
        (["needs:probe"], "places", "pods"),
        (["browser"], "programs", "chromium"),
    ],
)
def test_scenario_is_unsupported_if_its_need_is_listed_as_out_of_reach(tags, key, entry, tmp_path):
    has = {"node__services": "talos", "probe__namespace": "a", "probe__daemonset": "b", "probe__image": "c"}
    assert explain_first_unmet(inventory(tmp_path, **has), parse_needs(tags)) == ""
    without = inventory(tmp_path, Fact(f"out_of_reach.{key}", [entry]), **has)
    assert explain_first_unmet(without, parse_needs(tags)).endswith(f"(out_of_reach.{key})")


@pytest.mark.parametrize(
    ("values", "talos", "conventions"),
    [
        ({}, False, False),
        ({"node__services": "talos"}, True, True),
        ({"node__services": "talos", "cluster__conventions": False}, True, False),
        ({"cluster__conventions": True}, False, True),
    ],
)
def test_talos_and_platform_conventions_are_separate_inventory_keys(values, talos, conventions, tmp_path):
    found = inventory(tmp_path, **values)
    met = [not explain_first_unmet(found, [need]) for need in ("talos-nodes", "conventions", "product=vault")]
    assert met == [talos, conventions, conventions]


def test_guessed_value_is_commented_out_with_the_table_that_requires_it(tmp_path):
    guesses = (
        Fact("routes.advertised", "192.0.2.0/28", "near the pools", guess=True),
        Fact("storage.class_name", "fast", "one of two", guess=True),
    )
    found = inventory(tmp_path, *guesses)
    assert (found.routes.advertised, found.storage) == (None, None)
    assert (
        '# advertised = "192.0.2.0/28"  # check this: near the pools'
        in render_draft(guesses, tmp_path / "a").text
    )


def test_a_cluster_runs_talos_only_if_every_node_does():
    talos = node(1, system="Talos (v1.12.1)")
    assert networks.runs_talos(cluster(Node=(talos,)))
    assert not networks.runs_talos(cluster(Node=(talos, node(2, system="NixOS"))))


@pytest.mark.parametrize(("address", "drafted"), [("10.244.1.7", ["10.244.0.0/16"]), ("192.168.5.7", [])])
def test_pod_cidr_that_pods_do_not_use_is_not_drafted(address, drafted):
    settings = {
        "metadata": {"namespace": "kube-system", "name": "kubeadm"},
        "data": {"podSubnet": "10.244.0.0/16"},
    }
    pod = {"metadata": {"namespace": "wiki", "name": "wiki"}, "status": {"podIP": address}}
    assert [
        fact.value for fact in networks.discover_cidrs(cluster(ConfigMap=(settings,), Pod=(pod,)))
    ] == drafted


@pytest.mark.parametrize(("schedule", "drafted"), [("0 3 * * *", 1), ("@daily", 1), ("0 3 * * 0", 0)])
def test_only_a_daily_etcd_snapshot_schedule_is_drafted(schedule, drafted):
    pod = {"containers": [{"command": ["sh", "-c", "etcdctl snapshot save /backup"]}]}
    spec = {"schedule": schedule, "jobTemplate": {"spec": {"template": {"spec": pod}}}}
    job = {"metadata": {"namespace": "kube-system", "name": "backup"}, "spec": spec}
    assert len(list(platform.discover_backups(cluster(CronJob=(job,))))) == drafted


@pytest.mark.parametrize(
    ("kubelet", "supported"),
    [("v1.34.9+k3s1", True), ("v1.31.0-eks-1", True), ("v1.30.0", False), ("v1.35.0", False), ("", False)],
)
def test_a_kubelet_is_supported_if_at_most_three_minor_versions_older_than_the_api_server(kubelet, supported):
    assert skew.is_supported("v1.34.3", kubelet) is supported
