"""Pods that resolve by a search list, at a real name server on loopback."""

import socket
import struct
from dataclasses import dataclass, field

import dns.flags
import dns.message
import dns.rcode
import dns.rdatatype
import dns.rrset
import pytest

from clusterspec.journeys.shared.egress_clients import EgressClients
from clusterspec.probes.nameservers import search_list
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.search_list import Lookup, ResolvConf
from clusterspec.probes.network import traffic
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.vantage import Completed, LocalVantage

HOST, RIGHT, WRONG = "acme.example.net", "198.51.100.7", "203.0.113.10"
CLUSTER = "ns.svc.cluster.local svc.cluster.local cluster.local"
PUBLIC = {f"{HOST}.": [("A", RIGHT)]}
WILDCARD = {**PUBLIC, "*.home.example.": [("A", WRONG)]}
NODES = ("one", "two", "three")
SERVER = "192.0.2.53"


@dataclass
class Place:
    """A pod or a node. port: of its name server on loopback. connects: the end of `nc`."""

    port: int
    settings: str
    connects: bool = True
    name: str = "a pod"
    sizes: str = field(default="5 100")
    complaint: str = ""

    def run(self, argv, **_how):
        if argv[0] == "cat":
            return Completed(tuple(argv), 0, self.settings, "")
        if argv[-1].startswith("cat "):  # through testinfra
            return Completed(tuple(argv), 0, f"{self.settings}\n--end-of-probe-- 0\n", "")
        return Completed(tuple(argv), 0 if self.connects else 1, self.sizes, self.complaint)

    def dial(self, host, _port, *, timeout=5.0):
        if host != SERVER:
            raise ConnectionRefusedError
        return LocalVantage("here").dial("127.0.0.1", self.port, timeout=timeout)


@pytest.fixture
def resolver(talking):
    """``resolver(records)``: the port of a server that answers only recursive questions."""

    def start(records):
        def talk(connection: socket.socket) -> None:
            while header := connection.recv(2):
                question = dns.message.from_wire(connection.recv(struct.unpack("!H", header)[0]))
                answer, (asked,) = dns.message.make_response(question), question.question
                name, wanted = str(asked.name), dns.rdatatype.to_text(asked.rdtype)
                owners = (name, *(owner for owner in records if owner[0] == "*" and name.endswith(owner[1:])))
                found = next((records[owner] for owner in owners if owner in records), None)
                if not question.flags & dns.flags.RD:
                    answer.set_rcode(dns.rcode.REFUSED)
                elif found is None:
                    answer.set_rcode(dns.rcode.NXDOMAIN)
                for rdtype, data in found or ():
                    if rdtype in {wanted, "CNAME"}:
                        answer.answer.append(dns.rrset.from_text(name, 30, "IN", rdtype, data))
                connection.sendall(answer.to_wire(prepend_length=True))

        return talking(talk)

    return start


@pytest.fixture
def clients(resolver):
    def made(records, search="home.example", ndots=5, *, on=NODES, shut=(), of_nodes=None):
        port, outer = resolver(records), resolver(records if of_nodes is None else of_nodes)
        settings = f"nameserver {SERVER}\noptions ndots:{ndots}\nsearch {CLUSTER} "
        pods = {
            node: Place(port, settings + (search if node in on else ""), node not in shut) for node in NODES
        }
        return EgressClients(pods, lambda _node: Place(outer, f"nameserver {SERVER}"))

    return made


def test_a_wildcard_in_a_search_domain_is_one_finding_even_if_egress_is_blocked(clients):
    for shut in ((), NODES):
        misled = clients(WILDCARD, shut=shut)
        (found,) = misled.check_connections(HOST, 443)
        assert (found.object, found.reason) == ("Name *.home.example", "WildcardSearched")
        assert found.message == (
            "pods on every node have the search domain home.example, whose wildcard also matches external hostnames: "
            f"{HOST} is {WRONG} in a pod, and {RIGHT} on its node"
        )
        assert misled.check_resolution(HOST) == (found,)


AUTOPATH = {f"{HOST}.ns.svc.cluster.local.": [("CNAME", f"{HOST}.home.example."), ("A", WRONG)]}


@pytest.mark.parametrize(
    ("records", "search", "domain"),
    [
        ({"*.home.example.": [("AAAA", "2001:db8::1")]}, "home.example", "home.example"),
        ({"*.home.example.": [("CNAME", "front.example.")]}, "home.example", "home.example"),
        (WILDCARD, "lan Home.Example.", "home.example"),
        (WILDCARD, "lan.home.example", "lan.home.example"),
        ({**WILDCARD, **AUTOPATH}, "home.example", "home.example"),
    ],
    ids=["IPv6", "alias", "second domain", "below the wildcard", "autopath"],
)
def test_ipv6_cname_and_nested_search_domain_wildcards_are_reported(clients, records, search, domain):
    (found,) = clients({**PUBLIC, **records}, search).check_resolution(HOST)
    assert (found.object, found.reason) == (f"Name *.{domain}", "WildcardSearched")


