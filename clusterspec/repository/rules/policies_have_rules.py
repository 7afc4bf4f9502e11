"""Every policy has a rule."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Violation, kinds
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _parked
from clusterspec.repository.values import maps

_OF_CILIUM = (
    ("ingress", "ingressDeny", "egress", "egressDeny"),
    "at least one rule; to deny all, `ingress: [{}]` or `egress: [{}]`",
)
_OF_KYVERNO = (("rules",), "at least one rule")
_RULES = {
    ("cilium.io", "CiliumClusterwideNetworkPolicy"): _OF_CILIUM,
    ("cilium.io", "CiliumNetworkPolicy"): _OF_CILIUM,
    ("kyverno.io", "ClusterPolicy"): _OF_KYVERNO,
    ("kyverno.io", "Policy"): _OF_KYVERNO,
}
"""The rule fields and the suggested fix for each kind. NetworkPolicy is omitted: an empty one denies all."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report policies that the API server accepts but that enforce nothing."""
    for one in (*repo.objects, *repo.charted):
        if (known := _RULES.get((one.group, one.kind))) is None:
            continue
        fields, wanted = known
        paths = [("specs", number) for number, _ in enumerate(maps(one.get("specs")))]
        for path in [*paths, ("spec",)] if "spec" in one.body or not paths else paths:
            if not any(one.get(*path, field) for field in fields):
                yield Violation(one.at(*path), str(one), "it has no rule, so it enforces nothing", wanted)


DECISION = Decision(
    slug="policies-have-rules",
    signs=kinds(*(kind for _, kind in _RULES)),
    incident="policy-without-rule",
    check=_parked.only_applied(check),
)
