"""The `Rule` type. Each rule is declared next to the code that applies it, where `catalogue` finds it.

A rule describes one type of problem, and a finding is one occurrence of that problem on one object.
"""

from dataclasses import dataclass
from typing import Literal

Check = Literal[
    "workloads", "services", "references", "jobs", "terminating", "conditions",
    "nodes", "node-conditions", "flux", "stores", "claims", "apis", "memory", "next-pods", "scheduling", "webhooks",
    "grants", "quotas", "addresses", "backups",
    "next-secrets", "renewal", "spreading", "controllers", "administrators", "replicas", "budgets", "rollouts",
    "paused", "in-service", "evictions", "comeback", "admission", "redundancy", "running-backups", "skew", "other",
]  # fmt: skip
"""The name of a group of findings that one Gherkin scenario reports.

For example, "claims" covers PVCs, "budgets" covers PodDisruptionBudgets, and "comeback" covers whether evicted pods
could start again. "other" marks a state that may be intended, and is reported only as the cause of another failure.
"""
Level = Literal["problem", "warning"]
"""The severity of a finding.

A problem is confirmed by cluster objects or by an observation, and fails the run. A warning is based only on a log or
a heuristic, and fails the run only with ``--strict``.
"""
KUBECTL_DESCRIBE = "`kubectl describe`"
"""A placeholder in a remediation. Each finding expands it to the full command for its object."""
CONTAINER_LOGS = "logs"
"""An entry of `Rule.needs` that stands for container logs."""


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class Rule:
    """One way in which an object can be wrong. Rules are compared by identity: ``finding.rule is NOT_FOUND``.

    Attributes:
        reason: The rule's CamelCase name. Kubernetes' own reason is used if it identifies the cause.
        summary: One sentence that says what the rule detects.
        remediation: The advice for the user; "" if the cause is not known well enough to advise.
        failing: A one-sentence example that the rule reports. It is "" for a rule that a Gherkin step applies,
            because the scenario serves as the example.
        harmless: A similar one-sentence example that the rule does not report; also "" for a step's rule.
        check: Selects the scenario that reports the findings. An individual finding can override it.
        level: The severity of the findings, unless corroborating evidence raises it.
        grace: The number of seconds for which the state may last before it is reported.
        needs: The resource kinds that the rule must be able to read, and `CONTAINER_LOGS` if it reads logs.
        permanent: Whether the problem needs manual intervention. Scenarios do not wait for such a problem to
            clear.
        symptom: Whether the rule says only that something is not ready, so that any other finding on the same
            object is more specific.
        own_reasons: Reasons reported by the product itself, which the findings may carry instead of the rule's
            name.
        former_reasons: Names that earlier releases printed. They still match in users' files and options.
        idle: Whether the object is inactive and nothing will start it. Scenarios do not wait for such an
            object.
        repeats: Whether Kubernetes keeps retrying the failed operation. Such a failure is treated as persistent
            once it has lasted a minute.
        under_way: The product's reasons that mean only "in progress". A finding with such a reason is a
            possible cause of a failure, not a confirmed cause.
        shallow: Whether the rule says only where a request fails and not why, so that the search for a root
            cause continues.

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
