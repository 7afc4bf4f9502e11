"""The lab of a variant, for the tests of that variant. Their reports are in reports/out/proof/VARIANT.

If this checkout's lab runs with the variant, it is used and left running. Otherwise one is built, and removed.
"""

import os
import subprocess
import sys
from contextlib import contextmanager
from fnmatch import fnmatchcase

from clusterspec.lab import machine
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.provider import lab_name
from tests import shared_lab as labs
from tests.unit.lab.faults.test_catalogue import TARGET


class VariantLab:
    """anew: never use the lab that runs."""

    def __init__(self, variant, *, anew=False, cluster="lab"):
        self.cluster = cluster
        self.kept = not anew and variant in _running_variants()
        self.variants = _running_variants() if self.kept else [variant]
        self.name = lab_name() if self.kept else f"{variant}-{labs.CHECKOUT}"
        self.home, self.reports = LABS_DIR / self.name, labs.REPORTS / variant
        self.faults = [fault for fault in discover().values() if fault.variant == variant]

    def _run(self, *words):
        environment = {**os.environ, "CLUSTERSPEC_LAB_NAME": self.name}
        argv = [sys.executable, "-m", *words]
        return subprocess.run(
            argv, cwd=labs.ROOT, env=environment, capture_output=True, text=True, check=False
        )

    def command(self, word):
        done = self._run("clusterspec", "lab", word, *(f"--variant={one}" for one in self.variants))
        assert done.returncode == 0, (done.stderr + done.stdout)[-6000:]
        return done.stdout.strip()

    @contextmanager
    def built(self):
        if self.kept:
            yield
            return
        try:
            self.command("down")
            self.command("up")
            yield
        finally:
            self.command("down")

    def batches(self, together):
        """The faults of each run; one that `together` does not name has a run of its own."""
        faults = {fault.slug: fault for fault in self.faults}
        alone = ((slug,) for slug in sorted(set(faults).difference(*together)))
        return [[faults[slug] for slug in slugs] for slugs in (*together, *alone)]

    def specification(self, report, *options, only=(), faults=(), inventory=None):
        """Run scenarios; attached, unless the inventory is that of the lab's provider."""
        out = self.reports / report
        (out / "results.json").unlink(missing_ok=True)
        done = self._run(
            *("pytest", "--keep", f"--confirm-target={self.cluster}", f"--run-dir={out}", *options),
            f"--inventory={inventory or self.home / 'inventory.toml'}",
            *(f"--scenario={name}" for name in only),
            *(f"--fault={fault.slug}" for fault in faults),
        )
        outcome = labs.outcome(done.returncode, done.stdout + done.stderr, out)
        assert outcome.verdicts, outcome.end
        assert "was not restored" not in outcome.said, outcome.end
        return outcome


def _running_variants():
    file = LABS_DIR / lab_name() / "variants"
    runs = file.exists() and machine.list_running(lab_name())
    return file.read_text().split() if runs else []


def red(outcome):
    """The reasons of the scenarios that are neither green, planned nor unsupported."""
    fine = {"pass", "planned", "unsupported"}
    return {name: one["reason"] for name, one in outcome.scenarios.items() if one["verdict"] not in fine}


def unnamed(outcome, *faults):
    """What the scenarios of these faults say, if they do not name the fault's cause and object."""
    return [
        f"{fault.slug}: {name}: {outcome.verdicts[name]}, {outcome.scenarios[name]['diagnosis']}"
        for fault in faults
        for name in fault.must_fail
        if not any(
            fault.cause in {cause["reason"], cause["slug"]}
            and fnmatchcase(cause["object"], expand_text(TARGET, fault.object))
            for cause in outcome.scenarios[name]["diagnosis"]
        )
    ]
