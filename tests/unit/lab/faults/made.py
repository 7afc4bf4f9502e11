"""An empty target, and kinds of faults that record what was done."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import Any, cast

from clusterspec.lab.faults.fault import Fault
from clusterspec.target.gates import Gate
from clusterspec.target.inventory import Gitops, load
from clusterspec.target.target import Target

GOOD = Path(__file__).parents[4] / "inventories/lab.toml"


@cache
def target(name: str = "made") -> Target:
    inventory = load(GOOD)
    return Target(
        name=name,
        provider="lab",
        inventory=replace(inventory, gitops=inventory.gitops or Gitops("main")),
        kubeconfig=Path("/nowhere"),
        identity="11111111-2222-3333-4444-555555555555",
        vantages={},
    )


@dataclass(slots=True)
class Recording:
    """A kind that records what was done, and can be set to fail."""

    why_not: str | None = None
    memo: Mapping[str, Any] = field(default_factory=lambda: {"was": 7})
    done: list[str] = field(default_factory=list)
    mend_fails: int = 0
    break_fails: bool = False
    broken: bool = False
    outlives_rebuild: bool = False
    places: frozenset[str] = frozenset()

    def available(self, _target: Target) -> str | None:
        return self.why_not

    def before(self, _target: Target) -> Mapping[str, Any]:
        self.done.append("before")
        return self.memo

    def inject(self, _target: Target, memo: Mapping[str, Any]) -> None:
        self.done.append(f"break {memo['was']}")
        self.broken = True
        if self.break_fails:
            raise OSError("half way")

    def revert(self, _target: Target, memo: Mapping[str, Any]) -> None:
        self.done.append(f"mend {memo['was']}")
        if self.mend_fails:
            self.mend_fails -= 1
            raise OSError("not now")
        self.broken = False

    def reverted(self, _target: Target, _memo: Mapping[str, Any]) -> bool:
        return not self.broken


def shows(answers: list[bool]) -> Gate[Target]:
    """A symptom that the test controls."""
    return Gate(lambda _target: answers.pop(0) if len(answers) > 1 else answers[0], "it hurts", bool)


def fault(kind: Recording, symptom: Gate[Target] | None = None) -> Fault:
    return Fault(
        slug="something_broken",
        kind=cast("Any", kind),
        says="something is broken",
        cause="nothing-known",
        must_fail=("nodes/nodes",),
        shows=symptom,
    )
