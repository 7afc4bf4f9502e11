"""Steps that check that no resource is nearly exhausted and no credential expires soon.

Measurements are stored between runs so that growth can be extrapolated.
"""

import time
from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta
from itertools import chain

import pytest
from pytest_bdd import parsers, scenarios, then

from clusterspec.check.health import Snapshot
from clusterspec.check.health.capacity import nearly_full
from clusterspec.check.health.operators.descriptions import is_transient
from clusterspec.check.health.settings.inventory_keys import expectations_of
from clusterspec.core.findings.finding import Finding
from clusterspec.core.kube.objects import Objects
from clusterspec.journeys.shared import etcd
from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings
from clusterspec.journeys.shared.risks import AdminApis, ScenarioStateStore
from clusterspec.journeys.wiring import (
    Attach,
    GetHealthSnapshot,
    GetNodeVantage,
    OfflineNodes,
    RunHealthCheck,
)
from clusterspec.probes.capacity import counts, credentials, levels, space
from clusterspec.probes.capacity.levels import Expiry, Level
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.views import to_plain_inventory

scenarios("risks/capacity.feature")
CheckCapacity = Callable[[Iterable[Level]], list[Finding]]
CheckExpiries = Callable[[Iterable[Expiry]], list[Finding]]


@pytest.fixture
def running_out(inventory: Inventory, remembered: ScenarioStateStore, attach: Attach) -> CheckCapacity:
    """Return a function that adds usage levels to the history and reports resources that are running out.

    If several levels have the same name, the fullest one counts.
    """

    def check_levels(measurements: Iterable[Level]) -> list[Finding]:
        now, ranked = time.time(), sorted(measurements, key=lambda level: level.used / (level.limit or 1))
        fullest = list({level.name: level for level in ranked}.values())
        attach("the levels", "\n".join(sorted(map(str, fullest))) or "none")
        history = remembered(
            list[tuple[float, float]], lambda before: levels.extend_history(before, fullest, now)
        )
        return levels.forecast_exhaustion(fullest, history, now, inventory.cluster.days_left)

    return check_levels


@pytest.fixture
def ending(inventory: Inventory, record: Recorder) -> CheckExpiries:
    """Return a function that records the nearest expiry dates and reports everything that expires too soon."""

    def check_expiries(expiries: Iterable[Expiry]) -> list[Finding]:
        by_date = sorted(expiries, key=lambda expiry: expiry.ends)
        record(f"the nearest of {len(by_date)} expiry dates", list(map(str, by_date[:5])))
        return levels.find_expiring(by_date, datetime.now(UTC), inventory.cluster.days_left)

    return check_expiries


@then("no node, volume or container is about to run out of space, inodes, processes or memory")
def space_is_left(
    api: Api, at_node: GetNodeVantage, away: OfflineNodes, some: RequireSome, running_out: CheckCapacity
) -> None:
    no_findings(running_out(some("node usage measurement", _measure_usage(api, at_node, away))))


def _measure_usage(api: Api, at_node: GetNodeVantage, offline_nodes: OfflineNodes) -> list[Level]:
    objects = snapshots.take_snapshot(api, *space.KINDS)
    folders = space.find_host_path_volumes(objects)
    vantages = {node: at_node(node) for node in folders if node not in offline_nodes}
    host_path_levels = map_concurrently(
        lambda node: space.measure_host_paths(vantages[node], folders[node]), vantages, most=4
    )
    kubelet_levels = (
        space.read_kubelet_levels(api, objects, node.name)
        for node in objects.of("Node")
        if node.name not in offline_nodes
    )
    return list(chain(*host_path_levels.values(), *kubelet_levels))


@then("no ResourceQuota is exhausted or about to be")
def quotas_are_left(
    unhealthy: RunHealthCheck, judged_objects: GetHealthSnapshot, running_out: CheckCapacity
) -> None:
    health_findings, snapshot = unhealthy("quotas"), judged_objects()
    no_findings(
        (*health_findings, *_drop_reported(running_out(nearly_full.measure_quota_usage(snapshot)), snapshot))
    )


def _drop_reported(findings: Iterable[Finding], snapshot: Snapshot) -> list[Finding]:
    """Drop the findings that the snapshot's own rules have already reported or that the user has accepted."""
    reported = {
        (str(health_finding.object), health_finding.reason)
        for health_finding in nearly_full.analyze_further(snapshot)
    }
    return [finding for finding in findings if (finding.object, finding.reason) not in reported]


@then(
    "no node is near its pod limit, no IP range or pool is out of addresses, and no ConfigMap is near 1 MiB"
)
def addresses_are_left(
    unhealthy: RunHealthCheck,
    judged_objects: GetHealthSnapshot,
    inventory: Inventory,
    running_out: CheckCapacity,
) -> None:
    health_findings, snapshot, cluster = (
        unhealthy("addresses"),
        judged_objects(),
        to_plain_inventory(inventory).cluster,
    )
    measured = nearly_full.measure_address_usage(snapshot, cluster.pod_network, cluster.service_network)
    no_findings((*health_findings, *_drop_reported(running_out(measured), snapshot)))


@then("no etcd member is about to reach its database size quota")
def etcd_has_space(
    workstation: Vantage,
    inventory: Inventory,
    etcd_certificates: etcd.EtcdCredentials,
    running_out: CheckCapacity,
    unaccepted: DropAccepted,
) -> None:
    states = etcd.read_states(workstation, inventory, etcd_certificates)
    no_findings(unaccepted(running_out(counts.measure_etcd(states, workstation.name))))


@then(
    "every certificate, kubeconfig and JWT in a Secret or ConfigMap stays valid for the number of days in the inventory"
)
def stored_credentials_last(api: Api, inventory: Inventory, some: RequireSome, ending: CheckExpiries) -> None:
    objects = snapshots.take_snapshot(api, *credentials.KINDS)
    window, rotated = timedelta(days=inventory.cluster.days_left), _find_operator_rotated(objects, inventory)
    no_findings(ending(some("certificate", list(credentials.list_object_expiries(objects, window, rotated)))))


def _find_operator_rotated(objects: Objects, inventory: Inventory) -> set[str]:
    """Return the Secrets that a Kubernetes operator rotates automatically even though they have no ownerReference."""
    metadata_only = (
        {"apiVersion": "v1", "kind": "Secret", "metadata": secret["metadata"]}
        for secret in objects.all("Secret")
    )
    secrets = Snapshot(metadata_only, datetime.now(UTC), {}).with_expectations(
        expectations_of(inventory.cluster)
    )
    return {str(ref) for ref, secret in secrets.objects.items() if is_transient(secrets, secret)}


@then("every Vault token in a Secret is valid, and remains valid for the number of days in the inventory")
def vault_tokens_last(api: Api, products: AdminApis, ending: CheckExpiries, unaccepted: DropAccepted) -> None:
    expiries, invalid_tokens = credentials.look_up_vault_tokens(api, products.vault())
    no_findings(unaccepted([*invalid_tokens, *ending(expiries)]))


@then(
    parsers.re(
        "nothing in (?P<source>Vault|the identity provider|the applications) expires "
        "within the number of days in the inventory"
    )
)
def nothing_ends(source: str, products: AdminApis, ending: CheckExpiries, unaccepted: DropAccepted) -> None:
    """Check the expiry dates of the credentials in `source`, which `products.ends` lists."""
    no_findings(unaccepted(ending(products.ends(source))))
