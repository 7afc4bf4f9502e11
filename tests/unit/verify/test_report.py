"""The files that `verify` leaves agree with its terminal output."""

import json
from dataclasses import fields, replace

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.digest import Digest, build_digest
from clusterspec.reports.record import store
from clusterspec.reports.record.model import CHECK, HEALTH, Cause, Verdict
from clusterspec.reports.record.recorder import Recorder
from clusterspec.verify.verdicts.verdict import Verification
from clusterspec.verify.verdicts.verification_report import save_conclusion
from tests.unit.reports import made

SAFE, WITHHELD = "git revert --no-edit 1111111", "git revert --no-edit 2222222"
CRASH = Cause("Deployment shop/web", "CrashLoopBackOff", revert=SAFE)
EFFECT = Cause("Service shop/web", "NoEndpoints", revert=WITHHELD)
OLD = Cause("Deployment shop/legacy", "OOMKilled", revert=WITHHELD)


@pytest.mark.parametrize("kind", [{}, {"kind": CHECK, "selection": HEALTH}], ids=["scenarios", "check"])
def test_the_report_shows_the_merged_problem_and_no_file_contains_a_withheld_revert_command(tmp_path, kind):
    scenarios = (
        made.scenario(cause.reason, Verdict.FAIL, diagnosis=(cause,), causes=(cause.reason,))
        for cause in (CRASH, EFFECT, OLD)
    )
    run = made.run(*scenarios, **kind)
    evaluation, _ = Recorder(tmp_path, Redactor()).whole_run(run)
    digest = build_digest(run, evaluation)
    merged = replace(digest.problems[0], cause=replace(CRASH, effects=("Service shop/web (NoEndpoints)",)))
    verification = replace(
        Verification(**{field.name: getattr(digest, field.name) for field in fields(Digest)}),
        problems=(merged,),
        compared_with="earlier",
        still_there=(OLD,),
    )
    assert WITHHELD in (tmp_path / "index.html").read_text()

    assert list(save_conclusion(verification.conclude(), tmp_path, [run.id], Redactor())) == []

    files = [file for file in tmp_path.rglob("*") if file.is_file()]
    assert [file.name for file in files if WITHHELD.encode() in file.read_bytes()] == []
    page = (tmp_path / "index.html").read_text()
    for words in ("1 new problem", "It causes: Service shop/web", SAFE, "1 problem that this change did not"):
        assert words in page
    assert 'href="#cause-' not in page
    assert json.loads((tmp_path / "results.json").read_text())["brief"]["headline"] == "1 new problem"
    assert {each.verdict for each in store.load(store.run_folder(tmp_path, run.id)).scenarios} == {
        Verdict.FAIL
    }
