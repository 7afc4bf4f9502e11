"""The wheel, without extras, gives a verdict. `tests/products/test_install.py` has the other ways to install."""

import pytest

from clusterspec.target.programs import conda
from tests.apiserver.installing import newcomer, require_a_verdict, run


@pytest.fixture(scope="module")
def user():
    with newcomer() as made:
        made.install_by_uv(made.wheel(), locked=True)
        yield made


def test_fresh_installation_produces_a_verdict_and_a_report(user, apiserver):
    require_a_verdict(user, apiserver, "installed")


def test_kubectl_runs_clusterspec_as_a_plugin(user):
    kubectl = conda.programs("kubernetes") / "kubectl"
    printed = run(kubectl, "clusterspec", "--version", env={"PATH": str(user.venv / "bin")})
    assert printed.startswith("clusterspec ")
    assert printed == user.clusterspec("--version").stdout


@pytest.mark.parametrize(
    ("command", "extra"),
    [
        ("lab run", "lab"),
        ("decisions .", "repository"),
        ("nightly --inventory=cluster.toml", "nightly"),
        ("mcp", "mcp"),
    ],
)
def test_a_command_names_the_missing_package_extra(user, command, extra):
    done = user.clusterspec(*command.split())
    assert done.returncode == 4
    (line,) = (done.stdout + done.stderr).splitlines()
    assert line.endswith(f'"clusterspec[{extra}]"')
