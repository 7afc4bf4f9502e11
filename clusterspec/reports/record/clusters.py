"""Decides which runs have tested the same cluster, and so share one history.

A cluster is known by its identity, not by its name. A run joins all the identities that it lists, which carries a
history over confirmed rebuilds. A lab, a throwaway cluster and a pinned cluster with `[rebuild]` are built anew from
their inventory, so it identifies them too. A nightly run relies on that, because it cannot read the rebuild's journal.

A run without an identity, such as one that could not reach its cluster, belongs to the cluster that the same inventory
and context led to before. If there was none, it belongs to the next.
"""

from collections.abc import Iterable

from clusterspec.reports.record.past import PastRun

_Key = tuple[str, ...]


def group_by_cluster(runs: Iterable[PastRun]) -> list[list[PastRun]]:
    """Return the runs of each cluster, newest first. The cluster that was tested last comes first."""
    parents: dict[_Key, _Key] = {}

    def find_root(key: _Key) -> _Key:
        while (parent := parents.get(key, key)) != key:
            key = parent
        return key

    keyed_runs: list[tuple[_Key, PastRun]] = []
    previous_keys: dict[_Key, _Key] = {}
    for run in sorted(runs, key=lambda run: run.id):
        inventory = (run.cluster, run.target, run.namespace)
        context = run.settings.get("cluster.context")
        access = (*inventory, context) if context else inventory
        previous = find_root(previous_keys.get(access, ("name", run.id)))
        key, *others = _list_keys(run) or [previous]
        for other in (*others, *([previous] if previous[0] == "name" else [])):
            parents[find_root(other)] = find_root(key)
        previous_keys[inventory] = previous_keys[access] = key
        keyed_runs.append((key, run))
    groups: dict[_Key, list[PastRun]] = {}
    for key, run in reversed(keyed_runs):
        groups.setdefault(find_root(key), []).append(run)
    return [*groups.values()]


def _list_keys(run: PastRun) -> list[_Key]:
    built = (run.provider, run.cluster, run.target, run.settings.get("cluster.variants", "[]"))
    if run.provider == "throwaway":  # its inventory has the identity of the real cluster
        return [built]
    # A check of one namespace has the usual scenario ids, but says nothing about the other namespaces.
    identities = [("identity", identity, run.namespace) for identity in run.identities]
    if run.provider == "lab":
        return [built, *identities]
    if (checkout := run.settings.get("rebuild.root")) and "cluster.identity" in run.settings:
        context = run.settings.get("cluster.context", "")
        return [*identities, ("rebuild", run.cluster, run.target, checkout, context, run.namespace)]
    return identities
