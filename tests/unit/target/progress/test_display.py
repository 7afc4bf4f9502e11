"""What a log, a terminal and the file of details get."""

import io
import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from clusterspec.lab.artifacts import build_display
from clusterspec.target.events import Outcome, PhaseEvent, WaitEvent
from clusterspec.target.programs import progress
from clusterspec.target.programs.progress import Console, State, Tick
from clusterspec.target.progress import units
from clusterspec.target.progress.display import ProgressDisplay
from clusterspec.target.progress.forecast import TimedStage, TimeEstimator, UnitsStage
from tests.unit.target.progress.test_forecast import Clock

HOSTILE = "[bold]x[/bold] :smile: \x1b[2J\x1b]0;title\x07\u202e"
ESCAPED = r"[bold]x[/bold] :smile: \x1b[2J\x1b]0;title\x07\u202e"


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.fixture(autouse=True)
def _terminal(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("COLUMNS", "120")
    monkeypatch.setenv("LINES", "24")
    for name in ("CI", "NO_COLOR"):
        monkeypatch.delenv(name, raising=False)


def started(stream, **more):
    clock = Clock()
    display = ProgressDisplay(stream, TimeEstimator(clock=clock), clock=clock, **more)
    display.stage(TimedStage("boiling", 600.0))
    return display, clock


def frame(display, stream):
    """The lines of the next drawing, without the codes for the terminal."""
    stream.seek(0)
    stream.truncate()
    display.tick()
    return (
        re.sub(r"\x1b\[[0-9;?]*[a-zA-Z]", "", stream.getvalue().rpartition("\x1b[2K")[2])
        .strip("\r\n")
        .split("\n")
    )


def test_log_output_has_one_progress_line_a_minute_and_the_details_file_has_all(tmp_path):
    stream = io.StringIO()
    display, clock = started(stream, details=tmp_path / "details")
    for clock.now in range(1, 131):
        display.waits("the kettle", f"{clock.now} degrees", 2)
        display.note("still cold")
        display.tick()
    assert stream.getvalue().splitlines() == [
        "boiling",
        "  … 1:00 boiling: about 9 min left; the kettle (1:01): 60 degrees",
        "  … 2:00 boiling: about 8 min left; the kettle (2:01): 120 degrees",
    ]
    assert len((tmp_path / "details").read_text().splitlines()) == 133


@pytest.mark.parametrize("expected", [45.0, 420.0, 3600.0])
def test_an_estimate_that_does_not_fall_is_hidden_until_it_falls_again(expected):
    display, clock = started(io.StringIO())
    for clock.now in range(0, 1200, 15):
        display.outlook.left = lambda: expected + 600
        assert display.status().left == ""
    for clock.now in range(1200, 1800, 15):
        display.outlook.left = lambda: expected + 1800 - clock.now
        shown = display.status().left
    assert shown.endswith(" left")


def test_an_estimate_is_hidden_within_a_minute_after_the_work_stalls():
    display, clock = started(io.StringIO())
    shown = {}
    for clock.now in range(15, 600, 15):
        display.outlook.left = lambda: max(600 - clock.now, 420)
        shown[clock.now] = display.status().left
    assert shown[180] == "about 7 min left"
    assert not any(left for now, left in shown.items() if now >= 240)


def test_partial_build_estimate_is_short_once_its_units_are_ready():
    stage = units.create_build_stage(2, 100.0, ["etcd", "gitea"])
    stage.ready("etcd")
    stage.ready("gitea")
    assert stage.rest(90.0, 1.0) < 20


@pytest.mark.parametrize(
    ("unit", "label"),
    [
        ("authentik", "keycloak"),
        ("ingress_nginx", "traefik"),
        ("vault_oidc", "openbao_oidc"),
        ("vaultwarden", "vaultwarden"),
    ],
)
def test_progress_names_the_program_that_starts(unit, label):
    stream = io.StringIO()
    display, _ = started(stream)
    listener = units.BuildProgressListener(display, UnitsStage("building", 0.0, {}, 1))
    listener.waiting(WaitEvent("02", unit, "rolled out", None, 7.0, 60.0))
    assert [row.what for row in display.status().rows] == [label]
    listener.finished(PhaseEvent("b", "02", unit, 0.0, 1.5, Outcome.READY))
    assert (stream.getvalue().split()[1], display.status().rows) == (f"02/{label}", ())


def test_failed_substitute_shows_both_its_program_and_unit_name():
    line = units.format_outcome(PhaseEvent("b", "02", "authentik", 0.0, 1.5, Outcome.FAILED))
    assert line.split()[:4] == ["02/keycloak", "(unit", "authentik)", "failed"]


def test_a_terminal_shows_the_stage_a_bar_and_the_waits_until_they_end():
    stream = Terminal()
    display, clock = started(stream)
    display.begins("the pot")
    clock.now = 300
    display.waits("the kettle", "90 degrees", 5)
    stage, bar, *rows = frame(display, stream)
    assert (stage, rows) == ("boiling", ["  5:00 the pot  ", "  0:05 the kettle  90 degrees"])
    assert re.fullmatch(r"[━╸╺]+ 5:00, about 5 min left", bar)
    clock.now = 310
    display.ends("the pot")
    assert len(frame(display, stream)) == 2


@pytest.mark.parametrize("width", [12, 30, 60])
def test_lines_fit_a_narrow_terminal_without_wrapping(monkeypatch, width):
    monkeypatch.setenv("COLUMNS", str(width))
    stream = Terminal()
    display, _ = started(stream)
    for number in range(9):
        display.waits(f"{number} 水 " * 20, "long " * 50)
    lines = frame(display, stream)
    assert len(lines) == 9
    assert max(len(line) + line.count("水") for line in lines) <= width


@pytest.mark.parametrize("stream", [io.StringIO, Terminal])
def test_control_characters_are_escaped_and_secrets_are_redacted_before_truncation(stream, tmp_path):
    stream, secret = stream(), "s3cret" * 60
    display, clock = started(stream, details=tmp_path / "d", redact=lambda text: text.replace(secret, "gone"))
    display.say(f"{HOSTILE} {secret}")
    clock.now = 60
    display.waits("kettle", f"{HOSTILE} {secret}")
    display.tick()
    for text in (stream.getvalue(), (tmp_path / "d").read_text()):
        assert text.count(f"{ESCAPED} gone") >= 2
        assert not any(each in text for each in ("s3cret", "\x1b[2J", "\x07", "\u202e"))


def test_no_color_leaves_out_every_style(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    stream = Terminal()
    display, _ = started(stream)
    display.say("it failed", "bold red")
    display.tick()
    assert "it failed" in stream.getvalue()
    assert not re.search(r"\x1b\[[0-9;]*m", stream.getvalue())


@pytest.mark.parametrize(("name", "value"), [("TERM", "dumb"), ("CI", "true")])
def test_dumb_terminal_or_ci_gets_plain_log_output(monkeypatch, name, value):
    monkeypatch.setenv(name, value)
    stream = Terminal()
    started(stream)[0].tick()
    assert stream.getvalue() == "boiling\n"


def test_broken_pipe_does_not_stop_the_details_log(tmp_path):
    class Closed(io.StringIO):
        def write(self, _text):
            raise BrokenPipeError

    started(Closed(), details=tmp_path / "details")[0].say("mended")
    assert (tmp_path / "details").read_text().endswith("mended\n")


def test_a_unit_is_logged_once_even_if_it_runs_and_waits_repeatedly():
    stream, stage = io.StringIO(), UnitsStage("building", 0.0, {}, 2)
    watch = units.BuildProgressListener(started(stream)[0], stage)
    for _ in range(3):
        watch.waiting(WaitEvent("01", "etcd", "3 members", 2, 7.0, 60.0))
        watch.finished(PhaseEvent("b", "01", "etcd", 0.0, 1.5, Outcome.READY))
    watch.finished(PhaseEvent("b", "01", "cni", 0.0, 2.0, Outcome.FAILED, "no route\nat all"))
    assert [" ".join(each.split()) for each in stream.getvalue().splitlines()[1:]] == [
        "01/etcd ready 1.5 s",
        "01/cni failed 2.0 s: no route",
    ]
    assert stage.count == "1 of 2 units ready"


def test_the_forecast_tracks_artifact_builds_until_they_finish_even_if_units_are_running(tmp_path):
    display, building = started(io.StringIO())[0], UnitsStage("building", 100.0, {}, 2)
    display.stage(building)
    artifacts = build_display.Watch(display, lambda: build_display.Artifacts({}), tmp_path)
    artifacts(Tick("gitea", 1, 2, State.CACHED, 0))
    artifacts(Tick("etcd", 2, 2, State.BUILDING, 1))
    units.BuildProgressListener(display, building).finished(
        PhaseEvent("b", "01", "pki", 0.0, 1.5, Outcome.READY)
    )
    assert (display.outlook.stage, display.outlook.ahead[:1]) == (artifacts.stage, [building])
    artifacts(Tick("etcd", 2, 2, State.BUILT, 9))
    assert (display.outlook.stage, building.count) == (building, "1 of 2 units ready")
    assert building not in display.outlook.ahead


def test_parallel_artifact_builds_get_one_line_each_and_their_durations_are_saved(tmp_path):
    stream = io.StringIO()
    watch = build_display.Watch(started(stream)[0], lambda: build_display.Artifacts({}), tmp_path)

    def build(name):
        for number in range(50):
            Console()(Tick(name, 1, 9, State.BUILDING, number, f"{number} packages"))
        Console()(Tick(name, 1, 9, State.BUILT, 61))

    with progress.redirect_progress(watch), ThreadPoolExecutor(8) as threads:
        Console()(Tick("old", 1, 9, State.CACHED, 0))
        assert watch.stage is None
        list(threads.map(build, "abcdefgh"))
    lines = sorted(each.split() for each in stream.getvalue().splitlines() if "built" in each.split())
    assert lines == [[name, "built", "1:01"] for name in "abcdefgh"]
    assert sorted(json.loads(build_display.durations_file(tmp_path).read_text())) == list("abcdefgh")
