"""The variant `owner` of the lab: it is rebuilt twice in a row, and then conformance has no red and no unknown.

The report is in reports/out/proof/owner.
"""

import json

import pytest

from clusterspec.lab import variants
from tests.products.variant import VariantLab, red

LAB = VariantLab("owner", anew=True)
WITH_ITS_SHAPES = (
    *("sso-user[Gitea]", "sso-user[Matrix]", "sso-user[Vault]"),
    *("websites-answer-visitor", "website-chain-of-environment"),
    *(
        "cluster-has-vault-value",
        "external-secrets-refreshed",
        "no-object-holds-secret",
        "no-object-beside-git",
    ),
    *(
        "fetched-manifests-available",
        "git-push-and-clone",
        "image-pushed-and-pulled",
        "volume-moves",
        "custom-resources-ready",
    ),
)
"""Scenarios that must pass: `unsupported` would hide what the variant is there to show."""


@pytest.fixture(scope="module", autouse=True)
def _built():
    with LAB.built():
        yield


def test_the_rebuild_passes_twice_in_a_row():
    identity = LAB.home / "identity"
    clusters = [identity.read_text()]
    for _ in range(2):
        LAB.command("rehearse")
        clusters.append(identity.read_text())
    assert len(set(clusters)) == 3


def test_no_conformance_scenario_fails_or_is_unknown():
    outcome = LAB.specification("healthy", "-m", "conformance", "-n6", inventory=LAB.command("inventory"))
    assert red(outcome) == {}
    assert {name: outcome.verdicts.get(name) for name in WITH_ITS_SHAPES} == dict.fromkeys(
        WITH_ITS_SHAPES, "pass"
    )
    assert outcome.code == 0, outcome.end
    (owner,) = variants.load(["owner"])
    assert [name for name in owner.stand_ins if json.dumps(name) not in json.dumps(outcome.results)] == []
