"""A line of the roadmap holds only by scenarios that passed, and every line of the shipped one has scenarios."""

import json
import re
from dataclasses import replace

import jsonschema
import pytest

from clusterspec.core import paths
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.journeys.features.loading import load_tags_by_name
from clusterspec.lab import stand_ins, variants
from clusterspec.reports.evaluation.roadmap import State, evaluate_lines
from clusterspec.reports.evaluation.run_evaluation import evaluate_run, is_planned
from clusterspec.reports.exports import results
from clusterspec.reports.pages import html
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Observation, Pin, Roadmap, RoadmapLine, Roles, Run, Verdict
from clusterspec.runner.collection.roadmap import resolve_selectors
from clusterspec.target.inventory import InventoryErrors, load, needs, roadmap
from tests.unit.reports.made import every_verdict, run, scenario, step
from tests.unit.reports.test_page import Page

OWN = '[[sections]]\ntitle = "Now"\n[[sections.lines]]\ntext = "Büro"\nscenarios = ["node-clocks"]\n'
ARR = {"Radarr", "Sonarr", "Prowlarr", "Bazarr"}
OF_NO_LINE = {
    *("forwarded ports and a dual-stack Service", "Traefik's own definitions", "that provider"),
    *("applications with uploads and WebSockets", "the token by which Talos' nodes join"),
    *("the status updates of ingress-nginx", "CloudNativePG's own images", "an object store"),
    *("Velero's own images", "cert-manager, for the plugin barman-cloud"),
}
OTHER_PLATFORM = """
cluster = { name = "orchard", context = "orchard", conventions = false, domain = "orchard.example.net" }
nodes = [{ name = "apple", role = "controlplane", address = "192.168.42.11" }]
services.cert-manager.namespace = "certificates"
metrics.service = "observability/prometheus"
alerts.service = "observability/alertmanager"

[acme]
issuer = "public-acme"
environment = "production"
production.directory = "https://acme.example:14000/dir"
staging.directory = "https://acme-staging.example:15000/dir"
"""


def lines_of(made, judged):
    return evaluate_lines(made, judged, results.get_table(made, judged))


def with_line(*names):
    line = RoadmapLine("Now", "<b>A line", tuple(f"steps/made.py::{name}" for name in names))
    return run(*every_verdict(), roadmap=Roadmap("Plans", (line,)))


@pytest.mark.parametrize(
    ("names", "state"),
    [
        (("holds", "is planned and passes"), "holds"),
        (("holds", "is planned", "does not hold"), "fails"),
        (("holds", "needs power", "is planned"), "planned"),
        (("holds", "needs power"), "not covered"),
        (("holds", "cannot be seen"), "not covered"),
        (("holds", "was not reached"), "not covered"),
        (("holds", "was left out"), "not covered"),
        ((), "not covered"),
    ],
)
def test_the_state_of_a_roadmap_line_follows_from_its_scenario_verdicts(names, state):
    made = with_line(*names)
    assert results.build_document(made, evaluate_run(made))["roadmap"]["lines"][0]["state"] == state


PASSES, FAILS, UNSEEN, PLANNED = "holds", "does not hold", "cannot be seen", "is planned"
UNSUPPORTED, LEFT_OUT = "needs power", "was left out"


def state_of(roles, *, conventions=False, pins=()):
    line = RoadmapLine("Now", "A line", roles.scenarios, roles=roles)
    named = (replace(each, id=each.name) for each in every_verdict())
    pinned = {name: Pin("conformance", "run") for name in pins}
    made = run(*named, roadmap=Roadmap("Plans", (line,), conventions), pins=pinned)
    made = codec.from_json(Run, codec.to_json(made))
    return results.build_document(made, evaluate_run(made))["roadmap"]["lines"][0]["state"]


@pytest.mark.parametrize(
    ("convention", "without", "with_them"),
    [
        (PASSES, "holds", "holds"),
        (UNSUPPORTED, "holds", "not covered"),
        (LEFT_OUT, "holds", "not covered"),
        (UNSEEN, "not covered", "not covered"),
        (FAILS, "fails", "fails"),
    ],
)
def test_platform_specific_checks_are_required_only_if_the_inventory_enables_them(
    convention, without, with_them
):
    roles = Roles((PASSES,), conventions=(convention,))
    assert (state_of(roles), state_of(roles, conventions=True)) == (without, with_them)


