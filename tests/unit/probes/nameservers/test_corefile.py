from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.probes.nameservers import corefile
from clusterspec.probes.outcomes import CannotObserve, Refused
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response

COREFILE = """.:53 {
    forward . /etc/resolv.conf
}
example.org:53 {
    cache 5
    forward . 10.0.3.3
}
"""
METRICS = """# HELP coredns_proxy_request_duration_seconds Histogram of the time each request took.
coredns_proxy_conn_cache_misses_total{proto="udp",proxy_name="forward",to="192.0.2.1:53"} 2
coredns_proxy_healthcheck_failures_total{proxy_name="forward",to="192.0.2.1:53"} 5
coredns_proxy_request_duration_seconds_count{proxy_name="forward",rcode="NOERROR",to="10.0.3.3:53"} 1
"""
PODS = [
    {"spec": {"nodeName": "a"}, "status": {"phase": "Pending"}},
    {"spec": {"nodeName": "b", "containers": [{"image": "dns:1"}]}, "status": {"phase": "Running"}},
]
HERE: Any = SimpleNamespace(name="here")


def api(pods: list[Any]) -> Any:
    found = {"data": {"Corefile": COREFILE}}
    return SimpleNamespace(get=lambda *_asked: found, list=lambda *_asked, **_how: pods, vantage=HERE)


def test_coredns_configuration_and_zone_forward_address_are_read_from_a_running_pod() -> None:
    found = corefile.cluster_dns(api(PODS), "kube-system")
    assert (found.image, found.node) == ("dns:1", "b")
    assert found.measured.startswith(COREFILE)
    assert corefile.get_forward_address(api(PODS), "example.org") == "10.0.3.3"
    assert corefile.get_forward_address(api(PODS), "example.com") == ""
    with pytest.raises(CannotObserve, match="no CoreDNS pod is running"):
        corefile.cluster_dns(api(PODS[:1]), "kube-system")


def test_only_upstream_name_servers_that_responded_are_listed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(http, "get", lambda *_asked: Response(200, body=METRICS.encode()))
    assert corefile.list_responding_upstreams(HERE, "10.244.0.9") == {"10.0.3.3"}
    monkeypatch.setattr(http, "get", lambda *_asked: Refused())
    with pytest.raises(CannotObserve, match="connection refused"):
        corefile.list_responding_upstreams(HERE, "10.244.0.9")
