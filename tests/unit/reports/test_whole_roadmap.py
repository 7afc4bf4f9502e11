"""One page has the roadmap by the newest results of the lab and its variants."""

import json

import pytest

from clusterspec.cli import main
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Product, Roadmap, RoadmapLine, StandIn, Verdict
from tests.unit.reports.made import run, scenario

PASS, FAIL = Verdict.PASS, Verdict.FAIL
PLANS = Roadmap(
    "Plans",
    (
        RoadmapLine(
            "Now", "<b>Pods", ("reach", "survive"), products=(Product("Cilium", images=("cilium",)),)
        ),
        RoadmapLine("Now", "Names", ("resolve",)),
    ),
)
FLANNEL = StandIn("flannel", "Cilium", kind="product")
PEBBLE = StandIn("Pebble", "Let's Encrypt")
CILIUM = {"settings": {"cluster.variants": '["cilium"]'}, "stand_ins": (PEBBLE,)}


class Runs:
    """Each saved run is newer than the one before; the first is of the commit c1."""

    def __init__(self, out, capsys):
        self.out, self.capsys, self.saved = out, capsys, 0

    def save(self, verdicts, below="", images=(), **more):
        self.saved += 1
        name = f"2025121{self.saved}T210411Z-0001"
        versions = {"specification": f"0.2.0+c{self.saved}", **dict.fromkeys(images, "1")}
        usual = {"cluster": "lab", "provider": "lab", "roadmap": PLANS, "stand_ins": (FLANNEL, PEBBLE)}
        recorded = (scenario(each, verdict, id=each) for each, verdict in verdicts.items())
        usual["selection"] = "-k some"
        folder = self.out / below / "runs" / name
        folder.mkdir(parents=True)
        made = run(*recorded, id=name, versions=versions, **usual | more)
        (folder / "run.json").write_text(json.dumps(codec.to_json(made)))

    def command(self, *words):
        return main(["report", "fleet", f"--run-dir={self.out}", "--output=json", "--roadmap", *words])

    def lines(self):
        assert self.command() == 0
        return json.loads(self.capsys.readouterr().out)["lines"]

    def pods(self):
        line = self.lines()[0]
        return line["state"], {each["place"]: (each["state"], each["commits"]) for each in line["places"]}


@pytest.fixture
def runs(tmp_path, capsys):
    return Runs(tmp_path, capsys)


BOTH = {"reach": PASS, "survive": PASS}


def test_a_line_shows_the_variant_commit_and_substitutes_with_which_it_was_met(runs):
    runs.save(BOTH)
    runs.save(BOTH, images=["image quay.io/cilium/cilium"], **CILIUM)
    assert runs.pods() == (
        "holds with real parts",
        {"lab": ("holds with stand-ins", ["c1"]), "variant cilium": ("holds with real parts", ["c2"])},
    )
    page = (runs.out / "roadmap.html").read_text()
    assert (
        "1 of 2 lines holds: 1 against the named product, 0 against another real product, 0 against an imitation; "
        "0 red, 0 planned, 1 not covered." in page
    )
    assert "&lt;b&gt;Pods" in page
    assert "For Cilium: flannel" in page


def test_a_variant_that_omits_a_substitute_does_not_count_as_the_named_product(runs):
    runs.save(BOTH)
    runs.save(BOTH, **CILIUM)
    line = runs.lines()[0]
    assert (line["state"], line["tested_against"]) == ("holds with stand-ins", "another real product")
    assert line["places"][1]["tested_against"] == "an unidentified product"


def test_a_line_is_not_covered_by_an_attached_run_on_canned_responses(runs):
    name = "planned-service[Jellyfin, media streaming]"
    roadmap = Roadmap("Plans", (RoadmapLine("Now", "Jellyfin", (name,)),))
    images = ["image clusterspec.lab/coredns", "image clusterspec.lab/jellyfin"]
    runs.save({name: PASS}, images=images, roadmap=roadmap, provider="existing", stand_ins=())
    (line,) = runs.lines()
    assert (line["state"], line["tested_against"]) == ("not covered", "a canned response")


