"""Snapshots from files as people have them."""

import gzip
import io
import json
import tarfile
import zipfile

import pytest
import yaml

from clusterspec.check import health
from clusterspec.cli import main
from clusterspec.core.redaction.redactor import Redactor
from tests.apiserver.failures import variable
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended


@pytest.fixture
def site():
    made = Site("shop")
    made.web(ended(), app=variable("secret", "login", "key"))
    return made


def test_a_support_bundle_is_read_with_its_logs_and_without_their_secrets(site, tmp_path):
    def listing(kind):
        return json.dumps(
            {
                "items": [
                    {key: one[key] for key in one.keys() - {"kind", "apiVersion"}}
                    for one in site.items
                    if one["kind"] == kind
                ]
            }
        )

    files = {
        "cluster-resources/pods/shop.json": listing("Pod"),
        "cluster-resources/deployments/shop.json": listing("Deployment"),
        "cluster-resources/ingress/shop.json": listing("Ingress"),
        "cluster-resources/services/shop.json": listing("none"),
        "cluster-resources/pods-errors.json": '["forbidden"]',
        "cluster-resources/pods/logs/shop/web-0/app-previous.log": "fatal: no table users, password=canary-1\n",
        "version.yaml": "apiVersion: troubleshoot.sh/v1beta2\nkind: SupportBundle\n",
    }
    with tarfile.open(tmp_path / "bundle.tar.gz", "w:gz") as archive:
        for name, text in files.items():
            member = tarfile.TarInfo(f"support-bundle-2030/{name}")
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    found = {
        one.reason: one for one in health.list_confirmed_findings(health.load(tmp_path / "bundle.tar.gz"))
    }
    assert {str(one.object) for one in found.values()} == {"Deployment shop/web", "Service shop/web"}
    assert found["CrashLoopBackOff"].message.endswith(
        "fatal: no table users, password=[redacted: credential]"
    )


@pytest.mark.parametrize(
    "write",
    [
        lambda items: json.dumps({"kind": "List", "items": items}).encode("utf-16"),
        lambda items: "\r\n".join(map(json.dumps, items)).encode("utf-8-sig"),
        lambda items: yaml.safe_dump_all(json.loads(json.dumps(items))).encode(),
        lambda items: json.dumps(health.to_json(health.snapshot_from_objects(items))).encode(),
    ],
    ids=["a list in UTF-16", "a stream", "YAML", "our own"],
)
@pytest.mark.parametrize("name", ["objects", "objects.gz"])
def test_each_file_format_gives_the_same_cause(site, tmp_path, write, name):
    (tmp_path / name).write_bytes((gzip.compress if name.endswith(".gz") else bytes)(write(site.items)))
    assert [one.finding.reason for one in health.find_root_causes(health.load(tmp_path / name))] == [
        "CrashLoopBackOff"
    ]


def as_list(items):
    return yaml.safe_dump({"apiVersion": "v1", "kind": "List", "items": json.loads(json.dumps(items))})


def zipped(*texts):
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for number, text in enumerate(texts):
            archive.writestr(f"objects-{number}.json", text)
    return packed.getvalue()


def own(items):
    return json.dumps(health.to_json(health.snapshot_from_objects(items)))


@pytest.mark.parametrize(
    ("name", "write"),
    [
        ("objects.zip", lambda items: zipped(own(items))),
        ("unpacked.json.gz", lambda items: own(items).encode()),
        ("packed", lambda items: gzip.compress(own(items).encode())),
        ("appended", lambda items: (as_list(items[:-1]) + as_list(items[-1:])).encode()),
        ("warned", lambda items: f"Warning: v1 Endpoints is deprecated\n{json.dumps(items)}".encode()),
        ("pasted", lambda items: f"```yaml\n$ kubectl get all -o yaml\n{as_list(items)}```\n".encode()),
    ],
)
def test_all_objects_are_read_from_compressed_concatenated_or_pasted_files(site, tmp_path, name, write):
    (tmp_path / name).write_bytes(write(site.items))
    assert (
        health.load(tmp_path / name).objects.keys() == health.snapshot_from_objects(site.items).objects.keys()
    )


def test_a_kubectl_dump_is_read_from_stdin_with_its_logs(site, monkeypatch, capsys):
    place = "logs for container app of pod shop/web-0 ===="
    log = f"==== START {place}\nfatal: no table users, password=canary-1\n==== END {place}\n"
    dump = f"{json.dumps(site.items, indent=1)}\n{log}"
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(dump.encode())))
    assert main(["check", "--snapshot=-"]) == 1
    said = capsys.readouterr().out
    assert "no table users" in said
    assert "canary" not in said


def test_an_archive_with_two_snapshots_is_rejected(site, tmp_path):
    (tmp_path / "both.zip").write_bytes(zipped(own(site.items), own(site.items[:1])))
    with pytest.raises(health.Unreadable, match="2 snapshots"):
        health.load(tmp_path / "both.zip")


