"""What `clusterspec nightly install` writes, and what it refuses. No test here may leave out --write-to."""

import json
import os
import tomllib

import pytest
import tomli_w
import yaml

from clusterspec import cli
from clusterspec.core import paths
from clusterspec.nightly.configuration import NightlyConfig, with_fixed_context
from clusterspec.probes.secret_stores import printed
from clusterspec.target.existing import ExistingProvider
from clusterspec.target.inventory import load
from tests.unit.nightly.test_features import write_suite

UNIT = "clusterspec-nightly@core"
IN_CLUSTER = ("--scheduler=kubernetes", "--image=registry.example/clusterspec:1", "--profile=smoke")
IDENTITY = "11111111-2222-4333-8444-555555555555"


def described(folder, **changes):
    """Write the lab as an existing cluster with a heartbeat, and its pins; return the inventory's path."""
    document = tomllib.loads(paths.LAB_INVENTORY.read_text())
    document["cluster"] |= {
        "name": "core",
        "provider": "existing",
        "kubeconfig": "kubeconfig",
        "identity": IDENTITY,
    }
    document["cluster"] |= changes.pop("cluster", {})
    document |= {"vantages": {"workstation": {"kind": "local"}}, "capabilities": {}}
    document.pop("repository", None)
    document["credentials"] = {
        "kubeconfig": {"file": "kubeconfig"},
        "beat": {"environment": "BEAT"},
        "vault-root": {"file": "root-token"},
    }
    beat = {"kind": "healthchecks", "url": "https://127.0.0.1:1", "credential": "beat"}
    document["nightly"] = {"deadline": "40h", "heartbeat": beat, "metrics": "."}
    folder.mkdir(exist_ok=True)
    (folder / "kubeconfig").touch()
    (folder / "root-token").write_text("made-up-root-token")
    (folder / "mine.toml").write_text(tomli_w.dumps({**document, **changes}))
    (folder / "mine.pins").write_text(paths.LAB_INVENTORY.with_suffix(".pins").read_text())
    return folder / "mine.toml"


@pytest.fixture
def write(tmp_path, monkeypatch, capsys):
    """Run the command; returns its exit status and what it has printed."""
    monkeypatch.setattr(
        os, "environ", {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "BEAT": "made-up-check"}
    )
    monkeypatch.chdir(tmp_path)

    def run(file, *options):
        status = cli.main(["nightly", "install", f"--inventory={file}", "--write-to=out", *options])
        return status, "".join(capsys.readouterr())

    return run


@pytest.mark.parametrize(
    ("changes", "options", "error"),
    [
        ({"nightly": {}}, (), "has no heartbeat"),
        ({}, ("--profile=all",), "add --confirm-target=core"),
        ({}, ("--confirm-target=other",), "add --confirm-target=core"),
        ({}, ("--at=25:00",), "not a time"),
        ({}, ("--every=1m",), "1m is not one of 5m, "),
        ({}, ("--every=45m",), "45m is not one of 5m, "),
        ({}, ("--every=5m", "--at=02:00"), "not allowed with"),
        ({}, ("--every=5m",), "add --profile=readonly"),
        ({}, ("--every=5m", "--scenario=dns"), "select only your own scenarios"),
        ({}, ("--scenario=wiky",), "--scenario=wiky: no scenario, feature or category"),
        ({}, ("--scenario=dns", "--name=smoke"), "is the name of a profile"),
        ({}, ("--scenario=dns", "--name=../a"), "not a valid name for a schedule"),
        ({"nightly": {}}, ("--scenario=dns",), "has no channel for selected scenarios"),
        ({}, ("--time-zone=Mars/Olympus",), "no time zone"),
        ({}, ("--name=../a",), "is not a valid unit name"),
        ({}, ("--suite=.",), "has no conftest.py"),
        ({}, ("--image=a",), "--image needs --scheduler=kubernetes"),
        ({}, ("--scheduler=kubernetes", "--profile=smoke"), "need an image"),
        ({}, IN_CLUSTER[:2], "add --wide-rights"),
        ({}, (*IN_CLUSTER, "--shards=-1"), "cannot have -1 shards"),
        ({}, (*IN_CLUSTER, "--profile=all", "--confirm-target=core"), "stop their own pods"),
        ({"repository": {"path": "."}}, IN_CLUSTER, "cannot read the local directory set in repository.path"),
    ],
)
def test_unusable_install_settings_are_rejected_before_anything_is_written(
    write, tmp_path, changes, options, error
):
    status, said = write(described(tmp_path, **changes), *options)
    assert (status, error in said) == (4, True), said
    assert not (tmp_path / "out").exists()


