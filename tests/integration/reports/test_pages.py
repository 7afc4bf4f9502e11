"""The pages in Chromium, on a desktop and on a phone, after an outage with two causes."""

import re
from datetime import timedelta

import pytest

from clusterspec.cli import main
from clusterspec.reports.record import archive
from clusterspec.reports.record.model import Cause, Hop, Verdict
from tests.unit.reports import pictures
from tests.unit.reports.made import BEGAN, phases, scenario
from tests.unit.reports.saved import Saved
from tests.unit.reports.test_states import CHECKED, ROADMAP, failing

SIZES = {"desktop": (1280, 720), "phone": (390, 844)}
PATH = (
    Hop("VPS 192.0.2.1", "ok"),
    Hop("Ingress chat/synapse", "affected"),
    Hop("Deployment chat/synapse", "broken"),
)
SYNAPSE = Cause(
    "Deployment chat/synapse",
    "CrashLoopBackOff",
    "container synapse exits with 1",
    "Give the volume to the user of the container.",
    (
        "excerpt from container synapse: sqlite3.OperationalError: unable to open database file",
        *("  frame",) * 40,
    ),
    affects=("matrix.test-cluster.example.org",),
    path=PATH,
)
WEB = Cause(
    "Service web/site",
    "NoSuchPort",
    "points to port 81",
    "Correct it.",
    affects=("test-cluster.example.org",),
)


@pytest.fixture(scope="module")
def browser():
    with pictures.chromium() as opened:
        yield opened


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    """The folder of runs, and each of its runs by name."""
    saved = Saved(tmp_path_factory.mktemp("out"))
    others = (scenario("n", id="n", chapter="nodes"), scenario("u", Verdict.UNSUPPORTED, id="u"))
    usual = {"roadmap": ROADMAP, "specification": "abcnux"}
    made = {
        "pruned": saved.add("a", "b", "c", *others, **usual),
        "green": saved.add("a", "b", "c", *others, phases=phases("build", 0), **usual),
        "red": saved.add(failing("a", SYNAPSE, WEB), failing("c", SYNAPSE), others[0], **usual),
        "check": saved.add("b", **CHECKED),
        "subset": saved.add("b", **usual),
    }
    archive.prune_runs(saved.out, evidence=4)
    for words in ([], ["--roadmap"]):
        assert main(["report", "fleet", f"--run-dir={saved.out}", *words]) == 0
    return saved.out, {name: saved.out / "runs" / run.id / "index.html" for name, run in made.items()}


@pytest.fixture
def visit(browser):
    def open_page(file, size="desktop", hours=6):
        width, height = SIZES[size]
        context.clock.set_fixed_time(BEGAN + timedelta(hours=hours))
        window = context.new_page()
        window.on("console", lambda message: errors.append(message.text))
        window.on("pageerror", errors.append)
        window.set_viewport_size({"width": width, "height": height})
        window.goto(file.as_uri())
        return window

    errors = []
    with browser.new_context() as context:
        yield open_page
    assert errors == []


@pytest.mark.parametrize("width", [1280, 390])
def test_no_page_violates_a_rule_of_axe_or_is_wider_than_the_window(browser, runs, width):
    out, pages = runs
    found = {}
    for file in (
        *pages.values(),
        *(out / f"{name}.html" for name in ("status", "specification", "fleet", "roadmap")),
    ):
        with pictures.shown(browser, file, width) as window:
            window.evaluate("document.querySelectorAll('details').forEach((fold) => { fold.open = true; })")
            too_wide = ["too wide"] if window.evaluate("document.documentElement.scrollWidth") > width else []
            found[str(file.relative_to(out))] = pictures.violations(window) + too_wide
    assert {name: problems for name, problems in found.items() if problems} == {}


def list_first_screen(window):
    return window.evaluate(
        """[...document.querySelectorAll("main :is(h1, h2, p, pre, li, summary)")]
            .filter((one) => one.checkVisibility() && one.getBoundingClientRect().bottom <= innerHeight)
            .map((one) => one.innerText).join(" ")"""
    )


@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("name", ["red", "subset"])
def test_the_first_screen_says_what_is_broken_why_since_when_and_what_to_do(visit, runs, name, size):
    words = list_first_screen(visit(runs[1][name], size))
    wanted = [
        "matrix.test-cluster.example.org",
        "Deployment chat/synapse",
        "Since: 2025-12-11 00:04",
        "3 h ago",
    ]
    wanted += ["Last passed 2025-12-10 23:04", "Give the volume", "Service web/site"]
    wanted += ["unable to open database file"] if name == "red" else []
    assert [one for one in wanted if one not in words] == []


@pytest.mark.parametrize("size", SIZES)
def test_a_green_first_screen_says_what_was_not_tested(visit, runs, size):
    window = visit(runs[1]["green"], size)
    assert "1 scenario unsupported: power is needed." in list_first_screen(window)
    window.locator("#not-tested summary").last.click()
    assert window.locator("#not-tested details[open] a").all_inner_texts() == ["u"]


def test_a_link_shows_a_scenario_that_a_search_has_hidden(visit, runs):
    window = visit(runs[1]["red"])
    link, panel = window.locator("#failures .subject a").first, window.locator("details.scenario.fail").first
    link.click()
    window.get_by_role("link", name="Search").click()
    window.keyboard.type("no-such-words")
    panel.wait_for(state="hidden")
    link.click()
    panel.wait_for(state="visible")


def test_a_count_filters_the_scenarios_and_a_bar_opens_its_run(visit, runs):
    window = visit(runs[1]["red"])
    window.locator(".legend").get_by_role("link", name="1 pass").click()
    assert window.locator("#found").inner_text() == "1 of 3 shown"
    strip = window.locator("details.scenario.pass .strip")
    box = strip.bounding_box()
    strip.click(position={"x": box["width"] * 28.5 / 30, "y": 8})
    window.wait_for_url(f"{runs[1]['green'].as_uri()}#s-n-*")


def test_a_permanent_link_on_the_newest_page_leads_to_the_page_of_its_run(visit, runs):
    window = visit(runs[0] / "index.html")
    window.locator("details.scenario > summary").first.click()
    window.get_by_role("link", name="Permanent link").click()
    window.wait_for_url(f"{runs[1]['subset'].as_uri()}#s-b-*")


@pytest.mark.parametrize("name", ["index.html", "status.html"])
def test_a_page_says_when_its_runs_have_stopped(visit, runs, name):
    assert not re.search("stopped|stale", visit(runs[0] / name, hours=24).inner_text("main"))
    words = visit(runs[0] / name, hours=24 * 4).inner_text("main")
    assert "The runs have stopped: the last one began 3 days ago" in words
    assert "(3 days ago, stale)" in words
    assert "stopped" not in visit(runs[1]["subset"].with_name(name), hours=24 * 4).inner_text("main")


def test_frequent_runs_are_missed_sooner(visit, tmp_path):
    saved = Saved(tmp_path)
    for _ in range(12):
        saved.add("a", minutes=5)
    shown = [
        visit(tmp_path / "status.html", hours=hours).locator("#overdue").is_visible() for hours in (1.4, 1.6)
    ]
    assert shown == [False, True]