def test_saving_a_snapshot_to_a_dash_is_rejected(capsys):
    assert main(["snapshot", "-"]) == 4
    assert "name a file" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("content", "said"),
    [
        ("", "it has no Kubernetes object"),
        ("NAME READY\nweb 1/1", "it has no Kubernetes object"),
        ('{"items": [\n{"kind": "Pod"', "neither JSON nor YAML (line 2)"),
        ("a: &a [x]\nb: [*a, *a]", "YAML aliases"),
        ('{"kind": "ClusterspecSnapshot", "schema": 2}', "upgrade clusterspec"),
        (
            '{"kind": "Pod", "metadata": {"name": "a"}, "status": {"containerStatuses": 1}}',
            "Pod a: status.containerStatuses is an integer; expected a list",
        ),
        (None, "No such file"),
    ],
)
def test_an_invalid_snapshot_file_is_a_usage_error_with_the_reason(tmp_path, capsys, content, said):
    if content is not None:
        (tmp_path / "file").write_text(content)
    assert main(["check", f"--snapshot={tmp_path}/file"]) == 4
    assert said in capsys.readouterr().err


@pytest.mark.parametrize(
    ("expires", "status", "said"),
    [
        ("2999-01-01", 0, "accepted: Deployment shop/web"),
        ("2001-01-01", 1, "accepted only until"),
        ('"soon"', 4, "a date"),
    ],
)
def test_accepted_findings_are_read_from_the_inventory_in_the_working_directory(
    site, tmp_path, monkeypatch, capsys, expires, status, said
):
    monkeypatch.chdir(tmp_path)
    health.save(health.snapshot_from_objects(site.items), tmp_path / "file")
    table = 'object = "Deployment shop/web"\nfinding = "CrashLoopBackOff"\nreason = "it is being replaced"'
    (tmp_path / "inventory.toml").write_text(f"[[accepted]]\n{table}\nexpires = {expires}")
    assert main(["check", "--snapshot=file"]) == status
    assert said in "".join(capsys.readouterr())


def test_a_recent_change_is_not_attributed_to_the_latest_flux_revision():
    site = Site("shop")
    site.web(READY)
    site.add("Kustomization", "apps", {"lastAppliedRevision": "main@sha1:abc"})
    service = next(one for one in site.items if one["kind"] == "Service")
    service["spec"]["ports"][0]["targetPort"] = 9999
    service["metadata"]["labels"] = {
        f"kustomize.toolkit.fluxcd.io/{key}": value
        for key, value in (("name", "apps"), ("namespace", "shop"))
    }
    service["metadata"]["managedFields"] = [
        {"manager": "kustomize-controller", "time": ago(60), "fieldsV1": {"f:spec": {"f:ports": {}}}}
    ]
    change = health.trace_root_cause(health.snapshot_from_objects(site.items), site.host).change
    assert (change.object.kind, change.what, change.revision) == (
        "Service",
        "written (spec.ports)",
        "",
    )


def test_the_key_name_in_an_external_secret_is_not_redacted():
    def custom(kind, spec, message):
        status = {"conditions": [{"type": "Ready", "status": "False", "message": message}]}
        metadata = {"name": "login", "namespace": "shop"}
        return {
            "apiVersion": "example.org/v1",
            "kind": kind,
            "metadata": metadata,
            "spec": spec,
            "status": status,
        }

    data = [{"secretKey": "password", "remoteRef": {"key": "shop"}}]
    items = [
        custom("ExternalSecret", {"data": data}, "the store has no password"),
        custom("Bucket", {"secretKey": "canary-2"}, "canary-2 is refused"),
    ]
    saved = json.dumps(health.to_json(health.snapshot_from_objects(items)))
    assert "the store has no password" in saved
    assert "canary-2" not in saved


def test_saved_run_evidence_with_redacted_secret_data_can_be_loaded(site, tmp_path):
    site.add("Secret", "login", data={"key": "YQ=="})
    site.add("ConfigMap", "settings", data={"port": "80"})
    site.add("ExternalSecret", "login", spec={"target": {"template": {"data": "[redacted: a Secret]"}}})
    document = json.loads(own(site.items))
    for one in (one for one in document["items"] if "data" in one):
        one["data"] = "[redacted: a Secret]"
    (tmp_path / "objects.zip").write_bytes(zipped(json.dumps(document)))
    found = health.find_root_causes(health.load(tmp_path / "objects.zip"))
    assert [one.finding.reason for one in found] == ["CrashLoopBackOff"]


def test_redacted_run_evidence_still_reveals_a_missing_secret_key():
    site = Site("shop")
    site.add("Secret", "login", data={"password": "Y2FuYXJ5LTE=", "unused": ""})
    site.workload(
        "web", app={"env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "login", "key": "pass"}}}]}
    )
    kept = Redactor().text(own(site.items))
    assert "[redacted: a Secret]" in kept
    found = {
        one.reason: one.message for one in health.list_confirmed_findings(health.from_json(json.loads(kept)))
    }
    assert found["KeyNotFound"].endswith("it has only password and unused")
