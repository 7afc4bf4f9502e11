"""The record while it is written: whole at every moment, redacted, and ready for what comes after a kill."""

import errno
import hashlib
import io
import json
import os
import time
import zipfile
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core.redaction import packed
from clusterspec.core.redaction.redactor import WITHHELD, Redactor
from clusterspec.core.state import atomic
from clusterspec.reports.record import recorder as module
from clusterspec.reports.record import store
from clusterspec.reports.record.attachments import AttachmentWriter
from clusterspec.reports.record.model import (
    NOT_REACHED,
    UNFINISHED,
    Attachment,
    Observation,
    Phase,
    Run,
    Scenario,
    Verdict,
)
from clusterspec.reports.record.recorder import Recorder
from tests.unit.reports.made import at, run, save, scenario, step

ROOT = Path(__file__).parents[3]
RUN = replace(run(), id="20251210T210411Z-00aa", finished="")
SECRET = "correct-horse-battery"


def saved(out: Path, run_id: str = RUN.id) -> Run:
    return store.load(store.run_folder(out, run_id))


@pytest.fixture
def recorder(tmp_path: Path) -> Recorder:
    recorder = Recorder(tmp_path, Redactor([("vault password", SECRET)]))
    recorder.run_started(RUN)
    return recorder


def test_a_run_is_on_disk_after_each_event(recorder: Recorder, tmp_path: Path) -> None:
    assert saved(tmp_path).finished == ""
    recorder.phase(Phase("01-infrastructure", "etcd", at(0), 1.5, "ready"))
    assert [each.unit for each in saved(tmp_path).phases] == ["etcd"]
    recorder.collected([scenario("a"), scenario("b")])
    assert [(each.verdict, each.reason) for each in saved(tmp_path).scenarios] == [
        (Verdict.NOT_RUN, NOT_REACHED)
    ] * 2
    recorder.scenario_started(scenario("a"))
    assert saved(tmp_path).scenarios[0].reason == UNFINISHED
    assert saved(tmp_path).scenarios[0].verdict is Verdict.UNKNOWN
    recorder.scenario_finished(scenario("a"))
    assert saved(tmp_path).scenarios[0] == scenario("a")
    recorder.facts({"peak_memory_bytes": 3})
    recorder.problem("features/x.feature is bound to no test.")
    assert saved(tmp_path).facts == {"peak_memory_bytes": 3}
    assert saved(tmp_path).problems == ("features/x.feature is bound to no test.",)


def test_a_finished_run_is_evaluated_and_published(recorder: Recorder, tmp_path: Path) -> None:
    recorder.scenario_finished(scenario("a"))
    judged = recorder.run_finished()
    assert not judged.red
    for name in ("index.html", "results.json", "junit.xml"):
        copy = (tmp_path / name).read_text().replace(f"./runs/{recorder.folder.name}/", "./")
        assert copy == (recorder.folder / name).read_text()
    assert saved(tmp_path).finished.endswith("Z")


