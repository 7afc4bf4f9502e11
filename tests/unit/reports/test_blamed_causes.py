"""What a step only blames is no finding by which two runs are compared."""

from clusterspec.reports.evaluation.findings import compare_runs, extract_from_document
from clusterspec.reports.record.model import Verdict

TRACED = {"object": "Secret wiki/db", "reason": "KeyNotFound"}
BLAMED = {"object": "Host wiki.example.org", "reason": "NoAnswer", "blamed": True}
OTHER = {"object": "Deployment wiki/wiki", "reason": "OOMKilled"}
RED = {"wiki-answers": Verdict.FAIL}


def compared(before, after):
    seen = (
        extract_from_document([{"id": "wiki-answers", "verdict": "fail", "diagnosis": [cause]}])
        for cause in (before, after)
    )
    found = compare_runs(*seen, RED, RED)
    return [[finding.reason for finding in side] for side in (found.new, found.mended, found.unknown)]


def test_a_failure_traced_to_a_different_depth_is_neither_fixed_nor_new():
    assert compared(TRACED, BLAMED) == compared(BLAMED, TRACED) == [[], [], ["KeyNotFound"]]


def test_a_different_confirmed_cause_is_new_and_the_earlier_one_is_fixed():
    assert compared(TRACED, OTHER) == [["OOMKilled"], ["KeyNotFound"], []]
