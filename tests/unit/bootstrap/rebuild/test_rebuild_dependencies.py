"""What two commands need after the destroy must lie outside of the cluster, and their secrets are not shown."""

import json
from dataclasses import replace
from types import SimpleNamespace

import pytest

from clusterspec.bootstrap.rebuild import (
    arrival,
    backends,
    dependencies,
    host_locations,
    live,
    recoverability,
    restore_needs,
)
from clusterspec.check.health.backups import plans, stores
from clusterspec.check.health.snapshots.files import snapshot_from_objects
from clusterspec.target.inventory.commands import redact_command
from clusterspec.target.inventory.errors import InventoryErrors
from clusterspec.target.inventory.load import validate_document
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.write import flatten_inventory

NAMES = {
    "nas.example.org": ["192.0.2.9"],
    "db.example.org": ["192.0.2.50"],
    "alias.example.org": ["192.0.2.9", "192.0.2.1"],
    "x.apps.example.org": ["192.0.2.9"],
    "api.example.org": ["192.0.2.7"],
    "localhost": ["127.0.0.1"],
    "192.0.2.9": ["192.0.2.9"],
}


def item(version, kind, place, **more):
    namespace, _, name = place.rpartition("/")
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **more}


def route(name, host):
    return item("networking.k8s.io/v1", "Ingress", f"web/{name}", spec={"rules": [{"host": host}]})


CLUSTER = (
    item("v1", "Node", "one", status={"addresses": [{"type": "InternalIP", "address": "192.0.2.1"}]}),
    item("v1", "Service", "data/db", status={"loadBalancer": {"ingress": [{"ip": "192.0.2.50"}]}}),
    item("v1", "Service", "data/nas", spec={"type": "ExternalName", "externalName": "nas.example.org"}),
    route("git", "git.example.org"),
    route("apps", "*.apps.example.org"),
)


def inventory(root, **rebuild):
    cluster = {"name": "home", "context": "home", "identity": "00000000-0000-4000-8000-000000000000"}
    table = {"root": str(root), "destroy": ["task", "reset"], "procedure": ["task", "bootstrap"], **rebuild}
    table = {key: value for key, value in table.items() if value is not None}
    return validate_document({"schema": 1, "cluster": cluster, "rebuild": table}, root / "inventory.toml")


@pytest.fixture
def refusals(tmp_path, monkeypatch):
    """Return why a cluster with these further objects is not destroyed. No name is really resolved."""
    monkeypatch.setattr(host_locations, "_resolve_host", lambda host: NAMES.get(host, []))
    monkeypatch.setattr(host_locations, "_is_local", lambda _: False)
    monkeypatch.setattr(live, "connect_api", lambda _: SimpleNamespace(server="https://api.example.org:6443"))

    def ask(*items, remote="../origin.git", variables=None, unread=None, **rebuild):
        described = inventory(tmp_path, **rebuild)
        checkout = SimpleNamespace(remote=lambda: remote)
        site = SimpleNamespace(inventory=described, rebuild=described.rebuild, checkout=checkout)
        snapshot = snapshot_from_objects(json.loads(json.dumps([*CLUSTER, *items])))
        snapshot.unread = unread or {}
        found = dependencies.find_dependencies(
            site, snapshot, backends.find_backends(described.rebuild, variables or {})
        )
        return "\n".join(map(str, dependencies.find_problems(site, found)))

    return ask


def root(folder, kind, text=None, **settings):
    (folder / "tf/.terraform").mkdir(parents=True)
    (folder / "tf/main.tf").write_text(text or f'terraform {{\n  backend "{kind}" {{}}\n}}\n')
    if kind:
        record = {"version": 3, "backend": {"type": kind, "config": settings}}
        (folder / "tf/.terraform/terraform.tfstate").write_text(json.dumps(record))


INSIDE, DOUBT = "the destroy would delete it", "it may be destroyed with the cluster"


