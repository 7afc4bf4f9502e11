"""Tests that start programs; the related unit tests are in tests/unit/target/test_kubeconfig.py."""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from tests.unit.target.kubeconfig_files import TOKEN, echoing, written
from tests.unit.target.test_kubeconfig import known

__all__ = ["known"]


@pytest.fixture
def echo() -> Iterator[str]:
    with echoing() as url:
        yield url


PLUGIN = {
    "apiVersion": "client.authentication.k8s.io/v1",
    "kind": "ExecCredential",
    "status": {"token": TOKEN},
}
USERS: dict[str, dict[str, Any]] = {
    "token": {"token": TOKEN},
    "password": {"username": "operator", "password": TOKEN},
    "plug-in": {
        "exec": {
            "apiVersion": PLUGIN["apiVersion"],
            "command": sys.executable,
            "args": ["-c", f"print({json.dumps(json.dumps(PLUGIN))})"],
            "interactiveMode": "Never",
        }
    },
}


@pytest.mark.parametrize("user", USERS.values(), ids=USERS)
def test_a_response_that_echoes_the_credential_is_redacted(
    user: dict[str, Any], echo: str, tmp_path: Path, known: Redactor
) -> None:
    api = Api(written(tmp_path, user, echo), LocalVantage("here"))
    with pytest.raises(CannotObserve) as refused:
        api.get("the nodes", "/api/v1/nodes")
    said = str(refused.value)
    assert known.leaks(said.encode())
    assert not Redactor([("canary", TOKEN)]).leaks(known.text(said).encode())