@pytest.mark.parametrize(
    ("roles", "state"),
    [
        (Roles(either=((UNSUPPORTED,), (PASSES,))), "holds"),
        (Roles(either=((PLANNED,), (PASSES,), (LEFT_OUT,))), "holds"),
        (Roles(either=((PASSES,), (FAILS,))), "fails"),
        (Roles(either=((PASSES,), (UNSEEN,))), "not covered"),
        (Roles(either=((UNSUPPORTED,), (PLANNED,))), "planned"),
        (Roles(either=((PASSES, UNSUPPORTED), (PASSES, LEFT_OUT))), "not covered"),
        (Roles((UNSUPPORTED,), either=((PASSES,), (PLANNED,))), "not covered"),
        (Roles(where_supported=(PASSES, UNSUPPORTED)), "holds"),
        (Roles((PASSES,), supporting=(UNSUPPORTED, LEFT_OUT, PLANNED)), "holds"),
        (Roles((PASSES,), supporting=(FAILS,)), "fails"),
        (Roles((PASSES,), supporting=(UNSEEN,)), "not covered"),
        (Roles(supporting=(PASSES,)), "not covered"),
        (Roles(supporting=(FAILS,)), "fails"),
        (Roles(where_supported=(PASSES, LEFT_OUT)), "not covered"),
        (Roles((UNSUPPORTED,), where_supported=(PASSES, UNSUPPORTED)), "not covered"),
    ],
)
def test_alternative_and_optional_scenarios_decide_the_state_of_a_line(roles, state):
    assert state_of(roles) == state


@pytest.mark.parametrize(
    "roles",
    [
        Roles(where_supported=(UNSUPPORTED,)),
        Roles(where_supported=(UNSUPPORTED,), conventions=(PASSES,)),
        Roles((LEFT_OUT,), conventions=(PASSES,)),
        Roles(either=((UNSUPPORTED,), (LEFT_OUT,)), conventions=(PASSES,)),
    ],
)
def test_a_line_without_a_passing_requirement_is_not_covered(roles):
    assert state_of(roles) == state_of(roles, conventions=True) == "not covered"


def test_an_unsupported_optional_scenario_that_is_pinned_leaves_its_line_not_covered():
    assert state_of(Roles(where_supported=(PASSES, UNSUPPORTED)), pins=[UNSUPPORTED]) == "not covered"


def test_a_run_saved_without_roles_requires_every_scenario():
    saved = codec.to_json(with_line(PASSES, UNSUPPORTED))
    del (
        saved["roadmap"]["conventions"],
        saved["roadmap"]["lines"][0]["roles"],
        saved["roadmap"]["lines"][0]["parts"],
    )
    made = codec.from_json(Run, saved)
    assert results.build_document(made, evaluate_run(made))["roadmap"]["counts"]["not covered"] == 1


def test_the_roadmap_appears_in_the_record_the_results_and_the_page(tmp_path):
    made = codec.from_json(Run, codec.to_json(with_line("does not hold", "was left out")))
    jsonschema.validate(
        results.build_document(made, evaluate_run(made)), json.loads(results.SCHEMA_FILE.read_text())
    )
    source = html.render(made, evaluate_run(made), tmp_path, Redactor())
    assert "roadmap" in Page(source).ids
    assert "&lt;b&gt;A line" in source
    assert "1 fail, 1 in no run" in source


@pytest.mark.parametrize(
    ("names", "sentence"),
    [
        (["holds"], "done. 1 of 1 line holds (1 against an unidentified product)."),
        (["was left out"] * 2, "not done. 0 of 2 lines hold. Open: 2 in no run."),
        (
            ["holds", "needs power", "does not hold", "was left out"],
            (
                "not done. 1 of 4 lines holds (1 against an unidentified product). "
                "Open: “<does not hold” (fails); “<needs power” (not covered); 1 in no run."
            ),
        ),
        (["is planned"] * 6, f"not done. 0 of 6 lines hold. Open: {'“<is planned” (planned); ' * 4}2 more."),
    ],
)
def test_a_run_says_whether_the_first_section_is_done(tmp_path, names, sentence):
    first = (RoadmapLine("Next steps", f"<{name}", (f"steps/made.py::{name}",)) for name in names)
    made = run(*every_verdict(), roadmap=Roadmap("Plans", (*first, RoadmapLine("Later", "Not built"))))
    assert results.describe_next_steps(made, evaluate_run(made)) == f"Roadmap, Next steps: {sentence}"
    header = html.render(made, evaluate_run(made), tmp_path, Redactor()).partition("</header>")[0]
    assert f"Next steps: {sentence.replace('<', '&lt;')}" in header


def test_a_run_without_a_roadmap_or_without_a_cluster_has_no_next_steps():
    for made in (run(*every_verdict()), replace(with_line("holds"), provider="none")):
        assert results.describe_next_steps(made, evaluate_run(made)) == ""


