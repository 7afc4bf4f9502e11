"""Find nearly full quotas, nodes, address pools and ConfigMaps. The run history tracks their growth."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from ipaddress import IPv4Network

from clusterspec.check.health.admission import quotas
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_mapping, mapping_or_empty
from clusterspec.core.kube.objects import without_test_objects
from clusterspec.probes.capacity import counts
from clusterspec.probes.capacity.levels import Level


def analyze_further(snapshot: Snapshot, known: Sequence[Finding] = ()) -> Iterator[Finding]:
    """Yield one finding per object and reason, listing every nearly exhausted resource.

    `known` holds the findings of the other checks. A quota that one of them mentions is grouped under that finding. The
    new findings are `latent` and `aside`.
    """
    full = defaultdict[tuple[Ref, Rule], list[Level]](list)
    for level in (*measure_quota_usage(snapshot), *measure_address_usage(snapshot)):
        if level.is_nearly_full:
            full[level.object, level.rule].append(level)
    for (ref, rule), levels in full.items():
        yield Finding.of(
            rule,
            ref,
            "; ".join(level.state for level in levels),
            remediation=levels[0].remediation,
            because=[*quotas.find_quota_reports(snapshot, ref, known)][:1]
            if ref.kind == "ResourceQuota"
            else (),
            latent=True,
            aside=True,
        )


def measure_quota_usage(snapshot: Snapshot) -> Iterable[Level]:
    """Return the usage of every resource in every ResourceQuota."""
    return counts.measure_quotas(snapshot.derived(without_test_objects))


def measure_address_usage(
    snapshot: Snapshot, pods: IPv4Network | None = None, services: IPv4Network | None = None
) -> Iterator[Level]:
    """Yield the usage of nodes, address pools and ConfigMaps.

    `pods` and `services` are the pod and Service CIDRs, if configured.
    """
    objects, ranges = snapshot.derived(without_test_objects), _get_pod_cidrs(snapshot)
    yield from counts.measure_nodes(objects, ranges)
    yield from counts.measure_networks(objects, pods, services, ranges)
    yield from counts.measure_pools(objects)
    yield from counts.measure_config_maps(objects)


def _get_pod_cidrs(snapshot: Snapshot) -> dict[str, list[str]]:
    """Return the IPv4 pod CIDRs by node. By default Cilium uses its own pool and ignores the Node's CIDRs."""
    ranges: dict[str, list[str]] = {}
    for ref, node in snapshot.of("Node").items():
        cilium_cidrs = mapping_or_empty(snapshot.get(Ref("CiliumNode", "", ref.name)), "spec", "ipam").get(
            "podCIDRs"
        )
        spec = get_mapping(node, "spec")
        ranges[ref.name] = []
        for cidr in cilium_cidrs or spec.get("podCIDRs") or [spec.get("podCIDR")]:
            with suppress(ValueError):
                ranges[ref.name].append(str(IPv4Network(str(cidr))))
    return ranges
