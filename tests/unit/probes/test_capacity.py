"""What runs out is named with its day, and what merely varies is not."""

import json
from base64 import b64encode, urlsafe_b64encode
from datetime import UTC, datetime, timedelta
from ipaddress import ip_network

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.lab.faults.kinds.certificates import generate_certificate
from clusterspec.probes.capacity import counts, credentials, levels, space
from clusterspec.probes.capacity.levels import DAY, Level
from clusterspec.probes.capacity.space import DISK_NEARLY_FULL
from clusterspec.probes.cluster.etcd import Status
from tests.unit.probes.listings import api_of, item, named, node, objects_of, secret, workload

START = datetime(2026, 1, 1, tzinfo=UTC).timestamp()


def nights(*uses, apart=DAY):
    history = {}
    for number, used in enumerate(uses):
        level, now = (
            Level(Ref("Disk", "", "d"), "space", used, 100, DISK_NEARLY_FULL, "Enlarge it."),
            START + number * apart,
        )
        history = levels.extend_history(history, [level], now)
    return levels.forecast_exhaustion([level], history, now, 21), history[level.name]


def today(found):
    return named(levels.forecast_exhaustion(found, {}, START, 21))


@pytest.mark.parametrize(
    ("uses", "ending"),
    [
        ((95,), "space: 95 of 100 (95%)"),
        ((40, 45, 50), "(50%), 5 more each day: full on 2026-01-13"),
        ((80, 20, 30, 40), "full on 2026-01-10"),
        ((40, 41, 42), None),
        ((40, 50), None),
        ((10, 10, 60, 60), None),
        ((10, 30, 50, 50, 50), None),
        ((50, 70, 50, 70), None),
    ],
)
def test_the_date_of_exhaustion_is_projected_only_from_steady_growth(uses, ending):
    assert [each.message[-len(ending or "") :] for each in nights(*uses)[0]] == ([ending] if ending else [])


def test_frequent_runs_neither_create_a_trend_nor_bloat_the_history():
    assert nights(10, 30, 50, apart=600)[0] == []
    assert 3 < len(nights(*range(1, 73), apart=3600)[1]) < 15


def test_pod_ranges_of_the_cni_override_the_node_pod_cidr():
    cluster, ranges = (
        objects_of(node("a", podCIDR="10.1.0.0/24"), *workload(on="aaaaa")),
        {"a": ["10.2.0.0/29"]},
    )
    assert today(counts.measure_nodes(cluster)) == []
    assert today(counts.measure_nodes(cluster, ranges)) == ["Node a: PodRangeNearlyFull"]
    assert today(counts.measure_networks(cluster, ip_network("10.2.0.0/29"), None, ranges)) == [
        "Network 10.2.0.0/29: PodRangeNearlyFull"
    ]


def test_nearly_full_quotas_address_pools_and_pod_ranges_are_reported():
    quota = item(
        "ResourceQuota",
        "q",
        status={
            "hard": {"memory": "1Gi", "pods": "10", "services": "0"},
            "used": {"memory": "1000Mi", "pods": "1"},
        },
    )
    taken = [
        item("Service", each, spec={}, status={"loadBalancer": {"ingress": [{"ip": f"192.0.2.{each}"}]}})
        for each in "124"
    ]
    pools = [
        item("IPAddressPool", name, spec={"addresses": [each]})
        for name, each in (
            ("small", "192.0.2.1-192.0.2.2"),
            ("one", "192.0.2.4/32"),
            ("wide", "2001:db8::/64"),
        )
    ]
    cluster = objects_of(quota, *taken, *pools, node("a", podCIDR="10.1.0.0/29"), *workload(on="aaaaa"))
    assert today(counts.measure_quotas(cluster)) == ["ResourceQuota shop/q: QuotaNearlyFull"]
    assert today(counts.measure_pools(cluster)) == ["IPAddressPool shop/small: PoolNearlyFull"]
    assert today(counts.measure_nodes(cluster)) == ["Node a: PodRangeNearlyFull"]
    assert today(counts.measure_networks(cluster, ip_network("10.1.0.0/29"), None)) == [
        "Network 10.1.0.0/29: PodRangeNearlyFull"
    ]


