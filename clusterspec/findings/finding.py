"""What is wrong with one object. Analyzers, probes and steps make findings, and the printers show them."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass, field, replace
from typing import Any, Self

from clusterspec.findings.path import Link, Symptom
from clusterspec.findings.ref import Ref, register_yaml_string, stored_as_text
from clusterspec.findings.rule import DESCRIBE, Check, Level, Rule


@dataclass(frozen=True, slots=True, eq=False, init=False, repr=False)
class Evidence(str):  # noqa: SLOT000 - dataclass makes them
    """The product's own words. As a string it is "source: text".

    source: where they stand, such as "event Unhealthy of Pod shop/wiki-0"; "" if that needs no saying.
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
        return stored_as_text(cls, lambda text: cls("", text))


register_yaml_string(Evidence)


@dataclass(frozen=True, slots=True, order=True)
class Finding:
    """One object, and what is wrong with it. No field may contain a secret.

    `Finding.of` makes one from a rule. Two of these are equal if object and reason are.

    Attributes:
        object: what is broken or missing; for a pod, its workload.
        reason: that of its rule, or the product's own word.
        message: what was observed, in one line.
        remediation: what to do.
        evidence: quotations.
        rule: the rule that has found it; None for the finding of a user's own step.
        level: that of its rule, unless a second fact has raised it or it lacks one.
        suspect: it is wrong, but nothing shows that it causes the failure.
        latent: it does no harm yet, but will at the next start, renewal or drain.
        since: when it began, in ISO 8601; "" if that is not known.
        affects: the hosts that are down because of it.
        effects: the other objects that fail because of it.
        check: the scenario that reports it.
        related: other objects that it names: the pods, or what refers to a missing object.
        because: objects whose own findings, if they have any, explain this one.
        needed_by: if not empty, it harms only these of the objects that refer to it.
        young: it may be a start or a rollout that is still in time; only a walk considers it.
        aside: its object works otherwise, so it explains no other finding.
        permanent: it will not pass until somebody changes something, although others of its rule may.
        outdated: it is about a pod of an earlier template.
        path: the way from what has failed to its object, once it is traced.
        symptom: how the request failed that was traced to it.
        hosts: the only websites that it concerns, whether or not they are down.
        change: the commit or edit that came just before.
        slug: that of the known issue, if it is one.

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
        """Return a finding of a rule, which gives reason, remediation, check and level unless they are named.

        reason: the product's own word, where it has one. remediation: one that names this object's own values.
        """
        advice = rule.remediation if remediation is None else remediation
        if DESCRIBE in advice:
            advice = advice.replace(DESCRIBE, f"`{subject.kubectl('describe')}`")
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
        """Whether it rests on a log or a heuristic alone, and so fails no scenario."""
        return self.level == "warning"

    @property
    def shallow(self) -> bool:
        """Whether it says only where a request ends, and not why."""
        return self.rule is not None and self.rule.shallow

    @property
    def conclusive(self) -> bool:
        """Whether it is confirmed and says why, so that no further cause need be looked for."""
        return not self.suspect and not self.shallow

    def passes(self, ref: Ref) -> bool:
        """Tell whether its path leads through an object."""
        return any(link.subject == ref for link in self.path)

    def quoting(self, *words: str) -> Finding:
        """Return it with further evidence."""
        quotes = (quote if isinstance(quote, Evidence) else Evidence("", quote) for quote in words)
        return replace(self, evidence=(*self.evidence, *quotes))

    def as_json(self) -> dict[str, object]:
        """Return what a command prints of it as JSON."""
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
    """A step fails because of these findings (verdict `fail`)."""

    def __init__(self, findings: Iterable[Finding]) -> None:
        self.findings = tuple(findings)
        super().__init__("\n".join(map(str, self.findings)))
