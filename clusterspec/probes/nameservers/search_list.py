"""Resolve hostnames with a pod's resolv.conf search list, and detect wildcard records that hijack lookups."""

import re
import secrets
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.text import parse_ip_address
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage

WILDCARD_IN_ZONE = Rule(
    "WildcardAnswers",
    summary="A wildcard DNS record matches every unknown hostname in the domain.",
    remediation="Replace the wildcard with a record for each hostname, or accept this finding if it is intended.",
    failing="The zone has `*.example.org`.",
    harmless="The zone has a wildcard only below `apps.example.org`.",
)
WILDCARD_IN_SEARCH_LIST = Rule(
    "WildcardSearched",
    summary="A pod search domain has a wildcard record, so external hostnames resolve to the wrong address.",
    remediation="Remove the domain from the nodes' DNS search list, or delete the wildcard record.",
    failing="In a pod, `github.com` resolves to the address of the ingress controller.",
    harmless="The domain has a wildcard record but is not in any search list.",
)


_TYPES = ("A", "AAAA")
_NDOTS = re.compile(r"ndots:(\d+)")


@dataclass(frozen=True, slots=True)
class ResolvConf:
    """A parsed resolv.conf(5). A name with fewer than `ndots` dots is tried with each `search` domain first."""

    servers: tuple[str, ...]
    search: tuple[str, ...] = ()
    ndots: int = 1

    @classmethod
    def parse(cls, text: str) -> ResolvConf:
        """Parse the file. The last `search` or `domain` line takes precedence."""
        config = cls(())
        for line in text.splitlines():
            match line.split():
                case ["nameserver", server, *_]:
                    config = replace(config, servers=(*config.servers, server))
                case ["search" | "domain", *domains]:
                    normalized = (domain.rstrip(".").lower() for domain in domains)
                    config = replace(config, search=tuple(filter(None, normalized)))
                case ["options", *_] if ndots := _NDOTS.findall(line):
                    config = replace(config, ndots=int(ndots[-1]))
                case _:
                    pass
        return config

    def order(self, name: str) -> tuple[str, ...]:
        """Return the search domains to append to a name, in the order they are tried; "" is the unchanged name."""
        if name.endswith("."):
            return ("",)
        return ("", *self.search) if name.count(".") >= self.ndots else (*self.search, "")


