"""Steps that check that nodes can still pull images while the registry cache is down."""

from pytest_bdd import scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.rules.platform import CACHE_STATE_DIFFERS
from clusterspec.journeys.shared.fault_injection import ActiveFaults
from clusterspec.journeys.shared.images import Image, RegistryCache
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.outcomes import NetworkFailure

scenarios("platform/cache_down.feature")

FAULT = "registry_down"
"""The name of the injectable fault that scales the registry to zero replicas."""


@when("Harbor's cache is down")
def cache_is_down(breaking: ActiveFaults, eventually: Wait, cache: RegistryCache, image: Image) -> None:
    breaking.inject(FAULT)
    with blaming(CACHE_STATE_DIFFERS, cache.ref(image.registry)):
        eventually(
            lambda: cache.images(image.registry),
            lambda cached: isinstance(cached, NetworkFailure),
            expected="the stopped registry cache no longer lists its images",
            timeouts="service_answers",
        )


@when("Harbor's cache is up again")
def cache_is_up(breaking: ActiveFaults, eventually: Wait, cache: RegistryCache, image: Image) -> None:
    breaking.revert()
    with blaming(CACHE_STATE_DIFFERS, cache.ref(image.registry)):
        eventually(
            lambda: cache.images(image.registry),
            lambda cached: not isinstance(cached, NetworkFailure),
            expected="the registry cache lists its images",
            timeouts="workload",
        )


@then("Harbor's cache does not have the image")
def cache_lacks_image(eventually: Wait, cache: RegistryCache, image: Image) -> None:
    # Each ingress pod detects the cache's recovery independently, and any of them may serve the request.
    with blaming(CACHE_STATE_DIFFERS, cache.ref(image.registry)):
        eventually(
            lambda: cache.images(image.registry),
            lambda cached: not isinstance(cached, NetworkFailure) and image.name not in cached,
            expected=f"the registry cache responds and does not contain {image}",
            timeouts="service_answers",
            abort_if=lambda cached: None if isinstance(cached, NetworkFailure) else f"the cache has {image}",
        )
