"""Documents contain no IP address from before a renumbering."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Address

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _documents, _words
from clusterspec.repository.rules.gates_wait_for_what_exists import configured
from clusterspec.repository.values import Place


def check(repo: Repository) -> Iterator[Violation]:
    """Report stale addresses: same host part as a configured address, but a different network.

    Other unknown addresses may belong to other networks.
    """
    networks = configured(repo)
    known = sorted({each.network_address for each in networks if each.prefixlen == each.max_prefixlen})
    hosts = {_host(each): each for each in known if each.is_private and each.packed[2]}
    for text in _documents.current(repo):
        for line in _documents.lines(text):
            for address in dict.fromkeys(_words.addresses(line.text)):
                like = hosts.get(_host(address))
                if (
                    like
                    and address != like
                    and not any(address in each for each in networks)
                    and _is_ours(address, like)
                ):
                    yield Violation(
                        Place(text.file, line.number),
                        f"address {address}",
                        f"it is nowhere in the configuration, where {like} is",
                        str(like),
                    )


def _host(address: IPv4Address) -> tuple[int, int, int]:
    """Return the octets that stay the same when a /16 is renumbered: the first and the last two."""
    return address.packed[0], address.packed[2], address.packed[3]


def _is_ours(address: IPv4Address, like: IPv4Address) -> bool:
    return address.is_private and not address.is_loopback and address.packed[0] == like.packed[0]


DECISION = Decision(
    slug="documents-name-real-addresses",
    optional=True,
    signs=r"\d\.\d+\.\d+\.\d",
    incident="forward-wrong-vip-after-renumber",
    reads=("yaml", "hcl", "markdown"),
    applies=_documents.why_not_applicable,
    check=check,
)
