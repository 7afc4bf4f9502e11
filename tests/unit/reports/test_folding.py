"""The first screen of a large cluster shows every reason, and each kind of finding once."""

import json

import jsonschema

from clusterspec.reports.evaluation import folding
from clusterspec.reports.evaluation.digest import Digest, DigestEntry
from clusterspec.reports.exports import brief
from clusterspec.reports.record.model import Cause
from clusterspec.reports.text import console


def entry(number, reason, message, **more):
    return DigestEntry(Cause(f"Deployment team{number}/web", reason, message, "", **more), ("workloads",))


def digest(*problems):
    return Digest("home", "red", problems, (), (), (), (), (), (), (), "0 of 1 scenario passed")


def printed(found, **style):
    return console.format_digest(found, console.Style(**style))


CROWD = digest(
    *(entry(n, "Unschedulable", f"0 of {n} ready; team{n}/web-{n}x needs db.team{n}.svc") for n in range(75)),
    *(entry(n, "NotFound", "it is absent", affects=(f"h{n}.example.org",)) for n in range(3)),
    entry(0, "Unschedulable", "it needs a GPU"),
)


def test_output_starts_with_a_count_per_reason_and_folds_equal_findings():
    lines = printed(CROWD)
    assert lines[:2] == ["home: 79 problems", "✖ 76 Unschedulable, 3 NotFound"]
    assert sum(line.startswith("✖") for line in lines[2:]) == 3
    assert any(line.startswith("  Same for 74 more: Deployment team1/web, ") for line in lines)
    assert "  Also down: h1.example.org and h2.example.org" in lines
    assert "  it needs a GPU" in lines


def test_a_few_findings_and_the_verbose_form_are_not_folded():
    few = printed(digest(*CROWD.problems[:3]))
    assert (few[1], sum(line.startswith("✖") for line in few)) == ("", 3)
    assert sum("Deployment team" in line for line in printed(CROWD, verbose=True)) == 79


def test_a_rare_reason_is_not_cut_off_by_a_frequent_one():
    unlike = [entry(n, "ImagePullBackOff", f"cannot pull app{n}") for n in range(300)]
    found = digest(*unlike, entry(0, "OOMKilled", "it needs more"))
    assert {"  it needs more", "✖ and 281 more (use -v to list them)"} <= set(printed(found))
    assert folding.sample_by_reason(found.problems, 200) == [*unlike[:199], found.problems[-1]]


def test_the_brief_json_has_the_counts_and_every_problem():
    document = brief.build_document(CROWD)
    jsonschema.validate(document, json.loads(brief.SCHEMA_FILE.read_text()))
    assert (document["reasons"], len(document["problems"])) == ({"Unschedulable": 76, "NotFound": 3}, 79)
