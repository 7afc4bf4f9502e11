"""A roadmap line states what it was tested against, from what the run observed."""

import json
from dataclasses import replace

import jsonschema
import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab import stand_ins, variants
from clusterspec.lab.images import definitions
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.evaluation.substitutes import BUILD, CANNED, IMITATION, KINDS, PRODUCT
from clusterspec.reports.exports import results
from clusterspec.reports.pages import html
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Product, Roadmap, RoadmapLine, Run, StandIn, Verdict
from clusterspec.target.inventory import roadmap
from tests.unit.reports.made import run, scenario

VAULT = Product("Vault", images=("vault",), scenarios=("vault-version",), alternatives=("openbao",))
JELLYFIN_STUB = StandIn("a web server with one answer of Jellyfin", "Jellyfin", kind=CANNED)
JELLYFIN_SCENARIO = "planned-service[Jellyfin, media streaming]"
LAB_IMAGE = "clusterspec.lab/coredns"


def make_run(name="responds", verdict=Verdict.PASS, images=(), substitutes=(), text="A line", **line_keys):
    return run(
        scenario(name, verdict, id=name),
        roadmap=Roadmap("Plans", (RoadmapLine("Now", text, (name,), **line_keys),)),
        versions={f"image {image}": "1" for image in images},
        stand_ins=tuple(substitutes),
    )


def evaluate_line(recorded):
    (line,) = results.build_document(recorded, evaluate_run(recorded))["roadmap"]["lines"]
    return line["state"], line["tested_against"]


@pytest.mark.parametrize(
    ("image", "kind", "expected"),
    [
        ("hashicorp/vault", None, ("holds", "the named product")),
        ("vault", BUILD, ("holds", "the named product")),
        ("quay.io/openbao/openbao", None, ("holds", "another real product")),
        ("vault", PRODUCT, ("holds", "another real product")),
        ("vault", IMITATION, ("holds", "an imitation")),
        ("vault", CANNED, ("not covered", "a canned response")),
        ("vault", "", ("holds", "an unidentified product")),
        ("busybox", BUILD, ("holds", "an unidentified product")),
        ("vault/my-vault", None, ("holds", "an unidentified product")),
    ],
)
def test_a_line_counts_as_tested_against_a_product_only_if_the_product_was_observed(image, kind, expected):
    substitutes = [] if kind is None else [StandIn("substitute", "Vault", kind=kind)]
    assert evaluate_line(make_run(images=[image], substitutes=substitutes, products=(VAULT,))) == expected


@pytest.mark.parametrize(
    ("kind", "expected"),
    [(BUILD, "the named product"), (PRODUCT, "another real product"), (IMITATION, "an imitation")],
)
def test_a_substitute_for_a_part_decides_what_a_line_was_tested_against(kind, expected):
    substitutes = [StandIn("a link", "Tailscale", kind=kind), StandIn("a script", "Reloader", kind=IMITATION)]
    recorded = make_run(images=["vault"], substitutes=substitutes, products=(VAULT,), parts=("Tailscale",))
    assert evaluate_line(recorded) == ("holds", expected)


@pytest.mark.parametrize(
    ("images", "expected"),
    [(["openbao"], "another real product"), (["vault", "openbao"], "the named product")],
)
def test_an_observed_alternative_for_a_part_is_a_substitute(images, expected):
    recorded = make_run(images=["gitea", *images], products=(Product("Gitea", ("gitea",)),), parts=("Vault",))
    lines = (*recorded.roadmap.lines, RoadmapLine("Now", "Another line", products=(VAULT,)))
    recorded = replace(recorded, roadmap=Roadmap("Plans", lines))
    line, _ = results.build_document(recorded, evaluate_run(recorded))["roadmap"]["lines"]
    assert line["tested_against"] == expected


@pytest.mark.parametrize(
    ("images", "kind", "state"),
    [
        (["vault"], None, "holds"),
        (["openbao"], None, "holds"),
        ([], None, "holds"),
        (["busybox"], PRODUCT, "holds"),
        (["busybox"], None, "not covered"),
        (["vault"], IMITATION, "not covered"),
    ],
)
def test_a_line_does_not_hold_for_a_product_that_it_names_and_that_did_not_run(tmp_path, images, kind, state):
    substitutes = [] if kind is None else [StandIn("substitute", "Vault", kind=kind)]
    recorded = make_run(images=images, substitutes=substitutes, text="Vault answers", products=(VAULT,))
    document = results.build_document(recorded, evaluate_run(recorded))
    jsonschema.validate(document, json.loads(results.SCHEMA_FILE.read_text()))
    (line,) = document["roadmap"]["lines"]
    assert (line["state"], line["did_not_run"]) == (state, [] if state == "holds" else ["Vault"])
    page = html.render(recorded, evaluate_run(recorded), tmp_path, Redactor())
    assert ("Vault did not run." in page) is (state != "holds")


