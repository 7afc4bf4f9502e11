"""Pods that share their equal parts are scrubbed as each would be alone."""

import json

from clusterspec.check import health
from clusterspec.check.health import Ref
from tests.apiserver.objects import READY
from tests.apiserver.site import Site

APP = {
    "env": [{"name": "AUTH_URL", "value": "https://canary:canary@login.example.org/"}],
    "args": ["--server=db:5432", "-p", "canary-of-a-password"],
}


def replicas(count):
    site = Site("shop")
    site.service("db")
    site.workload("web", *[READY] * count, app=APP)
    return json.loads(json.dumps(site.items))


def test_replica_pods_share_equal_fields_and_keep_their_differences(tmp_path):
    items = replicas(3)
    items[-1]["spec"]["containers"][0]["env"].append({"name": "WORKERS", "value": "4"})
    items[-1]["status"]["phase"] = "Pending"
    (tmp_path / "dump.json").write_text(json.dumps({"kind": "List", "items": items}))
    snapshot, alone = health.load(tmp_path / "dump.json"), health.snapshot_from_objects(replicas(1))
    first, second, third = (snapshot.get(Ref("Pod", "shop", f"web-{number}")) for number in range(3))
    assert first["spec"] is second["spec"]
    assert first["spec"] == alone.get(Ref("Pod", "shop", "web-0"))["spec"]
    expected = [*first["spec"]["containers"][0]["env"], {"name": "WORKERS", "value": "4"}]
    assert third["spec"]["containers"][0] == {**first["spec"]["containers"][0], "env": expected}
    assert (first["status"]["phase"], third["status"]["phase"]) == ("Running", "Pending")
    assert "canary" not in json.dumps(health.to_json(snapshot))
