"""The command lines of the tools, as the commands themselves read them. `tests/apiserver/test_mcp.py` runs them."""

import json

import pytest
from pydantic import ValidationError

from clusterspec.cli import parser
from clusterspec.cli.workflows.mcp_tools import TOOLS, ServerConfig
from clusterspec.target import kubeconfig

ARGUMENTS = {
    "check": {"namespace": "shop"},
    "verify": {
        "revision": "@{upstream}~1",
        "timeout_seconds": 90,
        "allow_data_loss": ["shop/db-0", "wiki/a.b"],
    },
    "backups": {"namespace": "shop"},
    "next_node": {"wait_seconds": 60},
    "explain": {"name": "axfr-complete[the VPS]"},
}


@pytest.fixture
def read(tmp_path):
    """With all that an owner can choose, in a checkout."""
    config = {
        "clusters": [{"name": "home", "cluster": {"server": "https://127.0.0.1:1"}}],
        "contexts": [{"name": "home", "context": {"cluster": "home"}}],
    }
    (tmp_path / "config").write_text(json.dumps(config))
    (tmp_path / ".git").mkdir()
    access = kubeconfig.find(tmp_path / "config", "home")
    setting = ServerConfig(
        access, tmp_path, tmp_path / "out", tmp_path / "a.toml", network=True, authorities=tmp_path / "ca.pem"
    )
    return lambda name: parser().read(TOOLS[name].model_validate(ARGUMENTS[name]).command(setting).words)


def test_tool_arguments_are_passed_to_the_command(read, tmp_path):
    assert ARGUMENTS.keys() == TOOLS.keys()
    verify = read("verify")
    assert (verify.revision, verify.timeout, verify.repository) == ("@{upstream}~1", 90, tmp_path)
    assert (read("check").namespace, read("backups").namespace) == ("shop", "shop")
    assert (read("next_node").wait, read("explain").id) == (60, "axfr-complete[the VPS]")


def test_no_tool_runs_scenarios_or_an_external_command(read):
    verify = read("verify")
    assert (verify.profile, verify.inventory, verify.passed, verify.commit_status) == ("none", None, [], None)
    assert verify.network not in {None, False, "all"}
    assert read("check").network == "websites"


def test_data_loss_is_allowed_only_for_the_named_pvcs(read):
    assert read("verify").allow_data_loss == ["shop/db-0", "wiki/a.b"]
    assert TOOLS["verify"].model_validate({}).allow_data_loss == []


@pytest.mark.parametrize(
    "value", [True, "shop/db", ["db"], ["shop/*"], ["shop/db\n"], ["a/b --run-cronjobs"]]
)
def test_data_loss_needs_a_list_of_exact_pvc_names(value):
    with pytest.raises(ValidationError, match="allow_data_loss"):
        TOOLS["verify"].model_validate({"allow_data_loss": value})