def test_a_full_disk_makes_the_run_red_and_removes_the_stale_page(
    recorder: Recorder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(_path: Path, _data: bytes) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    (tmp_path / "index.html").write_text("all is well")
    monkeypatch.setattr(atomic, "write", full)
    recorder.scenario_finished(scenario("a"))
    judged = recorder.run_finished()
    assert judged.red
    assert judged.run_reasons == ("The record could not be written: No space left on device.",)
    assert not (tmp_path / "index.html").exists()


def test_an_interruption_is_stated_in_the_verdict_and_on_the_page(recorder: Recorder, tmp_path: Path) -> None:
    recorder.collected([scenario("a"), scenario("b")])
    recorder.scenario_finished(scenario("a"))
    judged = recorder.run_finished("Ctrl-C")
    assert judged.red
    assert judged.why_red == ("The run was interrupted: Ctrl-C.", "1 scenario was not run.")
    assert "interrupted: Ctrl-C" in (tmp_path / "index.html").read_text()


def test_a_new_run_replaces_the_published_reports_when_it_starts(tmp_path: Path) -> None:
    first = Recorder(tmp_path)
    first.run_started(replace(RUN, id="20251210T030000Z-0001"))
    first.scenario_finished(scenario("a"))
    assert not first.run_finished().red
    Recorder(tmp_path).run_started(RUN)
    results = json.loads((tmp_path / "results.json").read_text())
    assert results["run_id"] == RUN.id
    assert results["red"]
    assert "did not finish" in (tmp_path / "index.html").read_text()


def test_an_older_run_that_finishes_later_does_not_replace_the_results(tmp_path: Path) -> None:
    older, newer = Recorder(tmp_path), Recorder(tmp_path)
    older.run_started(replace(RUN, id="20251210T030000Z-0001"))
    newer.run_started(RUN)
    older.run_finished()
    assert json.loads((tmp_path / "results.json").read_text())["run_id"] == RUN.id


def test_a_scenario_recorded_twice_makes_the_run_red(recorder: Recorder) -> None:
    recorder.scenario_finished(scenario("a", Verdict.FAIL))
    recorder.scenario_finished(scenario("a"))
    assert recorder.run_finished().why_red == (
        "The scenario steps/made.py::a was recorded twice; a rerun is not a verdict.",
    )


def test_secrets_are_redacted_from_every_recorded_text_field(recorder: Recorder) -> None:
    said = f"the password is {SECRET}"
    shown = Observation(said, said, said, said)
    seen = step(
        f"Given {said}", error=said, expected=said, observed=said, table=((said,),), observations=(shown,)
    )
    recorder.scenario_finished(
        Scenario(
            said,
            said,
            said,
            Verdict.FAIL,
            said,
            said,
            said,
            said,
            said,
            said,
            (said,),
            steps=(seen,),
            attachments=(Attachment(said, text=said, note=said),),
            causes=(said,),
        )
    )
    recorder.phase(Phase(said, said, "", 0, said, said, said))
    recorder.update(
        lambda run: replace(run, identity=said, command=said, versions={said: said}, limits=(said,))
    )
    recorder.facts({said: said})
    recorder.problem(said)
    recorder.run_finished(said)
    for path in recorder.folder.parents[1].rglob("*.*"):
        assert SECRET.encode() not in path.read_bytes(), path
    assert saved(recorder.folder.parents[1]).facts == {
        "the password is [redacted: vault password]": "the password is [redacted: vault password]"
    }


def test_a_secret_registered_late_is_redacted_from_earlier_records(
    recorder: Recorder, tmp_path: Path
) -> None:
    recorder.scenario_finished(scenario("a", Verdict.FAIL, reason="token abcdefgh12345678 was refused"))
    recorder.redactor.know("token", "abcdefgh12345678")
    recorder.scenario_finished(scenario("b"))
    assert saved(tmp_path).scenarios[0].reason == "token [redacted: token] was refused"


def test_a_scenario_with_a_secret_that_redaction_missed_is_withheld(
    recorder: Recorder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Redactor, "text", lambda _, value: value)
    recorder.scenario_finished(scenario("leaky", Verdict.FAIL, reason=f"it is {SECRET}"))
    recorder.scenario_finished(scenario("other"))
    leaky, other = saved(tmp_path).scenarios
    assert (leaky.name, leaky.verdict) == ("leaky", Verdict.UNKNOWN)
    assert leaky.reason == "Its evidence is withheld because it contained a secret (vault password)."
    assert other == scenario("other")


def test_text_is_withheld_if_redaction_fails(
    recorder: Recorder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def broken(*_: object) -> str:
        raise MemoryError

    monkeypatch.setattr(Redactor, "_redact", broken)
    recorder.scenario_finished(scenario("a"))
    assert saved(tmp_path).scenarios[0].feature == WITHHELD
    assert SECRET not in (recorder.folder / "run.json").read_text()


def test_an_attachment_with_a_secret_is_deleted_and_its_scenario_is_named(
    recorder: Recorder, tmp_path: Path
) -> None:
    evidence = AttachmentWriter(recorder.folder, Redactor())  # a process that does not know the secret
    attached = evidence.attach("leaky", "core", b"\x7f" + SECRET.encode(), "application/octet-stream")
    kept = recorder.folder / attached.path
    recorder.scenario_finished(scenario("leaky", attachments=(attached,)))
    recorder.scenario_finished(scenario("other"))
    assert kept.exists()
    judged = recorder.run_finished()
    assert judged.red
    assert not kept.exists()
    assert any("“leaky”" in reason and "vault password" in reason for reason in judged.why_red)
    for path in tmp_path.rglob("*.*"):
        assert SECRET.encode() not in path.read_bytes(), path


@pytest.mark.parametrize("media_type", ["text/plain", "application/json", "application/zip"])
def test_evidence_with_the_secret_of_another_process_is_redacted_and_kept(
    recorder: Recorder, media_type: str
) -> None:
    log, archive = json.dumps({"lines": [f"session {SECRET} began", "filler " * 400]}), io.BytesIO()
    with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED) as packing:
        packing.writestr("trace.json", log)
    content = archive.getvalue() if "zip" in media_type else log
    attached = AttachmentWriter(recorder.folder, Redactor()).attach("a", "log", content, media_type)
    recorder.scenario_finished(scenario("a", attachments=(attached,)))
    assert not any("Evidence" in reason for reason in recorder.run_finished().why_red)
    kept = (recorder.folder / attached.path).read_bytes()
    assert b"session [redacted: vault password] began" in b"".join([kept, *packed.unpack_contents(kept)])


def test_a_page_that_leaks_a_secret_is_replaced_by_an_explanation(
    recorder: Recorder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    recorder.scenario_finished(scenario("a"))
    documents = module.publish.DOCUMENTS
    monkeypatch.setitem(documents, "index.html", lambda *_: f"<html>{SECRET}")
    monkeypatch.setitem(documents, "junit.xml", lambda *_: SECRET)
    judged = recorder.run_finished()
    assert judged.red
    assert not (tmp_path / "junit.xml").exists()
    page = (tmp_path / "index.html").read_text()
    assert "vault password" in page
    assert SECRET not in page
    assert json.loads((tmp_path / "results.json").read_text())["red"]


def test_a_broken_document_does_not_prevent_the_others(
    recorder: Recorder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def broken(*_: object) -> str:
        raise KeyError("template")

    monkeypatch.setitem(module.publish.DOCUMENTS, "results.json", broken)
    recorder.scenario_finished(scenario("a"))
    judged = recorder.run_finished()
    assert judged.why_red == ("results.json could not be written: KeyError: 'template'.",)
    assert (tmp_path / "junit.xml").exists()
    assert "results.json could not be written" in (tmp_path / "index.html").read_text()


def test_the_last_twenty_runs_and_the_regression_boundaries_are_kept(tmp_path: Path) -> None:
    for index in range(25):
        verdict = Verdict.PASS if index == 1 else Verdict.FAIL
        save(tmp_path, run(scenario("a", verdict), scenario("b"), id=f"20251201T0000{index:02d}Z-0000"))
    recorder = Recorder(tmp_path)
    recorder.run_started(RUN)
    recorder.scenario_finished(scenario("a", Verdict.FAIL))
    recorder.run_finished()
    kept = [folder.name for folder in store.list_run_folders(tmp_path)]
    # The first one is red, the second green, the third red again.
    assert kept[20:] == [f"20251201T00000{second}Z-0000" for second in (2, 1, 0)]
    assert kept[0] == RUN.id
    assert len(store.list_saved_runs(tmp_path)) == 26


def test_the_cost_of_an_event_does_not_grow_with_the_run(tmp_path: Path) -> None:
    def cost(scenarios: int) -> float:
        recorder = Recorder(tmp_path, Redactor((f"s{i}", f"secret-value-{i:04d}") for i in range(20)))
        recorder.run_started(replace(RUN, id=f"20251201T0000{scenarios // 50:02d}Z-0000"))
        recorder.collected(scenario(f"s{i}") for i in range(scenarios))
        begun = time.process_time()
        for index in range(50):
            recorder.scenario_started(scenario(f"s{index}"))
            recorder.scenario_finished(scenario(f"s{index}"))
        return time.process_time() - begun

    short, long = cost(50), cost(500)
    assert long / 50 < 0.05, f"{long * 20:.1f} ms"
    # Writing the whole record at each event would cost ten times as much.
    assert long < 5 * short


def test_using_the_recorder_before_the_run_starts_or_with_an_invalid_run_id_raises(tmp_path: Path) -> None:
    with pytest.raises(RuntimeError, match="run_started"):
        _ = Recorder(tmp_path).folder
    with pytest.raises(ValueError, match="is no run id"):
        Recorder(tmp_path).run_started(replace(RUN, id="../../etc"))


def test_run_ids_sort_by_time() -> None:
    assert store.run_folder(Path("out"), store.new_run_id())
    ids = [store.run_folder(Path("out"), store.new_run_id()).name for _ in range(50)]
    assert ids == sorted(set(ids))


def test_a_fact_is_redacted_in_keys_and_values_and_omitted_if_oversized(
    recorder: Recorder, tmp_path: Path
) -> None:
    small = {
        "type": "Y",
        "fields": {"deep": [{"at": [f"x {SECRET}", 1, None, 1.5, True]}], SECRET: "y"},
    }
    seen = (Observation("a", "b", fact=small), Observation("c", "d", fact=["x" * 70_000]))
    recorder.scenario_finished(scenario("a", steps=(step("Then a", fact=small, observations=seen),)))
    recorder.run_finished()
    (kept,) = saved(tmp_path).scenarios[0].steps
    clean = ["x [redacted: vault password]", 1, None, 1.5, True]
    assert kept.fact["fields"] == {"deep": [{"at": clean}], "[redacted: vault password]": "y"}
    assert kept.observations[0].fact == kept.fact
    encoded = json.dumps(["x" * 70_000]).encode()
    left_out = {"bytes": len(encoded), "sha256": hashlib.sha256(encoded).hexdigest()}
    assert kept.observations[1].fact == {"left out": left_out}


def test_a_secret_registered_late_is_redacted_from_facts(recorder: Recorder, tmp_path: Path) -> None:
    fact = {"fields": ["a-later-secret"]}
    recorder.scenario_finished(scenario("a", steps=(step("Then a", fact=fact),)))
    recorder.redactor.know("later", "a-later-secret")
    recorder.run_finished()
    assert saved(tmp_path).scenarios[0].steps[0].fact == {"fields": ["[redacted: later]"]}
