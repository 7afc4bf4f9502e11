"""A user with a plain cluster and a scenario of their own installs nights, under a real systemd."""

import json
import subprocess
from contextlib import ExitStack, contextmanager

import tomli_w

from clusterspec.core import suites
from tests.apiserver.server import started
from tests.products.installed import prepared
from tests.products.machine import booted
from tests.unit.nightly.services import CHECK

HOME = "/var/lib/ada"
FOLDER = f"{HOME}/my 100% $cluster"
SUITE = {
    "conftest.py": 'pytest_plugins = ["clusterspec.plugin"]\n',
    "features/shop.feature": """\
@conformance @readonly @smoke
Feature: The shop is open
  When this fails, nobody can buy.

  @id:shop-has-sign
  Scenario: The shop has a sign
    Then the sign is there
""",
    "steps/shop.py": """\
from pytest_bdd import scenarios, then

scenarios("shop.feature")


@then("the sign is there")
def sign(api):
    assert api.get("the sign", "/api/v1/namespaces/default/configmaps/sign", optional=True), "the sign is gone"
""",
}


def written(nights, server, folder):
    """Write ada's folder, and copy it to her home with her kubeconfig."""
    for name, text in SUITE.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    settings, credentials = nights.settings
    document = {"schema": 1, "cluster": {"name": "shop", "provider": "existing", "context": "loopback"}}
    (folder / "inventory.toml").write_text(
        tomli_w.dumps({**document, "nightly": settings, "credentials": credentials})
    )
    pin = [
        *suites.pytest_command(),
        "--pin",
        "--inventory=inventory.toml",
        f"--run-dir={folder.parent}/pinning",
    ]
    done = subprocess.run(pin, cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    machine = nights.machine
    machine.run("useradd", "--create-home", f"--home-dir={HOME}", "ada")
    machine.run("cp", "-r", str(folder), FOLDER)
    kubeconfig = json.loads(server.kubeconfig.read_text())
    kubeconfig["clusters"][0]["cluster"]["certificate-authority"] = "authority"
    machine.run(
        "install", "-D", "-m", "600", "/dev/stdin", f"{HOME}/.kube/config", given=json.dumps(kubeconfig)
    )
    machine.run("cp", str(server.authority), f"{HOME}/.kube/authority")
    machine.run("chown", "-R", "ada:", HOME)


def test_timer_is_enabled_only_after_a_heartbeat_and_reports_a_user_scenario(authority, tmp_path):
    (tmp_path / "api").mkdir()
    with booted(tmp_path) as machine, prepared(machine, "shop", authority) as nights, ExitStack() as stack:
        server = nights.there(lambda: stack.enter_context(started(tmp_path / "api")))
        written(nights, server, tmp_path / "cluster")

        nights.heard.hosted = True
        nights.keep("BEAT", CHECK.replace("5", "6"))
        done = nights.install(f"{FOLDER}/inventory.toml")
        assert done.returncode == 1, done.stdout + done.stderr
        assert "Healthchecks does not know the check" in done.stderr
        assert machine.run("systemctl", "is-active", f"{nights.unit}.timer") == "inactive\n"

        nights.keep("BEAT", CHECK)
        done = nights.install(f"{FOLDER}/inventory.toml")
        assert done.returncode == 0, done.stdout + done.stderr
        assert machine.run("systemctl", "is-enabled", f"{nights.unit}.timer") == "enabled\n"
        assert machine.run("ls", "/run/systemd/system") == ""

        @contextmanager
        def without_a_sign():
            yield
            sign = {"metadata": {"name": "sign"}}
            nights.there(lambda: server.request("POST", "/api/v1/namespaces/default/configmaps", sign))

        assert "the sign is gone" in nights.is_red_then_green(without_a_sign())
        assert machine.run("stat", "-c", "%U", "/var/lib/clusterspec-nightly/shop/results.json") == "ada\n"
