"""The definition of a fault: its effect, the scenarios that must fail, and how it is injected and reverted.

A fault has one of the kinds in `faults.kinds`, and is a constant in `faults.catalogue`.
`faults.injection` injects and reverts faults, and records each one before it is injected.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from clusterspec.diagnosis.scenario import Name
from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.target import Target

SavedState = Mapping[str, Any]
"""What ``revert`` needs, as JSON: another process can revert the fault with it alone. Never contains a secret."""
_ANY_POD = "workloads-available"
"""The scenario that fails whenever a pod does. It names that pod's own reason, so faults do not list it."""
_ANY_PORT = "services-have-listeners"
"""It notices any port that a fault has moved, and needs the probe of every node."""
_ANY_CHANGE = "risks/*"
"""Likewise the scenarios that look at every setting, and at all that a next start needs."""
_ANY_WEBSITE = "networking/websites"
"""Any outage of a website turns it red, with the cause that the walk finds."""
_WATCHING = tuple(
    f"observability/{feature}" for feature in ("alerts", "grafana", "logs", "metrics", "strangers", "traces")
)
_ANY_OBJECT = "platform/health"
"""Likewise for any other object, also one that nothing uses."""


class Kind(Protocol):
    """One way to break a target. All methods but ``before`` are idempotent."""

    @property
    def places(self) -> frozenset[str]:
        """What the fault changes: two faults with a common place cannot be in one target at the same time."""
        ...

    @property
    def outlives_rebuild(self) -> bool:
        """Whether the fault survives a rebuild of the target."""
        ...

    def available(self, target: Target) -> str | None:
        """Return why the fault cannot be injected into this target, or None. Changes nothing."""
        ...

    def before(self, target: Target) -> SavedState:
        """Return what ``revert`` will need. Changes nothing.

        Raises:
            LookupError: the object of the fault does not have the expected state, or would not change.

        """
        ...

    def inject(self, target: Target, memo: SavedState) -> None:
        """Inject the fault."""
        ...

    def revert(self, target: Target, memo: SavedState) -> None:
        """Revert the fault, even if it was injected only partly.

        Raises:
            OSError: it failed; a retry may succeed.
            CannotObserve: likewise.

        """
        ...

    def reverted(self, target: Target, memo: SavedState) -> bool:
        """Return whether the original state is restored. Raises as ``revert``."""
        ...


@dataclass(frozen=True, slots=True)
class Fault:
    """One fault.

    slug: its name, a past participle ("kubelet_paused").
    kind: how it is injected.
    says: its effect in one sentence, without a capital and a full stop.
    cause: what the report must name: the reason of a finding, or the slug of a known issue (`diagnosis.chapters`).
    must_fail: the scenarios that must fail, as patterns of `diagnosis.scenario.Name.matches`. No other conformance
        scenario may fail.
    may_fail: scenarios that may also fail, depending on chance or on the current leader. One named here by its id need
        not fail, even if ``must_fail`` has its whole feature.
    shows: the symptom to wait for before scenarios run; None if the effect is immediate.
    alone: its effect is so wide that no other fault can be recognised at the same time.
    harmless: it only adds one object that nothing uses, so that `nightly/` may plant it in an owner's cluster.
    object: the object that the report must name, with names in braces and `*` for any text:
        "Deployment {services.gitea.namespace}/*". Only a fault with a known issue may omit it.
    watched: the monitoring may notice it, as it does any outage, so its scenarios need not be listed.
    variant: the variant of the lab that has its object; "" for the default lab.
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

    def turns(self, scenario: Name) -> bool:
        """Return whether this scenario must fail."""
        found = [pattern for pattern in self.must_fail if scenario.matches(pattern)]
        named = any(scenario.matches(pattern) for pattern in self.may_fail if _is_id(pattern))
        return any(map(_is_id, found)) or (bool(found) and not named)

    def must_pass(self, scenario: Name) -> bool:
        """Return whether this scenario must pass."""
        beside = () if self.harmless else (_ANY_POD, _ANY_PORT, _ANY_CHANGE, _ANY_WEBSITE)
        watching = _WATCHING if self.watched and not self.harmless else ()
        return not any(
            map(scenario.matches, (*self.must_fail, *self.may_fail, *beside, *watching, _ANY_OBJECT))
        )


def _is_id(pattern: str) -> bool:
    return not {"/", "*"} & set(pattern.partition("[")[0])
