"""One history for each cluster, in which a scenario's state comes from the newest runs that contained it."""

import json
import random
import re
from dataclasses import replace

import pytest

from clusterspec.cli import main
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.nightly.publication import publish_reports
from clusterspec.reports.record import archive, history, store
from clusterspec.reports.record.attachments import AttachmentWriter
from clusterspec.reports.record.model import (
    CHECK,
    HEALTH,
    Cause,
    Hop,
    Pin,
    Product,
    Roadmap,
    RoadmapLine,
    Verdict,
)
from clusterspec.target import rebuild_journal
from tests.unit.reports.links import find_broken_links
from tests.unit.reports.made import at, scenario
from tests.unit.reports.saved import Saved

ALL_PAGES = ["index.html", "status.html", "badge.svg"]
HOUR = 3600


@pytest.fixture
def saved(tmp_path):
    return Saved(tmp_path / "out")


def failing(name, *causes, **more):
    return scenario(
        name, Verdict.FAIL, id=name, diagnosis=causes, causes=tuple(c.reason for c in causes), **more
    )


def check_sequence(saved, seed, length=12):
    """Compare the pages after each random run with a model. Return how often a failure was open beside a green run."""
    chance, names = random.Random(seed), [*"abcde"]
    red, since, hidden = {}, {}, 0
    for _ in range(length):
        verdicts = {
            name: chance.choices(["pass", "fail", "unknown", "not-run", "unsupported"], [12, 2, 1, 1, 1])[0]
            for name in chance.sample(names, chance.randint(1, 5))
        }
        place = chance.choice([{}, {}, {"target": "other"}, {"schedule": "journeys"}]) if saved.count else {}
        made = saved.add(
            *(f"{name}:{verdict}" for name, verdict in verdicts.items()), specification=names, **place
        )
        for name, verdict in verdicts.items():
            if verdict == "pass":
                red.pop(name, None)
            elif verdict != "unsupported":
                since[name] = since[name] if name in red else made.id
                red[name] = made.id
        if red:
            hidden += set(verdicts.values()) == {"pass"}
            assert saved.list_green_pages() == [], (seed, made.id)
            assert 'class="state pass"' not in saved.read("specification.html"), (seed, made.id)
        elif "pass" in verdicts.values():
            assert saved.list_green_pages()[-2:] == ALL_PAGES[1:], (seed, made.id)
        page = saved.read("schedules/journeys/index.html" if "schedule" in place else "index.html")
        for name in verdicts.keys() & red.keys():
            if verdicts[name] in {"fail", "unknown"}:
                assert re.search(
                    rf'<dt>Since</dt><dd>\s*<a href="[^"]*{since[name]}/index.html#s-{name}-', page
                ), seed
    assert find_broken_links(saved.out) == []
    return hidden


def test_no_page_is_green_while_a_failure_is_open_in_random_sequences_of_runs(tmp_path):
    assert sum(check_sequence(Saved(tmp_path / str(seed)), seed) for seed in range(6)) > 3


def test_a_green_run_of_other_scenarios_shows_the_open_failure_until_it_passes(saved):
    green = saved.add("a", "b", "c")
    down = Cause(
        "Deployment wiki/web", "CrashLoopBackOff", "exits", "Read its log.", affects=("wiki.example.org",)
    )
    red = saved.add(failing("a", down), "b")
    saved.add("c")
    assert "Red:Down for users when last tested: wiki.example.org. This run is green" in saved.words()
    assert "Deployment wiki/web: CrashLoopBackOff: exits Since:" in saved.words()
    assert all(f"runs/{made.id}/index.html#s-a-" in saved.read() for made in (green, red))
    assert saved.results["verdict"] == "pass"
    saved.add("a")
    assert (saved.list_green_pages(), saved.results["changes"]["recovered"]) == (ALL_PAGES, ["a"])


@pytest.mark.parametrize(
    ("later", "is_cleared"),
    [
        ({"specification": "bc"}, True),
        ({"specification": "bc", "target": "another-inventory"}, False),
        ({"specification": "bc", "suites": ("built-in", "own: theirs")}, False),
        ({"specification": "abc"}, False),
    ],
)
def test_a_failure_ends_with_its_removal_from_the_specification(saved, later, is_cleared):
    suites = {"suites": ("built-in", "own: mine")}
    saved.add("a:fail", "b", "c", **suites)
    saved.add("b", **suites | later)
    assert saved.list_green_pages() == (ALL_PAGES if is_cleared else [])
    assert saved.results["changes"]["vanished"] == (["a"] if is_cleared else [])


def test_becoming_unsupported_clears_a_failure_only_once_it_is_pinned(saved):
    saved.add("a:fail", "b")
    saved.add("a:unsupported", "b")
    assert (saved.list_green_pages(), "clusterspec report pin --from-run" in saved.words()) == ([], True)
    saved.add(
        "a:unsupported",
        "b",
        pins={"a": Pin("conformance", "unsupported", "gone"), "b": Pin("conformance", "run")},
    )
    assert saved.list_green_pages() == ALL_PAGES


