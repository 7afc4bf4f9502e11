"""The page of ``clusterspec check``: its problems, and each application with its state."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from clusterspec.reports import backups, folding, pages
from clusterspec.reports.digest import Digest, digest
from clusterspec.reports.judge import Judged
from clusterspec.reports.model import Application, Run

_LOOKS = {
    "down": "fail",
    "failing": "fail",
    "warning": "unknown",
    "starting": "planned",
    "unknown": "unsupported",
    "accepted": "unsupported",
    "idle": "unsupported",
    "ok": "pass",
}
"""Application states, most severe first, each mapped to the verdict whose colour and icon it uses."""
_GRAVITY = {state: number for number, state in enumerate(_LOOKS)}
_ALL_OPEN_UP_TO = 30


@dataclass(frozen=True, slots=True)
class _Namespace:
    namespace: str
    applications: tuple[Application, ...]
    states: list[tuple[str, int]]
    open: bool


def render(run: Run, judged: Judged) -> str:
    """Return the page."""
    found = digest(run, judged)
    return pages.template("check.html").render(
        run=run,
        judged=judged,
        digest=found,
        down=[*dict.fromkeys(host for entry in found.problems for host in entry.cause.affects)],
        anchors=_anchors(found),
        looks=defaultdict(lambda: "unsupported", _LOOKS),
        states=_states(run.applications),
        groups=_namespaces(run.applications),
        data=backups.rows(run),
        style=pages.style("shared", "style", "causes", "digest"),
    )


def _anchors(found: Digest) -> dict[tuple[str, str], str]:
    return {
        (entry.cause.object, entry.cause.reason): f"{section}-{number}"
        for section, entries in (("warnings", found.warnings), ("problems", found.problems))
        for number, entry in enumerate(folding.varied(entries, pages.MOST_ENTRIES), start=1)
    }


def _gravity(state: str) -> int:
    return _GRAVITY.get(state, len(_GRAVITY))


def _states(applications: Iterable[Application]) -> list[tuple[str, int]]:
    counts = Counter(application.state for application in applications)
    return sorted(counts.items(), key=lambda item: _gravity(item[0]))


def _namespaces(applications: Sequence[Application]) -> list[_Namespace]:
    """Group applications by namespace. The namespaces with the most severe state come first, expanded."""
    by_namespace = defaultdict[str, list[Application]](list)
    for application in sorted(applications, key=lambda application: _gravity(application.state)):
        by_namespace[application.namespace].append(application)
    few = len(applications) <= _ALL_OPEN_UP_TO
    groups = (
        _Namespace(name, tuple(own), _states(own), open=few or _gravity(own[0].state) <= _GRAVITY["warning"])
        for name, own in by_namespace.items()
    )
    return sorted(groups, key=lambda group: (_gravity(group.states[0][0]), group.namespace))
