"""Secrets and their sources."""

import copy
import pickle
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest

from clusterspec.target import credential_files, credentials
from clusterspec.target.inventory import Credential, ParsedInventory, SecretRef, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.secret import Secret

MINIMAL = Path(__file__).parent / "inventory/good/minimal.toml"
VALUE = "canary-5f1d"


def with_credential(**source: object) -> ParsedInventory:
    return replace(load(MINIMAL), credentials={"kubeconfig": Credential(**source)})  # type: ignore[arg-type]


def nothing_in_cluster(namespace: str, name: str) -> dict[str, str]:
    raise AssertionError(f"asked for {namespace}/{name}")


def resolve(inventory: ParsedInventory, name: str = "kubeconfig") -> Secret:
    return credentials.load_secret_value(inventory, name, nothing_in_cluster)


@pytest.mark.parametrize(
    "show",
    [repr, str, "{:>40}".format, lambda secret: f"{secret!r}", lambda secret: f"{[secret]}"],
    ids=["repr", "str", "padded", "f-string", "in a list"],
)
def test_no_way_of_printing_a_secret_shows_it(show: object) -> None:
    text = show(Secret("harbor", VALUE))  # type: ignore[operator]
    assert VALUE not in text
    assert "harbor" in text


def test_secrets_with_equal_values_are_equal_and_have_the_same_fingerprint() -> None:
    one, same, other = Secret("a", VALUE), Secret("a", VALUE), Secret("a", VALUE + "!")
    assert one == same
    assert hash(one) == hash(same)
    assert one != other
    assert one != VALUE
    assert one.fingerprint == same.fingerprint != other.fingerprint
    assert len(one.fingerprint) == 8


@pytest.mark.parametrize("serialize", [pickle.dumps, copy.deepcopy], ids=["pickle", "deepcopy"])
def test_pickling_or_copying_a_secret_raises_without_showing_its_value(serialize: object) -> None:
    with pytest.raises(TypeError, match="cannot be pickled") as refused:
        serialize(Secret("a", VALUE))  # type: ignore[operator]
    assert VALUE not in str(refused.value)


def test_trailing_newline_is_stripped_from_a_credential_file(tmp_path: Path) -> None:
    (tmp_path / "token").write_text(f"{VALUE}\n")
    assert resolve(with_credential(file=tmp_path / "token")).reveal() == VALUE


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_credential_file_gives_the_same_value_in_any_encoding_and_line_ending(
    tmp_path: Path, encoding: str, newline: str
) -> None:
    (tmp_path / "key").write_text("Käse\nline\n", encoding=encoding, newline=newline)
    inventory = with_credential(file=tmp_path / "key")
    assert resolve(inventory).reveal() == "Käse\nline"
    with ExitStack() as stack:
        file = credential_files.provide_file(inventory, mock.Mock(), "kubeconfig", stack)
        assert file.read_bytes() == "Käse\nline\n".encode()
        assert (file == tmp_path / "key") == ((encoding, newline) == ("utf-8", "\n"))


@pytest.mark.parametrize(
    ("content", "problem", "advice"),
    [
        ("Käse".encode("cp1252"), "contains text that is not UTF-8 (at line 1)", "save the file as UTF-8"),
        ("Käse".encode("utf-16")[:-1], "contains text that is not UTF-16", "save the file as UTF-8"),
        (b"x" * (2**20 + 1), "is a file of 1.0 MiB, above the limit", "the file that holds the secret"),
    ],
    ids=["Windows-1252", "truncated UTF-16", "too large"],
)
def test_a_file_with_unusable_content_gets_advice_about_its_content(
    tmp_path: Path, content: bytes, problem: str, advice: str
) -> None:
    (tmp_path / "key").write_bytes(content)
    with pytest.raises(UserError) as raised:
        resolve(with_credential(file=tmp_path / "key"))
    assert f"{tmp_path / 'key'} {problem}" in str(raised.value)
    assert advice in str(raised.value)
    assert "permissions" not in str(raised.value)


def test_a_variable_that_is_not_utf8_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SOME_TOKEN", "K\udce4se")
    with pytest.raises(UserError, match=r"\$SOME_TOKEN, which is not UTF-8 text"):
        resolve(with_credential(environment="SOME_TOKEN"))


def test_a_variable_is_read_when_it_is_needed(monkeypatch: pytest.MonkeyPatch) -> None:
    inventory = with_credential(environment="SOME_TOKEN")
    monkeypatch.setenv("SOME_TOKEN", VALUE)
    assert resolve(inventory) == Secret("kubeconfig", VALUE)


def test_credential_is_read_from_a_kubernetes_secret() -> None:
    inventory = with_credential(kubernetes_secret=SecretRef("harbor", "admin", "password"))
    asked: list[tuple[str, str]] = []

    def read(namespace: str, name: str) -> dict[str, str]:
        asked.append((namespace, name))
        return {"password": VALUE}

    assert credentials.load_secret_value(inventory, "kubeconfig", read).reveal() == VALUE
    assert asked == [("harbor", "admin")]


def test_missing_key_in_a_kubernetes_secret_is_an_error() -> None:
    inventory = with_credential(kubernetes_secret=SecretRef("harbor", "admin", "password"))
    with pytest.raises(UserError, match="Secret harbor/admin has no key 'password'") as raised:
        credentials.load_secret_value(inventory, "kubeconfig", lambda *_: {"other": VALUE})
    assert VALUE not in str(raised.value)


def test_unknown_credential_error_lists_the_defined_credentials() -> None:
    with pytest.raises(UserError, match=r"has no credential 'vault'\n.*present: kubeconfig"):
        resolve(load(MINIMAL), "vault")


def test_unset_credential_variable_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SOME_TOKEN", raising=False)
    with pytest.raises(UserError, match=r"'kubeconfig' is in \$SOME_TOKEN, which is not set"):
        resolve(with_credential(environment="SOME_TOKEN"))


def test_missing_or_empty_credential_file_is_an_error(tmp_path: Path) -> None:
    inventory = with_credential(file=tmp_path / "token")
    with pytest.raises(UserError, match="'kubeconfig' cannot be read"):
        resolve(inventory)
    (tmp_path / "token").write_text("\n")
    with pytest.raises(UserError, match="'kubeconfig' is empty"):
        resolve(inventory)


def test_kubeconfig_credential_resolves_to_a_file_path(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "config"
    path.write_text("{clusters: [], contexts: [], users: [], current-context: none}")
    monkeypatch.setenv("KUBECONFIG", str(path))
    assert credentials.kubeconfig(with_credential(file=path)) == path
    assert credentials.kubeconfig(with_credential(environment="KUBECONFIG")) == path
