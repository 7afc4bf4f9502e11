"""A scenario that names a product is reported with the substitute that ran instead."""

from dataclasses import replace

import pytest

from clusterspec.lab import stand_ins
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import StandIn, Verdict
from clusterspec.reports.text import console
from tests.unit.reports.made import run, scenario

LOKI = "Substitute for Loki: VictoriaLogs and vlagent"


def make_run(title, images, verdict=Verdict.FAIL, **fields):
    versions = {f"image {image}": "1" for image in images}
    return run(replace(scenario("one", verdict), name=title, **fields), versions=versions)


def make_lab_run(title, verdict=Verdict.FAIL, **fields):
    substitutes = tuple(StandIn(name, *entry) for name, entry in stand_ins.for_variants(()).items())
    recorded = make_run(title, ["lab/kustomize-controller", "lab/powerdns"], verdict, **fields)
    return stand_ins.classify_substitutes(replace(recorded, stand_ins=substitutes), None)


def list_substitutes(recorded):
    return list(evaluate_run(recorded).results[0].substitutes)


@pytest.mark.parametrize(
    ("title", "expected"),
    [
        ("Loki's retention is sufficient", [LOKI]),
        ("Harbor's cache stores images", ["Substitute for Harbor's cache: docker-registry"]),
        ("Harbor serves images from Harbor's cache", ["Substitute for Harbor: docker-registry"]),
        ("authentik has a user", ["Substitute for authentik: Keycloak"]),
        ("Flux deploys PowerDNS and cert-manager", []),
        ("The Secret loki/Loki-token exists", []),
    ],
)
def test_a_scenario_names_the_labs_substitutes_for_its_products(title, expected):
    assert list_substitutes(make_lab_run(title)) == expected


@pytest.mark.parametrize(
    ("title", "images", "expected"),
    [
        (
            "Loki has logs",
            ["victoriametrics/victoria-logs"],
            ["Substitute for Loki: victoriametrics/victoria-logs"],
        ),
        ("Loki has logs", ["victoriametrics/victoria-logs", "grafana/loki"], []),
        ("Harbor has an image", ["library/registry"], ["Substitute for Harbor: library/registry"]),
        ("Harbor has an image", ["library/registry", "goharbor/harbor-core"], []),
        ("authentik has a user", ["dexidp/dex", "keycloak"], ["Substitute for authentik: keycloak"]),
        ("Loki has logs", [], []),
    ],
)
def test_a_substitute_is_recognized_by_its_image_without_a_roadmap(title, images, expected):
    assert list_substitutes(make_run(title, images)) == expected


def test_a_scenario_that_did_not_use_the_cluster_names_no_substitute():
    assert list_substitutes(make_lab_run("Loki has logs", Verdict.UNSUPPORTED)) == []
    repository_check = make_lab_run("Loki is pinned", feature_file="features/decisions/repository/a.feature")
    assert list_substitutes(repository_check) == []


def test_the_terminal_names_the_substitute_under_a_failure():
    recorded = make_lab_run("Loki has logs")
    digest = build_digest(recorded, evaluate_run(recorded))
    assert f"  {LOKI}" in console.format_digest(digest, console.Style())