def test_a_flaw_of_a_run_stays_until_its_scenarios_have_run_again(saved):
    saved.add("a", "b", problems=("A feature has no steps.",))
    saved.add("a")
    assert "status.html" not in saved.list_green_pages()
    saved.add("b")
    assert saved.list_green_pages() == ALL_PAGES


LAB = {"provider": "lab", "target": "lab"}
CHECKED = {"kind": CHECK, "target": CHECK, "selection": HEALTH, "cluster": "a-context", "suites": ()}


def rebuildable(identity, **settings):
    """Return the fields of a run whose inventory has `[rebuild]`, and which cannot read the journals."""
    return {"identity": identity, "settings": {"cluster.identity": identity, "rebuild.root": "/a"} | settings}


@pytest.mark.parametrize(
    ("first", "second", "is_shared"),
    [
        ({}, {"target": "other", "cluster": "renamed"}, True),
        (rebuildable("uid-1"), rebuildable("uid-2"), True),
        (rebuildable("uid-1"), rebuildable("uid-2") | {"cluster": "staging"}, False),
        (rebuildable("uid-1"), rebuildable("uid-2") | {"target": "staging"}, False),
        (rebuildable("uid-1"), rebuildable("uid-2", **{"rebuild.root": "/b"}), False),
        (rebuildable("uid-1"), rebuildable("uid-2", **{"cluster.context": "staging"}), False),
        (rebuildable("uid-1"), {"identity": "uid-2", "settings": {"rebuild.root": "/a"}}, False),
        ({}, {"identity": "uid-2"}, False),
        ({}, {"identity": "uid-3", "predecessors": ("uid-2", "uid-1")}, True),
        ({}, {"identity": ""}, True),
        ({"identity": ""}, {}, True),
        ({}, {"identity": "", "target": "other"}, False),
        ({}, {"identity": "", "target": "other", "settings": {"cluster.identity": "uid-1"}}, True),
        (
            {"settings": {"cluster.context": "x"}},
            {"identity": "", "settings": {"cluster.context": "y"}},
            False,
        ),
        (LAB, {}, True),
        (LAB, LAB | {"identity": "uid-2"}, True),
        (LAB, LAB | {"identity": "uid-2", "settings": {"cluster.variants": '["cilium"]'}}, False),
        (
            {},
            {"provider": "throwaway", "identity": "uid-2", "settings": {"cluster.identity": "uid-1"}},
            False,
        ),
        ({}, CHECKED, True),
        ({}, CHECKED | {"namespace": "wiki", "target": "check-wiki"}, False),
    ],
)
def test_runs_share_a_history_only_if_they_tested_the_same_cluster(saved, first, second, is_shared):
    saved.add("a:fail", **first)
    saved.add("b", **second)
    assert saved.list_green_pages() == ([] if is_shared else ALL_PAGES)


