"""A draft says what it is not sure of and what it cannot describe, and loses no part by another."""

import tomllib

import pytest

from clusterspec.cli.discovery import draft, networks, observability, platform, unsupported
from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.logins import discover_logins
from clusterspec.nightly.preflight import additions
from clusterspec.target.inventory.load import validate_document
from tests.unit.cli.discovery.clusters import known_of
from tests.unit.probes import logins
from tests.unit.probes.logins import APP, FRONT, OTHER, PROVIDER, Web, page, redirect, request
from tests.unit.probes.sites import sites

WAY = [Fact("cluster.name", "home"), Fact("cluster.context", "home")]
HOST = "services.identity.host"


def program(name, image, port=80, **variables):
    """A Deployment with its Service."""
    metadata, labels = {"namespace": "apps", "name": name}, {"instance": name}
    container = {"image": f"{image}:1", "env": [{"name": key, "value": to} for key, to in variables.items()]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    return {
        "Deployment": [{"metadata": metadata, "spec": {"template": template}}],
        "Service": [{"metadata": metadata, "spec": {"selector": labels, "ports": [{"port": port}]}}],
    }


def route(host, service, path="/"):
    rule = {"host": host, "http": {"paths": [{"path": path, "backend": {"service": {"name": service}}}]}}
    return {
        "Ingress": [{"metadata": {"namespace": "apps", "name": host + service}, "spec": {"rules": [rule]}}]
    }


def node(name, system="NixOS", ready="True"):
    status = {"nodeInfo": {"osImage": system}, "conditions": [{"type": "Ready", "status": ready}]}
    return {"Node": [{"metadata": {"name": name}, "status": status}]}


def cluster(*parts):
    kinds = {kind for objects in parts for kind in objects}
    return known_of({kind: [item for objects in parts for item in objects.get(kind, ())] for kind in kinds})


AUTHENTIK = program("authentik", "goauthentik/server")
BOTH = (AUTHENTIK, route(APP, "authentik"), route(PROVIDER, "authentik"))


@pytest.fixture
def provider(tmp_path, monkeypatch):
    """``provider(answers, *objects)`` returns the facts about it by key."""
    with sites(tmp_path, logins.HOSTS, Web()) as served:
        monkeypatch.setenv("SSL_CERT_FILE", str(served.roots))

        def facts(answers, *parts):
            served.answer = Web({f"https://{PROVIDER}/": page("<script src=a></script>"), **answers})
            known = cluster(*parts)
            found = [*discover_logins(known, served), *platform.discover_services(known)]
            return {fact.key: fact for fact in reversed(found)}

        yield facts


def test_provider_host_is_chosen_by_the_login_redirect(provider):
    found = provider(logins.healthy(), *BOTH)
    assert (found[HOST].value, found[HOST].needs_review) == (PROVIDER, False)
    assert found["identity.issuer"].value.startswith(f"https://{PROVIDER}/")


def test_provider_host_is_chosen_by_a_client_setting(provider):
    client = program("wiki", "wiki", OIDC=f"https://{PROVIDER}/application/o/wiki/", URL=FRONT)
    found = provider({}, *BOTH, client)
    assert (found[HOST].value, found[HOST].needs_review) == (PROVIDER, False)


def test_provider_host_without_evidence_is_a_guess_that_lists_all_candidates(provider, tmp_path):
    found = provider({}, *BOTH)
    assert {found[HOST].value, *found[HOST].others} == {APP, PROVIDER}
    made = draft.render_draft([*WAY, *found.values()], tmp_path / "a.toml")
    assert APP not in str(tomllib.loads(made.text))
    assert made.incomplete == ("identity",)


@pytest.mark.parametrize(
    ("answers", "routes"),
    [
        ({FRONT: redirect(request(f"https://{OTHER}/authorize"))}, [route(APP, "authentik")]),
        ({}, [route(APP, "authentik", "/outpost.goauthentik.io"), route(APP, "wiki")]),
    ],
    ids=["through its proxy", "with forward authentication"],
)
def test_a_proxied_application_is_not_the_provider_even_as_its_only_host(provider, answers, routes):
    assert provider(answers, AUTHENTIK, *routes).keys().isdisjoint({HOST, "identity.issuer"})


def test_tied_candidates_are_counted_as_guesses_and_marked_for_review(tmp_path):
    known = cluster(*(program(name, "prom/prometheus", 9090) for name in ("new", "old")))
    rivals = [Fact("dns.owner_id", "a"), Fact("vault.engine", "kv", "one"), Fact("vault.engine", "team")]
    made = draft.render_draft([*WAY, *observability.discover_metrics(known), *rivals], tmp_path / "a.toml")
    assert 'service = "apps/new"  # check this: Deployment apps/new; it could also be apps/old' in made.text
    assert "check this: one; it could also be team" in made.text
    assert (tomllib.loads(made.text)["metrics"], made.guessed) == ({"service": "apps/new"}, 2)


def test_agreeing_sources_or_a_guess_beside_a_fact_are_not_a_tie(tmp_path):
    facts = [Fact("vault.engine", "a"), Fact("vault.engine", "a"), Fact("vault.engine", "b", guess=True)]
    assert draft.render_draft([*WAY, *facts], tmp_path / "a.toml").guessed == 0


def test_alertmanager_is_drafted_and_unsupported_products_are_listed(tmp_path):
    known = cluster(
        program("mimir", "grafana/mimir"),
        program("alertmanager", "prom/alertmanager", 9093),
        program("git", "codeberg.org/forgejo/forgejo"),
        *(program("photos", "immich"), route(APP, "photos")),
        *(node("one", "Talos (v1.11.5)"), node("laptop")),
    )
    made = draft.render_draft([*WAY, *observability.discover_alerts(known)], tmp_path / "a.toml")
    assert tomllib.loads(made.text)["alerts"] == {"service": "apps/alertmanager"}
    assert [line.partition(":")[0] for line in unsupported.describe_unsupported(known)] == [
        "mimir (Deployment apps/mimir)",
        "forgejo (Deployment apps/git)",
        "Talos on 1 of 2 nodes",
        f"the applications at {APP}",
    ]


def test_unparsable_object_does_not_stop_the_other_discovery_functions(monkeypatch):
    odd = program("prometheus", "prom/prometheus")
    odd["Service"][0]["spec"]["ports"] = [{"name": "without a number"}]
    known, notes = cluster(odd, program("grafana", "grafana/grafana", 3000)), []
    monkeypatch.setattr(draft, "collect_option_facts", lambda *_: WAY)
    monkeypatch.setattr(draft, "_list_slow_tasks", lambda *_: ())
    assert "dashboards.service" in {fact.key for fact in draft.collect_facts(None, known.cluster, notes)}
    assert "discover_metrics could not parse an object (KeyError)" in notes


def test_unresponsive_worker_is_guessed_to_be_an_optional_node():
    (fact,) = networks.discover_optional_nodes(
        cluster(node("laptop", ready="Unknown"), node("sick", ready="False"))
    )
    assert (fact.key, fact.value, fact.guess) == ("cluster.optional_nodes", ["laptop"], True)


def test_suggested_inventory_addition_is_one_that_alone_enables_scenarios(tmp_path):
    nodes = [{"name": "one", "role": "worker", "address": "192.0.2.1"}]
    document = {"cluster": {"name": "home", "context": "home"}, "nodes": nodes}

    def best(**more):
        return additions.find_best_addition(validate_document(document | more, tmp_path / "a.toml"))[0]

    assert best() == "the inventory has no [gitops]"
    assert best(gitops={}) == "the inventory has no [metrics]"
    # Prometheus is reached through its pods.
    assert "[metrics]" not in best(gitops={}, out_of_reach={"places": ["pods"]})
