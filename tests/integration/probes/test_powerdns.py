import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.nameservers import dns as dns_probe
from clusterspec.probes.nameservers import powerdns as probe
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.powerdns import Service
from clusterspec.probes.nameservers.transfer import Record
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, LocalVantage
from tests.unit.probes.name_servers import ZONE, PowerDns, powerdns
from tests.unit.probes.servers import WebServer

VIP = "10.0.3.3"


@dataclass(frozen=True)
class Inside:
    """A vantage point where PowerDNS' programs find their configuration."""

    configuration: Path
    name: str = "the pod"

    def run(self, argv: Sequence[str], **options: Any) -> Completed:
        program, *rest = argv
        configured = [f"--config-dir={self.configuration}"] if program.startswith("pdns") else []
        return LocalVantage(self.name).run([program, *configured, *rest], **options)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> Any:
        return LocalVantage(self.name).dial(host, port, timeout=timeout)


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[PowerDns]:
    settings = {"disable_axfr": "no", "allow_axfr_ips": "10.0.0.0/8,100.64.0.3/32", "api": "yes"}
    with powerdns(
        tmp_path_factory.mktemp("pdns"), [("www", "A", "192.0.2.1")], api_key="hidden", **settings
    ) as one:
        yield one


@pytest.fixture
def inside(server: PowerDns) -> Inside:
    return Inside(server.configuration)


def test_settings_are_read_without_secrets(inside: Inside) -> None:
    found = probe.read_settings(inside)
    assert found["allow-axfr-ips"] == "10.0.0.0/8,100.64.0.3/32"
    assert (found["disable-axfr"], found["primary"], found["also-notify"]) == ("no", "no", "")
    assert found.keys() <= set(probe.SETTINGS)
    assert "hidden" not in str(found)


def test_records_and_kind_of_a_zone_are_read(inside: Inside) -> None:
    records = probe.read_records(inside, ZONE)
    assert Record(f"www.{ZONE}.", "A", 300, "192.0.2.1") in records
    assert len(records) == 2
    assert probe.zone_kind(inside, ZONE) == "Native"


def test_a_missing_zone_or_server_cannot_be_observed(inside: Inside, tmp_path: Path) -> None:
    with pytest.raises(CannotObserve, match="in PowerDNS"):
        probe.read_records(inside, "other.example")
    with pytest.raises(CannotObserve, match="the settings of PowerDNS"):
        probe.read_settings(Inside(tmp_path))


def test_counters_increase_with_each_query(here: LocalVantage, server: PowerDns) -> None:
    before = probe.read_counters(here, server.web)
    assert isinstance(dns_probe.query(here, "127.0.0.1", ZONE, "SOA", port=server.port), Answer)
    after = probe.read_counters(here, server.web)
    assert after["udp_queries"] == before["udp_queries"] + 1
    assert after["incoming_notifications"] == before["incoming_notifications"]
    with pytest.raises(CannotObserve, match="the counters of PowerDNS"):
        probe.read_counters(here, 1)


def test_an_existing_sysctl_is_read_and_a_missing_one_raises_cannot_observe(inside: Inside) -> None:
    assert probe.read_sysctl(inside, "net.ipv4.ip_default_ttl").isdigit()
    with pytest.raises(CannotObserve):
        probe.read_sysctl(inside, "net.ipv4.there_is_no_such_thing")


def test_unsigned_update_probe_detects_an_open_server_without_changing_the_zone(
    here: LocalVantage, server: PowerDns, tmp_path: Path
) -> None:
    def rcode(port: int) -> str:
        answer = dns_probe.unsigned_update(here, "127.0.0.1", ZONE, port=port)
        assert isinstance(answer, Answer)
        return answer.rcode

    assert rcode(server.port) == "REFUSED"
    with powerdns(tmp_path, [], dnsupdate="yes") as open_server:
        assert rcode(open_server.port) == "NXDOMAIN"
        assert "never" not in open_server.util("list-zone", ZONE)


