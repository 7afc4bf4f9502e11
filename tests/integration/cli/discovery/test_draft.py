"""An inventory is drafted right from the lab, seen as a stranger's cluster, and from a renamed one."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.cli.discovery import networks
from clusterspec.cli.discovery.draft import Draft, build_draft, render_draft
from clusterspec.cli.discovery.fact import Fact
from clusterspec.target.inventory import load
from tests.unit.cli.discovery import paper
from tests.unit.cli.discovery.clusters import known_of
from tests.unit.cli.discovery.measure import confirmed, measure
from tests.unit.cli.discovery.strangers import Stranger, stranger
from tests.unit.cli.discovery.town import Town

RIGHT, WRONG = 0.8, 0.02


@pytest.fixture(scope="module", params=[False, True], ids=["as it is", "renamed"])
def cluster(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stranger]:
    with stranger(tmp_path_factory.mktemp("cluster"), other=request.param) as found:
        yield found


@pytest.fixture(scope="module")
def made(cluster: Stranger) -> Draft:
    return build_draft(cluster.sources)


def test_draft_has_mostly_correct_keys_and_few_wrong_ones(cluster: Stranger, made: Draft) -> None:
    assert (made.missing, made.notes) == ((), ())
    found = measure(confirmed(cluster.sources), cluster.truth)
    right, wrong = found.shares
    assert right >= RIGHT, str(found)
    assert wrong <= WRONG, str(found)
    assert [
        key for key in (*found.missing, *found.wrong) if key.startswith(("metrics.", "alerts.", "logs."))
    ] == []


def test_the_cluster_is_only_read_and_no_secret_leaves_it(cluster: Stranger, made: Draft) -> None:
    assert {each.split()[0] for each in cluster.asked} == {"GET"}
    assert [each for each in cluster.asked if "/secrets" in each and "(metadata)" not in each] == []
    assert paper.CANARY not in made.text


def test_an_inventory_can_be_drafted_from_the_kubernetes_api_alone(cluster: Stranger) -> None:
    """Without names, websites and a VPS less is known, and the loader accepts it all the same."""
    place = cluster.sources.workstation
    assert isinstance(place, Town)
    api = {host: port for host, port in place.ports.items() if host == str(cluster.truth.vips.api)}
    alone = replace(cluster.sources, workstation=replace(place, ports=api), ssh="", vps=None)
    made = build_draft(alone)
    assert made.missing == ()
    found = measure(confirmed(alone), cluster.truth)
    right, wrong = found.shares
    assert right >= 0.7, str(found)
    assert wrong <= WRONG, str(found)
    assert "# [vps]: not found. Where to look: --ssh=USER@HOST finds it." in made.text


def test_unreadable_kinds_are_noted_in_the_draft(cluster: Stranger) -> None:
    cluster.objects.denied = frozenset({("list", "secrets"), ("list", "cronjobs")})
    try:
        made = build_draft(cluster.sources)
    finally:
        cluster.objects.denied = frozenset()
    assert [each.partition(" (")[0] for each in made.notes] == [
        "not readable: CronJob",
        "not readable: Secret",
    ]
    assert made.missing == ()
    # The Secrets that pods and ExternalSecrets name are known all the same.
    assert 'name = "gitea-oauth-client-secret", key = "secret"' in made.text


def test_invalid_or_incomplete_values_become_comments(tmp_path: Path) -> None:
    facts = [
        Fact("cluster.domain", "example,org", "a typo"),
        Fact("storage.class_name", "fast", "the cluster"),
        Fact("acme.issuer", "public", "the cluster"),
        Fact("node.interface", "eth0"),
    ]
    made = render_draft(facts, tmp_path / "mine.toml")
    assert '# domain = …  # not found; found "example,org"; allowed: a DNS name' in made.text
    assert 'class_name = "fast"  # the cluster' in made.text.splitlines()
    assert "# Not complete: add acme.environment." in made.text
    assert '# issuer = "public"  # the cluster' in made.text
    assert "interface =" not in made.text  # it is the default
    assert made.missing == ()


@pytest.mark.parametrize(
    ("facts", "comment"),
    [
        (
            {"nodes": [{"name": "six", "role": "worker", "address": ""}]},
            "# [[nodes]]: nodes[six].address: found",
        ),
        (
            {"pools": [{"name": "a", "addresses": ["10.0.0.9-10.0.0.1"], "auto_assign": True}]},
            "# [[pools]]: ",
        ),
        (
            {
                "identity.kind": "keycloak",
                "identity.issuer": "https://a.example",
                "identity.allowed_group": "g",
            },
            "# [identity]: services.identity: found nothing",
        ),
        ({"cluster.domain": "a\n[oops"}, "# domain = …"),
    ],
)
def test_a_draft_with_invalid_discovered_values_still_loads(facts, comment, tmp_path: Path) -> None:
    way = {"cluster.name": "home", "cluster.kubeconfig": "k", "credentials.k.environment": "KUBECONFIG"}
    made = render_draft([Fact(*each) for each in (way | facts).items()], tmp_path / "mine.toml")
    assert made.missing == ()
    assert comment in made.text
    (tmp_path / "mine.toml").write_text(made.text)
    assert load(tmp_path / "mine.toml").cluster.name == "home"


def test_pools_and_networks_are_drafted_as_their_ipv4_parts() -> None:
    def pool(name, *addresses):
        return {"metadata": {"name": name}, "spec": {"addresses": addresses}}

    kubeadm = {
        "ClusterConfiguration": "podSubnet: 2001:db8:42::/56,10.42.0.0/16\nserviceSubnet: 10.43.0.0/16"
    }
    objects = {
        "IPAddressPool": (
            pool("both", "10.0.3.100/28", "2001:db8::/120"),
            pool("six", "2001:db8::1-2001:db8::9"),
        ),
        "ConfigMap": ({"metadata": {"namespace": "kube-system", "name": "kubeadm-config"}, "data": kubeadm},),
    }
    known = known_of(objects)
    facts = (*networks.discover_pools(known), *networks.discover_vips(known), *networks.discover_cidrs(known))
    assert {one.key: one.value for one in facts} == {
        "pools": [{"name": "both", "addresses": ["10.0.3.96/28"], "auto_assign": True}],
        "routes.advertised": "10.0.3.96/28",
        "cluster.pod_network": "10.42.0.0/16",
        "cluster.service_network": "10.43.0.0/16",
    }
