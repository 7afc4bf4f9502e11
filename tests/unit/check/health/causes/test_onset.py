"""A failure is attributed to a revision only if it began with it, and a revert is advised only if it is safe."""

import copy
import json

import pytest

from clusterspec.check import health
from clusterspec.cli import main
from tests.apiserver.site import Site, ago, ended, running, said
from tests.unit.check.health.verdicts import taken

PROBE = {"readinessProbe": {"httpGet": {"port": "http", "path": "/ready"}}}


@pytest.fixture
def check(tmp_path, capsys):
    """Return the output for a saved snapshot, which has only the scrubbed objects."""

    def run(site):
        health.save(taken(site), tmp_path / "home.json")
        main(["check", f"--snapshot={tmp_path / 'home.json'}"])
        return capsys.readouterr().out

    return run


def rolled_out(before, after, *, age=600, kind="Deployment", pod=None):
    """A workload whose container had the fields `before`, and whose pod has failed for ten minutes."""
    site, pod = Site("shop"), pod or ended()
    pod["conditions"][0]["lastTransitionTime"] = ago(600)
    site.workload("web", pod, app=after)
    workload = site.item("Deployment")
    workload["kind"] = site.item("Pod")["metadata"]["ownerReferences"][0]["kind"] = kind
    for number, created, fields in ((1, 90000, before), (2, age, after)):
        spec = {"template": copy.deepcopy(workload["spec"]["template"])}
        spec["template"]["spec"]["containers"][0].update(fields)
        metadata = {"creationTimestamp": ago(created), **site.owned(kind, "web")}
        if kind == "Deployment":
            metadata["annotations"] = {"deployment.kubernetes.io/revision": str(number)}
            site.add("ReplicaSet", f"web-{number}", metadata=metadata, spec={"replicas": 0, **spec})
        else:
            site.add(
                "ControllerRevision", f"web-{number}", metadata=metadata, revision=number, data={"spec": spec}
            )
    return site


def env(name, value):
    return {"env": [{"name": name, "value": value}]}


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
@pytest.mark.parametrize(
    ("before", "after", "change", "is_revert_advised"),
    [
        ({"image": "app:1.9"}, {"image": "app:1.10"}, "image 1.9 → 1.10\n", False),
        ({"image": "app:1.10"}, {"image": "app:1.9"}, "image 1.10 → 1.9 (a downgrade)\n", False),
        (env("LOG_LEVEL", "info"), env("LOG_LEVEL", "trace"), "info → trace\n", True),
    ],
)
def test_the_revision_is_described(check, kind, before, after, change, is_revert_advised):
    output = check(rolled_out(before, after, kind=kind))
    assert "It began with revision 2: " in output
    assert change in output
    assert ("revert" in output) == is_revert_advised


def test_an_old_revision_is_not_blamed(check):
    assert "It began" not in check(rolled_out({"image": "app:1"}, {"image": "app:2"}, age=86400))


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_a_changed_password_is_neither_printed_nor_saved(check, tmp_path, kind):
    output = check(rolled_out(env("DB_PASSWORD", "hunter-one"), env("DB_PASSWORD", "hunter-two"), kind=kind))
    assert "env[DB_PASSWORD]" in output
    assert "hunter" not in output + json.dumps(json.loads((tmp_path / "home.json").read_text()))


@pytest.mark.parametrize(("path", "is_blamed"), [("/health", True), ("/ready", False)])
def test_a_probe_is_blamed_only_if_it_has_changed(check, path, is_blamed):
    before = {"image": "app:1", "readinessProbe": {"httpGet": {"port": "http", "path": path}}}
    site = rolled_out(before, {"image": "app:2", **PROBE}, pod=running(600))
    site.warn("Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 404")
    assert ("probe" in check(site).partition("Next:")[2].partition("\n")[0]) == is_blamed


@pytest.mark.parametrize(("attempted", "is_described"), [("2.0.0", True), ("1.0.0", False)])
def test_a_failed_release_is_compared_with_the_last_that_worked(check, attempted, is_described):
    site = Site("shop")
    history = [{"version": 3, "status": "deployed", "chartVersion": "1.0.0"}]
    status = said("Ready", "False", "UpgradeFailed", "Helm upgrade failed: no such value")
    site.add("HelmRelease", "web", {**status, "history": history, "lastAttemptedRevision": attempted})
    assert ("after release 3. Changed since: chart 1.0.0 → 2.0.0" in check(site)) == is_described
