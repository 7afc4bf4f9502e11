"""A request is followed to the first hop that fails, with real servers on loopback as VPS and VIP."""

import json
import threading
from dataclasses import dataclass, replace
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.tracing import hops
from clusterspec.probes.outcomes import Refused, TimedOut
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web.bodies import Truncation
from clusterspec.probes.web.http import Response

HOST, VPS, VIP, PRIMARY = "wiki.example.org", "192.0.2.1", "192.0.2.2", "192.0.2.3"


@dataclass
class Place:
    """A vantage point whose connections to an address end at a server on loopback, or are refused."""

    name: str
    ports: dict

    def dial(self, host, _port, *, timeout=5.0):
        if self.ports.get(host) is None:
            raise ConnectionRefusedError
        return LocalVantage(self.name).dial("127.0.0.1", self.ports[host], timeout=timeout)


@pytest.fixture(scope="module")
def port():
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_error(self.server.status) if self.server.status > 200 else self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    servers = {status: HTTPServer(("127.0.0.1", 0), Handler) for status in (200, 502, 504)}
    for status, server in servers.items():
        server.status = status
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    yield lambda status: servers[status].server_port if status else None
    for server in servers.values():
        server.shutdown()
        server.server_close()


def way(port, at_vps=200, by_tunnel=200, at_home=200):
    client, home = Place("the internet", {VPS: port(at_vps)}), Place("home", {VIP: port(at_home)})
    vps = Place("the VPS", {VIP: port(by_tunnel)})
    return hops.Way(client, home, None, vps, VPS, VIP, PRIMARY, "example.org", outside=True)


def ends(trace):
    return (trace.cause.object, trace.cause.reason) if trace.cause else trace.symptom


@pytest.mark.parametrize(
    ("answers", "end"),
    [
        ((200, 200, 200), ""),
        ((0, 200, 200), (f"VPS {VPS}", "NoConnection")),
        ((502, 0, 200), ("Tunnel vps", "TunnelBroken")),
        ((502, 200, 200), (f"VPS {VPS}", "NotForwarded")),
        ((502, 0, 0), (f"VIP {VIP}", "NoConnection")),
        ((502, 502, 502), "http"),
        ((504, 504, 504), "timeout"),
    ],
)
def test_the_first_hop_that_fails_is_the_cause(monkeypatch, port, answers, end):
    monkeypatch.setattr(hops.lookup, "addresses", lambda *_: (VPS,))
    found = hops.trace(f"http://{HOST}/", way(port, *answers))
    assert ends(found) == end
    shared = facts.decode(json.loads(json.dumps(facts.encode(found))))
    assert (shared, shared.cause and shared.cause.rule) == (found, found.cause and found.cause.rule)
    assert found.works is (not end)
    assert [hop.subject for hop in found.hops if hop.state == hops.BROKEN] == (
        [end[0]] if found.cause else []
    )


@pytest.mark.parametrize(
    ("secondary", "primary", "end"),
    [
        (Refused(), (VPS,), ("NameServer vps", "NameServerSilent")),
        ((), (VPS,), ("NameServer vps", "ZoneOutdated")),
        ((), (), (f"Name {HOST}", "NameNotPublished")),
        ((), Refused(), (f"VIP {PRIMARY}", "NameServerSilent")),
        ((VPS,), (VPS,), (f"Name {HOST}", "NameNotResolved")),
    ],
)
def test_unresolved_hostname_is_traced_to_the_name_server_that_lacks_it(
    monkeypatch, port, secondary, primary, end
):
    monkeypatch.setattr(hops.lookup, "addresses", lambda *_: ())
    monkeypatch.setattr(
        hops.lookup, "resolve_at_server", lambda _, __, at: {VPS: secondary, PRIMARY: primary}[at]
    )
    assert ends(hops.trace(f"http://{HOST}/", way(port))) == end


def test_only_hosts_in_the_cluster_domain_are_required_to_resolve_to_the_vps(monkeypatch, port):
    monkeypatch.setattr(hops.lookup, "addresses", lambda *_: (VIP,))
    assert ends(hops.trace(f"http://{HOST}/", way(port))) == (f"Name {HOST}", "WrongAddress")
    foreign = replace(way(port), domain="example.net")
    assert ends(hops.trace(f"http://{HOST}/", foreign)) == (f"Address {VIP}", "NoConnection")


@pytest.mark.parametrize(
    ("answer", "reason"),
    [((), "HostOutsideZone"), ((VPS,), "NameNotResolved"), (Refused(), "NameNotResolved")],
)
def test_a_host_is_outside_the_zone_only_if_the_name_servers_say_so(monkeypatch, port, answer, reason):
    monkeypatch.setattr(hops.lookup, "addresses", lambda *_: ())
    monkeypatch.setattr(hops.lookup, "resolve_at_server", lambda *_: answer)
    assert ends(hops.trace("http://wiki.org/", way(port))) == ("Name wiki.org", reason)


STALLED = Response(200, truncation=Truncation("its body did not end", b"<html>", timeout=4.0))
TOO_LARGE = Response(200, truncation=Truncation("its body is too large", b"<html>"))


@pytest.mark.parametrize(
    ("at_vps", "at_home", "end"),
    [
        (STALLED, Response(200), (f"VPS {VPS}", "NotForwarded")),
        (STALLED, STALLED, "timeout"),
        (TOO_LARGE, TOO_LARGE, ""),
    ],
)
def test_a_stalled_response_body_marks_its_hop_as_failed(monkeypatch, port, at_vps, at_home, end):
    responses = {"the internet": at_vps, "home": at_home}
    monkeypatch.setattr(hops.lookup, "addresses", lambda *_: (VPS,))
    monkeypatch.setattr(hops, "Pinned", lambda client, _: client)
    monkeypatch.setattr(hops.http, "get", lambda client, *_, **__: responses[client.name])
    path = way(port)
    found = hops.trace(f"http://{HOST}/", path)
    assert (ends(found), found.works) == (end, not end)
    assert found.status == (0 if end else 200)
    at_pod = hops.request_as_proxy(path.home, VIP, 80, f"http://{HOST}/")
    assert at_pod == (TimedOut() if at_home is STALLED else at_home)
