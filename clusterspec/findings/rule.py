"""The declaration of a rule. It stands beside the code that applies it, and `catalogue` finds it there."""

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
"""The scenario that reports a finding; "other" for what may be meant, and counts only on the path of a failure."""
Level = Literal["problem", "warning"]
"""A problem is red: something fails, and the objects or an observation confirm it. A warning rests on a log or a
heuristic alone, and is red only with ``--strict``."""
DESCRIBE = "`kubectl describe`"
"""In a remediation: this command, which each finding has for its own object."""
LOGS = "logs"
"""Among the needs of a rule: the logs of containers."""


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class Rule:
    """One way in which an object can be wrong. Rules are compared by identity: ``finding.rule is NOT_FOUND``.

    Attributes:
        reason: its name, one word in CamelCase; Kubernetes' own where that tells the mechanism.
        summary: what it finds, in one sentence.
        remediation: what to do; "" where the mechanism is not known well enough to advise.
        failing: an example that it reports, in one sentence; "" for the rule of a step whose scenario says it.
        harmless: an example that looks alike and that it does not report, in one sentence; "" likewise.
        check: the scenario that reports its findings, unless a finding names another.
        level: of its findings, unless a second fact raises one.
        grace: seconds for which the state may last before it counts.
        needs: the kinds without which it finds nothing, and `LOGS`.
        permanent: its findings do not pass until somebody changes something, so no scenario waits for that.
        symptom: it says only that something is not ready; any other finding of the object says more.
        own_reasons: further reasons under which its findings appear, because the product has a word of its own.
        former_reasons: those under which releases printed its findings. They still match in users' files and options.
        idle: its object does nothing, and nothing will start it, so no scenario waits for that.
        repeats: Kubernetes tries again and again; what has failed for a minute is taken to stay.
        under_way: the product's reasons that say only that it is still at work; such a finding is a suspect.
        shallow: it says only where a request ends; an object or a known issue may say why.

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
        """Every declared reason under which its findings appear, or did."""
        return (self.reason, *self.own_reasons, *self.former_reasons)

    def __repr__(self) -> str:
        return f"Rule({self.reason})"
