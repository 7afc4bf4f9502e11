"""The page of a run that has not ended: what it says, where it is written, and what a browser makes of it."""

import errno
import json
import os
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.state import atomic
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.reports import live, publish
from clusterspec.reports.live import LivePage
from clusterspec.reports.pages import unfinished
from clusterspec.reports.pages.unfinished import Bootstrap
from clusterspec.reports.record import history, store
from clusterspec.reports.record.model import NOT_REACHED, UNFINISHED, Phase, Run, Scenario, Verdict
from clusterspec.reports.record.recorder import Recorder
from tests.unit.reports.made import BEGAN, at, every_verdict, phases, run, scenario
from tests.unit.reports.test_documents import HOSTILE, hostile
from tests.unit.reports.test_page import Page

NOW = BEGAN + timedelta(seconds=90)
SMOKE = ("conformance", "smoke")
EARLIER, THIS, LATER = (f"20251210T2{hour}0411Z-0001" for hour in range(3))
SOON = Timeouts(within=60.0, every=0.02)


def waiting(name: str, **more: object) -> Scenario:
    return scenario(name, Verdict.NOT_RUN, reason=NOT_REACHED, **more)


def running(name: str, **more: object) -> Scenario:
    return scenario(name, Verdict.UNKNOWN, reason=UNFINISHED, started=at(80), **more)


def going(*scenarios: Scenario, **more: object) -> Run:
    return run(*scenarios, finished="", **more)


def words(source: str) -> str:
    return " ".join(Page(source).text.split())


def test_pending_and_running_scenarios_are_not_shown_as_red() -> None:
    source = unfinished.render(going(scenario("a"), running("b"), waiting("c"), waiting("d")), NOW)
    assert "<title>Unfinished: 1 of 4 scenarios decided on test-cluster</title>" in source
    assert "1 pass1 running2 waiting" in words(source)
    assert "Running when it stopped b DNS10.0 s" in words(source)
    assert "The run had not ended at 2025-12-10 21:05:41 UTC" in words(source)
    assert 'class="hero running"' in source
    assert "wrong" not in Page(source).ids


def test_an_unfinished_run_is_not_green_even_if_all_scenarios_passed() -> None:
    source = unfinished.render(going(scenario("a")), NOW)
    assert "<title>Unfinished: 1 of 1 scenario decided" in source
    assert 'class="hero running"' in source


def test_failures_are_shown_with_causes_and_all_links_resolve() -> None:
    source = unfinished.render(going(*every_verdict(), waiting("later"), phases=phases("build", 0)), NOW)
    page = Page(source)
    assert "<title>Unfinished: 7 of 8 scenarios decided, 3 red" in source
    assert 'class="hero fail"' in source
    assert "3 causes of 3 red scenarios so far" in words(source)
    assert "Observedit did not" in words(source)
    assert len(page.ids) == len(set(page.ids))
    assert [each for each in page.links if each[1:] not in page.ids] == []


def test_markup_in_run_text_is_escaped() -> None:
    markup = HOSTILE["markup"]
    made = going(hostile(markup), running(markup), cluster=markup, problems=(markup,))
    page = Page(unfinished.render(made, NOW, Bootstrap(1, is_over=True, failure=markup)))
    assert (page.tags["script"], page.handlers, page.sources) == (1, [], [])


@pytest.mark.parametrize(
    ("bootstrap", "said"),
    [
        (Bootstrap(81), "Bootstrap 18 of 81 units ready"),
        (Bootstrap(18, is_over=True), "Bootstrap 18 units ready in 37.6 s"),
        (Bootstrap(81, is_over=True, failure="no quorum"), "Bootstrap failed: no quorum"),
    ],
)
def test_bootstrap_progress_is_summarized_and_its_timeline_comes_first(
    bootstrap: Bootstrap, said: str
) -> None:
    source = unfinished.render(going(waiting("a"), phases=phases("bootstrap 1", 0)), NOW, bootstrap)
    assert said in words(source)
    assert ('class="hero fail"' in source) is bool(bootstrap.failure)
    assert [text for tag, text in Page(source).headings if tag == "h2"] == [
        "Build timeline",
        "The specification",
    ]


@pytest.mark.parametrize(
    ("smoke", "state", "decided"),
    [
        ((waiting("a"), waiting("b")), "waiting", 0),
        ((scenario("a"), waiting("b")), "running", 1),
        ((scenario("a", Verdict.FAIL), running("b")), "fail", 1),
        ((scenario("a"), scenario("b", Verdict.UNSUPPORTED)), "pass", 2),
        ((scenario("a", Verdict.UNSUPPORTED), scenario("b", Verdict.UNSUPPORTED)), "unsupported", 2),
        ((scenario("a"), scenario("b", Verdict.NOT_RUN, reason="no lab")), "not-run", 2),
    ],
)
def test_smoke_passes_only_when_all_its_scenarios_are_decided(
    smoke: tuple[Scenario, ...], state: str, decided: int
) -> None:
    source = unfinished.render(going(*(replace(each, tags=SMOKE) for each in smoke), waiting("other")), NOW)
    assert f'<li class="{state}"><b>' in source
    assert f"Smoke {decided} of 2 decided" in words(source)