@pytest.mark.parametrize("product", ["Harbor", "Google Drive", "NFS", "Reloader"])
def test_no_shipped_line_holds_for_a_product_that_the_lab_lacks(product):
    named = [line for line in roadmap.read(roadmap.BUILTIN_ROADMAP).lines if product in line.text]
    lines = tuple(
        replace(line, scenarios=("passes",), roles=None)
        for line in named
        if product in {subject.name for subject in line.products}
    )
    versions = {
        f"image clusterspec.lab/{image.name}": "1" for image in definitions.load(variants=["backlog"])
    }
    recorded = stand_ins.classify_substitutes(
        run(scenario("passes", id="passes"), roadmap=Roadmap("Plans", lines), versions=versions), ["backlog"]
    )
    evaluated = results.build_document(recorded, evaluate_run(recorded))["roadmap"]["lines"]
    assert {(line["state"], product in line["did_not_run"]) for line in evaluated} == {("not covered", True)}


def test_only_a_passing_scenario_identifies_a_product():
    assert evaluate_line(make_run("vault-version", products=(VAULT,))) == ("holds", "the named product")
    assert evaluate_line(make_run("vault-version", Verdict.FAIL, products=(VAULT,))) == (
        "fails",
        "an unidentified product",
    )


def test_a_line_without_products_never_counts_as_the_named_product():
    recorded = make_run(substitutes=[StandIn("Debian's Vault", "Vault", kind=BUILD)], parts=("Vault",))
    assert evaluate_line(recorded) == ("holds", "an unidentified product")


def test_the_least_realistic_product_decides_what_a_line_was_tested_against():
    recorded = make_run(images=["gitea", "openbao"], products=(Product("Gitea", ("gitea",)), VAULT))
    assert evaluate_line(recorded) == ("holds", "another real product")


@pytest.mark.parametrize(
    ("name", "verdict", "parts", "state"),
    [
        (JELLYFIN_SCENARIO, Verdict.PASS, None, "not covered"),
        (JELLYFIN_SCENARIO, Verdict.PASS, (), "not covered"),
        (JELLYFIN_SCENARIO, Verdict.FAIL, None, "fails"),
        ("film-plays", Verdict.PASS, ("Jellyfin",), "not covered"),
        ("nodes-ready", Verdict.PASS, None, "holds"),
    ],
)
def test_only_lines_that_rely_on_a_canned_response_become_not_covered(name, verdict, parts, state):
    assert evaluate_line(make_run(name, verdict, substitutes=[JELLYFIN_STUB], parts=parts))[0] == state


def test_canned_responses_are_recognized_in_a_run_saved_without_substitute_kinds():
    saved = codec.to_json(make_run(JELLYFIN_SCENARIO, substitutes=[JELLYFIN_STUB]))
    del saved["stand_ins"][0]["kind"], saved["roadmap"]["beyond"], saved["roadmap"]["lines"][0]["products"]
    assert evaluate_line(codec.from_json(Run, saved)) == ("not covered", "a canned response")


def test_the_report_shows_the_substitute_beside_the_line(tmp_path):
    keycloak = StandIn("<i>Keycloak", "authentik", kind=PRODUCT)
    recorded = make_run(images=["vault"], substitutes=[keycloak], products=(VAULT,), parts=("authentik",))
    page = html.render(recorded, evaluate_run(recorded), tmp_path, Redactor())
    summary = page.partition(">A line<")[2].partition("</summary>")[0]
    assert "Tested against <b>another real product</b>. For authentik: &lt;i&gt;Keycloak." in summary
    jsonschema.validate(
        results.build_document(recorded, evaluate_run(recorded)), json.loads(results.SCHEMA_FILE.read_text())
    )


@pytest.mark.parametrize("name", variants.list_names())
def test_every_substitute_has_one_kind(name):
    kinds = {
        stand_in.name: stand_in.kind for stand_in in stand_ins.classify_substitutes(run(), [name]).stand_ins
    }
    assert set(kinds.values()) <= set(KINDS)
    assert all(variant.stand_in_kinds.items() <= kinds.items() for variant in variants.load([name]))


@pytest.mark.parametrize(
    ("cluster", "images", "keys", "expected"),
    [
        ("lab", [LAB_IMAGE], [], []),
        ("lab", [LAB_IMAGE, "clusterspec.lab/cilium"], ["tailnet.control"], ["cilium", "tailnet"]),
        ("lab", [], ["services.jellyfin.namespace"], ["backlog"]),
        ("orchard", [LAB_IMAGE], [], ["gateway"]),
        ("minimal-lab", [LAB_IMAGE], [], ["minimal"]),
        ("lab", ["coredns/coredns", "clusterspec.lab/busybox"], ["services.jellyfin.namespace"], None),
        ("home", [], ["tailnet.control"], None),
    ],
)
def test_an_attached_run_recognizes_the_lab_and_its_variants(cluster, images, keys, expected):
    settings = {"cluster.preloaded_images": '["clusterspec.lab/*"]', **dict.fromkeys(keys, "set")}
    versions = {f"image {image}": "1" for image in images}
    recorded = run(cluster=cluster, provider="existing", versions=versions, settings=settings)
    assert stand_ins.detect_attached_variants(recorded) == expected


def test_a_line_about_the_checkout_of_the_backlog_variant_rests_on_the_sample_repository():
    repository = Product(stand_ins.SAMPLE_REPOSITORY.stands_for, scenarios=("hook-refuses",))
    recorded = make_run("hook-refuses", products=(repository,))
    assert evaluate_line(recorded) == ("holds", "the named product")
    assert evaluate_line(stand_ins.classify_substitutes(recorded, ["backlog"])) == ("holds", "an imitation")
