"""List the running programs and listening ports of a Linux machine."""

from clusterspec.probes.nodes import hosts
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage


def ports(machine: Vantage) -> tuple[int, ...]:
    """Return the TCP ports with a listener, sorted. Raises CannotObserve, also without `ss` or `netstat`."""
    with hosts.translate_errors("the listening ports", hosts.shell_host(machine)) as host:
        sockets: list[str] = host.socket.get_listening_sockets()
        numbers = {int(address.rpartition(":")[2]) for address in sockets if address.startswith("tcp://")}
    if not numbers:  # testinfra ignores the exit status of `ss`
        raise CannotObserve("the listening ports", machine.name, "no listening TCP socket is listed")
    return tuple(sorted(numbers))


def list_running_programs(machine: Vantage) -> frozenset[str]:
    """Return the names of the running programs. Raises CannotObserve, also without `ps`."""
    with hosts.translate_errors("the running programs", hosts.shell_host(machine)) as host:
        names = frozenset(str(process.comm) for process in host.process.filter())
    if not names:
        raise CannotObserve("the running programs", machine.name, "`ps` lists none")
    return names
