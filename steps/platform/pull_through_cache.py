"""Steps that check that nodes pull images through the registry cache and can fall back to the upstream.

The `found` fixture holds the mirror configuration that was read from the nodes.
"""

from collections.abc import Mapping

from pytest_bdd import scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.platform import CACHE_STATE_DIFFERS, MIRRORS_DIFFER
from clusterspec.journeys.shared.images import Image, RegistryCache
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.subjects import first_name_ref
from clusterspec.journeys.wiring import GetNodeVantage, Wait
from clusterspec.probes.nodes import mirrors
from clusterspec.probes.nodes.mirrors import Mirror
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.target.inventory import Inventory

scenarios("platform/pull_through_cache.feature")

Mirrors = Mapping[str, tuple[Mirror, ...]]
"""The configured registry mirrors, keyed by node name."""


@then("Harbor's cache has the image")
def cache_has_image(eventually: Wait, cache: RegistryCache, image: Image) -> None:
    with blaming(CACHE_STATE_DIFFERS, cache.ref(image.registry)):
        eventually(
            lambda: cache.images(image.registry),
            lambda cached: not isinstance(cached, NetworkFailure) and image.name in cached,
            expected=f"the cache has {image.name}",
            timeouts="image_pulled",
        )


@then("every node has a mirror for each mirrored registry in the inventory", target_fixture="found")
def nodes_have_mirrors(inventory: Inventory, at_node: GetNodeVantage, record: Recorder) -> Mirrors:
    node_mirrors = record("the mirrors", _read_mirrors(inventory, at_node))
    with blaming(
        MIRRORS_DIFFER, first_name_ref("Node", _find_nodes_without_mirrors(node_mirrors, inventory))
    ):
        assert (nodes := _find_nodes_without_mirrors(node_mirrors, inventory)) == [], (
            f"nodes lack a mirror for a registry in registry.mirrored: {format_value(nodes)}"
        )
    return node_mirrors


def _read_mirrors(inventory: Inventory, at_node: GetNodeVantage) -> Mirrors:
    vantages = {node.name: at_node(node.name) for node in inventory.nodes}
    return map_concurrently(lambda name: mirrors.read_registry_mirrors(vantages[name]), vantages)


def _find_nodes_without_mirrors(node_mirrors: Mirrors, inventory: Inventory) -> list[str]:
    return [node for node in node_mirrors if _find_missing_mirrors(node_mirrors[node], inventory)]


def _find_missing_mirrors(configured: tuple[Mirror, ...], inventory: Inventory) -> set[str]:
    return {*require_any("planned mirror", inventory.registry.mirrored)} - {
        mirror.registry for mirror in configured
    }


@then("each mirror tries Harbor's cache first and the upstream registry last")
def mirrors_fall_back(found: Mirrors, inventory: Inventory) -> None:
    cache = inventory.host_of("registry")
    misordered = [
        (node, mirror)
        for node in found
        for mirror in found[node]
        if not _has_upstream_fallback(mirror, cache)
    ]
    with blaming(MIRRORS_DIFFER, first_name_ref("Node", (node for node, _ in misordered))):
        assert [f"{node}: {mirror}" for node, mirror in misordered] == [], (
            "mirrors do not try the cache first and the upstream registry last: "
            f"{format_value([f'{node}: {mirror}' for node, mirror in misordered])}"
        )


def _has_upstream_fallback(mirror: Mirror, cache: str) -> bool:
    """Return whether the mirror tries the cache first and the upstream registry last.

    The upstream host may be a subdomain of the registry, such as registry-1.docker.io for docker.io.
    """
    first, last = mirror.hosts[0], mirror.hosts[-1]
    return first == cache and last != cache and f".{last}".endswith(f".{mirror.registry}")
