"""Test a container's outbound HTTP and DNS access, using its own resolver and BusyBox."""

from dataclasses import dataclass

from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage

_SCRIPT = """
for program in wget nslookup timeout; do command -v $program >/dev/null || { echo "it has no $program"; exit 1; }; done
timeout 8 wget -q -O /dev/null "$1" 2>/dev/null && echo request &
timeout 8 nslookup -type=a "$2" 2>/dev/null | grep -q '^Name:' && echo lookup &
wait
[ -z "$3" ] || [ $(($(cat "/sys/class/net/$3/flags" 2>/dev/null || echo 0) & 1)) = 0 ] || echo up
echo end
"""


@dataclass(frozen=True, slots=True)
class Egress:
    """The result of an egress test: whether the HTTP request succeeded, and whether the public hostname resolved."""

    request: bool
    lookup: bool

    def __str__(self) -> str:
        return (
            f"a request is {'' if self.request else 'not '}answered, "
            f"a public name is {'' if self.lookup else 'not '}resolved"
        )


def probe_egress(container: Vantage, url: str, name: str, *, without: str = "") -> Egress:
    """Request a URL and resolve a hostname from inside a container, within about 8 seconds.

    `without` optionally names a network interface that must stay down during the test. Raises CannotObserve if the
    test cannot run, or if that interface is up at the end.
    """
    process = container.run(["sh", "-c", _SCRIPT, "sh", url, f"{name}.", without])
    words = process.stdout.split()
    if process.returncode or "end" not in words:
        raise CannotObserve("the pod's egress", container.name, process.stdout.strip() or str(process))
    if "up" in words:
        raise CannotObserve(
            "the pod's egress",
            container.name,
            f"interface {without} came back up before the egress test finished",
        )
    return Egress("request" in words, "lookup" in words)
