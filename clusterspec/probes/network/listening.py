"""List the running programs and listening ports of a Linux machine from /proc."""

from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage

_TCP_LISTEN_STATE = "0A"
_END_MARKER = "clusterspec-read"


def ports(machine: Vantage) -> tuple[int, ...]:
    """Return the TCP ports with a listener, sorted, in at most 30 s. Raises CannotObserve."""
    rows = (
        line.split()
        for line in _read_proc_files(machine, "the listening ports", "/proc/net/tcp*").splitlines()
    )
    return tuple(
        sorted({int(row[1].rpartition(":")[2], 16) for row in rows if row[3:4] == [_TCP_LISTEN_STATE]})
    )


def list_running_programs(machine: Vantage) -> frozenset[str]:
    """Return the names of the running programs, in at most 30 s. Raises CannotObserve."""
    return frozenset(_read_proc_files(machine, "the running programs", "/proc/[0-9]*/comm").splitlines())


def _read_proc_files(machine: Vantage, what: str, pattern: str) -> str:
    # Ignore read errors: a process may exit during the read, and a kernel may lack IPv6.
    process = machine.run(["sh", "-c", f"cat {pattern} 2>/dev/null; echo {_END_MARKER}"])
    content = process.stdout.removesuffix(f"{_END_MARKER}\n")
    if process.returncode or content in {"", process.stdout}:
        raise CannotObserve(what, machine.name, str(process))
    return content
