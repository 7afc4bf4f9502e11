"""The redactor knows each credential of a kubeconfig before the API server does."""

import base64
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target import kubeconfig
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.secret import notify_of_secrets
from tests.unit.target.kubeconfig_files import TOKEN, written

KEY = "-----BEGIN PRIVATE KEY-----\nMIIEvQIBADANBgkqhkiG9w0BAQEFAASC\n-----END PRIVATE KEY-----\n"


@pytest.fixture
def known() -> Iterator[Redactor]:
    redactor = Redactor()
    with notify_of_secrets(redactor.know):
        yield redactor


SECRETS = {
    "key data": {"client-key-data": base64.b64encode(KEY.encode()).decode()},
    "provider": {
        "auth-provider": {"name": "oidc", "config": {"client-id": "public-id", "refresh-token": TOKEN}}
    },
    "variable": {"exec": {"command": "x", "env": [{"name": "CLIENT_SECRET", "value": TOKEN}]}},
    "argument": {"exec": {"command": "x", "args": ["get-token", f"--oidc-client-secret={TOKEN}"]}},
    "next argument": {"exec": {"command": "x", "args": ["get-token", "--oidc-client-secret", TOKEN]}},
    "file": {"tokenFile": "token"},
}


@pytest.mark.parametrize("user", SECRETS.values(), ids=SECRETS)
def test_every_kubeconfig_secret_is_registered_for_redaction(
    user: dict[str, Any], tmp_path: Path, known: Redactor
) -> None:
    (tmp_path / "token").write_text(TOKEN)
    kubeconfig.register_secrets(written(tmp_path, user))
    canary = KEY.splitlines()[1] if "client-key-data" in user else TOKEN
    assert known.leaks(canary.encode())
    assert known.text("get-token public-id") == "get-token public-id"


def test_file_that_is_not_a_kubeconfig_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "kubeconfig").write_text("- a list")
    with pytest.raises(UserError, match="is not a kubeconfig"):
        kubeconfig.register_secrets(tmp_path / "kubeconfig")


def test_the_client_key_is_never_on_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, known: Redactor
) -> None:
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "temporary"))
    (tmp_path / "temporary").mkdir()
    data = base64.b64encode(KEY.encode()).decode()
    user = {"client-key-data": data, "client-certificate-data": data}
    api = Api(written(tmp_path, user, "https://127.0.0.1:1"), LocalVantage("here"))
    assert Path(api.client.configuration.key_file).read_text() == KEY
    assert list((tmp_path / "temporary").iterdir()) == []
    assert known.leaks(KEY.encode())
