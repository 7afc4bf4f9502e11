"""Summarizes in one line what a verification checked and what it skipped."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from clusterspec import text
from clusterspec.health.ingress.hosts import published_hosts
from clusterspec.health.snapshot import Snapshot
from clusterspec.reports.model import NotJudged, Scenario
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.earlier import DECIDED
from clusterspec.websites import promises


def line(snapshot: Snapshot, scenarios: Sequence[Scenario], left_out: Sequence[NotJudged] = ()) -> str:
    """Return "observed 412 objects, 7 hosts, 3 logins and 12 scenarios; left out: 2 slow scenarios"."""
    results = {result.id: result for result in scenarios}
    published = {
        name for name, host in published_hosts(snapshot).items() if host.services or not host.is_wildcard
    }
    hosts = published & _hosts(results.get(promises.ANSWER))
    further = [
        name
        for name, result in results.items()
        if result.verdict in DECIDED
        and not Comparison.is_of_objects([name])
        and name not in {*promises.OF_HOSTS, promises.URGENT_ALERTS}
    ]
    counts = {
        "object": sum(ref.kind != "Event" for ref in snapshot.objects),
        "host": len(hosts),
        "login": len(_hosts(results.get(promises.SIGN_IN))),
        "scenario": len(further),
    }
    missing = [gap.what for gap in left_out]
    if published - hosts:
        missing.append(text.counted(len(published - hosts), "host"))
    if promises.SIGN_IN not in results and published:
        missing.append("the --network checks")
    elif (logins := results.get(promises.SIGN_IN)) and logins.not_judged:
        unsure = {name for gap in logins.not_judged for name in gap.names}
        missing.append(f"some or all login checks of {text.counted(len(unsure), 'host')}")
    if snapshot.unread:
        missing.append(f"{text.counted(len(snapshot.unread), 'kind')} of objects")
    seen = _listed(text.counted(count, noun) for noun, count in counts.items())
    return f"observed {seen}; left out: {_listed(missing)}" if missing else f"observed {seen}"


def _listed(words: Iterable[str]) -> str:
    return text.listed([*words])


def _hosts(result: Scenario | None) -> set[str]:
    """Return the hosts that a scenario checked. `check` records each separately; `run` records one list."""
    observations = [seen for step in result.steps for seen in step.observations] if result else []
    listed = (seen.fact for seen in observations if isinstance(seen.fact, list))
    return {
        *(seen.what for seen in observations),
        *(str(kept).partition(":")[0] for fact in listed for kept in fact),
        *(host for cause in (result.diagnosis if result else ()) for host in cause.affects),
    }
