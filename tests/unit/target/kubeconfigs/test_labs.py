"""A lab's kubeconfig is refused outside its lab, and no other is. Every server here is on loopback."""

import base64
import dataclasses
import select
import socket
from pathlib import Path

import pytest
import yaml

from clusterspec.probes.cluster import kubeconfig, labs
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import ExecVantage, Limited, LocalVantage, NamespaceVantage
from clusterspec.target import certificates
from tests.unit.target.kubeconfigs.clusters import SYSTEM, write

LAB = "cs-0a1b2c"
HERE = LocalVantage("the workstation")


def encoded(*files: Path) -> str:
    return base64.b64encode(b"".join(file.read_bytes() for file in files)).decode()


def authority_of(lab: str, folder: Path) -> Path:
    certificates.create_ca(folder / "ca", "kubernetes")
    certificates.add_lab_to_subject(folder / "ca", lab)
    return folder / "ca.crt"


@pytest.fixture(autouse=True)
def machine(tmp_path, monkeypatch):
    """A machine without a lab, which is no pod either."""
    for name in ("_HOME", "_NETNS", "_FIRST_PROCESS", "_POD_AUTHORITY", "_OWN_NETWORK"):
        monkeypatch.setattr(labs, name, tmp_path / name)
    labs._OWN_NETWORK.touch()
    labs._NETNS.mkdir()


@pytest.fixture
def port():
    """A port at which no connection may arrive."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]
        assert select.select([server], [], [], 0)[0] == []


@pytest.fixture
def file(tmp_path, port):
    """The kubeconfig of a lab."""
    certificates.issue_certificate(
        authority_of(LAB, tmp_path).with_suffix(""), tmp_path / "admin", "kubernetes-admin"
    )
    cluster = {
        "server": f"https://127.0.0.1:{port}",
        "certificate-authority-data": encoded(tmp_path / "ca.crt"),
    }
    user = {
        "client-certificate-data": encoded(tmp_path / "admin.crt"),
        "client-key-data": encoded(tmp_path / "admin.key"),
    }
    document = {
        "current-context": "copied",
        "contexts": [{"name": "copied", "context": {"cluster": "home", "user": "admin"}}],
        "clusters": [{"name": "home", "cluster": cluster}],
        "users": [{"name": "admin", "user": user}],
    }
    (tmp_path / "copy").write_text(yaml.safe_dump(document))
    return tmp_path / "copy"


def refusal(access, vantage=HERE) -> str:
    try:
        labs.Guard(access).admit(vantage)
    except labs.OutsideTheLab as outside:
        return str(outside)
    return ""


def test_lab_kubeconfig_is_recognized_after_its_ca_or_user_is_changed(file, tmp_path):
    access = kubeconfig.read([file])
    server = {"server": access.server}
    by_file = yaml.safe_load(file.read_text())
    by_file["clusters"][0]["cluster"] = server | {"certificate-authority": "ca.crt"}
    file.write_text(yaml.safe_dump(by_file))
    unverified = dataclasses.replace(access, cluster=server | {"insecure-skip-tls-verify": True})
    for each in (
        kubeconfig.read([file]),
        dataclasses.replace(access, user={"token": "of a service account"}),
        unverified,
        dataclasses.replace(unverified, user={"client-certificate": str(tmp_path / "admin.crt")}),
        kubeconfig.load_from_process(access.path),
    ):
        assert LAB in refusal(each)


def test_lab_of_an_earlier_release_is_recognized_by_its_stored_ca(production, tmp_path):
    access = kubeconfig.read([write(tmp_path / "config", production)])
    known = labs._HOME / "former/pki/shared/ca"
    certificates.create_ca(known, "kubernetes")
    assert refusal(access) == ""
    known.with_suffix(".crt").write_bytes(production.authority.file.read_bytes())
    assert "leads to the lab former" in refusal(access)


def test_a_real_cluster_at_the_same_address_is_never_refused(file, production, tmp_path):
    file.write_text(file.read_text().replace(kubeconfig.read([file]).server, production.url))
    access = kubeconfig.read([file, write(tmp_path / "real", production)], "production")
    assert Api(access.path, HERE).get("its identity", SYSTEM) == {"metadata": {"uid": "production"}}
    both = {"certificate-authority-data": encoded(tmp_path / "ca.crt", production.authority.file)}
    assert refusal(dataclasses.replace(access, cluster={**access.cluster, **both})) == ""
    assert refusal(dataclasses.replace(access, user=kubeconfig.read([file]).user)) == ""


@pytest.mark.parametrize("data", ["no base64", "AAAA", 7, ["a"], "ä"])
def test_malformed_ca_data_is_left_for_the_client_to_reject(data, file):
    access = kubeconfig.read([file])
    cluster = {**access.cluster, "certificate-authority-data": data}
    assert refusal(dataclasses.replace(access, cluster=cluster)) == ""


def test_lab_is_reachable_only_from_its_own_vantage_points(file):
    access = kubeconfig.read([file])
    own = NamespaceVantage("the workstation", f"{LAB}-workstation")
    assert refusal(access, own) == refusal(access, Limited(own, 1.0)) == ""
    ssh = ExecVantage("the workstation", ("ssh", "127.0.0.1", "--"))
    for outside in (NamespaceVantage("the workstation", "vpn"), Limited(HERE, 1.0), ssh):
        with pytest.raises(labs.OutsideTheLab):
            Api(file, outside)


def test_process_in_a_lab_namespace_is_allowed_and_others_get_the_shell_command(file):
    access = kubeconfig.read([file])
    (labs._NETNS / f"{LAB}-workstation").touch()
    (labs._NETNS / "another-workstation").symlink_to(labs._OWN_NETWORK)
    assert f"`CLUSTERSPEC_LAB_NAME={LAB} clusterspec lab shell workstation COMMAND`" in refusal(access)
    script = labs._HOME / LAB / "workstation"
    script.parent.mkdir(parents=True)
    script.touch()
    assert f"`{script} COMMAND`" in refusal(access)
    (labs._NETNS / f"{LAB}-vps").symlink_to(labs._OWN_NETWORK)
    assert refusal(access) == ""


def test_lab_variable_allows_a_process_only_in_the_lab_network_namespace(file, monkeypatch):
    access = kubeconfig.read([file])
    monkeypatch.setenv("CLUSTERSPEC_LAB", LAB)
    (labs._FIRST_PROCESS / "ns").mkdir(parents=True)
    (labs._FIRST_PROCESS / "environ").write_text(f"HOME=/root\0CLUSTERSPEC_LAB={LAB}\0")
    assert refusal(access)
    (labs._FIRST_PROCESS / "ns/net").symlink_to(labs._OWN_NETWORK)
    assert refusal(access) == ""


def test_pod_of_the_lab_is_allowed_but_a_pod_of_another_cluster_is_not(file, production, tmp_path):
    access = kubeconfig.read([file])
    of_a_night = {**access.cluster, "server": "https://kubernetes.default.svc"}
    assert refusal(dataclasses.replace(access, cluster=of_a_night)) == ""
    for other in (production.authority.file, authority_of("another", tmp_path / "another")):
        labs._POD_AUTHORITY.write_bytes(other.read_bytes())
        assert refusal(access)
    labs._POD_AUTHORITY.write_bytes((tmp_path / "ca.crt").read_bytes())
    assert refusal(access) == ""
