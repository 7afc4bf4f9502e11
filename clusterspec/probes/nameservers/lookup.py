"""Resolve a hostname the way a program at a vantage point would."""

from ipaddress import ip_address
from pathlib import Path

from clusterspec.core.text import take_start
from clusterspec.probes.nameservers import dns
from clusterspec.probes.network import namespaces
from clusterspec.probes.outcomes import CannotObserve, CannotResolve, NetworkFailure
from clusterspec.probes.vantage import LocalVantage, NamespaceVantage, Vantage

_NOT_FOUND = 2
"""The exit status of getent for an unknown name."""
_TIMEOUT = 5.0


def addresses(vantage: Vantage, name: str) -> tuple[str, ...]:
    """Return the addresses that the vantage point's resolver has for a name, sorted; in at most 30 s.

    Raises:
        CannotObserve: the vantage point does not exist, or has no getent that prints addresses.

    """
    try:
        if isinstance(vantage, LocalVantage):
            return tuple(sorted(namespaces.resolve_host(None, name, _TIMEOUT, ())))
        if isinstance(vantage, NamespaceVantage) and vantage.nameservers:
            namespace_path = Path("/run/netns", vantage.namespace)
            return tuple(sorted(namespaces.resolve_host(namespace_path, name, _TIMEOUT, vantage.nameservers)))
    except CannotResolve:
        return ()
    except namespaces.CannotEnter as error:
        raise CannotObserve(
            f"the name {name}", vantage.name, f"cannot enter its namespace: {error}"
        ) from None
    process = vantage.run(("getent", "ahosts", "--", name))
    if process.returncode not in {0, _NOT_FOUND}:
        raise CannotObserve(f"the name {name}", vantage.name, str(process))
    try:
        resolved_addresses = {
            ip_address(line.split()[0]) for line in process.stdout.splitlines() if line.strip()
        }
    except ValueError:
        raise CannotObserve(
            f"the name {name}", vantage.name, f"getent prints {take_start(process.stdout, 100)!r}"
        ) from None
    return tuple(sorted(map(str, resolved_addresses)))


def resolve_at_server(
    vantage: Vantage, name: str, server: str, port: int = dns.PORT
) -> tuple[str, ...] | NetworkFailure:
    """Return the addresses that one name server has for a name, sorted; in at most 10 s."""
    resolved_addresses: list[str] = []
    for kind in ("A", "AAAA"):
        answer = dns.query(vantage, server, name, kind, port=port)
        if isinstance(answer, NetworkFailure):
            return answer
        resolved_addresses += answer.data(kind)
    return tuple(sorted(resolved_addresses))
