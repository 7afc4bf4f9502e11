"""`clusterspec nightly` takes the inventory of the working folder, and answers as every command does."""

import json
import os
import signal

import pytest

from clusterspec import cli
from tests.unit.nightly.services import CHECK, services
from tests.unit.nightly.test_install import described
from tests.unit.probes.servers import Authority


@pytest.fixture(autouse=True)
def own_process(tmp_path, monkeypatch):
    """The command changes the environment and the handler of SIGTERM."""
    monkeypatch.setattr(os, "environ", {"PATH": os.environ["PATH"], "HOME": str(tmp_path)})
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("check", "status", "result"), [(CHECK, 0, "works"), (CHECK[::-1], 1, "does not know")]
)
def test_test_channels_option_reports_its_results_as_json(tmp_path, capsys, check, status, result):
    authority = Authority.made(tmp_path, "own")
    os.environ.update(BEAT=check, REQUESTS_CA_BUNDLE=str(authority.file))
    with services(authority.server("127.0.0.1")) as watchers:
        watchers.hosted = True
        text = described(tmp_path).read_text().replace("127.0.0.1:1", f"127.0.0.1:{watchers.port}")
        (tmp_path / "inventory.toml").write_text(text)
        assert cli.main(["nightly", "--test-channels", "--output=json"]) == status
    assert result in json.loads(capsys.readouterr().out)["channels"]["heartbeat"]


@pytest.mark.parametrize(
    ("words", "error"),
    [
        ("", "there is no inventory.toml in this folder"),
        ("--inventory=absent.toml", "absent.toml"),
        ("--inventory=a.toml --shard=1/0@a", "is not I/N@NIGHT"),
        ("--inventory=a.toml --shard=1/2@../a", "is not I/N@NIGHT"),
        ("--profile=smok", "did you mean smoke"),
        ("--gate=before --test-channels", "not allowed with"),
        ("instal", "did you mean install"),  # codespell:ignore
    ],
)
def test_invalid_command_line_is_a_usage_error(capsys, words, error):
    assert cli.main(["nightly", *words.split()]) == 4
    assert error in capsys.readouterr().err
