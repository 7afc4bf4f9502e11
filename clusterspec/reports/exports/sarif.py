"""SARIF 2.1.0: the findings of repository checks, for tools that display them beside the code.

A violation is reported as an error, and a check that was not possible as a warning. GitHub ignores SARIF
suppressions, so files written by ``--sarif`` omit waived findings.

Source: OASIS, Static Analysis Results Interchange Format 2.1.0.
"""

import hashlib
import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import attrgetter
from pathlib import Path
from typing import Any
from urllib.parse import quote

from clusterspec.core.state import atomic
from clusterspec.reports.exports.baseline_wording import restore_released_wording
from clusterspec.reports.record.model import Decision, Run, Violation

SCHEMA = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
_LEVELS = {"violation": "error", "unknown": "warning"}
_BUILT_IN_RULES = (
    Decision("unread", "Everything in the repository can be read and rendered"),
    Decision("waivers", "Every waiver is needed and has not expired"),
)


def build_run_document(run: Run) -> dict[str, Any]:
    """Return the SARIF document of a run. Waived findings are marked as suppressed."""
    finished = bool(run.finished) and not run.interrupted
    return build_document(
        run.decisions, list(iter_violations(run)), run.versions.get("specification", ""), finished=finished
    )


def build_document(
    decisions: Sequence[Decision],
    violations: Sequence[Violation],
    version: str = "",
    *,
    finished: bool = True,
    unjudged: Mapping[str, str] | None = None,
) -> dict[str, Any]:
    """Build a SARIF document as JSON values, for the rules in ``decisions``.

    ``version`` is the clusterspec version, or "" to omit it. ``unjudged`` maps the name of each rule that could not
    be fully checked to the reason.
    """
    rules = {decision.rule: decision for decision in (*decisions, *_BUILT_IN_RULES)}
    rule_ids = [rule for rule in rules if any(violation.rule == rule for violation in violations)]
    rule_ids += [decision.rule for decision in decisions if decision.rule not in rule_ids]
    return {
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [
            {
                "tool": {
                    "driver": {
                        "name": "clusterspec",
                        **({"version": version} if version else {}),
                        "rules": [_encode_rule(rules.get(slug) or Decision(slug, slug)) for slug in rule_ids],
                    }
                },
                "columnKind": "unicodeCodePoints",
                "invocations": [
                    {
                        "executionSuccessful": finished,
                        "toolExecutionNotifications": list(_notifications(violations, unjudged or {})),
                    }
                ],
                "results": [_encode_result(violation, rule_ids) for violation in violations],
            }
        ],
    }


def write(file: Path, written: Mapping[str, Any]) -> None:
    """Write a document. Raises ``OSError``."""
    atomic.save(file, (json.dumps(written, indent=1, ensure_ascii=False) + "\n").encode())


def _notifications(
    violations: Iterable[Violation], incomplete_rules: Mapping[str, str]
) -> Iterator[dict[str, Any]]:
    """Yield warnings about unchecked files and rules, so that an empty result does not imply success."""
    for violation in violations:
        if violation.rule == "unread" and not violation.waived:
            yield {
                "level": "warning",
                "message": {"text": format_message(violation)},
                "locations": _encode_result(violation, [])["locations"],
            }
    for rule, reason in incomplete_rules.items():
        yield {"level": "warning", "message": {"text": reason}, "associatedRule": {"id": rule}}


def iter_violations(run: Run) -> Iterator[Violation]:
    """All findings, each once, by file and line."""
    unique = {finding: None for scenario in run.scenarios for finding in scenario.findings}
    return iter(sorted(unique, key=attrgetter("file", "line", "rule", "object", "found")))


def _encode_rule(decision: Decision) -> dict[str, Any]:
    rule: dict[str, Any] = {
        "id": decision.rule,
        "name": "".join(word.capitalize() for word in decision.rule.split("-")),
        "shortDescription": {"text": decision.decision},
        "fullDescription": {"text": decision.rationale or decision.decision},
    }
    if decision.incident:
        rule["properties"] = {"tags": [f"incident:{decision.incident}"]}
    return rule


def _encode_result(finding: Violation, rule_ids: list[str]) -> dict[str, Any]:
    result: dict[str, Any] = {
        "ruleId": finding.rule,
        "level": _LEVELS.get(finding.level, "warning"),
        "message": {"text": format_message(finding)},
        "locations": [
            {
                "physicalLocation": {
                    "artifactLocation": {"uri": quote(finding.file)},
                    "region": {"startLine": max(1, finding.line)},
                },
                "logicalLocations": [{"fullyQualifiedName": finding.object}],
            }
        ],
        "partialFingerprints": {"object/v1": _fingerprint(finding)},
    }
    if finding.rule in rule_ids:
        result["ruleIndex"] = rule_ids.index(finding.rule)
    if finding.waived:
        result["suppressions"] = [{"kind": "external", "status": "accepted", "justification": finding.waived}]
    return result


def format_message(finding: Violation) -> str:
    """A finding as one text: the object, the finding, and how to satisfy the rule."""
    expectation = f". Expected: {finding.would_satisfy}" if finding.would_satisfy else ""
    return f"{finding.object}: {finding.found}{expectation}"


def _fingerprint(finding: Violation) -> str:
    """Identifies a violation even after its line has moved."""
    # Code scanning tools keep dismissals by fingerprint, so rewording a message must not change the hash.
    message, *group_suffix = re.split(r"(?= \(and \d+ more: )", finding.found, maxsplit=1)
    released_message = restore_released_wording(finding.rule, message) + "".join(group_suffix)
    parts = (finding.rule, finding.file, finding.object, released_message)
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:32]


def format_github_annotations(violations: Iterable[Violation]) -> Iterator[str]:
    """GitHub workflow commands, a line each, which annotate the files of a pull request; without waived findings."""
    for violation in violations:
        if not violation.waived:
            kind = _LEVELS.get(violation.level, "warning")
            file, title = _escape_property(violation.file), _escape_property(violation.rule)
            location = f"file={file},line={max(1, violation.line)},title={title}"
            yield f"::{kind} {location}::{_escape_data(format_message(violation))}"


def _escape_data(text: str) -> str:
    return text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")


def _escape_property(text: str) -> str:
    return _escape_data(text).replace(":", "%3A").replace(",", "%2C")
