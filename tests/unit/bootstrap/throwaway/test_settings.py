"""The checks of the `[throwaway]` table."""

import inspect
import re
from ipaddress import IPv4Network
from types import SimpleNamespace

import pytest

from clusterspec.runner.fixtures import scratch
from clusterspec.target.inventory import InventoryErrors, LeftOut, StrictInventory, load

COMMANDS = 'create = ["up", "{name}"]\ndelete = ["down", "--name={name}"]\n'
PATCH = '[[throwaway.patches]]\nobject = "Deployment a/b"\n'


@pytest.fixture
def load_table(tmp_path):
    def load_text(text):
        (tmp_path / "inventory.toml").write_text(f"schema = 1\n[throwaway]\n{text}\n")
        return load(tmp_path / "inventory.toml").throwaway

    return load_text


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ('root = "../other"', "root"),
        ('skip = ["cilium"]', "skip"),
        ('accept = ["HelmRelease */external-dns"]', "accept"),
        ('accept = ["Job a/b"]\nskip = ["Job a/b"]', "accept"),
        ('create = ["up", "{name}"]', "delete"),
        ('create = ["up", "{name}"]\ndelete = ["down", "--all"]', "delete"),
        (f'{COMMANDS}egress = ["192.168.1.0/24"]', "egress"),
        (f'{COMMANDS}internet = ["a.example"]', "internet"),
        ("open_network = true", "open_network"),
        ('internet = ["https://a.example"]', "internet"),
        ('internet = ["*.a.example"]', "internet"),
        ('internet = ["203.0.113.7"]', "internet"),
        ('host_access = ["node-exporter"]', "host_access"),
        ('environment = ["KUBECONFIG"]', "environment"),
        ('environment = ["A=b"]', "environment"),
        (PATCH, "patches"),
        (f'{PATCH}remove = ["spec.replicas"]', "patches"),
        ('secrets."a/b".port = 80', "secrets"),
    ],
)
def test_invalid_throwaway_setting_is_reported_by_its_key(load_table, text, key):
    with pytest.raises(InventoryErrors, match=rf"throwaway\.{key}"):
        load_table(text)


def test_user_may_have_a_password_only_on_the_throwaway_cluster(load_table):
    user = '[users.alice]\npassword_credential = "alice"\nhosts = ["auth.example.org"]'
    assert "alice" in load_table(f'credentials.alice.environment = "PASSWORD"\n{user}').credentials
    with pytest.raises(InventoryErrors, match=r"users\.alice\.password_credential"):
        load_table(user)


def test_a_valid_throwaway_table_loads(load_table):
    table = load_table(f'{COMMANDS}skip = ["Job a/*"]\naccept = ["Job b/c"]\n{PATCH}merge.spec.replicas = 1')
    assert table.patches[0].merge == {"spec": {"replicas": 1}}


def test_internet_lists_hostnames_and_networks_and_is_empty_if_missing(load_table):
    internet = load_table('internet = ["API.example.", "203.0.113.0/24"]').internet
    assert internet == ("api.example", IPv4Network("203.0.113.0/24"))
    assert (load_table("internet = []").internet, load_table("").internet) == ((), ())


@pytest.mark.parametrize(
    ("provider", "table"), [("throwaway", "throwaway.credentials.robin"), ("attach", "credentials.robin")]
)
def test_missing_credential_names_the_table_that_the_run_reads(tmp_path, provider, table):
    (tmp_path / "inventory.toml").write_text("schema = 1\n")
    target = SimpleNamespace(
        provider=provider, inventory=StrictInventory.of(load(tmp_path / "inventory.toml"))
    )
    fixture = inspect.unwrap(scratch.credential)(target, None)
    with pytest.raises(LeftOut, match=re.escape(f"the inventory has no [{table}]")):
        next(fixture)("robin")
