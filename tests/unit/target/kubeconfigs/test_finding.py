"""The cluster is found as kubectl finds it, and a run stays with it."""

from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.bootstrap.rebuild import live
from clusterspec.probes.kubernetes import Api, identity
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target import credentials, kubeconfig
from clusterspec.target.existing import ExistingProvider, WrongCluster
from clusterspec.target.inventory import Credential, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions
from clusterspec.target.rebuild_journal import Journal
from tests.unit.target.kubeconfigs.clusters import write

HERE = LocalVantage("here")
MINIMAL = Path(__file__).parents[1] / "inventory/good/minimal.toml"


def inventory_of(file, **cluster):
    read = load(MINIMAL)
    return replace(
        read, cluster=replace(read.cluster, **cluster), credentials={"kubeconfig": Credential(file=file)}
    )


def test_replacing_the_ca_file_does_not_make_a_resolved_kubeconfig_trust_another_cluster(
    home, staging, production
):
    (home / "ca.crt").write_bytes(production.authority.file.read_bytes())
    file = write(home / "config", staging, certificate_authority_data="", certificate_authority="ca.crt")
    path = kubeconfig.find(file).path
    (home / "ca.crt").write_bytes(staging.authority.file.read_bytes())
    assert identity(Api(file, HERE)) == "staging"
    with pytest.raises(CannotObserve, match="certificate"):
        identity(Api(path, HERE))


def test_worker_without_the_kubeconfig_copy_refuses_another_cluster(home, staging, production):
    file = write(home / "config", production, staging)
    options = ProviderOptions(identity="staging", kubeconfig=home / "gone")
    with pytest.raises(
        WrongCluster, match="leads to the cluster production, but this run began with staging"
    ):
        ExistingProvider(inventory_of(file), options).attach()


def test_kubeconfig_defaults_to_the_variable_and_then_the_home_folder(home, staging, production, monkeypatch):
    with pytest.raises(UserError, match=f"is not set, and {home}/.kube/config does not exist"):
        kubeconfig.find()
    write(home / ".kube/config", staging)
    assert kubeconfig.find().server == kubeconfig.find("~/.kube/config").server == staging.url
    monkeypatch.setenv("KUBECONFIG", str(write(home / "other", production)))
    assert (kubeconfig.find().server, kubeconfig.find("~/.kube/config").server) == (
        production.url,
        staging.url,
    )


def test_command_line_context_overrides_the_inventory_context(home, staging, production):
    file = write(home / ".kube/config", staging, production)
    named = inventory_of(file, context="production")
    assert ExistingProvider(named).attach().identity == "production"
    assert identity(Api(credentials.kubeconfig(named), HERE)) == "production"
    assert credentials.load_kube_context(
        inventory_of(home / "no", kubeconfig=None, context="production")
    ).files == (file,)
    other = write(home / "other", staging)
    assert credentials.load_kube_context(
        credentials.apply_kubeconfig_overrides(named, "~/other", "staging")
    ).files == (other,)
    with pytest.raises(UserError, match=r'has no context "prod"(?s:.*)staging, production'):
        credentials.load_kube_context(credentials.apply_kubeconfig_overrides(named, None, "prod"))


BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40))


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("users:\n\t- token: hush", r"not YAML at line 2, column 1 \(a tab"),
        ("users: {token: hush}", "users must be a list"),
        ("users: [{name: a}, {name: a}]", 'two users with the name "a"'),
        ("contexts: [{name: a}]", "has no current context"),
        ("{current-context: a, contexts: [{name: a, context: {cluster: b}}]}", '"b", which does not exist'),
        ("[" * 500, "nested too deeply"),
        ("a: &a [*a]", "above the limit"),
        (BOMB, "above the limit"),
    ],
    ids=lambda each: each[:12],
)
def test_an_invalid_kubeconfig_is_rejected_with_the_reason_and_without_its_token(home, text, said):
    (home / "config").write_text(text)
    with pytest.raises(UserError, match=said) as raised:
        kubeconfig.find(home / "config")
    assert "hush" not in str(raised.value)


def with_nodes(cluster, inventory, prefix):
    ready = [{"type": "Ready", "status": "True"}]
    cluster.answers["/api/v1/nodes"] = {
        "items": [
            {
                "metadata": {"name": each.name},
                "status": {
                    "conditions": ready,
                    "addresses": [
                        {"type": "InternalIP", "address": str(each.address).replace("10.", prefix, 1)}
                    ],
                },
            }
            for each in inventory.nodes
        ]
    }


def test_rebuild_accepts_the_new_kubeconfig_only_for_the_same_machines(home, staging, production):
    inventory = inventory_of(home / "config")
    inventory = replace(inventory, timeouts={"node_ready": replace(inventory.timeouts["node_ready"], hold=0)})
    with_nodes(staging, inventory, "10.")
    with_nodes(production, inventory, "11.")
    Journal.new(inventory.cluster.name).write("consent", plan="", server=staging.url)
    write(home / "config", production, replace(staging, name="staging-1"))
    assert live.wait_for_nodes(inventory) == "staging"
    write(home / "config", production)
    with pytest.raises(WrongCluster, match="other addresses"):
        live.wait_for_nodes(inventory)
    with_nodes(production, inventory, "10.")
    assert live.wait_for_nodes(inventory) == "production", "the same machines at a new address"