@pytest.mark.parametrize(
    ("kind", "settings", "variables", "said"),
    [
        ("pg", {"conn_str": "postgres://tofu:hunter2@nas.example.org/tofu"}, {}, ""),
        ("pg", {"conn_str": "postgres://tofu:hunter2@db.example.org/tofu"}, {}, INSIDE),
        ("pg", {"conn_str": "postgres://nas.example.org:5432,db.data.svc:5432/tofu"}, {}, INSIDE),
        ("pg", {"conn_str": "postgres://nas.example.org/tofu?host=db.example.org"}, {}, INSIDE),
        ("pg", {"conn_str": "postgres://tofu:hunter2/x@nas.example.org/tofu"}, {}, DOUBT),
        ("pg", {"conn_str": None}, {"PG_CONN_STR": "password='hunter2 x' host=192.0.2.1"}, INSIDE),
        ("pg", {"conn_str": "postgres:///tofu"}, {"PGHOST": "alias.example.org"}, INSIDE),
        ("pg", {"conn_str": "postgres://localhost:5432/tofu"}, {}, DOUBT),
        ("pg", {}, {}, DOUBT),
        ("s3", {"endpoints": {"s3": "https://nas.example.org:9000"}}, {}, ""),
        ("s3", {}, {"AWS_ENDPOINT_URL_S3": "https://DB.example.org."}, INSIDE),
        ("s3", {"bucket": "states"}, {}, DOUBT),
        ("http", {"address": "https://git.example.org/api/state?token=hunter2"}, {}, INSIDE),
        ("http", {"address": "https://x.apps.example.org/state"}, {}, DOUBT),
        ("consul", {"address": "api.example.org:8500"}, {}, DOUBT),
        ("consul", {"address": "unknown.example.org:8500"}, {}, DOUBT),
        ("local", {"path": "../state"}, {}, ""),
    ],
)
def test_state_backend_is_refused_if_it_may_be_inside_the_cluster(
    refusals, tmp_path, kind, settings, variables, said
):
    root(tmp_path, kind, **settings)
    found = refusals(variables=variables)
    assert (said in found, bool(found), "hunter2" in found) == (True, bool(said), False), found


def test_outside_setting_overrides_only_an_uncertain_location(refusals, tmp_path):
    root(tmp_path, "pg", conn_str="postgres://localhost,db.example.org/tofu")
    assert 'add "localhost" to rebuild.outside' in refusals()
    assert refusals(outside=["localhost", "db.example.org", "tf"]).splitlines() == [
        f"the state of tf (pg, workspace default) is at db.example.org, which leads to the Service data/db: {INSIDE}",
        "  to do: move it out of the cluster",
    ]


@pytest.mark.parametrize("text", ['terraform { backend "pg" {} }', "terraform {\n  cloud {\n  }\n}"])
def test_uninitialised_terraform_root_is_refused_unless_it_is_unused(refusals, tmp_path, text):
    root(tmp_path, "", text)
    with pytest.raises(UserError, match="tf is not initialised"):
        refusals()
    assert refusals(states=[]) == ""
    with pytest.raises(UserError, match="the backend of typo cannot be read"):
        refusals(states=["typo"])


def test_backend_address_changed_since_init_is_checked(refusals, tmp_path):
    text = '# backend "s3" {}\nterraform {\n backend "http" {\n address = "https://git.example.org/s"\n }\n}'
    root(tmp_path, "http", text, address="https://nas.example.org/s")
    assert INSIDE in refusals()


def source(kind, **spec):
    return item("source.toolkit.fluxcd.io/v1", kind, "data/main", spec=spec)


