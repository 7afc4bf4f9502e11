"""Repository rule: every Cilium network policy and Kyverno policy contains at least one rule."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import parked
from clusterspec.bootstrap.repository.decision import Decision, Violation, build_kind_pattern
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.core.jsonobjects import filter_mappings

_CILIUM_RULES = (
    ("ingress", "ingressDeny", "egress", "egressDeny"),
    "at least one rule; to deny all, `ingress: [{}]` or `egress: [{}]`",
)
_KYVERNO_RULES = (("rules",), "at least one rule")
_RULES = {
    ("cilium.io", "CiliumClusterwideNetworkPolicy"): _CILIUM_RULES,
    ("cilium.io", "CiliumNetworkPolicy"): _CILIUM_RULES,
    ("kyverno.io", "ClusterPolicy"): _KYVERNO_RULES,
    ("kyverno.io", "Policy"): _KYVERNO_RULES,
}
"""The rule fields and the suggested fix for each kind. NetworkPolicy is omitted: an empty one denies all."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report policies that the API server accepts but that enforce nothing."""
    for policy in (*repo.objects, *repo.charted):
        if (requirement := _RULES.get((policy.group, policy.kind))) is None:
            continue
        fields, expected = requirement
        paths: list[tuple[str | int, ...]] = [
            ("specs", number) for number, _ in enumerate(filter_mappings(policy.get("specs")))
        ]
        if "spec" in policy.body or not paths:
            paths.append(("spec",))
        for path in paths:
            if not any(policy.get(*path, field) for field in fields):
                yield Violation(
                    policy.at(*path), str(policy), "it has no rule, so it enforces nothing", expected
                )


DECISION = Decision(
    slug="policies-have-rules",
    signs=build_kind_pattern(*(kind for _, kind in _RULES)),
    incident="policy-without-rule",
    check=parked.downgrade_unapplied(check),  # Findings in files that are not deployed count as minor.
)
