"""Names as a program in a pod resolves them, by the search list of its resolv.conf; and wildcards that mislead it."""

from __future__ import annotations

import re
import secrets
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from ipaddress import ip_address
from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure

if TYPE_CHECKING:
    from clusterspec.probes.vantage import Vantage

WILDCARD_IN_ZONE = Rule(
    "WildcardAnswers",
    summary="A wildcard answers every unknown name of the domain.",
    remediation="If it is meant, accept this finding; otherwise replace it by a record for each name.",
    failing="The zone has `*.example.org`.",
    harmless="The zone has a wildcard only below `apps.example.org`.",
)
WILDCARD_IN_SEARCH_LIST = Rule(
    "WildcardSearched",
    summary="Pods have a search domain with a wildcard, and get its address for outside names.",
    remediation="Take the domain out of the search list of the nodes, or delete the wildcard.",
    failing="In a pod, `github.com` has the address of the ingress controller.",
    harmless="The domain has a wildcard, and is in no search list.",
)


_TYPES = ("A", "AAAA")
_NDOTS = re.compile(r"ndots:(\d+)")


@dataclass(frozen=True, slots=True)
class ResolvConf:
    """What resolv.conf(5) says. ndots: a name with fewer dots is first tried below each domain of `search`."""

    servers: tuple[str, ...]
    search: tuple[str, ...] = ()
    ndots: int = 1

    @classmethod
    def parse(cls, text: str) -> ResolvConf:
        """Read the file; of several lines `search` or `domain`, the last one counts."""
        found = cls(())
        for line in text.splitlines():
            match line.split():
                case ["nameserver", server, *_]:
                    found = replace(found, servers=(*found.servers, server))
                case ["search" | "domain", *domains]:
                    named = (domain.rstrip(".").lower() for domain in domains)
                    found = replace(found, search=tuple(filter(None, named)))
                case ["options", *_] if ndots := _NDOTS.findall(line):
                    found = replace(found, ndots=int(ndots[-1]))
                case _:
                    pass
        return found

    def order(self, name: str) -> tuple[str, ...]:
        """Return the domains below which a name is tried, in turn; "" for the name itself."""
        if name.endswith("."):
            return ("",)
        return ("", *self.search) if name.count(".") >= self.ndots else (*self.search, "")


@dataclass(frozen=True, slots=True)
class Lookup:
    """What a program gets for a name.

    domain: the search domain below which it was answered; "" for none.
    by_wildcard: a made-up name is answered there too.
    as_written: the addresses of the name itself, without the search list.
    """

    name: str
    addresses: tuple[str, ...]
    domain: str = ""
    by_wildcard: bool = False
    as_written: tuple[str, ...] = ()
    ndots: int = 1

    def __str__(self) -> str:
        below = f".{self.domain}" if self.domain else ""
        return f"{self.name}{below}: {', '.join(self.addresses) or 'no address'}"


def look_up(vantage: Vantage, name: str, *, timeout: float = 5.0) -> Lookup | NetworkFailure:
    """Resolve a name as the C library and Go do, in about 30 s and a timeout for each question at most.

    Raises:
        CannotObserve: there is no resolv.conf that names a server.

    """
    if _is_address(name):
        return Lookup(name, (name,), as_written=(name,))
    done = vantage.run(["cat", "/etc/resolv.conf"])
    settings = ResolvConf.parse(done.stdout)
    if done.returncode or not settings.servers:
        raise CannotObserve("its resolv.conf", vantage.name, done.stderr.strip() or "it names no server")
    *first, last = settings.servers
    for server in first:
        if isinstance(found := _at(vantage, server, settings, name, timeout), Lookup):
            return found
    return _at(vantage, last, settings, name, timeout)


