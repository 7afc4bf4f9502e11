"""One finding on one object can be accepted, with a reason and an end date."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import date
from typing import Generic, Protocol, TypeVar

from clusterspec.health.model import Defect
from clusterspec.probes import findings

ACCEPTED = "an accepted finding"
"""The name of its observation in the record of a run."""
F = TypeVar("F", Defect, findings.Finding)


class Acceptance(Protocol):
    """A table ``[[accepted]]`` of an inventory."""

    @property
    def object(self) -> str:
        """As a finding prints it: "Deployment shop/wiki"."""
        ...

    @property
    def finding(self) -> str:
        """The reason of the finding: "CrashLoopBackOff"."""
        ...

    @property
    def reason(self) -> str:
        """Why the owner accepts it."""
        ...

    @property
    def expires(self) -> date:
        """The last day on which it is accepted."""
        ...


@dataclass(frozen=True)
class Sorted(Generic[F]):
    """open: what counts. accepted: the other findings, each with why and until when, as a line of text."""

    open: tuple[F, ...]
    accepted: tuple[tuple[F, str], ...] = ()


def accept(found: Iterable[F], acceptances: Iterable[Acceptance], today: date) -> Sorted[F]:
    """Set apart the accepted findings. One whose acceptance has ended is open, and its message says so."""
    by_end = sorted(acceptances, key=lambda one: one.expires)
    latest = {(" ".join(one.object.split()), one.finding): one for one in by_end}
    still: list[F] = []
    accepted: list[tuple[F, str]] = []
    for finding in found:
        one = latest.get((str(finding.object), finding.reason))
        if one is None:
            still.append(finding)
        elif one.expires < today:
            still.append(replace(finding, message=f"{finding.message} (accepted only until {one.expires})"))
        else:
            accepted.append((finding, f"accepted until {one.expires}: {one.reason}"))
    return Sorted(tuple(still), tuple(accepted))