def applied(kind):
    spec = {"sourceRef": {"kind": kind, "name": "main"}}
    return item("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "data/all", spec=spec)


def store(url):
    spec = {"backup": {"barmanObjectStore": {"destinationPath": "s3://a", "endpointURL": url}}}
    plan = {"cluster": {"name": "shop"}, "schedule": "0 0 3 * * *"}
    version = "postgresql.cnpg.io/v1"
    return item(version, "Cluster", "data/shop", spec=spec), item(
        version, "ScheduledBackup", "data/daily", spec=plan
    )


def application(url):
    return item("argoproj.io/v1alpha1", "Application", "argocd/all", spec={"sources": [{"repoURL": url}]})


RESTIC = {"sourcePVC": "files", "restic": {"repository": "secret"}, "trigger": {"schedule": "0 3 * * *"}}


@pytest.mark.parametrize(
    ("items", "said"),
    [
        ([source("GitRepository", url="ssh://git@nas.example.org/home")], ""),
        ([source("GitRepository", url="http://nas.data/home")], ""),
        ([source("GitRepository", url="http://db:3000/home")], INSIDE),
        ([source("GitRepository", url="https://me:hunter2@git.example.org/home")], INSIDE),
        ([source("OCIRepository", url="oci://git.example.org/chart")], ""),
        ([source("OCIRepository", url="oci://git.example.org/home"), applied("OCIRepository")], INSIDE),
        ([source("OCIRepository", url="oci://nas.example.org/home"), applied("OCIRepository")], ""),
        ([source("Bucket", endpoint="db.data.svc:9000"), applied("Bucket")], INSIDE),
        ([application("git@git.example.org:me/home.git")], INSIDE),
        ([application("git@nas.example.org:me/home.git")], ""),
        (store("https://nas.example.org:9000"), ""),
        (store("http://db.data.svc:9000"), INSIDE),
        (store("https://db.example.org"), INSIDE),
        ([item("volsync.backube/v1alpha1", "ReplicationSource", "data/files", spec=RESTIC)], DOUBT),
    ],
)
def test_git_server_or_backup_store_inside_the_cluster_is_refused(refusals, items, said):
    found = refusals(*items)
    assert (said in found, bool(found), "hunter2" in found) == (True, bool(said), False), found


GATEWAY_API = "gateway.networking.k8s.io/v1"
ENTRANCES = (
    item("v1", "Service", "home/s3", spec={"clusterIP": "10.43.0.9", "clusterIPs": ["10.43.0.9", "fd43::9"]}),
    item("v1", "Pod", "home/s3-0", status={"podIPs": [{"ip": "10.42.0.9"}]}),
    item("v1", "Pod", "home/agent", status={"podIPs": [{"ip": "192.0.2.1"}]}),
    item(GATEWAY_API, "Gateway", "edge/inner", status={"addresses": [{"value": "192.0.2.81"}]}),
    item(
        GATEWAY_API,
        "TLSRoute",
        "home/s3",
        spec={"hostnames": ["s3.example.org"], "rules": [{"backendRefs": [{"name": "s3", "port": 443}]}]},
    ),
)


@pytest.mark.parametrize(
    ("host", "owner"),
    [
        ("192.0.2.1", "Node one"),
        ("10.43.0.9", "Service home/s3"),
        ("10.42.0.9", "Pod home/s3-0"),
        ("192.0.2.81", "Gateway edge/inner"),
        ("s3.example.org", "Service home/s3"),
        ("git.example.org", "Ingress web/git"),
        ("nas.example.org", ""),
        ("192.0.2.9", ""),
    ],
)
def test_backup_table_and_rebuild_agree_on_which_addresses_are_in_the_cluster(refusals, host, owner):
    items = (*ENTRANCES, *store(f"https://{host}:9000"))
    snapshot = snapshot_from_objects(json.loads(json.dumps([*CLUSTER, *items])))
    (found,) = {stores.locate_store(snapshot, backup) for backup in plans.backups(snapshot)}
    assert (", ".join(map(str, (*found.nodes, *found.services))), found.is_elsewhere) == (owner, not owner)
    said = refusals(*items)
    assert f"is the {owner}: {INSIDE}" in said if owner else not said


@pytest.fixture
def assess(tmp_path, monkeypatch, refusals):  # noqa: ARG001 - it replaces the resolver and the API
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(restore_needs, "_RESOLVER_FILES", [tmp_path / "resolv.conf"])
    monkeypatch.setattr(live, "list_data_at_risk", lambda _: {})
    return lambda *items: recoverability.assess(
        inventory(tmp_path), snapshot_from_objects(json.loads(json.dumps([*CLUSTER, *items])))
    )


def pod_with(image):
    return item("v1", "Pod", "data/app", spec={"containers": [{"name": "app", "image": image}]})


def secret_store(server):
    return item(
        "external-secrets.io/v1",
        "ClusterSecretStore",
        "vault",
        spec={"provider": {"vault": {"server": server}}},
    )


SOPS = {"decryption": {"provider": "sops", "secretRef": {"name": "sops-age"}}}
K8UP = {
    "backend": {"repoPasswordSecretRef": {"name": "restic", "key": "password"}},
    "backup": {"schedule": "0 3 * * *"},
}


@pytest.mark.parametrize(
    ("added", "need"),
    [
        (item("bitnami.com/v1alpha1", "SealedSecret", "data/secret"), "the sealing keys"),
        (
            item("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "data/all", spec=SOPS),
            "Secret data/sops-age",
        ),
        (
            item("volsync.backube/v1alpha1", "ReplicationSource", "data/files", spec=RESTIC),
            "Secret data/secret",
        ),
        (item("k8up.io/v1", "Schedule", "data/daily", spec=K8UP), "Secret data/restic"),
        (source("OCIRepository", url="oci://git.example.org/chart"), "served by the Ingress web/git"),
        (source("HelmRepository", url="http://db.data.svc:8080"), "served by the Service data/db"),
        (source("HelmRepository", url="http://nas.data"), ""),
        (pod_with("db.example.org:5000/app:1"), "the image registry at db.example.org"),
        (pod_with("nas.example.org/app:1"), ""),
        (pod_with("db/app:1"), ""),
        (secret_store("http://db.data.svc:8200"), "the secret store of ClusterSecretStore vault"),
        (secret_store("https://nas.example.org"), ""),
        (
            item("v1", "Service", "dns/pihole", spec={"type": "LoadBalancer", "ports": [{"port": 53}]}),
            "dns/pihole",
        ),
        (item("v1", "Service", "kube-system/kube-dns", spec={"ports": [{"port": 53}]}), ""),
    ],
)
def test_plan_lists_the_prerequisites_of_a_restore(assess, added, need):
    plan = assess(added)
    assert [need in line for line in plan["restore_needs"]] == [True] * bool(need)
    assert any(recoverability.find_regressions(assess(), plan)) == bool(need)
    assert not any(recoverability.find_regressions({}, plan)), "a plan of an earlier release stays valid"


def test_host_path_data_is_listed_as_lost(assess):
    pod = pod_with("postgres:17")
    pod["spec"]["volumes"] = [{"name": "data", "hostPath": {"path": "/srv/postgres"}}]
    pod["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/var/lib/postgresql/data"}]
    plan = assess(pod)
    (volume,) = plan["inline_volumes"]
    assert "/srv/postgres" in volume
    assert (list(plan["backup_states"]), plan["saved"]) == ([volume], [])
    assert list(recoverability.find_regressions(assess(), plan)) == [f"a volume is new ({volume})"]


def test_the_plan_lists_a_resolver_in_the_cluster(assess, tmp_path):
    (tmp_path / "resolv.conf").write_text("nameserver 192.0.2.50\nnameserver 192.0.2.9\n")
    assert assess()["restore_needs"] == [
        "this machine's DNS resolver 192.0.2.50, served by the Service data/db"
    ]


@pytest.mark.parametrize(
    ("planned", "state", "is_worse"),
    [
        ({"backup_states": {"a": "backed up"}}, "suspended", True),
        ({"backup_states": {"a": "in part"}}, "failing", True),
        ({"backup_states": {"a": "failing"}}, "failing", False),
        ({"backup_states": {"a": "not yet"}}, "backed up", False),
        ({"backups": ["a: backed up; the last copy"]}, "failing", True),
    ],
)
def test_a_backup_state_is_a_regression_only_if_it_is_worse_than_in_the_plan(planned, state, is_worse):
    assert any(recoverability.find_regressions(planned, {"backup_states": {"a": state}})) == is_worse


def test_git_remote_of_the_checkout_inside_the_cluster_is_refused(refusals):
    assert INSIDE in refusals(remote="git@git.example.org:me/home.git")
    assert refusals(remote="https://me:hunter2@nas.example.org/home.git") == ""


def test_rebuild_from_a_cluster_node_is_refused(refusals, monkeypatch):
    monkeypatch.setattr(host_locations, "_is_local", lambda address: str(address) == "192.0.2.1")
    assert "this machine has the address of the Node one" in refusals()


def test_rebuild_is_refused_if_a_required_kind_cannot_be_listed(refusals):
    with pytest.raises(UserError, match="does not list Service"):
        refusals(unread={"Service": "forbidden"})


def test_only_ready_and_unsuspended_gitops_resources_are_awaited():
    def kustomization(name, status, **spec):
        conditions = {"conditions": [{"type": "Ready", "status": status}]}
        return item(
            "kustomize.toolkit.fluxcd.io/v1", "Kustomization", f"a/{name}", spec=spec, status=conditions
        )

    items = [kustomization("ready", "True"), kustomization("not", "False"), application("")]
    assert arrival.list_ready_resources([*items, kustomization("off", "True", suspend=True)]) == [
        "Kustomization a/ready"
    ]


@pytest.mark.parametrize(
    ("command", "said"),
    [
        ("task talos:reset --yes", "task talos:reset --yes"),
        (
            "tofu -chdir=tf destroy -auto-approve -var pw=hunter",
            "tofu -chdir=tf destroy -auto-approve -var …",
        ),
        ("./reset hunter --password reset --token=hunter -phunter", "./reset … --password … --token=… …"),
        ("TOKEN=hunter task reset", "… … reset"),
    ],
)
def test_possible_secrets_are_redacted_from_a_displayed_command(tmp_path, command, said):
    (tmp_path / "tf").mkdir()
    assert redact_command(command.split(), tmp_path) == said


def test_procedure_arguments_are_omitted_from_recorded_settings(tmp_path):
    words, planted = ["x", "hunter"], {"plant": ["x", "{value}", "hunter"], "read": ["x", "hunter"]}
    described = inventory(
        tmp_path, destroy=words, procedure=[*words, "up"], check=words, environment=words,
        residue={"machines": words}, sentinels={"git": planted},
    )  # fmt: skip
    assert "hunter" not in str(flatten_inventory(described))
    by_layers = replace(described, rebuild=replace(described.rebuild, destroy=None))
    assert flatten_inventory(by_layers)["rebuild.check"] == json.dumps(words)


@pytest.mark.parametrize(
    ("keys", "said"),
    [
        ({"destroy": None}, "neither `layers` nor `destroy`"),
        ({"destroy": []}, "rebuild.destroy: found an empty list"),
        ({"destroy": "task reset hunter"}, "rebuild.destroy: found a string"),
        ({"destroy": ["task", "bootstrap"]}, "rebuild.procedure: found the command of `destroy`"),
        ({"protected": ["*"]}, "rebuild.protected: found a value"),
        (
            {"layers": [{"name": "a", "folder": "a", "lifecycle": "persistent"}]},
            "rebuild.layers: found a value",
        ),
    ],
)
def test_invalid_rebuild_table_gives_one_error_without_its_values(tmp_path, keys, said):
    with pytest.raises(InventoryErrors, match="has 1 error") as raised:
        inventory(tmp_path, **keys)
    assert (said in str(raised.value), "hunter" in str(raised.value)) == (True, False)
