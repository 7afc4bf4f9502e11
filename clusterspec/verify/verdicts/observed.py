"""Summarizes in one line what ``clusterspec verify`` checked and what it skipped."""

from collections.abc import Sequence

from clusterspec.check.health.ingress.hosts import published_hosts
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.websites import promises
from clusterspec.core import text
from clusterspec.reports.record.model import NotJudged, Scenario
from clusterspec.verify.memory.earlier import CONCLUSIVE_VERDICTS
from clusterspec.verify.verdicts.comparison import Comparison


def summarize_coverage(
    snapshot: Snapshot, scenarios: Sequence[Scenario], left_out: Sequence[NotJudged] = ()
) -> str:
    """Return "observed 412 objects, 7 hosts, 3 logins and 12 scenarios; left out: 2 slow scenarios"."""
    results = {result.id: result for result in scenarios}
    published = {
        name for name, host in published_hosts(snapshot).items() if host.services or not host.is_wildcard
    }
    hosts = published & _get_checked_hosts(results.get(promises.HOSTS_RESPOND))
    other_scenarios = [
        name
        for name, result in results.items()
        if result.verdict in CONCLUSIVE_VERDICTS
        and not Comparison.has_snapshot_check([name])
        and name not in {*promises.HOST_SCENARIOS, promises.URGENT_ALERTS}
    ]
    counts = {
        "object": sum(ref.kind != "Event" for ref in snapshot.objects),
        "host": len(hosts),
        "login": len(_get_checked_hosts(results.get(promises.SIGN_IN))),
        "scenario": len(other_scenarios),
    }
    missing = [gap.what for gap in left_out]
    if published - hosts:
        missing.append(text.pluralize(len(published - hosts), "host"))
    if promises.SIGN_IN not in results and published:
        missing.append("the --network checks")
    elif (logins := results.get(promises.SIGN_IN)) and logins.not_judged:
        unchecked_hosts = {name for gap in logins.not_judged for name in gap.names}
        missing.append(f"some or all login checks of {text.pluralize(len(unchecked_hosts), 'host')}")
    if snapshot.unread:
        missing.append(f"{text.pluralize(len(snapshot.unread), 'kind')} of objects")
    if snapshot.secrets_declined and snapshot.of("Secret"):
        missing.append("the keys of Secrets (leave out --secrets)")
    summary = text.join_with_and(text.pluralize(count, noun) for noun, count in counts.items())
    return (
        f"observed {summary}; left out: {text.join_with_and(missing)}" if missing else f"observed {summary}"
    )


def _get_checked_hosts(result: Scenario | None) -> set[str]:
    """Return the hosts that a scenario checked.

    ``clusterspec check`` records one observation per host, whereas ``clusterspec run`` records a single list.
    """
    observations = (
        [observation for step in result.steps for observation in step.observations] if result else []
    )
    host_lists = (observation.fact for observation in observations if isinstance(observation.fact, list))
    return {
        *(observation.what for observation in observations),
        *(str(entry).partition(":")[0] for fact in host_lists for entry in fact),
        *(host for cause in (result.diagnosis if result else ()) for host in cause.affects),
    }