def _at(
    vantage: Vantage, server: str, settings: ResolvConf, name: str, timeout: float
) -> Lookup | NetworkFailure:
    # One question first: a silent server would cost a timeout for each of the others.
    if isinstance(first := dns.query(vantage, server, name, "A", timeout=timeout), NetworkFailure):
        return first
    tried = {domain: f"{name}.{domain}" for domain in settings.order(name)} | {"": name}
    questions = [(each, rdtype) for each in tried.values() for rdtype in _TYPES]
    answers = dns.queries(vantage, server, questions, timeout=timeout, recurse=True)
    by_domain = {domain: [answers[each, rdtype] for rdtype in _TYPES] for domain, each in tried.items()}
    domain = next((domain for domain, found in by_domain.items() if _records(found)), "")
    found = Lookup(
        name, _addresses(by_domain[domain]), "", as_written=_addresses(by_domain[""]), ndots=settings.ndots
    )
    if domain := _searched(name, domain, by_domain[domain]):
        unknown = [(made_up(domain), rdtype) for rdtype in _TYPES]
        below = dns.queries(vantage, server, unknown, timeout=timeout, recurse=True)
        return replace(found, domain=domain, by_wildcard=bool(_records(below.values())))
    return found


def _searched(name: str, domain: str, answers: Iterable[Answer | NetworkFailure]) -> str:
    """CoreDNS' plug-in autopath walks the search list itself, and answers the first question with an alias."""
    aliases = (record.split(" ") for record in _records(answers) if " CNAME " in record)
    for owner, _, target in aliases if domain else ():
        if owner.lower() == f"{name}.{domain}.".lower() and target.lower().startswith(f"{name.lower()}."):
            return target[len(name) :].strip(".").lower()
    return domain


def made_up(domain: str) -> str:
    """Return a name below a domain that only a wildcard answers, and that no cache has."""
    return f"unknown-{secrets.token_hex(4)}.{domain}"


def misleading(lookups: Mapping[str, Lookup], at_node: Mapping[str, tuple[str, ...]]) -> Iterator[Finding]:
    """Yield each wildcard that gives pods another address than their node gets. Both by node.

    Where the node has no answer, that of cluster DNS for the name itself counts. A name that has none either is meant
    to be found by the search list.
    """
    misled: dict[str, dict[str, tuple[str, ...]]] = {}
    for node, found in sorted(lookups.items()):
        right = at_node.get(node) or found.as_written
        if found.by_wildcard and right and set(right).isdisjoint(found.addresses):
            misled.setdefault(found.domain, {})[node] = right
    for domain, nodes in misled.items():
        node = next(iter(nodes))
        found, where = lookups[node], "every node" if nodes.keys() == lookups.keys() else ", ".join(nodes)
        said = (
            f"pods on {where} have the search domain {domain}, whose wildcard answers for outside names: "
            f"{found.name} is {', '.join(found.addresses) or 'an alias without an address'} in a pod, "
            f"and {', '.join(nodes[node])} on its node"
        )
        advice = (
            f"Take {domain} out of the search list of the nodes, or delete the wildcard. "
            "A pod keeps its search list until it is replaced."
        )
        evidence = f"With ndots:{found.ndots}, a pod asks for {found.name}.{domain} before {found.name}."
        yield Finding.of(
            WILDCARD_IN_SEARCH_LIST, Ref("Name", "", f"*.{domain}"), said, evidence, remediation=advice
        )


def wildcard_of(domain: str, answers: Iterable[Answer | NetworkFailure]) -> Iterator[Finding]:
    """Yield the wildcard of a domain, if its name server has answered for a name that is `made_up`."""
    if records := _records(answers):
        data = ", ".join(dict.fromkeys(record.split(" ", 2)[2] for record in records))
        said = (
            f"a wildcard answers every unknown name with {data}; "
            f"a pod with the search domain {domain} would get that for outside names too"
        )
        yield Finding.of(WILDCARD_IN_ZONE, Ref("Name", "", f"*.{domain}"), said)


def _records(answers: Iterable[Answer | NetworkFailure]) -> list[str]:
    good = (answer for answer in answers if isinstance(answer, Answer) and answer.rcode == "NOERROR")
    return [record for answer in good for record in answer.records]


def _addresses(answers: Iterable[Answer | NetworkFailure]) -> tuple[str, ...]:
    fields = (record.split(" ", 2) for record in _records(answers))
    return tuple(sorted({data for _, rdtype, data in fields if rdtype in _TYPES}))


def _is_address(name: str) -> bool:
    try:
        ip_address(name)
    except ValueError:
        return False
    return True
