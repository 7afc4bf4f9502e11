"""Credentials that a command prints."""

import subprocess
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

from clusterspec.probes.secret_stores import printed
from clusterspec.target import credential_files, credentials
from clusterspec.target.inventory import InventoryErrors, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.secret import notify_of_secrets
from tests.unit.target.test_credentials import MINIMAL, VALUE, resolve, with_credential
from tests.unit.target.test_existing import kubeconfig


def test_credential_command_is_rerun_and_its_trimmed_output_is_redacted(tmp_path):
    inventory, heard = with_credential(command=("cat", str(tmp_path / "it"))), []
    with notify_of_secrets(lambda _, value: heard.append(value)):
        for value in (VALUE, "rotated"):
            (tmp_path / "it").write_text(f"{value}\n")
            assert resolve(inventory).reveal() == value
    assert {VALUE, "rotated"} <= set(heard)


@pytest.mark.parametrize(
    ("command", "said"),
    [
        (("sh", "-c", f"echo {VALUE}; echo {VALUE} >&2; exit 3"), "`sh` exited with code 3"),
        (("no-such-keyring",), "`no-such-keyring` cannot start"),
        (("sh", "-c", f"echo {VALUE}; exec sleep 60"), "did not finish within"),
        (("printf", r"\200\0\377"), "printed no text"),
        (("true",), "is empty"),
    ],
)
def test_a_command_that_fails_is_named_without_its_output(command, said, monkeypatch):
    if "within" in said:
        monkeypatch.setattr(printed, "TIMEOUT_SECONDS", 0.1)
    with pytest.raises(UserError, match=said) as failed:
        resolve(with_credential(command=command))
    assert VALUE not in str(failed.value)


def test_kubeconfig_can_come_from_a_credential_command(tmp_path):
    (tmp_path / "it").write_text(kubeconfig(6443))
    inventory = with_credential(command=("cat", str(tmp_path / "it")))
    assert credentials.load_kube_context(inventory).server.endswith(":6443")
    assert "6443" in credentials.kubeconfig(inventory).read_text()


def test_key_from_a_command_keeps_its_final_newline_and_is_not_written_to_disk():
    inventory = with_credential(command=("printf", r"BEGIN\nkey\nEND\n"))
    with ExitStack() as stack:
        file = credential_files.provide_file(inventory, SimpleNamespace(), "kubeconfig", stack)
        assert subprocess.run(["cat", file], capture_output=True, check=True).stdout == b"BEGIN\nkey\nEND\n"
        assert not file.resolve().exists()


def described(folder, command):
    file = folder / "inventory.toml"
    file.write_text(f"{MINIMAL.read_text()}\n[credentials.key]\ncommand = {command}\n")
    return load(file)


def test_credential_command_paths_are_relative_to_the_inventory(tmp_path, monkeypatch):
    (tmp_path / "it").write_text(VALUE)
    inventory = described(tmp_path, '["cat", "./it"]')
    monkeypatch.chdir("/")
    assert resolve(inventory, "key").reveal() == VALUE


@pytest.mark.parametrize("command", ["[]", '"pass show key"', "[1]"])
def test_malformed_credential_command_is_refused(tmp_path, command):
    with pytest.raises(InventoryErrors, match=r"credentials\.key\.command"):
        described(tmp_path, command)
