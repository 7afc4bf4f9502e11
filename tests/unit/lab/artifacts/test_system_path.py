"""A path of the lab's system opens that system's file, and never this machine's."""

import contextlib
import sqlite3
from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.lab.artifacts import system
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.lab.units.layer_01_infrastructure import vps_name_server
from clusterspec.lab.variants import composition
from clusterspec.lab.variants.gateway import hosted_zone
from clusterspec.target.inventory import StrictInventory, load
from clusterspec.target.secret import Secret

TABLES = """
CREATE TABLE domains (id, name, type, master);
CREATE TABLE records (domain_id, name, type, content, ttl);
CREATE TABLE tsigkeys (name, algorithm, secret);
CREATE TABLE domainmetadata (domain_id, kind, content);
CREATE TABLE only_in_this_system (id);
"""


def test_system_path_must_be_absolute_and_resolves_under_a_given_root(tmp_path: Path) -> None:
    (tmp_path / "bin").symlink_to("/usr/bin")
    assert system.file(tmp_path, SystemPath("/bin/true")) == tmp_path / "usr/bin/true"
    assert SystemPath("/lib/a").copy_in(tmp_path) == tmp_path / "lib/a"
    with pytest.raises(ValueError, match="not an absolute path"):
        SystemPath("bin/true")


def test_hosted_zone_database_uses_the_schema_from_the_lab_system(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path))
    schema = vps_name_server.SCHEMA.copy_in(tmp_path / "system")
    schema.parent.mkdir(parents=True)
    schema.write_text(TABLES)
    inventory = StrictInventory.of(load(composition.compose_inventory(["gateway"])))
    artifacts = SimpleNamespace(system=tmp_path / "system")
    lab = SimpleNamespace(inventory=inventory, dns=inventory.dns, artifacts=artifacts, root=tmp_path.joinpath)
    hosted_zone._make_database(lab, Secret("key", "made-up-for-this-test"))
    (file,) = tmp_path.rglob("pdns.sqlite3")
    with contextlib.closing(sqlite3.connect(file)) as database:
        assert database.execute("SELECT * FROM only_in_this_system").fetchall() == []
        assert database.execute("SELECT name FROM domains").fetchall() == [("orchard.example.net",)]