def test_a_udp_response_is_truncated_only_if_it_exceeds_the_edns_buffer_size(
    here: LocalVantage, tmp_path: Path
) -> None:
    long = [("long", "TXT", f'"{number:03}{"x" * 90}"') for number in range(15)]
    with powerdns(tmp_path, long, udp_truncation_threshold="4096") as server:

        def ask(takes: int, *, tcp: bool = False) -> Answer:
            name = f"long.{ZONE}"
            answer = dns_probe.query(
                here, "127.0.0.1", name, "TXT", port=server.port, takes=takes, tcp=tcp, recurse=False
            )
            assert isinstance(answer, Answer)
            return answer

        small, large, whole = ask(512), ask(4096), ask(512, tcp=True)
    assert small.truncated
    assert 0 < small.size <= 512
    assert not large.truncated
    assert 512 < large.size <= 4096
    assert len(whole.records) == len(large.records) == 15


@pytest.fixture
def api(web: WebServer, tmp_path: Path, here: LocalVantage) -> Api:
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "c", "cluster": {"server": web.url}}],
        "users": [{"name": "u", "user": {"token": "s3cr3t"}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "x",
    }
    (tmp_path / "kubeconfig").write_text(json.dumps(config))
    return Api(tmp_path / "kubeconfig", here, timeout=5)


def service(
    name: str, kind: str, *, outside: str = "", ports: Sequence[tuple[int, str]] = ()
) -> dict[str, Any]:
    spec: dict[str, Any] = {
        "type": kind,
        "selector": {"app": "powerdns"},
        "ports": [{"port": port, "protocol": protocol} for port, protocol in ports],
    }
    if outside:
        spec["externalTrafficPolicy"] = "Cluster"
    given = [{"ip": outside}] if outside else []
    return {"metadata": {"name": name}, "spec": spec, "status": {"loadBalancer": {"ingress": given}}}


def serve(web: WebServer, *pods: dict[str, Any]) -> None:
    services = [
        service("powerdns-dns", "LoadBalancer", outside=VIP, ports=[(53, "UDP"), (53, "TCP")]),
        service("powerdns-api", "ClusterIP", ports=[(8081, "TCP")]),
    ]
    base = "/api/v1/namespaces/dns-system"
    web.replies[f"{base}/services?limit=500"] = (200, {"items": services})
    web.replies[f"{base}/pods?limit=500&labelSelector=app%3Dpowerdns"] = (200, {"items": list(pods)})


def pod(name: str, ready: str) -> dict[str, Any]:
    return {
        "metadata": {"name": name, "annotations": {"note": name}},
        "spec": {"nodeName": "worker0"},
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    }


def test_the_ready_pod_behind_a_vip_is_found(api: Api, web: WebServer) -> None:
    serve(web, pod("old", "False"), pod("new", "True"))
    found = probe.find_ready_pod(api, "dns-system", VIP)
    assert (found.name, found.node, found.annotations) == ("new", "worker0", {"note": "new"})
    assert str(found) == "dns-system/new on worker0"


def test_a_vip_without_a_ready_pod_or_a_service_raises_cannot_observe(api: Api, web: WebServer) -> None:
    serve(web, pod("old", "False"))
    with pytest.raises(CannotObserve, match="none of its 1 pods is Ready"):
        probe.find_ready_pod(api, "dns-system", VIP)
    with pytest.raises(CannotObserve, match="no Service of dns-system has this address"):
        probe.find_ready_pod(api, "dns-system", "10.0.3.4")


def test_services_are_listed_with_their_type_ports_and_addresses(api: Api, web: WebServer) -> None:
    serve(web)
    inner, outer = probe.list_services(api, "dns-system")
    assert inner == Service("powerdns-api", "ClusterIP", "", ("8081/TCP",), ())
    assert outer == Service("powerdns-dns", "LoadBalancer", "Cluster", ("53/TCP", "53/UDP"), (VIP,))
    assert (
        str(outer) == "LoadBalancer powerdns-dns at 10.0.3.3, 53/TCP, 53/UDP, externalTrafficPolicy Cluster"
    )


def test_pod_security_level_is_read_from_the_namespace_label(api: Api, web: WebServer) -> None:
    labels = {"pod-security.kubernetes.io/enforce": "privileged"}
    web.replies["/api/v1/namespaces/dns-system"] = (200, {"metadata": {"labels": labels}})
    web.replies["/api/v1/namespaces/other"] = (200, {"metadata": {}})
    assert probe.pod_security_level(api, "dns-system") == "privileged"
    assert probe.pod_security_level(api, "other") == ""


def test_a_plain_address_in_a_setting_is_parsed_as_a_host_network() -> None:
    found = probe.parse_networks("10.0.0.0/8, 100.64.0.3,::1")
    assert found == {"10.0.0.0/8", "100.64.0.3/32", "::1/128"}