def test_etcd_usage_is_compared_with_the_default_quota_unless_the_member_reports_one():
    states = {
        "a": Status("1", "1", "3.5", database_bytes=1900 * 2**20),
        "b": Status("2", "1", "3.6", database_bytes=1900 * 2**20, quota_bytes=8 * 2**30),
    }
    assert today(counts.measure_etcd(states, "here")) == ["etcd member a: EtcdNearlyFull"]


@pytest.mark.parametrize(
    ("used", "expected"),
    [
        (84, []),
        (
            95,
            [
                "Deployment shop/wiki: MemoryNearLimit",
                "Node a: DiskNearlyFull",
                "Node a: InodesNearlyUsedUp",
                "PersistentVolumeClaim shop/data: InodesNearlyUsedUp",
                "PersistentVolumeClaim shop/data: VolumeNearlyFull",
            ],
        ),
    ],
)
def test_high_disk_inode_and_memory_usage_in_the_kubelet_summary_is_reported(used, expected):
    disk = {
        "capacityBytes": 100,
        "usedBytes": used,
        "availableBytes": 100 - used,
        "inodes": 100,
        "inodesFree": 100 - used,
    }
    volume = {"name": "data", "pvcRef": {"namespace": "shop", "name": "data"}, **disk}
    pod = {
        "podRef": {"namespace": "shop", "name": "wiki-0"},
        "volume": [volume],
        "containers": [{"name": "web", "memory": {"rssBytes": used}}],
    }
    cluster = objects_of(*workload(container={"resources": {"limits": {"memory": "100"}}}), kinds=space.KINDS)
    api = api_of()
    api.get = lambda _what, path: {"node": {"fs": disk}, "pods": [pod]} if "summary" in path else {}
    assert today(space.read_kubelet_levels(api, cluster, "a")) == expected


def test_full_ephemeral_storage_gets_advice_about_storage():
    limits = {"resources": {"limits": {"ephemeral-storage": "100"}}}
    pod = {
        "podRef": {"namespace": "shop", "name": "wiki-0"},
        "containers": [{"name": "web", "rootfs": {"usedBytes": 95}}],
    }
    api = api_of()
    api.get = lambda _what, path: {"node": {}, "pods": [pod]} if "summary" in path else {}
    measured = space.read_kubelet_levels(api, objects_of(*workload(container=limits), kinds=space.KINDS), "a")
    assert [(level.what, level.remediation) for level in measured] == [
        ("files and logs of web", "Expand the storage, or delete unneeded data.")
    ]


def jwt(**claims):
    return f"eyJhbGciOiJub25lIn0.{urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip('=')}.c2ln"


def test_expiring_certificates_and_tokens_in_secrets_are_recognized_by_format():
    now = datetime.now(UTC)
    soon, late = (generate_certificate(["a.example"], by="an authority", days=days)[0] for days in (3, 300))
    hour = {"iat": int(now.timestamp()), "exp": int(now.timestamp()) + 3600}
    cluster = objects_of(
        secret("chain", crt=late + soon),
        secret(
            "fine",
            crt=late,
            token=jwt(sub="never ends"),
            broken="-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----",
        ),
        secret("kubeconfig", config=b"client-certificate-data: " + b64encode(soon)),
        secret("past", env=f"TOKEN={jwt(exp=1000)}\n"),
        secret("refreshed", {"ownerReferences": [{"kind": "ExternalSecret"}]}, token=jwt(**hour)),
        secret("renewed", crt=soon),
        item("Certificate", "c", spec={"secretName": "renewed"}),
    )
    found = levels.find_expiring(credentials.list_object_expiries(cluster, timedelta(days=21)), now, 21)
    assert named(found) == [
        "Secret shop/chain: ExpiresSoon",
        "Secret shop/kubeconfig: ExpiresSoon",
        "Secret shop/past: Expired",
    ]
    assert f"{now + timedelta(days=3):%Y-%m-%d}" in found[0].message
