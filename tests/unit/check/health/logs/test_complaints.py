"""What the log of a ready container proves, and how little of it is kept."""

import copy

import pytest

from clusterspec.check import health
from clusterspec.check.health.logs import excerpts
from tests.apiserver.objects import READY
from tests.apiserver.site import Site
from tests.unit.check.health.test_latent import found

NO_NAME = "dial tcp: lookup cache on 10.96.0.10:53: no such host"
NO_ANSWER = "dial tcp 10.96.0.7:6379: i/o timeout"
FULL = "write /data/wal: no space left on device"


@pytest.mark.parametrize(
    ("address", "lines", "finding"),
    [
        ("cache:80", [NO_NAME] * 2, ("Service shop/cache", "NotFound")),
        ("store:6379", [NO_ANSWER] * 2, ("Deployment shop/web", "ServicePortNotFound")),
        ("store:80", [FULL] * 2, ("PersistentVolumeClaim shop/data", "VolumeFull")),
        ("cache:80", [NO_NAME], None),
        ("cache:80", [NO_ANSWER, "the cache is switched off"] * 2, None),
        ("store:80", [NO_NAME, NO_ANSWER] * 2, None),
    ],
)
def test_a_repeated_log_error_is_reported_only_if_an_object_explains_it(address, lines, finding):
    site = Site("shop")
    site.workload("store", READY)
    site.service("store")["spec"]["clusterIP"] = "10.96.0.7"
    site.add("PersistentVolumeClaim", "data", {"phase": "Bound"})
    app = {
        "env": [{"name": "CACHE", "value": f"redis://{address}"}],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    site.workload(
        "web", READY, app=app, volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    )
    objects, pod = health.snapshot_from_objects(copy.deepcopy(site.items)), health.Ref("Pod", "shop", "web-0")
    kept = excerpts.extract_dependency_errors(objects, pod, "\n".join(["GET /private 502", *lines]))
    site.log(kept)
    assert (kept.splitlines(), found(site)) == ((lines, [(*finding, "references")]) if finding else ([], []))