def test_every_substitute_counts_for_a_line_that_lists_no_parts(runs):
    runs.save({"resolve": PASS}, **CILIUM)
    assert runs.lines()[1]["state"] == "holds with stand-ins"


@pytest.mark.parametrize("verdict", [FAIL, Verdict.UNKNOWN, Verdict.NOT_RUN])
@pytest.mark.parametrize("roadmap", [PLANS, None], ids=["with", "without"])
def test_a_line_that_is_red_in_any_variant_is_red(runs, verdict, roadmap):
    runs.save({"survive": verdict}, roadmap=roadmap, **CILIUM)
    runs.save(BOTH)
    assert runs.pods()[0] == "red"
    assert 'class="goal pass"' not in (runs.out / "roadmap.html").read_text()


def test_two_clusters_with_one_name_are_two_places(runs):
    existing = {"provider": "existing", "cluster": "home", "stand_ins": ()}
    runs.save({"reach": PASS, "survive": FAIL}, identity="aaaaaaaa-1", **existing)
    runs.save(BOTH, identity="bbbbbbbb-2", **existing)
    assert (runs.pods()[0], set(runs.pods()[1])) == ("red", {"home (aaaaaaaa)", "home (bbbbbbbb)"})


def test_the_newest_result_of_each_scenario_is_used(runs):
    runs.save({"reach": PASS, "survive": FAIL})
    runs.save({"reach": PASS})
    assert runs.pods()[0] == "red"
    runs.save({"survive": PASS})
    assert runs.pods()[1] == {"lab": ("holds with stand-ins", ["c3", "c2"])}
    runs.save({"survive": Verdict.UNSUPPORTED})
    assert runs.pods()[0] == "not covered"


def test_a_line_is_not_covered_by_partial_results_from_two_variants(runs):
    runs.save({"reach": PASS})
    runs.save({"survive": PASS}, **CILIUM)
    assert runs.pods()[0] == "not covered"


def test_fault_injection_runs_and_unreached_scenarios_are_ignored(runs):
    runs.save(BOTH)
    runs.save({"reach": FAIL}, faults=("pods_isolated",))
    runs.save({"reach": Verdict.NOT_RUN}, finished="")
    runs.save({"reach": Verdict.NOT_RUN}, interrupted="nothing was destroyed yet")
    assert runs.pods()[1] == {"lab": ("holds with stand-ins", ["c1"])}


def test_an_older_run_is_evaluated_against_its_own_roadmap_line(runs):
    stricter = Roadmap("Plans", (RoadmapLine("Now", "<b>Pods", ("reach", "survive", "more")),))
    runs.save(BOTH, roadmap=stricter, **CILIUM)
    runs.save({})
    assert runs.pods()[0] == "not covered"


@pytest.mark.parametrize(
    ("cluster", "below", "place", "stand_in"),
    [
        ("lab", "", "lab", "flannel and kube-proxy"),
        ("lab", "proof/tailnet/healthy", "variant tailnet", "Pebble"),
        ("orchard", "", "variant gateway", "a web server of this project"),
    ],
)
def test_a_run_attached_to_a_lab_lists_the_substitutes_of_its_variant(runs, cluster, below, place, stand_in):
    images = ["image clusterspec.lab/coredns"]
    runs.save({"resolve": PASS}, below, images, cluster=cluster, provider="existing", stand_ins=())
    (found,) = runs.lines()[1]["places"]
    assert found["place"] == place
    assert stand_in in found["stand_ins"]


def test_a_folder_without_runs_and_runs_without_a_roadmap_are_errors(runs):
    runs.save(BOTH, roadmap=None)
    for words, said in (((), "has a roadmap"), ((str(runs.out / "absent"),), "no run is saved")):
        assert runs.command(*words) != 0
        assert said in "".join(runs.capsys.readouterr())