def only_a_channel(folder):
    """Write an inventory without a cluster and without pins, and the kubeconfig of its user."""
    kubeconfig = {
        "clusters": [{"name": "Home", "cluster": {"server": "https://127.0.0.1:1"}}],
        "users": [{"name": "a", "user": {"token": "made-up"}}],
        "contexts": [{"name": "admin", "context": {"cluster": "Home", "user": "a"}}],
        "current-context": "admin",
    }
    (folder / ".kube").mkdir()
    (folder / ".kube/config").write_text(json.dumps(kubeconfig))
    (folder / "phone").write_text("json://127.0.0.1:1")
    file = folder / "inventory.toml"
    file.write_text('[nightly]\nnotifications = "phone"\n[credentials.phone]\nfile = "phone"\n')
    os.environ["KUBECONFIG"] = str(folder / ".kube/config")
    return file


def test_frequent_readonly_cronjob_gets_read_permissions_and_no_pins_file(write, tmp_path):
    status, said = write(only_a_channel(tmp_path), *IN_CLUSTER, "--profile=readonly", "--every=5m")
    assert status == 0, said
    manifests = yaml.safe_load_all((tmp_path / "out/clusterspec-nightly.yaml").read_text())
    objects = {(each["kind"], each["metadata"]["name"]): each for each in manifests}
    assert [name for kind, name in objects if kind.endswith("RoleBinding")] == ["clusterspec-read"]
    assert objects["CronJob", "clusterspec-nightly"]["spec"]["schedule"] == "*/5 * * * *"
    files = objects["ConfigMap", "clusterspec-inventory"]["data"]
    assert (tomllib.loads(files["cluster.toml"])["cluster"]["name"], "cluster.pins" in files) == (
        "home",
        False,
    )


def test_a_credential_from_a_command_keeps_its_hosts_in_the_cronjob(write, tmp_path, monkeypatch):
    monkeypatch.setattr(printed, "capture_to_file", lambda *_: tmp_path / "phone")
    file = only_a_channel(tmp_path)
    document = tomllib.loads(file.read_text())
    document["credentials"]["wiki"] = {"command": ["pass", "show", "wiki"], "hosts": ["wiki.example"]}
    file.write_text(tomli_w.dumps(document))
    status, output = write(file, *IN_CLUSTER, "--profile=readonly")
    assert status == 0, output
    manifests = yaml.safe_load_all((tmp_path / "out/clusterspec-nightly.yaml").read_text())
    (files,) = (item["data"] for item in manifests if item["metadata"]["name"] == "clusterspec-inventory")
    assert tomllib.loads(files["cluster.toml"])["credentials"]["wiki"]["hosts"] == ["wiki.example"]


def with_journeys(folder, provider):
    """Write a suite whose wiki has a monitor; return the inventory's path."""
    file = described(write_suite(folder))
    document = tomllib.loads(file.read_text())
    if provider == "none":
        document = {"cluster": {"name": "core", "provider": "none"}, "nightly": {}, "credentials": {}}
    monitor = {"kind": "uptime-kuma", "url": "https://127.0.0.1:1", "credential": "wiki"}
    document["nightly"]["features"] = {"apps/wiki": monitor}
    document["credentials"]["wiki"] = {"environment": "WIKI"}
    file.write_text(tomli_w.dumps(document))
    return file


@pytest.mark.parametrize("provider", ["existing", "none"])
def test_journeys_get_their_own_systemd_units_and_the_credentials_of_the_nightly_run(
    write, tmp_path, provider
):
    file = with_journeys(tmp_path / "mine", provider)
    status, said = write(file, "--scenario=apps/wiki", "--every=5m")
    assert (status, "apps/wiki: In Uptime Kuma, set the heartbeat interval to 2100 s" in said) == (0, True), (
        said
    )
    service = (tmp_path / f"out/{UNIT}-journeys.service").read_text()
    assert " --scenario=apps/wiki --name=journeys --every=5m " in service
    assert "LoadCredential=clusterspec:/etc/clusterspec/core.credentials\n" in service
    assert "Only a part is selected" in write(file, "--scenario=login", "--every=5m")[1]


@pytest.mark.parametrize(("provider", "bindings"), [("existing", ["clusterspec-read"]), ("none", [])])
def test_journeys_get_their_own_cronjob_and_volumes_with_at_most_read_permissions(
    write, tmp_path, provider, bindings
):
    file = with_journeys(tmp_path / "mine", provider)
    status, said = write(file, *IN_CLUSTER[:2], "--scenario=apps", "--every=5m", "--name=wiki")
    assert (status, "clusterspec/clusterspec-credentials-wiki" in said) == (0, True), said
    manifests = yaml.safe_load_all((tmp_path / "out/clusterspec-nightly-wiki.yaml").read_text())
    objects = {(each["kind"], each["metadata"]["name"]): each for each in manifests}
    assert [name for kind, name in objects if kind == "ClusterRoleBinding"] == bindings
    assert ("PersistentVolumeClaim", "clusterspec-nightly-wiki") in objects
    volumes = str(objects["CronJob", "clusterspec-nightly-wiki"])
    assert all(f"clusterspec-{name}-wiki" in volumes for name in ("inventory", "credentials"))
    assert "'claimName': 'clusterspec-nightly-wiki'" in volumes
    mounted = tomllib.loads(objects["ConfigMap", "clusterspec-inventory-wiki"]["data"]["cluster.toml"])
    assert ("kubeconfig" in mounted["cluster"]) == (provider == "existing")


