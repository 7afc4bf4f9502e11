"""Rebuilds of the lab that take too long for `make test`. `CLUSTERSPEC_SEED` gives the same moments again."""

import random
import re
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

from clusterspec.lab.layers import rehearsal
from clusterspec.lab.layers.rehearsal import Rehearsal
from clusterspec.target.rebuild_journal import COMPLETE_ENTRY
from tests import shared_lab as labs
from tests.lab.test_kill import SEED
from tests.lab.test_rehearsal import provider
from tests.shared_lab import Kept

KILLS = 20
PHASES = (
    *("sentinels", "destroy 03-configuration", "destroy 02-services", "destroy 01-infrastructure"),
    *("residue", "procedure", "converge", "services", "again", "judge"),
)
LATEST = 1.5
"""Seconds after the beginning of a phase; most take longer."""


def test_a_rebuild_that_is_killed_at_random_moments_is_resumed(kept: Kept) -> None:
    chance, kills = random.Random(SEED), 0
    keys = _layer_00()
    while kills < KILLS:
        moments = sorted(chance.choices(PHASES, k=KILLS - kills), key=PHASES.index)
        before = kept.target().identity
        with provider().open_rehearsal() as rebuild:
            agreed = rebuild.plan()
            for phase in (*moments, ""):
                options = ("--resume",) * rebuild.journal.incomplete
                ended = rebuild.command(
                    agreed, *options, kill=_after(rebuild, phase, chance.uniform(0, LATEST))
                )
                assert ended[0] in {0, -signal.SIGKILL}, f"seed {SEED}: {ended[1]}"
                kills += ended[0] != 0
                sys.stderr.write(f"{kills} kills; now: {rebuild.journal.last('begins')}\n")
                rebuild.settle()
                if rebuild.journal.last(COMPLETE_ENTRY):
                    break
            assert rebuild.journal.last(COMPLETE_ENTRY)
        kept.describe()
        kept.be_healthy()
        assert (kept.target().identity != before, _layer_00()) == (True, keys)


def _after(rebuild: Rehearsal, phase: str, seconds: float) -> Callable[[], bool]:
    """Return whether so many seconds have passed since the next command began this phase, or a later one."""
    known, wanted = len(rebuild.journal.entries), PHASES[PHASES.index(phase) :] if phase else ()
    since: list[float] = []

    def due() -> bool:
        if not since and any(each.get("phase") in wanted for each in rebuild.journal.entries[known:]):
            since.append(time.monotonic())
        return bool(since) and time.monotonic() - since[0] > seconds

    return due


def _layer_00() -> dict[str, bytes]:
    return {file.name: file.read_bytes() for file in provider().persistent.iterdir() if file.is_file()}


def test_bootstrap_scenarios_rebuild_the_lab_through_the_terraform_target(kept: Kept, tmp_path: Path) -> None:
    described = f"--inventory={rehearsal.describe(provider().lab())}"
    options = ("-m", "bootstrap", "--target=terraform", "--confirm-target=lab", f"--run-dir={tmp_path}")
    run = ("layers", "env", f"--chdir={labs.ROOT}", sys.executable, "-m", "pytest", described, *options)
    listed = labs.provisioning(kept.lab, *run)
    agreed = re.search(r"--confirm-plan=[0-9a-f]{64}", listed.stderr + listed.stdout)
    assert agreed, listed.stdout + listed.stderr
    done = labs.provisioning(kept.lab, *run, agreed[0])
    outcome = labs.outcome(done.returncode, done.stdout + done.stderr, tmp_path)
    assert (outcome.code, outcome.verdicts["destroy-leaves-no-trace"]) == (0, "pass"), outcome.said
    kept.describe()