@pytest.mark.parametrize(("ways", "shown"), [(("slow", "quick"), 2), (("slow", "left out"), 0)])
def test_times_of_alternatives_are_compared_only_if_both_pass(tmp_path, ways, shown):
    def way(name, seconds):
        seen = Observation("the name", "is public", waited=seconds, within=400.0)
        return scenario(name, id=name, steps=(step("Then it is public", observations=(seen,)),))

    line = RoadmapLine("Now", "A line", ways, roles=Roles(either=tuple((each,) for each in ways)))
    made = run(way("slow", 41.0), way("quick", 12.0), roadmap=Roadmap("Plans", (line,)))
    source = html.render(made, evaluate_run(made), tmp_path, Redactor())
    assert len(re.findall(r"<b>after (?:41|12)\D", source)) == shown


@pytest.fixture(scope="module")
def named():
    return load_tags_by_name(paths.FEATURES, lambda: load(paths.LAB_INVENTORY))


def holding(named, verdict_of, *, conventions):
    """The shipped lines that hold in a run whose scenarios have these verdicts, by name and tags."""
    shipped = replace(
        resolve_selectors(roadmap.read(roadmap.BUILTIN_ROADMAP), named), conventions=conventions
    )
    recorded = (
        scenario(str(name), verdict_of(name, tags), id=str(name), tags=("planned",) * is_planned(tags))
        for name, tags in named.items()
    )
    made = run(*recorded, roadmap=shipped)
    return {each.written.text for each in lines_of(made, evaluate_run(made)) if each.state is State.HOLDS}


def test_roadmap_lines_are_met_on_another_platform_if_their_required_scenarios_pass(named, tmp_path):
    """It has what the variant `gateway` has, and all passes that its inventory supports."""
    (tmp_path / "other.toml").write_text(OTHER_PLATFORM)
    other = load(tmp_path / "other.toml")

    def verdict_of(name, tags):
        row = {"party": name.row.partition(",")[0]}
        if any(tag.startswith("requires:") or tag == "decision" for tag in tags):
            return Verdict.UNSUPPORTED
        if is_planned(tags):
            return Verdict.FAIL
        wanted = needs.parse_needs((tag for tag in tags if "<" not in tag or "<party>" in tag), row)
        return Verdict.UNSUPPORTED if needs.explain_first_unmet(other, wanted) else Verdict.PASS

    assert holding(named, verdict_of, conventions=False) == {
        "All services are healthy",
        "All websites have certificates of the chosen ACME environment",
        "Prometheus collects the metrics of every node",
        "Alerts reach the operator",
        "All nodes are Ready",
        "cert-manager obtains and renews certificates",
        "The identity provider answers, and publishes its signing keys",
    }


@pytest.mark.parametrize("failing", ["planned-service", "planned-service-login"])
def test_an_application_line_is_not_met_if_its_health_or_login_scenario_fails(named, failing):
    found = holding(
        named, lambda name, _: Verdict.FAIL if name.id == failing else Verdict.PASS, conventions=True
    )
    assert not {text.split()[0] for text in found if " responds " in text} & ARR


def test_a_build_of_a_destroyed_cluster_decides_all_next_steps(named):
    """`-m bootstrap` then leaves out the destroy scenarios, and on a real cluster those that need the lab."""
    selected = (
        scenario(str(name), id=str(name))
        for name, tags in named.items()
        if {"bootstrap", "acceptance"} & tags
        and not {"destroys", "requires:units", "requires:throwaway"} & tags
    )
    made = run(*selected, roadmap=resolve_selectors(roadmap.read(roadmap.BUILTIN_ROADMAP), named))
    assert "Next steps: done." in results.describe_next_steps(made, evaluate_run(made))


def test_a_passing_login_scenario_alone_meets_no_roadmap_line(named):
    def verdict_of(name, _):
        return Verdict.PASS if name.id == "planned-service-login" else Verdict.FAIL

    assert holding(named, verdict_of, conventions=True) == set()


def test_the_builtin_roadmap_names_each_product_for_which_a_lab_has_a_substitute():
    """A line that forgot one would not show its substitute."""
    # A smaller lab records no roadmap.
    labs = [[], *([name] for name in variants.list_names() if not variants.find_subset([name]))]
    replaced = {part for chosen in labs for part, _ in stand_ins.for_variants(chosen).values()}
    lines = roadmap.read(roadmap.BUILTIN_ROADMAP).lines
    parts = {part for line in lines for part in line.parts or ()}
    products = {product.name for line in lines for product in line.products}
    assert [line.text for line in lines if line.scenarios and not line.products] == []
    assert parts - replaced == set()
    assert replaced - parts - products == OF_NO_LINE


def test_the_builtin_roadmap_references_only_existing_scenarios_and_all_planned_ones(named):
    lines = resolve_selectors(roadmap.read(roadmap.BUILTIN_ROADMAP), named).lines
    used = {each for line in lines for each in line.scenarios}
    assert [line.text for line in lines if not line.scenarios and not line.note] == []
    assert used - set(map(str, named)) == set()
    assert {str(name) for name, tags in named.items() if is_planned(tags)} - used == set()


