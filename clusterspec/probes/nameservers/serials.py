"""Compare SOA serials to find how far a secondary name server is behind its primary.

Serials wrap around (RFC 1982). In the result classes, `primary` and `secondary` are the serials of the two servers.
"""

from dataclasses import dataclass, field

import dns.serial

from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.outcomes import NetworkFailure

_BITS = 32


@dataclass(frozen=True, slots=True)
class Soa:
    """The fields of an SOA record. Names are fully qualified and times are in seconds."""

    mname: str
    rname: str
    serial: int
    refresh: int
    retry: int
    expire: int
    minimum: int

    def __str__(self) -> str:
        times = ((timer, getattr(self, timer)) for timer in ("refresh", "retry", "expire", "minimum"))
        return f"serial {self.serial}, {', '.join(f'{name} {time} s' for name, time in times)}, from {self.mname}"


@dataclass(frozen=True, slots=True)
class InStep:
    """The secondary is up to date: it has the expected serial, or a newer serial that the primary has also reached."""

    serial: int

    def __str__(self) -> str:
        return f"in step at serial {self.serial}"


@dataclass(frozen=True, slots=True)
class Lag:
    """The secondary is behind, but its refresh interval has another `over_in` seconds to run."""

    primary: int
    secondary: int
    over_in: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        behind = f"behind: {self.secondary} instead of {self.primary}"
        return f"{behind}; the refresh interval ends in {self.over_in:.0f} s"


@dataclass(frozen=True, slots=True)
class Late:
    """The secondary is behind after its refresh interval: the refresh failed and will be retried, or is slow."""

    primary: int
    secondary: int

    def __str__(self) -> str:
        return (
            f"late: {self.secondary} instead of {self.primary}; the refresh "
            "interval has passed, but the retry interval has not"
        )


@dataclass(frozen=True, slots=True)
class Broken:
    """The secondary has been behind for `since` seconds, longer than the refresh and retry intervals together."""

    primary: int
    secondary: int
    since: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        return f"replication is broken: {self.secondary} instead of {self.primary} for {self.since:.0f} s"


@dataclass(frozen=True, slots=True)
class Ahead:
    """The secondary has a serial that the primary never had: the primary lost changes or its database."""

    primary: int
    secondary: int

    def __str__(self) -> str:
        return f"ahead of its primary: serial {self.secondary} instead of {self.primary}; it will not retrieve the zone"


ReplicationState = InStep | Lag | Late | Broken | Ahead


def is_newer(serial: int, other: int) -> bool:
    """Return whether one serial comes after another (RFC 1982)."""
    return dns.serial.Serial(serial, _BITS) > dns.serial.Serial(other, _BITS)


def compare_serials(
    primary: int,
    secondary: int,
    *,
    refresh: float,
    retry: float,
    first_seen: float,
    now: float,
    latest: int | None = None,
) -> ReplicationState:
    """Compare the serials of a primary and a secondary.

    `primary` is the serial that the secondary must reach, and `latest` is the primary's current serial if it has
    changed since. `refresh` and `retry` are the SOA intervals. `first_seen` is when the difference was first
    observed, on the same clock as `now`. All times are in seconds.
    """
    if is_newer(secondary, primary if latest is None else latest):
        return Ahead(primary if latest is None else latest, secondary)
    if not is_newer(primary, secondary):
        return InStep(secondary)
    age = now - first_seen
    if age < refresh:
        return Lag(primary, secondary, refresh - age)
    return Late(primary, secondary) if age < refresh + retry else Broken(primary, secondary, age)


def extract_soa(answer: Answer | NetworkFailure) -> Soa | None:
    """Return the SOA in an answer; None without one."""
    data = answer.data("SOA") if isinstance(answer, Answer) else ()
    if len(data) != 1:
        return None
    mname, rname, *numbers = data[0].split()
    return Soa(mname, rname, *map(int, numbers))
