"""Recognises causes that describe the same failure although their objects or reasons differ.

The report merges such causes into one problem. Two cases are covered: failures that follow from one broken TLS
certificate, and the same failure on every node.
"""

from collections.abc import Collection, Sequence

from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.causes import cause_to_finding
from clusterspec.reports.record.model import Cause, Run, Scenario


def list_broken_tls_hosts(cause: Cause | None) -> tuple[str, ...]:
    """Return the hosts at which a confirmed cause was seen to break TLS."""
    return cause.affects if cause and cause.symptom == "tls" and not cause.suspect else ()


def follows_from_tls(fault: Cause, cause: Cause | None, scenarios: Sequence[Scenario]) -> bool:
    """Return whether the TLS problem ``fault`` explains the failure of ``scenarios``.

    ``cause`` is the cause of that failure, or None if it is unknown.
    """
    hosts = list_broken_tls_hosts(fault)
    if not hosts:
        return False
    if cause is None or cause.blamed:
        # No other root cause is known, so compare the hosts at which the handshakes failed.
        return all(_failed_only_at(hosts, scenario) for scenario in scenarios)
    if cause.symptom != "tls":
        return False
    if not cause.affects:
        # `cause` reports no outage, so compare the hostnames that it concerns, which may be wildcards.
        return any(name in {host, f"*.{_domain(host)}"} for name in cause.hosts for host in hosts)
    is_less_specific = cause.suspect or (
        cause_to_finding(cause).shallow and cause_to_finding(fault).conclusive
    )
    return is_less_specific and {*cause.affects} <= {*hosts}


def _failed_only_at(hosts: Collection[str], scenario: Scenario) -> bool:
    """Return whether a scenario's TLS errors concern only these hosts.

    Names outside the hosts' domains are ignored, because a step's text may also contain file names.
    """
    domains = set(map(_domain, hosts))
    failed_hosts = {name for name in scenario.tls_failed_at if _domain(name) in domains}
    return bool(failed_hosts) and failed_hosts <= {*hosts}


def _domain(host: str) -> str:
    return host.partition(".")[2]


def get_node_names(run: Run) -> frozenset[str]:
    """Return the node names that the run listed in the cluster, or else the node names in the inventory."""
    inventory_names = (name for key, name in run.settings.items() if key == f"nodes.{name}.name")
    return frozenset(run.nodes or inventory_names)


def get_node_failure_key(cause: Cause | None) -> tuple[str, tuple[str, bool]] | None:
    """Return a cause's node name and a key for comparing failures across nodes, or None for other kinds."""
    if cause is None or (subject := Ref.read(cause.object)).kind != "Node":
        return None
    return subject.name, (cause.reason, cause.suspect)
