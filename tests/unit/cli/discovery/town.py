"""What surrounds the lab on paper: name servers, websites and the VPS, for a workstation that finds them by address."""

import json
import re
import socket
import socketserver
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, cast
from urllib.parse import urlencode, urlsplit

import dns.message
import dns.rrset

from clusterspec.lab.lab import MANIFESTS
from clusterspec.lab.units.layer_02_services.zone import desired_records
from clusterspec.probes.vantage import Completed, LocalVantage
from clusterspec.target.inventory import ParsedInventory
from tests.unit.probes.servers import Threaded, serving
from tests.unit.probes.sites import Answer, Asked, Said

Records = Mapping[tuple[str, str], Sequence[str]]


@dataclass
class Town:
    """A vantage point whose connections lead to ports on loopback, by address; all others are refused."""

    name: str = "the operator's workstation"
    ports: dict[str, int] = field(default_factory=dict[str, int])
    printed: str = ""

    def run(self, argv: Sequence[str], **_how: Any) -> Completed:
        """Print the recording."""
        return Completed(tuple(argv), 0, self.printed, "")

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        return LocalVantage("here").dial("127.0.0.1", self._port(host, port), timeout=timeout)

    def _port(self, host: str, port: int) -> int:
        if host == "127.0.0.1":
            return port
        if host not in self.ports:
            raise ConnectionRefusedError(111, "refused")
        return self.ports[host]


@contextmanager
def name_server(records: Records) -> Iterator[int]:
    """Answer queries for these records, over TCP as from a vantage point that is reached by ssh."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            length = int.from_bytes(self.rfile.read(2))
            query = dns.message.from_wire(self.rfile.read(length))
            reply, (question,) = dns.message.make_response(query), query.question
            name, kind = question.name.to_text(), question.rdtype.name
            if found := records.get((name, kind)):
                reply.answer.append(dns.rrset.from_text(name, 60, "IN", kind, *found))
            data = reply.to_wire()
            self.wfile.write(len(data).to_bytes(2) + data)

    with serving(Threaded(("127.0.0.1", 0), Handler)) as port:
        yield port


def zones(lab: ParsedInventory) -> tuple[Records, Records]:
    """The records of the cluster's zone, and those that a public resolver knows besides."""
    own, dns_ = desired_records(lab), cast("Any", lab.dns)
    above = {
        (f"{dns_.parent}.", "NS"): (f"ns.{dns_.parent}.",),
        (f"ns.{dns_.parent}.", "A"): (str(dns_.parent_server),),
    }
    return own, {**own, **above}


def logins(lab: ParsedInventory) -> Answer:
    """How the applications answer to the start of a login: as Gitea, OpenBao and Synapse do."""
    provider = cast("Any", lab.identity)

    def answer(asked: Asked) -> Said | None:
        url = asked.url.partition("?")[0]
        if urlsplit(url).path == "/_matrix/client/v3/login":
            flow = {"type": "m.login.sso", "identity_providers": [{"id": "oidc-identity"}]}
            return Said(json.dumps({"flows": [flow]}))
        for party in lab.relying_parties.values():
            if party.login_start == url:
                query = {"client_id": party.client_id, "redirect_uri": party.redirect_uri, "state": "s"}
                query |= {"response_type": "code", "scope": " ".join(party.scopes)}
                to = f"{provider.issuer}/protocol/openid-connect/auth?{urlencode(query)}"
                if asked.method == "POST":
                    return Said(json.dumps({"data": {"auth_url": to}}))
                return Said("", 302, to)
        return None

    return answer


def routes(lab: ParsedInventory) -> str:
    """The routes of the lab's workstation, as `ip -json route` prints them."""
    default = {"dst": "default", "gateway": str(lab.cluster.gateway), "dev": "eth0", "flags": []}
    own = {"dst": str(lab.cluster.node_network), "dev": "eth0", "protocol": "kernel", "scope": "link"}
    return json.dumps([default, {**own, "prefsrc": str(lab.lab.workstation), "flags": []}])


def vps(lab: ParsedInventory) -> str:
    """What the script prints on the lab's VPS; the names are those of its configuration."""
    front = cast("Any", lab.vps)
    assert "server_name" in (MANIFESTS / "public/nginx.conf").read_text()
    assert "webserver-port" in (MANIFESTS / "public/vps_pdns.conf").read_text()
    return re.sub(
        r"^ +",
        "",
        f"""--clusterspec-init
        s6-svscan
        --clusterspec-addresses
        1: lo    inet 127.0.0.1/8 scope host lo
        2: eth0    inet {lab.lab.vps_public}/24 scope global eth0
        3: tailscale0    inet {lab.lab.vps_tailnet}/32 scope global tailscale0
        --clusterspec-listeners
        LISTEN 0 511 {lab.lab.vps_public}:443 0.0.0.0:* users:(("nginx",pid=73,fd=5))
        --clusterspec-units
        73 0::/
        --clusterspec-sites
        _;
        {" ".join(front.own_sites)};
        --clusterspec-metrics
        {front.metrics_port}
        """,
        flags=re.MULTILINE,
    )
