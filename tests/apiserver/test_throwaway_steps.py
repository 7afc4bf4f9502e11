"""The steps before the controller, with the real Helm and kubectl against a real API server."""

import yaml

from tests.apiserver.test_throwaway import Owner, define
from tests.integration.bootstrap.throwaway.repositories import write_files

STEPS = """steps = [
    { manifests = "bootstrap/first.yaml" },
    { crds = "bootstrap/dials" },
    { chart = "bootstrap/helmfile.yaml" },
    { command = ["sh", "-c", "kubectl get gauges,dials,secrets,configmaps -A -o name >SEEN"] },
]
"""


def build_chart(name, kind):
    return {
        f"bootstrap/{name}/Chart.yaml": {"apiVersion": "v2", "name": name, "version": "1.0.0"},
        f"bootstrap/{name}/templates/crd.yaml": define(kind, name, "meters.example"),
        f"bootstrap/{name}/templates/settings.yaml": {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": f"of-{name}"},
        },
    }


def test_manifests_crds_charts_and_commands_run_in_order_before_flux(tmp_path):
    owner = Owner(tmp_path)
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "token", "namespace": "new"}}
    dial = {"apiVersion": "meters.example/v1", "kind": "Dial", "metadata": {"name": "main"}}
    hooks = [{"events": ["presync"], "command": "touch", "args": [str(tmp_path / "hook")]}]
    release = {"name": "gauges", "namespace": "meters", "chart": "./gauges", "hooks": hooks}
    files = {
        "bootstrap/first.yaml": yaml.safe_dump_all([secret, dial]),
        "bootstrap/helmfile.yaml": {"releases": [release]},
    }
    write_files(owner.checkout, files | build_chart("gauges", "Gauge") | build_chart("dials", "Dial"))
    with (owner.checkout / "inventory.toml").open("a") as inventory:
        inventory.write(STEPS.replace("SEEN", str(tmp_path / "seen")))
    run, _ = owner.start()
    record = owner.bootstrap(run)

    assert run.returncode == 0, owner.read("output")
    seen = {*owner.read("seen").split()}
    assert {"secret/token", "dial.meters.example/main", "configmap/of-gauges"} <= seen
    assert "secret/sh.helm.release.v1.gauges.v1" in seen
    assert "configmap/of-dials" not in seen
    assert not (tmp_path / "hook").exists()
    assert any("Release gauges: its hooks are not run" in limit for limit in record.limits)
    units = [phase.unit for phase in record.phases]
    assert units.index("chart gauges") < units.index("installation of Flux")
