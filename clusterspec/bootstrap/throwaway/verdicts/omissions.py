"""Keep the copy's changes from falsifying the verdict: find the faults that they hide, and those that they cause."""

from collections.abc import Collection, Iterator
from dataclasses import replace
from pathlib import Path

from clusterspec.bootstrap.repository import checking, stored, waivers
from clusterspec.bootstrap.repository.decision import Violation
from clusterspec.bootstrap.throwaway.planning.plan import Plan
from clusterspec.bootstrap.throwaway.verdicts.states import State
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Level
from clusterspec.target.inventory.problem import UserError

_COVERING_RULES: dict[str, Level] = {
    "secrets-are-decrypted": "problem",
    # Production may get these objects from outside the repository.
    "stores-resolve": "warning",
    "issuers-exist": "warning",
    "storage-classes-exist": "warning",
}
"""The repository rules about what the copy replaces: encrypted files, secret stores, issuers and StorageClasses."""


def list_left_out(plan: Plan) -> set[str]:
    """Return the objects of the repository that the copy does not deploy."""
    return {*map(str, plan.original.objects)} - {*map(str, plan.deployment.objects)}


def find_hidden_faults(plan: Plan, checkout: Path) -> Iterator[Finding]:
    """Yield the violations in the original of the deployed manifests, unless they are waived. Raises UserError."""
    deployment, config = plan.deployment, load_rules(checkout, _COVERING_RULES, enable=_COVERING_RULES)
    roots = [deployment.cluster.root.object] if deployment.cluster else []
    files, left_out = {obj.file for obj in (*roots, *deployment.objects)}, list_left_out(plan)
    # `plan.original` is not enough: its encrypted values have been replaced.
    for slug, result in config.run_audit(config.read()).judgements.items():
        for violation in result.findings:
            if violation.place.file in files and violation.object not in left_out:
                note = Evidence("", "The copy has a substitute, so only the repository shows this.")
                yield convert_violation(violation, slug, _COVERING_RULES[slug], note)


def load_rules(checkout: Path, slugs: Collection[str], enable: Collection[str] = ()) -> checking.AuditConfig:
    """Return these repository rules with the checkout's settings and waivers. Raises UserError."""
    try:
        config = checking.load_audit_config(checkout, checkout / waivers.WAIVERS_FILE_NAME, None, enable)
    except stored.BadFile as error:
        raise UserError(str(error), "") from None
    return replace(config, rules=tuple(rule for rule in config.rules if rule.slug in slugs))


def convert_violation(violation: Violation, slug: str, level: Level, *evidence: Evidence) -> Finding:
    """Return the finding for a violation of a repository rule."""
    advice = f"In {violation.place}, use {violation.would_satisfy}."
    return Finding(Ref.read(violation.object), slug, violation.found, advice, evidence, level=level)


def explain_exemption(state: State, left_out: Collection[str], restricted: Collection[str]) -> str:
    """Return why an object's readiness says nothing about the repository, or "" if it does."""
    if state.ref in restricted:
        return "it runs without its access to this machine"
    if state.ref.kind.endswith("Route") and state.awaits and all(ref in left_out for ref in state.awaits):
        return f"{state.awaits[0]} is left out"
    return ""
