"""Steps that check that backups work, PVCs are mounted correctly and storage pools have free space."""

import time
from itertools import chain

import pytest
from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings
from clusterspec.journeys.wiring import (
    GetHealthSnapshot,
    GetNodeVantage,
    OfflineNodes,
    RunHealthCheck,
    StopAsUnsupported,
)
from clusterspec.probes.capacity import levels
from clusterspec.probes.capacity.levels import Level
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.volumes import mounts, pools
from clusterspec.target.inventory import Inventory

scenarios("risks/data.feature")


@then("every backup is recent, its source and destination exist, and no data has lost its scheduled backup")
def backups_work(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("backups"))


@then("every container has its PVCs mounted, and each mount is writable unless it is declared read-only")
def claims_are_mounted(
    api: Api,
    at_node: GetNodeVantage,
    away: OfflineNodes,
    record: Recorder,
    some: RequireSome,
    unaccepted: DropAccepted,
) -> None:
    pvc_mounts = some("mounted PVC", _read_mounts(api, at_node, away))
    record("the number of mounts", len(pvc_mounts))
    no_findings(unaccepted(mounts.check_mounts(pvc_mounts)))


def _read_mounts(api: Api, at_node: GetNodeVantage, offline_nodes: OfflineNodes) -> list[mounts.Mounted]:
    mounts_by_node = mounts.list_pvc_mounts(api)
    vantages = {node: at_node(node) for node in mounts_by_node if node not in offline_nodes}
    mounted = map_concurrently(
        lambda node: mounts.read_mounts(vantages[node], mounts_by_node[node]), vantages, most=4
    )
    return list(chain(*mounted.values()))


@then("no LVM thin pool and no Longhorn disk is nearly full")
def pools_have_room(
    pool_levels: list[Level], inventory: Inventory, record: Recorder, unaccepted: DropAccepted
) -> None:
    record("the pools", [*map(str, pool_levels)])
    no_findings(
        unaccepted(levels.forecast_exhaustion(pool_levels, {}, time.time(), inventory.cluster.days_left))
    )


@pytest.fixture
def pool_levels(
    api: Api,
    at_node: GetNodeVantage,
    away: OfflineNodes,
    judged_objects: GetHealthSnapshot,
    unsupported: StopAsUnsupported,
) -> list[Level]:
    """The usage of Longhorn disks, and of LVM thin pools on the nodes that mount a PVC."""
    vantages = {node: at_node(node) for node in mounts.list_pvc_mounts(api) if node not in away}
    lvm_levels = map_concurrently(
        lambda node: pools.measure_thin_pools(vantages[node], node), vantages, most=4
    )
    longhorn_levels = map(pools.measure_longhorn_disks, judged_objects().of("Node.longhorn.io").values())
    usage = [*chain(*lvm_levels.values()), *chain(*longhorn_levels)]
    return usage or unsupported("no node has an LVM thin pool or a Longhorn disk")