def test_the_journals_give_the_identities_before_confirmed_rebuilds(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    for old, new in (("uid-1", "uid-2"), ("uid-2", None), ("uid-2", "uid-3"), ("other-1", "other-2")):
        journal = rebuild_journal.Journal.new("home")
        (journal.folder / rebuild_journal.AGREEMENT_FILE).write_text(json.dumps({"identity": old}))
        journal.write("built" if new else "consent", identity=new)
    assert [rebuild_journal.list_predecessors(name) for name in ("uid-3", "uid-9")] == [
        ("uid-2", "uid-1"),
        (),
    ]


def test_retention_keeps_an_open_failure_and_every_link(saved):
    saved.add("a", "b", "c")
    red = saved.add("a:fail", "b", "c")
    for _ in range(6):
        saved.add("b", minutes=1, started=at(9 * HOUR), id=f"20251211T0600{saved.count:02}Z-0000")
        archive.prune_runs(saved.out, verdicts=2, evidence=1, regressions=0)
    saved.add("b")
    assert (saved.list_green_pages(), store.load(saved.out / "runs" / red.id).id) == ([], red.id)
    assert [link for link in find_broken_links(saved.out) if link.startswith("index.html")] == []


def test_a_schedule_changes_the_pages_of_the_nightly_run_also_where_they_are_published(saved, tmp_path):
    pages, schedule = tmp_path / "www", saved.out / "schedules/journeys"
    night = saved.add("a", "b", "c")
    log = AttachmentWriter(saved.out / "runs" / night.id, Redactor()).attach("a", "log", "line\n" * 1000)
    night = saved.add(scenario("a", id="a", attachments=(log,)), "b", "c", id=night.id)
    assert [*publish_reports(saved.out, night.id, pages)] == []
    published = Saved(pages)
    for scenario_result, expected in (("a:fail", []), ("a", ALL_PAGES)):
        made = saved.add(scenario_result, schedule="journeys")
        assert [*publish_reports(schedule, made.id, pages / "journeys")] == []
        assert (saved.list_green_pages(), published.list_green_pages()) == (expected, expected)
        assert find_broken_links(saved.out) == find_broken_links(pages) == []
    assert (pages / "runs" / night.id / log.path).is_file()
    assert [file.name for file in pages.rglob("*") if file.name in {store.RUN_FILE, history.FILE}] == []
    assert saved.results["run_id"] == night.id


def test_published_runs_follow_the_retention(saved, tmp_path, monkeypatch):
    monkeypatch.setattr(archive, "RUNS_WITH_VERDICTS", 3)
    for _ in range(5):
        made = saved.add("a", "b", "c", minutes=1)
        archive.prune_runs(saved.out, verdicts=3, evidence=1)
        assert [*publish_reports(saved.out, made.id, tmp_path / "www")] == []
    assert [len([*run.iterdir()]) for run in sorted(tmp_path.glob("www/runs/*"))] == [2, 2, 6]
    elsewhere = Saved(tmp_path / "new-machine")
    assert [*publish_reports(elsewhere.out, elsewhere.add("a", minutes=999).id, tmp_path / "www")] == []
    assert len([*tmp_path.glob("www/runs/*")]) == 4


def test_compare_finds_the_green_run_and_removes_nothing_that_was_not_selected(saved, capsys):
    green = saved.add("a", "b", "c", target="lab")
    saved.add("c")
    saved.add("a:fail", "b")
    assert main(["report", "compare", f"--run-dir={saved.out}", "--output=json"]) == 0
    found = json.loads(capsys.readouterr().out)
    assert (found["then"], [one["id"] for one in found["broke"]]) == (green.id, ["a"])
    assert found["removed"] == found["new"] == []


@pytest.mark.parametrize(("changed_at", "is_shown"), [(HOUR - 1, False), (HOUR, True), (HOUR + 600, True)])
def test_a_preceding_change_is_never_older_than_the_last_pass(saved, changed_at, is_shown):
    change = f"Deployment chat/synapse: created by kustomize-controller at {at(changed_at)[:19]}Z"
    saved.add("a")
    saved.add(failing("a", Cause("Deployment chat/synapse", "CrashLoopBackOff", change=change)))
    assert (change in saved.words(), change in saved.read("results.json")) == (is_shown, is_shown)
    assert ("Preceding change: none was found since that pass" in saved.words()) is not is_shown


def test_a_scenario_links_to_all_its_causes_and_each_has_its_own_command(saved):
    first, second = (
        Cause("Deployment chat/synapse", "CrashLoopBackOff"),
        Cause("Service web/web", "NoSuchPort"),
    )
    saved.add(failing("a", first, second), failing("b", first))
    rows = re.findall(r'<li class="failure .*?</li>', saved.read(), re.DOTALL)
    assert [re.findall(r'href="#(cause-\d)"', row) for row in rows] == [["cause-1", "cause-2"], ["cause-1"]]
    commands = [re.findall(r"clusterspec run [^<]*", row) for row in rows]
    assert commands == [[f"clusterspec run --inventory=inventory.toml {name}"] for name in "ab"]


ROADMAP = Roadmap(
    "Plans",
    (
        RoadmapLine("Now", "The VPS passes TLS through", ("a",), products=(Product("the VPS' SNI proxy"),)),
        RoadmapLine("Now", "Matrix", ("b",), products=(Product("Synapse", ("synapse",)),)),
        RoadmapLine("Now", "All is healthy", ("c",), products=(Product("Gitea", ("gitea",)),)),
    ),
)
VPS_WORKS = (Hop("VPS 192.0.2.1", "ok"),)
SYNAPSE = Cause("Deployment chat/synapse", "CrashLoopBackOff", affects=("chat.example.org",), path=VPS_WORKS)
WEB = Cause("Service web/web", "NoSuchPort", affects=("example.org",), path=VPS_WORKS)
VPS = Cause("VPS 192.0.2.1", "ConnectionRefused", affects=("example.org",))


@pytest.mark.parametrize(
    ("scenarios", "states"),
    [
        (("a",), ["holds", "holds", "holds"]),
        ((failing("a", SYNAPSE, WEB),), ["not covered", "fails", "holds"]),
        ((failing("a", SYNAPSE), "b"), ["not covered", "holds", "holds"]),
        ((failing("a", WEB, VPS),), ["fails", "holds", "holds"]),
        ((failing("a", replace(SYNAPSE, suspect=True)),), ["fails", "holds", "holds"]),
        (("a:fail",), ["fails", "holds", "holds"]),
        ((failing("c", SYNAPSE, tags=("health",)),), ["holds", "fails", "fails"]),
    ],
)
def test_a_roadmap_line_keeps_its_result_and_fails_only_for_its_own_cause(saved, scenarios, states):
    saved.add("a", "b", "c", roadmap=ROADMAP)
    saved.add(*scenarios, roadmap=ROADMAP)
    assert [line["state"] for line in saved.results["roadmap"]["lines"]] == states
    assert find_broken_links(saved.out) == []