@dataclass(frozen=True, slots=True)
class Lookup:
    """The result of resolving a hostname with the search list.

    Attributes:
        domain: The search domain that was appended to get the response, or "" if none was.
        by_wildcard: Whether a random hostname in that domain resolves too, which indicates a wildcard record.
        as_written: The addresses of the exact hostname, without the search list.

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
    """Resolve a name as the C library and Go do. Takes at most about 30 s, plus one `timeout` for each query.

    Raises:
        CannotObserve: there is no resolv.conf that names a server.

    """
    if parse_ip_address(name):
        return Lookup(name, (name,), as_written=(name,))
    process = vantage.run(["cat", "/etc/resolv.conf"])
    settings = ResolvConf.parse(process.stdout)
    if process.returncode or not settings.servers:
        raise CannotObserve("its resolv.conf", vantage.name, process.stderr.strip() or "it names no server")
    *earlier_servers, last_server = settings.servers
    for server in earlier_servers:
        if isinstance(lookup := _resolve_at_server(vantage, server, settings, name, timeout), Lookup):
            return lookup
    return _resolve_at_server(vantage, last_server, settings, name, timeout)


def _resolve_at_server(
    vantage: Vantage, server: str, settings: ResolvConf, name: str, timeout: float
) -> Lookup | NetworkFailure:
    """Query the name in each search domain and take the first with records; then test that domain for a wildcard."""
    # Send one query first, because an unresponsive server would cost a timeout for each of the others.
    if isinstance(first_answer := dns.query(vantage, server, name, "A", timeout=timeout), NetworkFailure):
        return first_answer
    candidates = {domain: f"{name}.{domain}" for domain in settings.order(name)} | {"": name}
    questions = [(hostname, rdtype) for hostname in candidates.values() for rdtype in _TYPES]
    answers = dns.queries(vantage, server, questions, timeout=timeout, recurse=True)
    by_domain = {
        domain: [answers[hostname, rdtype] for rdtype in _TYPES] for domain, hostname in candidates.items()
    }
    answering_domain = next((domain for domain in by_domain if _collect_records(by_domain[domain])), "")
    addresses = _collect_addresses(by_domain[answering_domain])
    lookup = Lookup(name, addresses, as_written=_collect_addresses(by_domain[""]), ndots=settings.ndots)
    domain = answering_domain and _find_matched_domain(name, answering_domain, by_domain[answering_domain])
    if not domain:  # the name resolved as written, or not at all
        return lookup
    wildcard_questions = [(generate_unknown_hostname(domain), rdtype) for rdtype in _TYPES]
    wildcard_answers = dns.queries(vantage, server, wildcard_questions, timeout=timeout, recurse=True)
    return replace(lookup, domain=domain, by_wildcard=bool(_collect_records(wildcard_answers.values())))


def _find_matched_domain(name: str, domain: str, answers: Iterable[Answer | NetworkFailure]) -> str:
    """Return the search domain that matched.

    The CoreDNS autopath plugin walks the search list itself and answers the first query with a CNAME.
    """
    aliases = (record.split(" ") for record in _collect_records(answers) if " CNAME " in record)
    for owner, _, target in aliases:
        if owner.lower() == f"{name}.{domain}.".lower() and target.lower().startswith(f"{name.lower()}."):
            return target[len(name) :].strip(".").lower()
    return domain


def generate_unknown_hostname(domain: str) -> str:
    """Return a random, uncached hostname in a domain that only a wildcard can match."""
    return f"unknown-{secrets.token_hex(4)}.{domain}"


def find_search_wildcards(
    lookups: Mapping[str, Lookup], node_addresses: Mapping[str, tuple[str, ...]]
) -> Iterator[Finding]:
    """Yield each wildcard that makes pods resolve a hostname differently from their node.

    Both arguments are keyed by node. If the node has no answer, the cluster DNS answer for the exact name is used. A
    name with neither is assumed to rely on the search list.
    """
    affected_nodes: dict[str, dict[str, tuple[str, ...]]] = {}
    for node, lookup in sorted(lookups.items()):
        expected = node_addresses.get(node) or lookup.as_written
        if lookup.by_wildcard and expected and set(expected).isdisjoint(lookup.addresses):
            affected_nodes.setdefault(lookup.domain, {})[node] = expected
    for domain, nodes in affected_nodes.items():
        node = next(iter(nodes))
        lookup = lookups[node]
        node_names = "every node" if nodes.keys() == lookups.keys() else ", ".join(nodes)
        message = (
            f"pods on {node_names} have the search domain {domain}, whose wildcard also matches external hostnames: "
            f"{lookup.name} is {', '.join(lookup.addresses) or 'an alias without an address'} in a pod, "
            f"and {', '.join(nodes[node])} on its node"
        )
        advice = (
            f"Remove {domain} from the nodes' DNS search list, or delete the wildcard record. "
            "Existing pods keep their search list until they are recreated."
        )
        evidence = f"With ndots:{lookup.ndots}, a pod queries {lookup.name}.{domain} before {lookup.name}."
        yield Finding.of(
            WILDCARD_IN_SEARCH_LIST, Ref("Name", "", f"*.{domain}"), message, evidence, remediation=advice
        )


def find_zone_wildcard(domain: str, answers: Iterable[Answer | NetworkFailure]) -> Iterator[Finding]:
    """Yield a finding if the domain's name server returned records for a random hostname."""
    if records := _collect_records(answers):
        data = ", ".join(dict.fromkeys(record.split(" ", 2)[2] for record in records))
        message = (
            f"a wildcard DNS record resolves every unknown hostname to {data}; "
            f"a pod with the search domain {domain} would resolve external hostnames to it too"
        )
        yield Finding.of(WILDCARD_IN_ZONE, Ref("Name", "", f"*.{domain}"), message)


def _collect_records(answers: Iterable[Answer | NetworkFailure]) -> list[str]:
    successful = (answer for answer in answers if isinstance(answer, Answer) and answer.rcode == "NOERROR")
    return [record for answer in successful for record in answer.records]


def _collect_addresses(answers: Iterable[Answer | NetworkFailure]) -> tuple[str, ...]:
    fields = (record.split(" ", 2) for record in _collect_records(answers))
    return tuple(sorted({data for _, rdtype, data in fields if rdtype in _TYPES}))
