"""Quotas, nodes, pools and ConfigMaps that are nearly full today. Their growth is the business of a run's history."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from ipaddress import IPv4Network

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.health.admission import quotas
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import part, table
from clusterspec.kube.objects import without_ours
from clusterspec.probes.capacity import counts
from clusterspec.probes.capacity.levels import Level


def analyze_further(snapshot: Snapshot, known: Sequence[Finding] = ()) -> Iterator[Finding]:
    """Yield one finding for each object and reason, with all its levels that are nearly full.

    known: the present failures. A quota that one of them names is part of that cause.
    """
    full = defaultdict[tuple[Ref, Rule], list[Level]](list)
    for level in (*of_quotas(snapshot), *of_addresses(snapshot)):
        if level.is_nearly_full:
            full[level.object, level.rule].append(level)
    for (ref, rule), levels in full.items():
        yield Finding.of(
            rule,
            ref,
            "; ".join(level.state for level in levels),
            remediation=levels[0].remediation,
            because=[*quotas.told_by(snapshot, ref, known)][:1] if ref.kind == "ResourceQuota" else (),
            latent=True,
            aside=True,
        )


def of_quotas(snapshot: Snapshot) -> Iterable[Level]:
    """Return each resource of each ResourceQuota."""
    return counts.quotas(snapshot.derived(without_ours))


def of_addresses(
    snapshot: Snapshot, pods: IPv4Network | None = None, services: IPv4Network | None = None
) -> Iterator[Level]:
    """Yield the levels of nodes, pools and ConfigMaps. pods, services: their networks, if the owner has named them."""
    objects, ranges = snapshot.derived(without_ours), _pod_ranges(snapshot)
    yield from counts.of_nodes(objects, ranges)
    yield from counts.of_networks(objects, pods, services, ranges)
    yield from counts.of_pools(objects)
    yield from counts.of_config_maps(objects)


def _pod_ranges(snapshot: Snapshot) -> dict[str, list[str]]:
    """Return the IPv4 ranges by node. Cilium has a pool of its own by default, and then ignores those of a Node."""
    ranges: dict[str, list[str]] = {}
    for ref, node in snapshot.of("Node").items():
        of_cilium = table(snapshot.get(Ref("CiliumNode", "", ref.name)), "spec", "ipam").get("podCIDRs")
        spec = part(node, "spec")
        ranges[ref.name] = []
        for written in of_cilium or spec.get("podCIDRs") or [spec.get("podCIDR")]:
            with suppress(ValueError):
                ranges[ref.name].append(str(IPv4Network(str(written))))
    return ranges
