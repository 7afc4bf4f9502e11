"""Completing an inventory only adds to it, however the file is written or saved."""

import stat
import tomllib

import pytest

from clusterspec.cli.discovery.completion import complete_inventory, is_incomplete, rewrite_file
from clusterspec.cli.discovery.draft import render_draft
from clusterspec.cli.discovery.fact import Fact
from clusterspec.core import userfiles
from clusterspec.target.inventory import load

FACTS = {
    "cluster.name": "home",
    "cluster.context": "home",
    "cluster.conventions": False,
    "cluster.kubeconfig": "kubeconfig",
    "cluster.idle_workloads": ["drafted/idle"],
    "cluster.pod_network": "10.244.0.0/16",
    "credentials.kubeconfig.environment": "KUBECONFIG",
    "nodes": [{"name": "nuc", "role": "controlplane", "address": "192.0.2.1"}],
}
SMALL = '# Café\n[cluster]  # mine\nidle_workloads = [\n  "a/b",  # [off]\n]\n\n# the end'


@pytest.fixture
def file(tmp_path):
    return tmp_path / "inventory.toml"


def complete(file):
    draft = render_draft([Fact(key, value, "a test") for key, value in FACTS.items()], file)
    text, conflicts = complete_inventory(userfiles.read_text(file), draft.text, file)
    rewrite_file(file, text)
    return conflicts


def contains(whole, part):
    return all(contains(whole[key], part[key]) for key in part) if isinstance(part, dict) else whole == part


@pytest.mark.parametrize(
    "text",
    [
        "",
        SMALL,
        'cluster.idle_workloads = ["a/b"]\n[extra]\nnote = """\n[cluster]\n"""\n',
        'cluster = { idle_workloads = ["a/b"] }  # mine\ncredentials = {}\n',
        'schema = 1\n\t[ "cluster" ]\n\t"name"=\'mine\'\n',
        '[[cluster.promised_backups]]\ndata = "a/*"\nmax_age = "26h"\n',
        '[nightly]\nnotifications = "phone"\n[credentials]\nphone.environment = "PHONE"\n',
        (
            '[[cluster.promised_backups]]\ndata = "a/*"\nmax_age = "26h"\n[extra]\n# the second\n'
            '[[cluster.promised_backups]]\ndata = "b/*"\nmax_age = "26h"\n'
        ),
        'credentials.own.environment = "OWN"\n[cluster]\nkubeconfig = "own"\n',
    ],
)
def test_completing_an_inventory_keeps_its_existing_values_and_text(file, text):
    file.write_bytes(text.encode())
    assert is_incomplete(load(file))
    assert complete(file) == []
    assert contains(userfiles.read_toml(file), tomllib.loads(text))
    remaining = iter(userfiles.read_text(file))
    assert all(character in remaining for character in text)
    inventory = load(file)
    assert (inventory.cluster.context, inventory.nodes[0].name, is_incomplete(inventory)) == (
        "home",
        "nuc",
        False,
    )


@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
def test_completing_an_inventory_keeps_its_encoding_and_line_endings(file, encoding, newline):
    file.write_bytes(SMALL.encode())
    complete(file)
    expected = userfiles.read_text(file)
    file.write_bytes(SMALL.replace("\n", newline).encode(encoding))
    complete(file)
    assert file.read_bytes() == expected.replace("\n", newline).encode(encoding)


def test_completing_an_inventory_keeps_its_symlink_and_file_mode(file):
    target = file.with_name("target.toml")
    target.touch()
    target.chmod(0o640)
    file.symlink_to(target)
    complete(file)
    assert (load(target).cluster.name, stat.S_IMODE(target.stat().st_mode)) == ("home", 0o640)


def test_completing_an_inventory_omits_only_a_key_that_conflicts_with_an_existing_value(file):
    file.write_text('[cluster]\nservice_network = "10.244.0.0/24"\n')
    assert complete(file) == ["cluster.pod_network"]
    assert load(file).cluster.kubeconfig == "kubeconfig"
