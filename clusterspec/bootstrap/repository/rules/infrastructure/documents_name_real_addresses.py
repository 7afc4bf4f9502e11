"""Repository rule: Markdown documents contain no outdated IP addresses from before a network was renumbered."""

from collections.abc import Iterator
from ipaddress import IPv4Address

from clusterspec.bootstrap.repository.analysis import documents, words
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.rules.infrastructure.gates_wait_for_what_exists import (
    list_configured_networks,
)
from clusterspec.bootstrap.repository.values import FileLocation


def check(repo: Repository) -> Iterator[Violation]:
    """Report stale addresses, such as 10.1.5.20 in a document when the configuration has only 10.2.5.20.

    Other unknown addresses may belong to other networks.
    """
    networks = list_configured_networks(repo)
    configured_addresses = sorted(
        {network.network_address for network in networks if network.prefixlen == network.max_prefixlen}
    )
    # Skip addresses whose third octet is 0, such as 10.96.0.1: unrelated networks have the same host part.
    hosts = {_host_octets(host): host for host in configured_addresses if host.is_private and host.packed[2]}
    for document in documents.list_current(repo):
        for line in documents.list_current_lines(document):
            for address in dict.fromkeys(words.find_ipv4_addresses(line.text)):
                current_address = hosts.get(_host_octets(address))
                if (
                    current_address
                    and address != current_address
                    and not any(address in network for network in networks)
                    and _is_same_private_range(address, current_address)
                ):
                    yield Violation(
                        FileLocation(document.file, line.number),
                        f"address {address}",
                        f"this address is not in the configuration, which uses {current_address}",
                        str(current_address),
                    )


def _host_octets(address: IPv4Address) -> tuple[int, int, int]:
    """Return the octets that stay the same when a /16 is renumbered: the first and the last two."""
    return address.packed[0], address.packed[2], address.packed[3]


def _is_same_private_range(address: IPv4Address, current_address: IPv4Address) -> bool:
    return address.is_private and not address.is_loopback and address.packed[0] == current_address.packed[0]


DECISION = Decision(
    slug="documents-name-real-addresses",
    optional=True,
    signs=r"\d\.\d+\.\d+\.\d",
    incident="forward-wrong-vip-after-renumber",
    reads=("yaml", "hcl", "markdown"),
    applies=documents.why_not_applicable,
    check=check,
)
