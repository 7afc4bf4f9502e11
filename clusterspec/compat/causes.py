"""Backward compatibility: adapters from the older `Candidate` and `Cause` APIs to `Finding`.

Module-level properties and functions that take `self` are attached to their original classes.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, fields, replace
from typing import Any

from clusterspec.diagnosis import request_rules, website_rules
from clusterspec.findings.finding import Finding
from clusterspec.findings.path import Link
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.reports import causes
from clusterspec.reports.model import Cause
from clusterspec.tracing import arbitration, requests, walk

_CANDIDATE_PARAMETERS = (
    *("subject", "reason", "message", "remediation", "evidence", "suspect", "slug", "change", "affects"),
    *("path", "rule", "hosts", "recorded"),
)
# The rules for a request that fails in the network, for example at DNS, a tunnel or a proxy.
OF_HOPS = (
    request_rules.NAME_NOT_RESOLVED,
    request_rules.NAME_NOT_PUBLISHED,
    request_rules.NAME_SERVER_SILENT,
    request_rules.ZONE_OUTDATED,
    request_rules.WRONG_ADDRESS,
    request_rules.NO_CONNECTION,
    request_rules.TUNNEL_BROKEN,
    request_rules.NOT_FORWARDED,
)
_RULE_MODULE_MEMBERS = (*vars(request_rules).values(), *vars(website_rules).values())
BY_REASON = {
    reason: rule
    for rule in _RULE_MODULE_MEMBERS
    if isinstance(rule, Rule)
    for reason in (rule.reason, *rule.former_reasons)
}
OF_WEBSITES = tuple(rule for rule in vars(website_rules).values() if isinstance(rule, Rule))
REMEDIES = {reason: rule.remediation for reason, rule in BY_REASON.items() if rule in OF_HOPS}
# The names of the rules that say only where a request fails, and not why.
SHALLOW = frozenset(reason for reason, rule in BY_REASON.items() if rule.shallow)


class _MatchesAnyFinding(type):
    """Makes every `Finding` an instance of `Candidate`, since functions now return findings."""

    def __instancecheck__(cls, instance: object) -> bool:
        return isinstance(instance, Finding)


@dataclass(frozen=True, init=False, eq=False)
class Candidate(Finding, metaclass=_MatchesAnyFinding):
    """A `Finding` whose constructor takes its positional arguments in the old order.

    Attributes:
        recorded: The stored cause from which `read` built this candidate, if any.
    """

    recorded: Cause | None = field(default=None, kw_only=True, repr=False)

    def __init__(self, *given: Any, **named: Any) -> None:
        named.update(zip(_CANDIDATE_PARAMETERS, given, strict=False))
        vars(self)["recorded"] = named.pop("recorded", None)
        if "subject" in named:
            named["object"] = named.pop("subject")
        super().__init__(**named)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Finding) and written(self) == written(other)

    __hash__ = Finding.__hash__

    @classmethod
    def read(cls, cause: Cause) -> Candidate:
        """Build a candidate from a stored cause."""
        finding = causes.cause_to_finding(cause)
        return cls(
            **{attribute.name: getattr(finding, attribute.name) for attribute in fields(finding)},
            recorded=cause,
        )


def written(self: Finding) -> Cause:
    """Convert a finding to its stored form. Formerly `Candidate.written`."""
    cause, stored_cause = causes.finding_to_cause(self), getattr(self, "recorded", None)
    if not stored_cause:
        return cause
    return replace(
        cause, accepted=stored_cause.accepted, commit=stored_cause.commit, revert=stored_cause.revert
    )


def _make_stored_property(key: str) -> property:
    """Return a property that reads the attribute `key` from a finding's stored form."""
    return property(lambda finding: getattr(causes.finding_to_cause(finding), key))


# Removed attributes of `Finding`.
subject = property(lambda finding: finding.object)
name, statement, headline = map(_make_stored_property, ("name", "statement", "headline"))
accepted, commit, revert = map(_make_stored_property, ("accepted", "commit", "revert"))
recorded = property(
    lambda finding: getattr(finding, "__dict__", {}).get("recorded") or causes.finding_to_cause(finding)
)
# Removed attributes of `Link`.
name_of_link = property(lambda link: str(link.subject))
detail_of_link = property(lambda link: causes.link_to_hop(link).detail)
read_link = staticmethod(causes.hop_to_link)


