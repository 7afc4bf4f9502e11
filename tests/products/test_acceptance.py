"""Faults that appear after the rebuild turn `pytest -m bootstrap` red, each with its cause.

The report is in reports/out/proof/acceptance.
"""

import subprocess
import sys
from fnmatch import fnmatchcase

from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.placeholders import expand_text
from tests import shared_lab as labs
from tests.products import acceptance_faults
from tests.unit.lab.faults.test_catalogue import TARGET

SCENARIOS = {
    "transfers_refused": "axfr-complete[the VPS]",
    "admin_group_forgotten": "sso-admin[Gitea]",
    "tls_secret_missing": "hosts-have-certificates",
    "unsafe_sysctl_not_allowed": "node-sysctls",
}


def test_faults_after_the_build_fail_the_bootstrap_profile():
    out = labs.REPORTS / "acceptance"
    options = ("-m", "bootstrap", f"--run-dir={out}", *(f"--fault={slug}" for slug in SCENARIOS))
    argv = (sys.executable, "-m", "pytest", "-p", acceptance_faults.__name__, *options)
    done = subprocess.run(argv, cwd=labs.ROOT, capture_output=True, text=True, check=False)
    outcome = labs.outcome(done.returncode, done.stdout + done.stderr, out)
    (out / "output.txt").write_text(outcome.said)
    controls = {name: outcome.verdicts.get(name) for name in ("destroy-leaves-no-trace", "sso-admin[Vault]")}
    assert (outcome.code, controls) == (1, dict.fromkeys(controls, "pass")), outcome.end
    faults = {**discover(), acceptance_faults.MOVED.slug: acceptance_faults.MOVED}
    for slug, name in SCENARIOS.items():
        fault, causes = faults[slug], outcome.scenarios[name]["diagnosis"]
        assert outcome.verdicts[name] == "fail"
        assert any(
            fault.cause in {cause["reason"], cause["slug"]}
            and fnmatchcase(cause["object"], expand_text(TARGET, fault.object))
            for cause in causes
        ), causes
