"""The `Rule` type. Each rule is declared next to the code that applies it, where `catalogue` finds it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

Check = Literal[
    "workloads", "services", "references", "jobs", "terminating", "conditions",
    "nodes", "node-conditions", "flux", "stores", "claims", "apis", "memory", "next-pods", "scheduling", "webhooks",
    "grants", "quotas", "addresses", "backups",
    "next-secrets", "renewal", "spreading", "controllers", "administrators", "replicas", "budgets", "rollouts",
    "paused", "in-service", "evictions", "comeback", "admission", "redundancy", "running-backups", "skew", "other",
]  # fmt: skip
"""The scenario that reports a finding.

"other" marks a state that may be intended, and is reported only as the cause of another failure.
"""
Level = Literal["problem", "warning"]
"""The severity of a finding.

A problem is a failure that the objects or an observation confirm, and is red. A warning is based only on a log or a
heuristic, and is red only with ``--strict``.
"""
DESCRIBE = "`kubectl describe`"
"""A placeholder in a remediation. Each finding expands it to the full command for its object."""
LOGS = "logs"
"""An entry of `Rule.needs` that stands for container logs."""


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class Rule:
    """One way in which an object can be wrong. Rules are compared by identity: ``finding.rule is NOT_FOUND``.

    Attributes:
        reason: the rule's CamelCase name. Kubernetes' own reason is used if it identifies the mechanism.
        summary: what the rule detects, in one sentence.
        remediation: what to do; "" if the mechanism is not known well enough to advise.
        failing: a one-sentence example that is reported; "" for a step's rule, which its scenario documents.
        harmless: a similar one-sentence example that is not reported; "" for a step's rule.
        check: the scenario that reports the findings, unless a finding names another.
        level: the severity of the findings, unless corroborating evidence raises it.
        grace: the number of seconds for which the state may last before it is reported.
        needs: the resource kinds that the rule must be able to read, and `LOGS` if it reads logs.
        permanent: the problem does not resolve by itself, so scenarios do not wait for it to clear.
        symptom: the rule says only that something is not ready; any other finding on the object is more specific.
        own_reasons: reasons reported by the product itself, which the findings may carry instead of the rule's name.
        former_reasons: names that earlier releases printed. They still match in users' files and options.
        idle: the object is inactive and nothing will start it, so scenarios do not wait for it.
        repeats: Kubernetes keeps retrying; a failure that has lasted a minute is treated as persistent.
        under_way: the product's reasons that mean only "in progress"; such a finding is a suspect.
        shallow: the rule says only where a request fails; an object or a known issue may explain why.

    """

    reason: str
    summary: str
    remediation: str
    failing: str = ""
    harmless: str = ""
    check: Check = "other"
    level: Level = "problem"
    grace: float = 0
    needs: tuple[str, ...] = ()
    permanent: bool = False
    symptom: bool = False
    own_reasons: tuple[str, ...] = ()
    idle: bool = False
    repeats: bool = False
    under_way: tuple[str, ...] = ()
    shallow: bool = False
    former_reasons: tuple[str, ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        """All current and former reasons under which the rule's findings appear."""
        return (self.reason, *self.own_reasons, *self.former_reasons)

    def __repr__(self) -> str:
        return f"Rule({self.reason})"