def written_link(self: Link) -> Any:
    """Convert a link to its stored form. Formerly `Link.written`."""
    return causes.link_to_hop(self)


def written_ref(ref: Ref) -> str:
    """Format an object reference as a string that `Ref.read` can parse."""
    return str(ref)


def is_among(ref: Ref, patterns: Iterable[str]) -> bool:
    """Return whether an object reference matches one of the patterns."""
    return ref.is_among(patterns)


def _to_findings(value: Any) -> Any:
    """Convert a stored cause, or a sequence of them, to findings. Return other values unchanged."""
    if isinstance(value, list | tuple) and any(isinstance(element, Cause) for element in value):  # pyright: ignore[reportUnknownVariableType]
        return tuple(map(_to_findings, value))  # pyright: ignore[reportUnknownArgumentType]
    return causes.cause_to_finding(value) if isinstance(value, Cause) else value  # pyright: ignore[reportUnknownVariableType]


def _adapt_to_stored_causes(
    function: Callable[..., Iterable[Finding]], result: type = tuple
) -> Callable[..., Any]:
    """Wrap a function that takes and returns findings so that it takes and returns stored causes."""

    def call(*given: Any, **named: Any) -> Any:
        findings = function(
            *map(_to_findings, given), **{key: _to_findings(value) for key, value in named.items()}
        )
        return result(map(causes.finding_to_cause, findings))

    return call


# Old names of root cause analysis functions. Each calls its replacement and returns stored causes.
handed = _adapt_to_stored_causes(arbitration.get_failing_findings)
traced = _adapt_to_stored_causes(walk.find_root_causes)
apart = _adapt_to_stored_causes(walk.list_unrelated_problems)
in_the_objects = _adapt_to_stored_causes(requests.find_object_causes, list)
at_the_entrance = _adapt_to_stored_causes(requests.find_gateway_causes, list)
suspects = _adapt_to_stored_causes(requests.find_possible_causes, list)


def diagnosis(self: Any, scenario: Any, slugs: Any, settings: Any) -> list[Cause]:
    """Return a scenario's known issues as stored causes. Formerly `Naming.diagnosis`."""
    return [*map(causes.finding_to_cause, self.issues(scenario, slugs, settings))]


def of_known_issue(self: Any, evidence: Any, settings: Any) -> tuple[Cause, ...]:
    """Return a known issue's findings as stored causes. Formerly `KnownIssue.causes`."""
    return tuple(map(causes.finding_to_cause, self.findings(evidence, settings)))


def with_paths(handed: Iterable[Cause], snapshot: Any) -> tuple[Cause, ...]:
    """Add dependency paths to the stored causes in `handed`. Formerly `walk.located`."""
    return _adapt_to_stored_causes(walk.add_dependency_paths)(tuple(handed), snapshot)


def with_ways(found: Any, asked: Any, failure: Any, snapshot: Any, network: Any) -> tuple[Cause, ...]:
    """Add separately passed request paths to stored causes. Formerly `walk.with_ways`.

    Each cause in `found` takes its `path` and `change` from the cause in `asked` that has the same object and
    reason. The other arguments are passed to `walk.deepen_host_findings`.
    """
    traced_by_key = {(cause.object, cause.reason): cause for cause in map(_to_findings, asked)}
    traced = [
        replace(finding, path=traced_finding.path, change=traced_finding.change)
        if (traced_finding := traced_by_key.get((finding.object, finding.reason)))
        else finding
        for finding in map(_to_findings, found)
    ]
    return _adapt_to_stored_causes(walk.deepen_host_findings)(traced, failure, snapshot, network)


def located(cause: Cause, failure: Any, *behind: Ref, connected: bool = True) -> Cause:
    """Add the request path to a stored cause. Formerly `websites.causes.located`."""
    return causes.finding_to_cause(
        requests.attach_request_path(_to_findings(cause), failure, *behind, connected=connected)
    )


def cause_of(rule: Rule, subject: object, message: str, *evidence: str, warning: bool = False) -> Cause:
    """Build a stored cause from a rule. Formerly `websites.outcome.cause_of`."""
    level = "warning" if warning else None
    return causes.finding_to_cause(Finding.of(rule, Ref.read(str(subject)), message, *evidence, level=level))
