"""``clusterspec check --snapshot``: the verdict on a file, without a cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path

from clusterspec import health
from clusterspec.cli.answer import Answer, Failure, Status
from clusterspec.cli.findings import WORDS, of_causes
from clusterspec.health.acceptance import Acceptance, Sorted
from clusterspec.health.judging import SUBJECTS
from clusterspec.health.model import Check
from clusterspec.health.references import References
from clusterspec.probes.findings import Finding
from clusterspec.text import clean, counted, listed


def answer(file: Path, namespace: str, accepted: Sequence[Acceptance]) -> Answer:
    """Judge the objects in a file; namespace: only those in it."""
    try:
        snapshot = health.load(file)
        if namespace and all(one.namespace != namespace for one in snapshot.objects):
            raise Failure(f"{file} has no object in the namespace {namespace}")
        snapshot.namespace = namespace or snapshot.namespace
        judged: dict[Check, Sorted[Finding]] = {
            check: health.judge(snapshot, check, accepted, datetime.now(UTC).date()) for check in SUBJECTS
        }
    except health.Unreadable as error:
        raise Failure(f"{file} cannot be read: {error}") from None
    except (AttributeError, KeyError, TypeError) as error:
        raise Failure(
            f"{file} cannot be read: an object in it is not as the API has it ({type(error).__name__})"
        ) from None
    verdicts: dict[Check, str] = {
        check: "fail" if found.open else "pass" if SUBJECTS[check].count(snapshot) else "unsupported"
        for check, found in judged.items()
    }
    passed, failed, absent = (
        list[Check](one for one, its in verdicts.items() if its == verdict)
        for verdict in ("pass", "fail", "unsupported")
    )
    needed = (
        ref
        for ref, uses in snapshot.derived(References).to.items()
        if any(one.need != "perhaps" for _, one in uses)
    )
    unknown = sorted({one.kind for one in needed if one not in snapshot.objects and not snapshot.lacks(one)})
    status = Status.RED if failed else Status.OK if passed else Status.UNKNOWN
    lines, shown = [f"pass     {SUBJECTS[one].title}" for one in passed], set[tuple[str, str]]()
    for check in failed:
        lines += (
            f"FAIL     {SUBJECTS[check].title} ({SUBJECTS[check].id})",
            *of_causes(judged[check].open, shown),
        )
    waived = dict.fromkeys(
        f"{one.object}: {one.reason} ({why})" for found in judged.values() for one, why in found.accepted
    )
    lines += ("", *(f"accepted: {one}" for one in waived))
    if absent:
        why = "; ".join(f"the file has no {SUBJECTS[one].noun}" for one in absent)
        lines.append(f"not checked ({len(absent)}): {why}")
    if unknown:
        lines.append(f"unknown: references to {listed(unknown, 12)}, which the file does not list")
    counts = f"{len(passed)} of {counted(len(passed) + len(failed), 'scenario')} passed"
    place = f"{counted(len(snapshot.objects), 'object')} of {snapshot.taken:%Y-%m-%d %H:%M %Z}"
    lines.append(f"{WORDS.get(status, 'unknown')}: {counts} on {place}")
    data = {
        "snapshot": str(file),
        "taken": snapshot.taken.isoformat(),
        "namespace": snapshot.namespace or None,
        "scenarios": [
            {
                "id": SUBJECTS[check].id,
                "name": SUBJECTS[check].title,
                "verdict": verdicts[check],
                "diagnosis": [asdict(one) for one in found.open],
            }
            for check, found in judged.items()
        ],
        "accepted": list(waived),
        "unknown_kinds": unknown,
    }
    return Answer("\n".join(map(clean, lines)), data, status)
