"""Builds the in-memory inventory that ``clusterspec check`` discovers from the cluster.

Unlike the inventory from ``clusterspec init``, it refers to no credentials in Secrets, and all its timeouts
(`ParsedInventory.timeouts`) are short.
"""

import tomllib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from clusterspec.cli.discovery import draft, gitops, networks, platform
from clusterspec.cli.discovery.cluster import KINDS, Cluster
from clusterspec.cli.discovery.draft import DiscoverySources
from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.objects import Objects
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.target.inventory import ParsedInventory, Waiting
from clusterspec.target.inventory.load import validate_document

_SHORT_TIMEOUT = Waiting(within=3.0, every=1.5)
"""Poll every 1.5 s for at most 3 s: a check reports the current state and does not wait for recovery."""


@dataclass(frozen=True, slots=True)
class Survey:
    """A discovered inventory, the namespace to check ("" for all), and notes for the user about the scope."""

    inventory: ParsedInventory
    namespace: str = ""
    notes: tuple[str, ...] = ()


def survey_cluster(
    sources: DiscoverySources, api: Api, namespace: str = "", notes: Iterable[str] = ()
) -> Survey:
    """Discover an inventory from the API, DNS and websites, without reading Secrets.

    If the user is limited to `namespace`, discovery is skipped. Raises CannotObserve.
    """
    notes = list(notes)
    cluster = Cluster.of(api, {} if namespace else KINDS)
    discovered_facts = (
        draft.collect_option_facts(sources, cluster)
        if namespace
        else draft.collect_facts(sources, cluster, notes)
    )
    return Survey(_build_inventory(sources, discovered_facts), namespace, tuple(notes))


def infer_inventory(sources: DiscoverySources, snapshot: Objects, version: str) -> ParsedInventory:
    """Build the minimal inventory that selects the ``@health`` scenarios, without sending requests."""
    identity = get_mapping(snapshot.get(Ref("Namespace", "", "kube-system")), "metadata").get("uid", "")
    cluster = Cluster(snapshot, version=version, identity=str(identity))
    discovered_facts = (
        draft.collect_option_facts(sources, cluster)
        if snapshot.namespace
        else _discover_from_snapshot(sources, DiscoveredCluster.of(cluster))
    )
    return _build_inventory(sources, discovered_facts)


def _build_inventory(sources: DiscoverySources, discovered_facts: Iterable[Fact]) -> ParsedInventory:
    facts = (fact for fact in discovered_facts if not fact.key.endswith(".kubernetes_secret"))
    inventory = validate_document(tomllib.loads(draft.render_draft(facts, sources.path).text), sources.path)
    return replace(inventory, timeouts=dict.fromkeys(inventory.timeouts, _SHORT_TIMEOUT))


def _discover_from_snapshot(sources: DiscoverySources, known: DiscoveredCluster) -> Iterator[Fact]:
    yield from draft.collect_option_facts(sources, known.cluster)
    yield from (fact for fact in networks.discover_nodes(known) if fact.key == "nodes")
    yield from gitops.discover_flux(known)
    if "ClusterSecretStore" in known.snapshot.complete:
        yield from (
            fact
            for fact in platform.discover_services(known)
            if fact.key.startswith("services.external-secrets.")
        )