def test_every_scenario_is_assigned_to_a_roadmap_line_or_to_the_beyond_list(named):
    shipped = resolve_selectors(roadmap.read(roadmap.BUILTIN_ROADMAP), named)
    assigned = {*shipped.beyond, *(name for line in shipped.lines for name in line.scenarios)}
    assert assigned == set(map(str, named)), "add it to a line or to `beyond` in features/roadmap.toml"


@pytest.mark.parametrize(
    ("failing", "line"),
    [
        ("due-certificate-renewed", "cert-manager obtains and renews certificates"),
        ("axfr-grown-zone", "The zone reaches the VPS by AXFR, despite the tailnet's MTU"),
        ("switch-issues-certificate", "The ACME environment can be switched"),
        ("gitea-restore", "A backup can be restored"),
        ("powerdns-restore", "A backup can be restored"),
        ("destroy-leaves-no-trace", "The sealing key outlives the cluster"),
        ("commit-applied", "Flux applies the repository"),
        ("no-notify-reaches-vps", "NOTIFY stays off"),
        ("talos-version", "The nodes run Talos"),
        ("tailnet-route-forwards", "The VPS reaches the VIPs through the tailnet"),
    ],
)
def test_a_line_fails_if_one_of_its_scenarios_fails(named, failing, line):
    made = run(
        scenario(failing, Verdict.FAIL, id=failing),
        roadmap=resolve_selectors(roadmap.read(roadmap.BUILTIN_ROADMAP), named),
    )
    assert line in {
        item.written.text for item in lines_of(made, evaluate_run(made)) if item.state is State.FAILS
    }


def test_the_builtin_roadmap_includes_items_that_the_lab_cannot_build():
    subjects = "\n".join(
        subject
        for line in roadmap.read(roadmap.BUILTIN_ROADMAP).lines
        for subject in (line.text, *(product.name for product in line.products))
    )
    items = (
        *(
            "Bank-Vaults",
            "libsecret",
            "Harbor's Terraform provider",
            "recovery are documented",
            "different tools",
        ),
        *(
            "run Talos",
            "ephemeral token",
            "PowerDNS webhook",
            "Technitium",
            "kagent",
            "transcodes",
            "ZFS and NFS",
        ),
    )
    assert [item for item in items if item not in subjects] == []


@pytest.mark.parametrize("daily", ["git-push-and-clone", "image-pushed-and-pulled", "firecrawl-scrapes"])
def test_the_builtin_roadmap_includes_the_everyday_use_scenarios(daily):
    assert [line for line in roadmap.read(roadmap.BUILTIN_ROADMAP).lines if daily in line.scenarios]


def inventory(folder, text, encoding="utf-8"):
    (folder / "plans.toml").write_text(text, encoding=encoding, newline="\r\n")
    (folder / "home.toml").write_text('[cluster]\nname = "home"\ncontext = "home"\nroadmap = "plans.toml"')
    return load(folder / "home.toml")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_custom_roadmap_file_is_read_in_utf8_or_utf16(tmp_path, encoding):
    found = roadmap.read(inventory(tmp_path, OWN, encoding).cluster.roadmap)
    assert found.lines == (RoadmapLine("Now", "Büro", ("node-clocks",)),)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (OWN.replace("scenarios", "scenario"), 'did you mean "scenarios"'),
        (f"schema = 2\n{OWN}", "upgrade clusterspec"),
        ("", "at least one table"),
        (f'{OWN}either = ["a", "b"]', "two or more lists"),
        (f'{OWN}either = [["a"], []]', "none of them empty"),
        (OWN.replace("scenarios", "conventions"), "only in addition to other scenarios"),
        (f'{OWN}parts = "Vault"', "a list of the components that substitutes"),
        (f'{OWN}products = ["Vault"]', "names from the table [products]"),
        (f'products.Vault.image = ["vault"]\n{OWN}', 'did you mean "images"'),
        (f'products.Vault = "vault"\n{OWN}', "a table with images"),
        (f'beyond = "risks"\n{OWN}', "a list of ids"),
    ],
    ids=[
        "key",
        "newer",
        "empty",
        "flat",
        "empty-alternative",
        "no-promise",
        "parts",
        "undefined-product",
        "product-key",
        "product-type",
        "beyond",
    ],
)
def test_errors_in_a_custom_roadmap_are_reported_as_inventory_errors(tmp_path, text, said):
    with pytest.raises(InventoryErrors) as raised:
        inventory(tmp_path, text)
    assert said in str(raised.value)