def test_recommended_heartbeat_period_matches_the_run_interval(write, tmp_path):
    said = write(described(tmp_path), "--profile=readonly", "--every=15m")[1]
    assert "period to 15 minutes and the grace time to 30 minutes" in said


def test_pods_get_a_loadable_inventory_and_the_user_suite_without_secrets(write, tmp_path):
    file = described(tmp_path / "mine")
    own = {
        "conftest.py": 'pytest_plugins = ["clusterspec.plugin"]\n',
        "features/shop/öffnen.feature": "Feature: a\n",
    }
    for name, text in {**own, "steps/__pycache__/a.pyc": ""}.items():
        (file.parent / name).parent.mkdir(parents=True, exist_ok=True)
        (file.parent / name).write_text(text)
    file.with_suffix(".settings.json").write_text("{}")
    status, said = write(file, *IN_CLUSTER, "--shards=2", "--output=json")
    assert (status, json.loads(said)["files"]) == (0, ["out/clusterspec-nightly.yaml"])
    manifests = (tmp_path / "out/clusterspec-nightly.yaml").read_text()
    assert "made-up" not in manifests
    objects = {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(manifests)}
    assert ("ClusterRoleBinding", "clusterspec-exec") not in objects
    job = objects["CronJob", "clusterspec-nightly"]["spec"]["jobTemplate"]["spec"]
    pod = job["template"]["spec"]
    assert (job["completions"], pod["containers"][0]["args"][-1]) == (
        3,
        "--shard=$(JOB_COMPLETION_INDEX)/2@$(NIGHT)",
    )
    (items,) = (each["configMap"]["items"] for each in pod["volumes"] if each["name"] == "inventory")
    mounted = {
        each["path"]: objects["ConfigMap", "clusterspec-inventory"]["data"][each["key"]] for each in items
    }
    assert mounted.keys() == {"cluster.toml", "cluster.pins", "cluster.settings.json", "known_hosts", *own}
    assert "[the operator's kubeconfig]: unsupported" in mounted["cluster.pins"]

    (tmp_path / "credentials.vault-root.file").touch()
    text = (
        mounted["cluster.toml"]
        .replace("/run/secrets/credentials", ".")
        .replace("/var/lib/clusterspec-nightly", ".")
    )
    (tmp_path / "cluster.toml").write_text(text)
    inventory = load(tmp_path / "cluster.toml")
    assert inventory.credentials["vault-root"].file == tmp_path / "credentials.vault-root.file"
    assert inventory.credentials[str(inventory.cluster.kubeconfig)].environment == "KUBECONFIG"


def test_installed_runs_keep_the_context_that_was_current_at_installation(write, tmp_path):
    file = described(tmp_path)
    file.write_text(file.read_text().replace(f'identity = "{IDENTITY}"', ""))
    kubeconfig = {
        "clusters": [{"name": "a", "cluster": {"server": "https://127.0.0.1:1"}}],
        "users": [{"name": "a", "user": {"token": "made-up"}}],
        "contexts": [
            {"name": name, "context": {"cluster": "a", "user": "a"}} for name in ("staging", "production")
        ],
        "current-context": "staging",
    }
    (tmp_path / "kubeconfig").write_text(json.dumps(kubeconfig))
    assert write(file)[0] == 0
    assert " --context=staging " in (tmp_path / f"out/{UNIT}.service").read_text()
    inventory = with_fixed_context(load(file))
    order = NightlyConfig(inventory, file, "smoke", tmp_path, tmp_path, ExistingProvider(inventory))
    assert "--context=staging" in order.arguments(tmp_path)


@pytest.mark.parametrize(
    ("command", "program"),
    [
        (["secret-tool", "lookup", "service", "vault"], "secret-tool"),
        (["/usr/bin/pass", "show", "vault"], "pass"),
        (["sh", "-c", "cd /; secret-tool lookup service vault | base64 -d"], "secret-tool"),
        (["sops", "decrypt", "--extract", "pass"], ""),
    ],
)
def test_a_credential_that_needs_a_login_session_gets_a_warning(write, tmp_path, command, program):
    file = described(tmp_path)
    document = tomllib.loads(file.read_text())
    document["credentials"]["vault-root"] = {"command": command}
    file.write_text(tomli_w.dumps(document))
    status, said = write(file)
    warnings = [
        line.partition(", which needs a login session")[0] for line in said.splitlines() if "login" in line
    ]
    assert (status, warnings) == (0, [f"warning: credentials.vault-root runs {program}"] * bool(program))
