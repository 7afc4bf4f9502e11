"""A possible cause of a failure, with its object and its rule as typed values.

The record of a run has causes as text (`reports.model.Cause`). `Candidate.read` and `Candidate.written` are the only
conversions; all that decides between causes works on candidates.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

from clusterspec.diagnosis import request_rules
from clusterspec.findings import catalogue as findings_catalogue
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.reports.model import Cause, Hop

WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
_DETAIL_OF_A_WORKLOAD = re.compile(r"(0|[1-9][0-9]*) ready(?:; (.+))?")  # 0 ready; CrashLoopBackOff
_NAMESPACED = re.compile(r"([^\s/]+)/(.+)")  # shop/wiki


def read_ref(text: str) -> Ref:
    """Return the object that a record names. It may be none of Kubernetes: "Resolver", "Certificate of example.org"."""
    kind, _, place = text.partition(" ")
    namespaced = _NAMESPACED.fullmatch(place)
    return Ref(kind, namespaced[1], namespaced[2]) if namespaced else Ref(kind, "", place)


def written_ref(ref: Ref) -> str:
    """Return the text that `read_ref` takes."""
    return str(ref) if ref.name else ref.kind


def is_among(ref: Ref, patterns: Iterable[str]) -> bool:
    """Tell whether an object fits one of these patterns, such as "Deployment shop/*"."""
    return any(fnmatchcase(written_ref(ref), pattern) for pattern in patterns)


def rule_of(reason: str) -> Rule | None:
    """Return the rule of a recorded reason; None for that of a step or a product."""
    return request_rules.BY_REASON.get(reason) or findings_catalogue.rule_of(reason)


@dataclass(frozen=True, slots=True)
class Link:
    """One link of the path from a user to a cause: a hop of the network, or an object.

    state: as `Hop.state`. note: the reason of the object's finding, or what the hop answered. ready: the number of
    ready pods of a workload.
    """

    subject: Ref
    state: str
    note: str = ""
    ready: int | None = None

    @classmethod
    def read(cls, hop: Hop) -> Link:
        """Return the link that a record has."""
        subject = read_ref(hop.name)
        if subject.kind in WORKLOADS and (detail := _DETAIL_OF_A_WORKLOAD.fullmatch(hop.detail)):
            return cls(subject, hop.state, detail[2] or "", int(detail[1]))
        return cls(subject, hop.state, hop.detail)

    def written(self) -> Hop:
        """Return it for the record."""
        pods = "" if self.ready is None else f"{self.ready} ready"
        return Hop(written_ref(self.subject), self.state, "; ".join(filter(None, (pods, self.note))))


@dataclass(frozen=True, slots=True)
class Candidate:
    """A finding of an object, a broken hop, or a known issue. The other fields are those of `Cause`.

    hosts: the websites to which a known issue is limited. recorded: what it was read from.
    """

    subject: Ref
    reason: str
    message: str = ""
    remediation: str = ""
    evidence: tuple[str, ...] = ()
    suspect: bool = False
    slug: str = ""
    change: str = ""
    affects: tuple[str, ...] = ()
    path: tuple[Link, ...] = ()
    rule: Rule | None = None
    hosts: tuple[str, ...] = ()
    recorded: Cause = field(default=Cause("", ""), repr=False, compare=False)

    @classmethod
    def of(cls, rule: Rule, subject: Ref, message: str) -> Candidate:
        """Return a candidate with the reason and the remediation of a rule."""
        return cls(subject, rule.reason, message, rule.remediation, rule=rule)

    @classmethod
    def read(cls, cause: Cause) -> Candidate:
        """Return the candidate that a record has."""
        return cls(
            subject=read_ref(cause.object),
            reason=cause.reason,
            message=cause.message,
            remediation=cause.remediation,
            evidence=cause.evidence,
            suspect=cause.suspect,
            slug=cause.slug,
            change=cause.change,
            affects=cause.affects,
            path=tuple(map(Link.read, cause.path)),
            rule=rule_of(cause.reason),
            recorded=cause,
        )

    def written(self) -> Cause:
        """Return it for the record."""
        return replace(
            self.recorded,
            object=written_ref(self.subject),
            reason=self.reason,
            message=self.message,
            remediation=self.remediation,
            evidence=self.evidence,
            suspect=self.suspect,
            slug=self.slug,
            change=self.change,
            affects=self.affects,
            path=tuple(link.written() for link in self.path),
        )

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
