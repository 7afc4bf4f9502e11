"""An empty response is neither healthy nor proof that a component has failed."""

from types import SimpleNamespace

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.observability import collection, flows, notifications
from clusterspec.probes.observability.history import HistoryCache
from clusterspec.probes.observability.shipping import Labels, Pipeline
from clusterspec.probes.outcomes import CannotObserve
from tests.unit.probes.observability.samples import NOW, answer, pod

SERVICE = Ref("Service", "monitoring", "store")
EMPTY = SimpleNamespace(object=SERVICE, json=lambda *_, **__: {"data": {"result": []}})


def test_notification_checks_are_unknown_without_counters():
    past = HistoryCache(lambda update: update({}))
    assert not notifications.has_sent_any(EMPTY)
    with pytest.raises(CannotObserve, match="has no series"):
        list(notifications.find_failing_integrations(EMPTY, SERVICE, NOW))
    with pytest.raises(CannotObserve, match="no recent samples"):
        list(flows.check_notifications(EMPTY, SERVICE, past, NOW))
    assert not past.has_baseline()


def test_log_flow_is_unknown_if_the_store_has_only_old_lines():
    store = SimpleNamespace(server=EMPTY, counts=lambda _, __, end: {("own",): 9} if end < NOW else {})
    past = HistoryCache(lambda update: update({}))
    with pytest.raises(CannotObserve, match="no lines from the last 300 s"):
        list(flows.check_log_lines(store, "namespace", past, [pod("web")], NOW))
    assert past.has_baseline()


def test_the_collector_is_not_blamed_for_silent_pods():
    store = SimpleNamespace(server=EMPTY, counts=lambda *_: {}, values=lambda *_: set())
    api = SimpleNamespace(request=lambda *_, **__: answer(200, ""))
    pipeline = Pipeline(api, store, Labels("namespace", "pod", "node"))
    with pytest.raises(CannotObserve, match="nothing to compare"):
        list(collection.find_uncollected(pipeline, [pod("web")], NOW))
    with pytest.raises(CannotObserve, match="nothing to compare"):
        list(pipeline.find_missing_namespaces([pod("web")], NOW))
