"""The definition of a fault: its effect, the scenarios that must fail, and how it is injected and reverted.

Each fault is a constant in `faults.catalogue`, and uses one of the injection mechanisms ("kinds") in
`faults.kinds`. `faults.injection` injects and reverts faults, and records each one before it is injected.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.target.gates import Gate
from clusterspec.target.target import Target

SavedState = Mapping[str, Any]
"""JSON state that is sufficient for any process to revert a fault. Never contains a secret."""
_WORKLOAD_SCENARIO = "workloads-available"
"""The scenario that fails whenever any pod fails, and reports the pod's own reason. Faults need not list it."""
_LISTENER_SCENARIO = "services-have-listeners"
"""The scenario that detects any changed port and needs the probe pod on every node."""
_RISK_SCENARIOS = "risks/*"
"""The scenarios that check every setting and everything that a restart depends on."""
_WEBSITE_FEATURE = "networking/websites"
"""The feature that fails on any website outage and reports the root cause."""
_MONITORING_FEATURES = tuple(
    f"observability/{feature}" for feature in ("alerts", "grafana", "logs", "metrics", "strangers", "traces")
)
_MONITORING_CANARIES = ("alertmanager-canary", "log-store-canary", "prometheus-canary")
_HEALTH_FEATURE = "platform/health"
"""The feature that fails when any other object is unhealthy, even an unused one."""


class Kind(Protocol):
    """A mechanism that breaks a target and restores it. All methods but `before` are idempotent.

    The `memo` argument is the original state, as returned by `before`.
    """

    @property
    def places(self) -> frozenset[str]:
        """The resources that the fault changes. Faults that share a resource cannot be active together."""
        ...

    @property
    def outlives_rebuild(self) -> bool:
        """Whether the fault survives a rebuild of the target."""
        ...

    def available(self, target: Target) -> str | None:
        """Return why the fault cannot be injected into this target, or None. Changes nothing."""
        ...

    def before(self, target: Target) -> SavedState:
        """Return the state that ``revert`` will need. Changes nothing.

        Raises LookupError if the affected object is not in the expected state, or would not change.
        """
        ...

    def inject(self, target: Target, memo: SavedState) -> None:
        """Inject the fault."""
        ...

    def revert(self, target: Target, memo: SavedState) -> None:
        """Revert the fault, even if it was injected only partly.

        Raises:
            OSError: the revert failed; a retry may succeed.
            CannotObserve: the target is unreachable; a retry may succeed.

        """
        ...

    def reverted(self, target: Target, memo: SavedState) -> bool:
        """Return whether the original state is restored. Raises the same errors as ``revert``."""
        ...


@dataclass(frozen=True, slots=True)
class Fault:
    """A way to break the target, and the scenario results that are expected from it.

    Attributes:
        slug: The fault's unique name, such as "kubelet_paused".
        says: A one-sentence description, without an initial capital or a full stop.
        cause: The root cause that the report must give: the reason of a finding, or the ID of a known issue in
            `diagnosis.chapters`.
        must_fail: The scenarios that must fail, as patterns for `diagnosis.scenario.Name.matches`. Other
            conformance scenarios must pass, with the exceptions in `must_pass`.
        may_fail: Scenarios that may also fail, depending on chance or on which replica is the leader. A
            scenario listed here by ID need not fail, even if `must_fail` lists its whole feature.
        shows: The symptom to wait for before scenarios run; None if the effect is immediate.
        alone: Whether the fault must be injected on its own, because its effect would mask any other fault.
        harmless: Whether the fault only adds one unused object, so that a nightly run may inject it into a live
            cluster.
        object: The object that the report must name, with placeholders and `*` wildcards, such as "Deployment
            {services.gitea.namespace}/*". Optional only if the cause is a known issue.
        watched: Whether monitoring may detect the fault like any outage. If true, the monitoring scenarios may
            fail without being listed.
        variant: The lab variant that contains the affected object; "" for the default lab.

    """

    slug: str
    kind: Kind
    says: str
    cause: str
    must_fail: tuple[str, ...]
    may_fail: tuple[str, ...] = ()
    shows: Gate[Target] | None = None
    alone: bool = False
    harmless: bool = False
    object: str = ""
    watched: bool = True
    variant: str = ""

    def is_expected_to_fail(self, scenario: Name) -> bool:
        """Return whether this scenario must fail."""
        matching_patterns = [pattern for pattern in self.must_fail if scenario.matches(pattern)]
        is_exempt = any(scenario.matches(pattern) for pattern in self.may_fail if _is_id(pattern))
        return any(map(_is_id, matching_patterns)) or (bool(matching_patterns) and not is_exempt)

    def must_pass(self, scenario: Name) -> bool:
        """Return whether this scenario must pass."""
        exempt_patterns = [*self.must_fail, *self.may_fail, _HEALTH_FEATURE]
        if not self.harmless:
            exempt_patterns += [_WORKLOAD_SCENARIO, _LISTENER_SCENARIO, _RISK_SCENARIOS, _WEBSITE_FEATURE]
            if self.watched:
                exempt_patterns += [*_MONITORING_FEATURES, *_MONITORING_CANARIES]
        return not any(scenario.matches(pattern) for pattern in exempt_patterns)


def _is_id(pattern: str) -> bool:
    """Return whether a pattern is a single scenario ID rather than a feature path or a wildcard."""
    return not {"/", "*"} & set(pattern.partition("[")[0])
