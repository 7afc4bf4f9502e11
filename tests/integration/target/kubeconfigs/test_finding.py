"""Tests that start programs; the related unit tests are in tests/unit/target/kubeconfigs/test_finding.py."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from clusterspec.probes.kubernetes import Api, identity
from clusterspec.target import kubeconfig
from clusterspec.target.existing import ExistingProvider
from tests.unit.target.kubeconfigs.clusters import SYSTEM, write
from tests.unit.target.kubeconfigs.test_finding import HERE, inventory_of


def by_kubectl(path):
    done = HERE.run(("kubectl", f"--kubeconfig={path}", "get", "--raw", SYSTEM))
    assert done.returncode == 0, done
    return json.loads(done.stdout)["metadata"]["uid"]


@pytest.mark.usefixtures("system")
def test_attached_target_keeps_its_cluster_when_the_kubeconfig_changes(home, staging, production):
    file = write(home / "config", staging, production)
    target = ExistingProvider(inventory_of(file)).attach()
    subprocess.run(["kubectl", f"--kubeconfig={file}", "config", "use-context", "production"], check=True)
    assert identity(Api(target.kubeconfig, HERE)) == by_kubectl(target.kubeconfig) == "staging"
    write(file, replace(production, name="staging"), user={"token": "token-of-production"})
    assert identity(Api(target.kubeconfig, HERE)) == "staging"
    file.unlink()
    assert identity(Api(target.kubeconfig, HERE)) == by_kubectl(target.kubeconfig) == "staging"
    assert production.asked == []
    assert set(staging.tokens) == {"token-of-staging"}


@pytest.mark.usefixtures("system")
def test_several_programs_can_read_the_kubeconfig_copy_concurrently(home, staging):
    path = kubeconfig.find(write(home / "config", staging)).path
    with ThreadPoolExecutor(4) as pool:
        read = set(pool.map(lambda _: HERE.run(("cat", str(path), str(path))).stdout, range(12)))
    assert read == {path.read_text() * 2}


@pytest.mark.usefixtures("system")
def test_renewed_credentials_of_the_same_context_are_picked_up(home, staging):
    path = kubeconfig.find(write(home / "config", staging)).path
    write(home / "config", staging, user={"token": "a-later-token"})
    assert identity(Api(path, HERE)) == by_kubectl(path)
    write(home / "config", staging, user={"token": "of-somebody-else", "as": "admin"})
    assert identity(Api(path, HERE)) == "staging"
    assert staging.tokens == ["a-later-token"] * 3


def test_kubeconfig_path_list_is_merged_as_by_kubectl(home, staging, production, monkeypatch):
    write(home / "a/config", staging, user={"tokenFile": "token"})
    (home / "a/token").write_text("beside-the-first\n")
    write(home / "b/config", production, replace(production, name="staging"))
    (home / "empty").touch()
    monkeypatch.setenv(
        "KUBECONFIG", os.pathsep.join(f"{home}/{each}" for each in ("empty", "no", "a/config", "b/config"))
    )
    subprocess.run(["kubectl", "get", "--raw", SYSTEM], check=True)
    found = kubeconfig.find()
    assert identity(Api(found.path, HERE)) == found.context == found.cluster_name == "staging"
    assert staging.tokens == ["beside-the-first"] * 2
    assert identity(Api(kubeconfig.find(context="production").path, HERE)) == "production"


def test_non_ascii_context_names_work_with_kubectl(home, staging):
    assert (
        by_kubectl(
            kubeconfig.find(
                write(home / "config", replace(staging, name="Zürich 🚀"), user={"token": "t"})
            ).path
        )
        == "staging"
    )


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be"])
def test_kubeconfig_with_a_windows_encoding_works_with_kubectl(home, staging, encoding):
    file = write(home / "config", staging)
    file.write_text(file.read_text(), encoding=encoding, newline="\r\n")
    assert by_kubectl(kubeconfig.find(file).path) == "staging"
