"""Results for coding agents are grouped, bounded, and count what they omit."""

import json

import jsonschema
import pytest

from clusterspec.cli.output import CommandResult, format_json
from clusterspec.reports.exports import brief
from clusterspec.reports.exports.size_limit import MAX_BYTES, limit_size
from tests.unit.reports.test_folding import digest, entry


def print_short(*entries):
    output = format_json(CommandResult(data=brief.build_document(digest(*entries)), compact=True))
    assert len(output.encode()) <= MAX_BYTES
    document = json.loads(output)
    jsonschema.validate(document, json.loads(brief.SCHEMA_FILE.read_text()))
    assert limit_size(document) == document, "the MCP server limits the result again"
    return document


def test_equal_findings_become_one_entry():
    document = print_short(*(entry(number, "CrashLoopBackOff", "exit 1") for number in range(600)))
    (problem,) = document["problems"]
    assert (problem["count"], len(problem["similar"]), "omitted" in document) == (600, 5, False)


@pytest.mark.parametrize("padding", ["", "💥" * 5000], ids=["short", "long"])
def test_every_finding_is_shown_or_counted_and_a_rare_reason_is_always_shown(padding):
    frequent = (entry(number, "ImagePullBackOff", f"no image{number} {padding}") for number in range(200))
    document = print_short(*frequent, entry(0, "OOMKilled", "out of memory"))
    shown_count = sum(problem.get("count", 1) for problem in document["problems"])
    assert shown_count + document["omitted"]["problems"] == 201
    assert document["problems"][-1]["reason"] == "OOMKilled"


def test_reasons_beyond_the_size_limit_are_counted_as_omitted():
    document = print_short(*(entry(number, f"Reason{number}", "failed") for number in range(2000)))
    assert len(document["reasons"]) + document["omitted"]["reasons"] == 2000


def test_omitted_nested_items_are_counted_and_an_oversized_command_is_dropped_whole():
    document = limit_size(
        {"scenarios": [{"problems": ["x" * 100] * 900, "revert": "git revert " + "a " * 9000}]}
    )
    assert document["omitted"] == {"scenarios.problems": 800, "scenarios.revert": 1}
    assert "revert" not in document["scenarios"][0]
