"""The short form of a result, for programs and coding agents. Its schema is ``brief.schema.json``."""

from pathlib import Path
from typing import Any

from clusterspec.reports.evaluation import folding
from clusterspec.reports.evaluation.digest import Digest, DigestEntry
from clusterspec.reports.text.console import shorten_message
from clusterspec.reports.text.log_lines import list_notes, split_message

SCHEMA_FILE = Path(__file__).with_name("brief.schema.json")
VERSION = 1
_MAX_LIST_ITEMS = 3
_MAX_SIMILAR = 5
_MAX_GAPS = 8
_MAX_REASON_LENGTH = 160


def build_document(run_digest: Digest) -> dict[str, Any]:
    """Return the digest as JSON values. Entries omit keys whose values are empty or false."""
    gaps = run_digest.not_judged[:_MAX_GAPS]
    omitted_count = sum(gap.count for gap in run_digest.not_judged[_MAX_GAPS:])
    return {
        "schema": VERSION,
        "cluster": run_digest.place,
        "verdict": run_digest.colour,
        "headline": run_digest.headline,
        **({"reasons": reasons} if (reasons := folding.count_by_reason(run_digest.problems)) else {}),
        "problems": [_encode_entry(entry) for entry in run_digest.problems],
        "undecided": [
            *map(_encode_entry, run_digest.unobserved),
            *({"message": shorten_message(flaw)} for flaw in run_digest.flaws),
        ],
        "warnings": [_encode_entry(entry) for entry in run_digest.warnings],
        "not_judged": [
            *(f"{gap.what}: {shorten_message(gap.why, _MAX_REASON_LENGTH)}" for gap in gaps),
            *([f"{omitted_count:,} more"] if omitted_count else ()),
        ],
        "accepted": len(run_digest.accepted),
        "notes": [shorten_message(note) for note in run_digest.notes],
        "passes": run_digest.passes,
    }


def _encode_entry(entry: DigestEntry) -> dict[str, Any]:
    cause = entry.cause
    observations = entry.observations if cause.suspect else entry.observations[:_MAX_LIST_ITEMS]
    similar = list(entry.similar)
    fields = {
        "observed": [shorten_message(observation) for observation in observations],
        "down": list(cause.affects[:_MAX_LIST_ITEMS]),
        "object": cause.object,
        "count": len(similar) + 1 if similar else 0,
        "similar": similar[:_MAX_SIMILAR],
        "reason": entry.reason,
        "rule": entry.rule_name,
        "suspect": cause.suspect,
        "latent": cause.latent,
        "since": cause.since,
        "message": shorten_message(cause.message),
        "log": split_message(cause, shorten_message)[1],
        "details": list_notes(cause, shorten_message),
        "new": entry.is_new,
        "change": shorten_message(cause.change),
        "commit": cause.commit,
        "revert": cause.revert,
        "next": entry.step.words,
        "command": entry.step.command,
        "scenarios": [] if cause.object else list(entry.scenarios[:_MAX_LIST_ITEMS]),
    }
    return {name: value for name, value in fields.items() if value}
