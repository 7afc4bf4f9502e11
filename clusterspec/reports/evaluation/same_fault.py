"""Recognizes the causes that belong in one entry of the output, and combines them. All functions are pure."""

import re
from collections.abc import Sequence
from dataclasses import replace

from clusterspec.core import text
from clusterspec.core.findings import excerpts
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.slugs import format_reason
from clusterspec.reports.record.model import Cause

# Times, counts, durations, generated IDs and the source ports of connections.
_VOLATILE = re.compile(
    r"\d{4}[-/]\d\d[-/]\d\d|\d\d:\d\d:\d[\d.,]*|\b[IWEF]\d{4}\b|\b\d+(?: of \d+ ready| restarts?| times)|"
    r"\b\d[\d.]*(?:ms|s|m|h|%| s)(?![a-z])|\b[0-9a-f]{8}[0-9a-f-]*\b|[\d.]+:\d+(?=->)|"
    r"\(combined from similar events\): "
)
_ADDRESS = re.compile(r"\d{1,3}(?:\.\d{1,3}){3}")
_TARGET_URL = re.compile(r"^\S+ on \S+: ")
_POD_SUFFIX = r"(?:(?:-[b-df-hj-np-tv-z2-9]{5,10}){1,2}|-\d+)?"
_REASONS_WITHOUT_CAUSE = re.compile(
    r"CrashLoopBackOff|OOMKilled|\w+ProbeFailed|NotReady|Unavailable|JobFailed"
)
"""Unrelated workloads get equal messages for these reasons, so only equal log lines make them one fault."""
_UNPUBLISHED_RECORDS = frozenset({"ZoneNotTransferred", "RecordNotWritten"})
_NAMES_SHOWN = 5


def make_key(cause: Cause) -> object | None:
    """Return a key that is equal for causes that differ only in their object; None if a cause must stand alone."""
    subject = Ref.read(cause.object)
    log = "\n".join(line for _, lines in excerpts.read_excerpts(cause.evidence) for line in lines)
    is_uninformative = subject.namespace and not log and _REASONS_WITHOUT_CAUSE.fullmatch(cause.reason)
    if not (subject.name and cause.message) or is_uninformative:
        return None
    names = "|".join(re.escape(name) for name in (subject.name, subject.namespace) if name)
    words = f"{cause.message}\n{log}\n{cause.remediation.partition('`kubectl')[0]}"
    if subject.kind in {"Node", "Target"}:  # each has its own address
        words = _ADDRESS.sub("", _TARGET_URL.sub("", words))
    words = _VOLATILE.sub("", re.sub(rf"(?<![a-z0-9])(?:{names}){_POD_SUFFIX}(?![a-z0-9])", "", words))
    flags = (cause.suspect, cause.blamed, cause.latent, cause.warning, cause.accepted)
    return subject.kind, cause.reason, words, cause.revert, *flags


def combine_equal(first: Cause, others: Sequence[Cause]) -> Cause:
    """Return one cause that lists the other objects, and names what all of them rely on."""
    providers = [excerpts.read_providers(cause.evidence) for cause in (first, *others)]
    shared = [provider for provider in providers[0] if all(provider in own for own in providers)]
    objects = text.join_with_and([cause.object for cause in others], _NAMES_SHOWN)
    note = f"Same for {len(others):,} more: {objects}"
    if shared:
        note += f". They share {text.join_with_and(shared)}"
    evidence = (f"Also affected: {cause.statement}" for cause in others)
    return _combine(first, others, excerpts.make_note(note), *evidence)


def combine_related(first: Cause, other: Cause) -> Cause:
    """Return the first cause with the other as a note, which keeps the object and reason that accept it."""
    subject = "" if other.object == first.object else f"{other.object} "
    note = f"Also {subject}{format_reason(other.reason)}: {other.message}"
    return _combine(first, [other], excerpts.make_note(note), f"Related: {other.statement}")


def _combine(first: Cause, others: Sequence[Cause], *evidence: str) -> Cause:
    causes = (first, *others)
    return replace(
        first,
        evidence=tuple(dict.fromkeys((*first.evidence, *map(str, evidence)))),
        affects=tuple(dict.fromkeys(host for cause in causes for host in cause.affects)),
        effects=tuple(dict.fromkeys(effect for cause in causes for effect in cause.effects)),
        latent=all(cause.latent for cause in causes),
    )


def restates(cause: Cause, other: Cause) -> bool:
    """Whether `other` reports a confirmed cause again, from an object that depends on it."""
    if cause.suspect or cause.blamed or other.object == cause.object:
        return False
    if any((hop.name, hop.reason or hop.detail) == (other.object, other.reason) for hop in cause.path):
        return True
    if (cause.rule or cause.reason) in _UNPUBLISHED_RECORDS:
        return other.object.startswith("Challenge ") and "DNS-01" in other.message
    return _names_missing_object(other, cause) or _names_missing_object(cause, other)


def _names_missing_object(cause: Cause, missing: Cause) -> bool:
    subject = Ref.read(missing.object)
    mention = (
        rf"\b{re.escape(subject.kind)} (?:{re.escape(subject.namespace)}/)?{re.escape(subject.name)} does not"
    )
    is_in_scope = subject.namespace in {"", Ref.read(cause.object).namespace}
    return missing.reason == "NotFound" and is_in_scope and bool(re.search(mention, cause.message))