def test_wildcard_finding_names_only_the_nodes_with_the_search_domain(clients):
    (found,) = clients(WILDCARD, on=("two",), of_nodes={}).check_resolution(HOST)
    assert found.message.startswith("pods on two have the search domain home.example")


@pytest.mark.parametrize(
    ("records", "how"),
    [
        (PUBLIC, {}),
        (WILDCARD, {"search": "lan"}),
        (WILDCARD, {"ndots": 2}),
        ({**PUBLIC, "*.home.example.": [("TXT", '"text"')]}, {}),
        ({**PUBLIC, "*.home.example.": [("A", RIGHT)]}, {}),
        ({"*.home.example.": [("A", WRONG)]}, {}),
        ({f"{HOST}.": [("A", "10.0.0.5")]}, {"of_nodes": PUBLIC}),
        ({**PUBLIC, f"{HOST}.home.example.": [("A", WRONG)]}, {}),
    ],
    ids=[
        *("no wildcard", "not searched", "few dots suffice", "no address", "the same address"),
        *("meant to be searched", "split horizon", "a record of its own"),
    ],
)
def test_harmless_search_domains_and_wildcards_are_not_reported(clients, records, how):
    harmless = clients(records, **how)
    assert harmless.check_resolution(HOST) == harmless.check_connections(HOST, 443) == ()


def test_the_same_failure_on_all_nodes_is_one_finding(clients):
    (found,) = clients(PUBLIC, shut=NODES).check_connections(HOST, 443)
    assert (found.object, found.reason) == ("PodNetwork of all nodes", "NoEgress")
    assert found.remediation.startswith("Connect to the server from a node.")
    some = clients(PUBLIC, shut=NODES[:2]).check_connections(HOST, 443)
    assert [found.object for found in some] == ["Node one", "Node two"]
    pods = {node: Place(0, "", sizes="5 0") for node in NODES}
    (found,) = traffic.find_stalled_downloads(pods, dict.fromkeys(NODES, "192.0.2.1"), 100)
    assert (found.object, found.reason) == ("PodNetwork of all nodes", "LargePacketsLost")


def test_an_unresolvable_hostname_is_reported_as_a_dns_failure_and_not_as_blocked_egress(clients):
    nameless = clients({}, shut=NODES)
    assert [found.reason for found in nameless.check_connections(HOST, 443)] == ["NoEgress"], (
        "nc had an address"
    )
    for pod in nameless.pods.values():
        pod.complaint = f"nc: bad address '{HOST}'"
    (found,) = nameless.check_connections(HOST, 443)
    assert (found.reason, nameless.check_resolution(HOST)) == ("PodCannotResolve", (found,))


def test_lookup_falls_back_to_the_next_name_server_and_skips_ip_addresses(resolver):
    port, silent = resolver(PUBLIC), "nameserver 192.0.2.9\n"
    assert search_list.look_up(Place(port, silent), HOST) == Refused()
    found = search_list.look_up(Place(port, f"{silent}nameserver {SERVER}"), HOST)
    assert found == Lookup(HOST, (RIGHT,), as_written=(RIGHT,))
    assert str(search_list.look_up(Place(port, ""), RIGHT)) == f"{RIGHT}: {RIGHT}"


def test_resolv_conf_is_read_as_the_c_library_does():
    text = "# search no\ndomain old\nsearch a.example b. .\nnameserver ::1\noptions edns0 ndots:2 trust-ad\n"
    settings = ResolvConf.parse(text)
    assert settings == ResolvConf(("::1",), ("a.example", "b"), 2)
    assert [settings.order(name) for name in ("x.y", "x.y.z", "x.")] == [
        ("a.example", "b", ""),
        ("", "a.example", "b"),
        ("",),
    ]


def test_a_zone_that_resolves_a_random_hostname_is_reported_as_a_wildcard():
    name = search_list.generate_unknown_hostname("home.example")
    (found,) = search_list.find_zone_wildcard(
        "home.example", [Answer("NOERROR", (f"{name}. A {WRONG}",)), Refused()]
    )
    assert (found.object, found.reason) == ("Name *.home.example", "WildcardAnswers")
    assert WRONG in found.message
    assert not list(search_list.find_zone_wildcard("home.example", [Answer("NXDOMAIN"), Answer("NOERROR")]))
