"""`sign_in.account` names an entry of `[users]`, unless the credential `test-account` exists."""

import importlib
from types import SimpleNamespace

import pytest

from clusterspec.journeys.shared.sentences import Sentence
from clusterspec.journeys.steps.journey import Journey
from clusterspec.target.inventory import Inventory, InventoryErrors, load, needs
from clusterspec.target.secret import Secret

INVENTORY = """
[cluster]
name = "small"
context = "small"

[sign_in]
issuer = "https://id.example.org/realms/home"
account = "tester"

[users.tester]
username = "tina"
password_credential = "password"
totp_credential = "seed"
hosts = ["id.example.org:8443"]

[credentials]
password.environment = "PASSWORD"
seed.environment = "SEED"
"""
FORMER_CREDENTIAL = 'test-account.environment = "FORMER"\n'
SECRETS = {"password": "a-password-of-tina", "seed": "JBSWY3DPEHPK3PXP", "test-account": "a-former-password"}


@pytest.fixture
def load_text(tmp_path):
    def run(text):
        (tmp_path / "inventory.toml").write_text(text)
        return load(tmp_path / "inventory.toml")

    return run


@pytest.fixture
def get_account(tmp_path):
    def write_credential(name):
        (tmp_path / name).write_text(SECRETS[name])
        return tmp_path / name

    def run(inventory):
        planned = Inventory.of(inventory)
        journey = Journey(Sentence(planned, None), SECRETS.__getitem__, Secret)
        request = SimpleNamespace(getfixturevalue={"journey": journey}.__getitem__)
        return import_steps("any_account").the_account(planned, write_credential, request)

    return run


def import_steps(name):
    """Import a step module here, so that pytest does not collect its scenarios with these tests."""
    return importlib.import_module(f"clusterspec.steps.identity.{name}")


def test_the_account_has_the_name_secrets_and_hosts_of_its_user(load_text, get_account):
    inventory = load_text(INVENTORY)
    account = get_account(inventory)
    assert not needs.explain_first_unmet(inventory, ["test-account"])
    assert (account.provider, account.username) == ("id.example.org", "tina")
    assert (account.password, account.totp_seed) == (SECRETS["password"], SECRETS["seed"])
    assert account.is_allowed("https://id.example.org:8443/login")
    assert not account.is_allowed("https://id.example.org/login")
    assert not any(secret in repr(account) for secret in SECRETS.values())


def test_the_former_credential_takes_precedence_over_a_user_of_the_same_name(load_text, get_account):
    account = get_account(load_text(INVENTORY.replace("id.example.org:8443", "other") + FORMER_CREDENTIAL))
    assert (account.username, account.password, account.totp_seed) == ("tester", SECRETS["test-account"], "")


@pytest.mark.parametrize(
    ("text", "username"),
    [
        (INVENTORY, "tina"),
        (INVENTORY.replace('username = "tina"', ""), "tester"),
        (INVENTORY + FORMER_CREDENTIAL, "tester"),
    ],
    ids=["username", "table name", "former credential"],
)
def test_forged_header_check_uses_the_username_of_the_test_account(load_text, text, username):
    assert import_steps("any_provider")._guess_username(load_text(text), "wiki.example.org") == username


@pytest.mark.parametrize("host", ["id.example.org", "https://ID.example.org/"])
def test_the_provider_can_be_given_as_a_hostname_or_a_url(load_text, host):
    assert load_text(INVENTORY.replace("id.example.org:8443", host)).users["tester"].hosts


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('account = "tester"', 'account = "tina"', r"sign_in.account: .*a name from \[users\]"),
        ("id.example.org:8443", "wiki.example.org", "users.tester.hosts: .*a list with id.example.org"),
    ],
)
def test_an_unknown_user_or_one_without_the_provider_is_an_error(load_text, old, new, message):
    with pytest.raises(InventoryErrors, match=message):
        load_text(INVENTORY.replace(old, new))