def recording(out: Path, run_id: str = THIS) -> Recorder:
    recorder = Recorder(out, Redactor(), refreshes=False)
    recorder.run_started(going(scenario("a"), scenario("b"), id=run_id))
    return recorder


def finished(out: Path, run_id: str) -> None:
    assert Recorder(out).whole_run(run(scenario("a"), id=run_id))[1]


@pytest.fixture
def recorder(tmp_path: Path) -> Recorder:
    return recording(tmp_path)


@pytest.fixture
def page(recorder: Recorder) -> Iterator[LivePage]:
    made = LivePage(recorder)
    yield made
    made.stop()


def test_the_live_page_replaces_the_previous_reports_and_links_to_the_last_finished_run(
    tmp_path: Path,
) -> None:
    finished(tmp_path, EARLIER)
    recording(tmp_path, EARLIER.replace("0001", "0002")).run_finished("Ctrl-C")
    recorder = recording(tmp_path)
    page = LivePage(recorder)
    page.start()
    page.stop()
    results = json.loads((tmp_path / "results.json").read_text())
    assert (results["run_id"], results["red"], results["finished"]) == (THIS, True, False)
    for place in (tmp_path, recorder.folder):
        source = (place / "index.html").read_text()
        assert "<title>Unfinished: 0 of 2" in source
        (link,) = Page(source).files
        assert (place / link).resolve() == tmp_path.resolve() / "runs" / EARLIER / "index.html"
        assert "<title>Green" in (place / link).read_text()


def test_the_live_page_does_not_overwrite_the_page_of_a_newer_run(
    page: LivePage, recorder: Recorder, tmp_path: Path
) -> None:
    finished(tmp_path, LATER)
    assert page.write()
    assert "<title>Green" in (tmp_path / "index.html").read_text()
    assert "<title>Unfinished" in (recorder.folder / "index.html").read_text()


def test_the_live_page_is_not_written_after_the_run_finishes(
    page: LivePage, recorder: Recorder, tmp_path: Path
) -> None:
    page.start()
    page.stop()
    recorder.run_finished()
    assert not page.write()
    assert "<title>Unknown" in (tmp_path / "index.html").read_text()


def test_the_page_refreshes_periodically_and_the_results_after_an_event(
    page: LivePage, recorder: Recorder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(unfinished, "REFRESH_SECONDS", 0.01)
    for name, value in {
        "_MAX_INTERVAL_SECONDS": 0.01,
        "_OTHER_FILES_INTERVAL_SECONDS": 0.0,
        "_OTHER_FILES_CPU_SHARE": 1.0,
    }.items():
        monkeypatch.setattr(live, name, value)
    page.start()
    first = (tmp_path / "index.html").read_text()
    eventually(
        (tmp_path / "index.html").read_text, lambda now: now != first, expected="a new page", timeouts=SOON
    )
    recorder.scenario_finished(scenario("a"))
    eventually(
        lambda: json.loads((tmp_path / "results.json").read_text())["counts"]["pass"],
        bool,
        expected="the verdict in the results",
        timeouts=SOON,
    )


def test_results_rendered_before_the_latest_event_are_not_used_for_the_history(
    recorder: Recorder, monkeypatch: pytest.MonkeyPatch
) -> None:
    render = publish.DOCUMENTS[store.RESULTS_FILE]

    def overtaken(*given: object) -> str:
        recorder.scenario_finished(scenario("a"))
        return render(*given)

    monkeypatch.setitem(publish.DOCUMENTS, store.RESULTS_FILE, overtaken)
    recorder.refresh_all_but_the_page()
    assert history.load_results(recorder.folder)["counts"]["pass"] == 1


@pytest.mark.parametrize("secret", ["abcdefgh12345678", "s3cr3t"], ids=["long", "too short for the scan"])
def test_a_secret_registered_after_the_last_event_is_redacted_from_the_page(
    page: LivePage, recorder: Recorder, tmp_path: Path, secret: str
) -> None:
    recorder.phase(Phase("01", "etcd", at(0), 1.0, "ready", f"joined with {secret}"))
    recorder.scenario_finished(scenario("a", Verdict.FAIL, reason=f"{secret} was refused"))
    recorder.redactor.know("token", secret)
    assert page.write()
    source = (tmp_path / "index.html").read_text()
    assert secret not in source
    assert "[redacted: token] was refused" in source
    assert "joined with [redacted: token]" in source


def test_a_page_with_a_secret_is_withheld_and_still_reloads(
    page: LivePage, recorder: Recorder, tmp_path: Path
) -> None:
    recorder.redactor.know("token", "abcdefgh12345678")
    page.bootstrap = Bootstrap(1, is_over=True, failure="abcdefgh12345678")
    assert not page.write()
    source = (tmp_path / "index.html").read_text()
    assert "abcdefgh12345678" not in source
    assert "not shown, because it contains a secret (token)." in words(source)
    assert Page(source).tags["script"] == 1


def test_a_full_disk_leaves_no_page_of_an_earlier_run_and_raises_nothing(
    page: LivePage, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(_path: Path, _data: bytes) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    (tmp_path / "index.html").write_text("all is well")
    monkeypatch.setattr(atomic, "write", full)
    page.start()
    assert not (tmp_path / "index.html").exists()
