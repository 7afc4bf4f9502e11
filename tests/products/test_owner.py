"""The variant `owner` of the lab: it is rebuilt twice in a row, and then conformance has no red and no unknown.

The report is in reports/out/proof/owner.
"""

import json
import os
import subprocess
import sys

import pytest

from clusterspec.provisioning.lab import variants
from clusterspec.provisioning.lab.lab import HOME
from tests import shared_lab as labs

NAME = f"owner-{labs.CHECKOUT}"
OUT = labs.REPORTS / "owner"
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


def run(*words):
    environment = {**os.environ, "CLUSTERSPEC_LAB_NAME": NAME}
    return subprocess.run(
        [sys.executable, "-m", *words],
        cwd=labs.ROOT,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )


def lab(command):
    done = run("clusterspec", "lab", command, "--variant=owner")
    assert done.returncode == 0, (done.stderr + done.stdout)[-6000:]
    return done.stdout.strip()


@pytest.fixture(scope="module", autouse=True)
def _built():
    try:
        lab("down")
        lab("up")
        yield
    finally:
        lab("down")


def test_the_rebuild_passes_twice_in_a_row():
    identity = HOME / NAME / "identity"
    clusters = [identity.read_text()]
    for _ in range(2):
        lab("rehearse")
        clusters.append(identity.read_text())
    assert len(set(clusters)) == 3


def test_conformance_has_no_red_and_no_unknown():
    (OUT / "results.json").unlink(missing_ok=True)
    options = (
        "-m",
        "conformance",
        "-n",
        "6",
        "--keep",
        f"--inventory={lab('inventory')}",
        f"--run-dir={OUT}",
    )
    done = run("pytest", *options)
    outcome = labs.outcome(done.returncode, done.stdout + done.stderr, OUT)
    fine = {"pass", "planned", "unsupported"}
    assert {name: one for name, one in outcome.verdicts.items() if one not in fine} == {}, outcome.end
    assert {name: outcome.verdicts.get(name) for name in WITH_ITS_SHAPES} == dict.fromkeys(
        WITH_ITS_SHAPES, "pass"
    )
    assert outcome.code == 0, outcome.end
    (owner,) = variants.load(["owner"])
    assert [name for name in owner.stand_ins if json.dumps(name) not in json.dumps(outcome.results)] == []
