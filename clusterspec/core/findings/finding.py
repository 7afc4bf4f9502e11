"""Defines `Finding`, the description of one problem with one object, which reports show to the user.

Health checks, network probes and Gherkin steps create findings. Root-cause tracing then follows the
dependencies of a failed object or request to the finding that explains the failure. A "product" is software in
the cluster, such as Kubernetes itself or Flux.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass, field, replace
from typing import Any, Self

from clusterspec.core.findings.path import Link, Symptom
from clusterspec.core.findings.ref import Ref, build_string_schema, register_yaml_string
from clusterspec.core.findings.rule import KUBECTL_DESCRIBE, Check, Level, Rule


@dataclass(frozen=True, slots=True, eq=False, init=False, repr=False)
class Evidence(str):  # noqa: SLOT000 - dataclass makes them
    """A verbatim quotation from a product. Its string value is "source: text".

    ``source`` says where the text came from, such as "event Unhealthy of Pod shop/wiki-0". It is "" if that is
    obvious.
    """

    source: str
    text: str

    def __new__(cls, source: str, text: str) -> Self:
        """Make the string from the fields."""
        evidence = str.__new__(cls, f"{source}: {text}" if source else text)
        object.__setattr__(evidence, "source", source)
        object.__setattr__(evidence, "text", text)
        return evidence

    def __reduce__(self) -> tuple[type[Self], tuple[str, str]]:
        return type(self), (self.source, self.text)

    @classmethod
    def __get_pydantic_core_schema__(cls, _source: object, _handler: object) -> Any:
        return build_string_schema(cls, lambda text: cls("", text))


register_yaml_string(Evidence)


@dataclass(frozen=True, slots=True, order=True)
class Finding:
    """A problem with one object. No field may contain a secret.

    `Finding.of` creates a finding from a rule. Two findings are equal if their object and reason are equal.

    Attributes:
        object: the broken or missing object; for a pod, its workload.
        reason: the rule's name, or the reason that the product itself reported.
        message: what was observed, in one line.
        remediation: what to do.
        evidence: quotations from Events, logs or statuses.
        rule: the rule that produced the finding; None for a finding from a user's own step.
        level: the rule's level, unless raised by corroborating evidence or lowered for lack of it.
        suspect: whether this is only a possible cause: the problem is real, but not proven to cause the failure.
        latent: whether the problem does no harm yet, but will at the next restart, renewal or drain.
        since: when the problem began, in ISO 8601; "" if unknown.
        affects: the hostnames that are down because of the problem.
        effects: the other objects that fail because of the problem.
        check: the scenario that reports the finding.
        related: other objects involved, such as the pods, or the objects that refer to a missing one.
        because: the objects to examine next for a root cause. Any findings on those objects explain this finding.
        needed_by: the dependent objects that the problem harms; empty if it harms all dependent objects.
        young: whether the object may still be starting or rolling out. If so, only tracing uses the finding.
        aside: whether this is a side issue of a working object, and so never the cause of another finding.
        permanent: whether this problem needs manual intervention, even if the rule's problems usually do not.
        outdated: whether the finding concerns a pod from an earlier pod template.
        path: the dependency chain from the failure to the object, once traced.
        symptom: how the traced request failed.
        hosts: the hostnames of the websites that the finding is limited to, whether or not they are down.
        change: the commit or edit that immediately preceded the problem.
        slug: the ID of the known failure pattern that matches, such as "vault-sealed"; "" if none does.

    """

    object: Ref
    reason: str
    message: str = field(default="", compare=False)
    remediation: str = field(default="", compare=False)
    evidence: tuple[Evidence, ...] = field(default=(), compare=False)
    _: KW_ONLY
    rule: Rule | None = field(default=None, compare=False)
    level: Level = field(default="problem", compare=False)
    suspect: bool = field(default=False, compare=False)
    latent: bool = field(default=False, compare=False)
    since: str = field(default="", compare=False)
    affects: tuple[str, ...] = field(default=(), compare=False)
    effects: tuple[str, ...] = field(default=(), compare=False)
    check: Check = field(default="other", compare=False)
    related: tuple[Ref, ...] = field(default=(), compare=False)
    because: tuple[Ref, ...] = field(default=(), compare=False)
    needed_by: tuple[Ref, ...] = field(default=(), compare=False)
    young: bool = field(default=False, compare=False)
    aside: bool = field(default=False, compare=False)
    permanent: bool = field(default=False, compare=False)
    outdated: bool = field(default=False, compare=False)
    path: tuple[Link, ...] = field(default=(), compare=False)
    symptom: Symptom = field(default="", compare=False)
    hosts: tuple[str, ...] = field(default=(), compare=False)
    change: str = field(default="", compare=False)
    slug: str = field(default="", compare=False)

    def __post_init__(self) -> None:
        # A user's step may name the object as kubectl does: "Deployment wiki/wiki".
        if type(self.object) is str:
            object.__setattr__(self, "object", Ref.read(self.object))

    @classmethod
    def of(
        cls,
        rule: Rule,
        subject: Ref,
        message: str,
        *evidence: Evidence | str,
        reason: str = "",
        remediation: str | None = None,
        check: Check | None = None,
        level: Level | None = None,
        related: Iterable[Ref] = (),
        because: Iterable[Ref] = (),
        needed_by: Iterable[Ref] = (),
        latent: bool = False,
        young: bool = False,
        suspect: bool = False,
        since: str = "",
        aside: bool = False,
        permanent: bool = False,
        affects: Iterable[str] = (),
    ) -> Finding:
        """Create a finding. The rule supplies the default reason, remediation, check and level.

        Pass ``reason`` if the product reports its own, and ``remediation`` for advice specific to this object.
        """
        advice = rule.remediation if remediation is None else remediation
        if KUBECTL_DESCRIBE in advice:
            advice = advice.replace(KUBECTL_DESCRIBE, f"`{subject.kubectl('describe')}`")
        return cls(
            subject,
            reason or rule.reason,
            message,
            advice,
            tuple(quote if isinstance(quote, Evidence) else Evidence("", quote) for quote in evidence),
            check=check or rule.check,
            related=tuple(related),
            because=tuple(because),
            needed_by=tuple(needed_by),
            latent=latent,
            young=young,
            suspect=suspect,
            since=since,
            aside=aside,
            rule=rule,
            level=level or rule.level,
            permanent=permanent,
            affects=tuple(affects),
        )

    @property
    def warning(self) -> bool:
        """Whether the finding is based only on a log or a heuristic, and so fails no scenario."""
        return self.level == "warning"

    @property
    def shallow(self) -> bool:
        """Whether the finding says only where a request fails, and not why."""
        return self.rule is not None and self.rule.shallow

    @property
    def conclusive(self) -> bool:
        """Whether the finding is a confirmed root cause, so that the search can stop."""
        return not self.suspect and not self.shallow

    def passes(self, ref: Ref) -> bool:
        """Return whether the finding's dependency path includes an object."""
        return any(link.subject == ref for link in self.path)

    def with_evidence(self, *words: str) -> Finding:
        """Return a copy with additional evidence."""
        quotes = (quote if isinstance(quote, Evidence) else Evidence("", quote) for quote in words)
        return replace(self, evidence=(*self.evidence, *quotes))

    def as_json(self) -> dict[str, object]:
        """Return the fields that commands include in their JSON output."""
        return {
            "object": str(self.object),
            "reason": self.reason,
            "message": self.message,
            "remediation": self.remediation,
            "evidence": [str(quote) for quote in self.evidence],
            "suspect": self.suspect,
            "warning": self.warning,
            "latent": self.latent,
            "since": self.since,
            "affects": list(self.affects),
            "effects": list(self.effects),
        }

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.object, self.reason, self.message)))


class Found(AssertionError):
    """The assertion error that a step raises to fail its scenario with these findings."""

    def __init__(self, findings: Iterable[Finding]) -> None:
        self.findings = tuple(findings)
        super().__init__("\n".join(map(str, self.findings)))
