"""Finds pods whose logs do not reach the store."""

from datetime import UTC, datetime
from types import SimpleNamespace

from clusterspec.probes.observability import collection
from clusterspec.probes.observability.shipping import Labels, Pipeline
from tests.unit.probes.observability.samples import NOW, answer, pod


def test_a_pod_is_uncollected_only_if_the_kubelet_has_logs_that_the_store_lacks():
    def request(_method, path, **_):
        return answer(
            200, "" if "/mute/" in path else f"{datetime.fromtimestamp(NOW - 900, UTC).isoformat()} hello"
        )

    store = SimpleNamespace(
        server=SimpleNamespace(object="Service logs"),
        counts=lambda *_: {("own", "busy"): 3},
        lines=lambda question: (
            [1] if question.labels["pod"] == "quiet" and question.start < NOW - 900 else []
        ),
    )
    pods = [
        *map(pod, ("busy", "quiet", "mute", "filtered")),
        pod("far", node="two"),
        pod("opted-out", labels={"vector.dev/exclude": "true"}),
    ]
    found = collection.find_uncollected(
        Pipeline(SimpleNamespace(request=request), store, Labels("namespace", "pod", "node")), pods, NOW
    )
    assert [(finding.object, finding.message.split()[-1]) for finding in found] == [
        ("Namespace own", "own/filtered"),
        ("Node two", "own/far"),
    ]
