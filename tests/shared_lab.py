"""The lab for all tests that need one: the same as for the specification.

A lab that runs and is healthy is used and left running. Otherwise one is built for `tests/proof` and `tests/lab`
together, and removed at the end.
"""

import functools
import hashlib
import json
import multiprocessing
import os
import shutil
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import tomli_w

from clusterspec.check.drift import baseline
from clusterspec.lab.faults.health import HEALTHY
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.provider import LabProvider, lab_name
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import provider
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions
from clusterspec.target.target import Target

ROOT = Path(__file__).parents[1]
INVENTORY = ROOT / "inventories/lab.toml"
REPORTS = ROOT / "reports/out/proof"
"""The runs with faults, which stay for a person to read."""
CHECKOUT = hashlib.sha256(str(ROOT).encode()).hexdigest()[:6]
"""Part of the names of further labs that tests build."""
IMPATIENT = {
    "address_assigned": "12s",
    "announcement_moves": {"within": "12s", "hold": "1s"},
    "certificate_issued": {"within": "40s", "every": "1s"},
    "etcd": "6s",
    "image_pulled": "25s",
    "leader": "12s",
    "metrics": "30s",
    "node_ready": {"within": "10s", "every": "500ms", "hold": "1s"},
    "no_writes": {"within": "12s", "every": "1s", "hold": "2s"},
    "pod_ready": "20s",
    "record_written": "25s",
    "reload": "25s",
    "service_answers": {"within": "8s", "every": "250ms"},
    "sealed_secret": "15s",
    "secret_synced": "25s",
    "stays_ready": {"within": "6s", "every": "500ms", "hold": "3s"},
    "vault": "15s",
    "volume_mounted": "30s",
    "website_answers": {"within": "15s", "every": "500ms", "hold": "2s"},
    "workload": {"within": "15s", "hold": "2s"},
}
"""Shorter timeouts, for scenarios that are expected to fail."""
PLUGINS = ("-p", "no:cacheprovider", "-p", "tests.proof.choosing")
_ANEW, _WARM = multiprocessing.get_context("spawn"), multiprocessing.get_context("forkserver")
_WARM.set_forkserver_preload(["tests.proof.warm"])
MENDED = Timeouts(within=180.0, every=1.0)
"""How long the lab may take to be healthy after a fault has been mended. Keycloak needs up to 90 s to start."""
_HANGS = 1800.0
"""Seconds after which a run with faults is ended, so that the others can follow."""


@dataclass(frozen=True, slots=True)
class Outcome:
    """The outcome of one run of the specification. ``said``: its output; ``results``: its `results.json`."""

    code: int
    said: str
    results: Mapping[str, Any] = field(default_factory=dict[str, Any])

    @property
    def end(self) -> str:
        """The last lines of the output, for an assertion message."""
        return "\n".join(self.said.splitlines()[-15:])

    @property
    def scenarios(self) -> Mapping[str, Mapping[str, Any]]:
        return {each["id"]: each for each in self.results.get("scenarios", ())}

    @property
    def verdicts(self) -> Mapping[str, str]:
        return {name: each["verdict"] for name, each in self.scenarios.items()}

    @property
    def causes(self) -> Sequence[str]:
        """The causes that were recognised, the first one first."""
        return [each["slug"] for each in self.results.get("causes", ()) if each["seen"]]


@dataclass(frozen=True, slots=True)
class Kept:
    """A running lab.

    ``inventory`` attaches to it without pins; ``impatient`` likewise, for scenarios that are expected to fail.
    ``built``: these tests have built it, and remove it.
    """

    lab: str
    inventory: Path
    impatient: Path
    folder: Path
    built: bool

    def target(self) -> Target:
        """Attach to it as soon as its API answers."""

        def attached() -> Target:
            try:
                return provider.provider_for(load(self.inventory), ProviderOptions()).attach()
            except UserError as problem:
                raise CannotObserve(f"the lab {self.lab}", "this machine", str(problem)) from problem

        return eventually(attached, lambda _: True, expected=f"{self.lab} can be attached", timeouts=MENDED)

    def be_healthy(self, timeouts: Timeouts = MENDED) -> None:
        """Wait until the lab is healthy again."""
        now = self.target()
        eventually(lambda: HEALTHY.observe(now), HEALTHY.until, expected=HEALTHY.expected, timeouts=timeouts)

    def repair(self) -> None:
        """Build the lab anew, after a test has left it broken."""
        down(self.lab)
        up(self.lab)
        self.describe()

    def describe(self) -> None:
        """Write the inventories that attach to the lab; each build has another identity."""
        data = tomllib.loads((LABS_DIR / self.lab / "inventory.toml").read_text())
        self.inventory.write_text(tomli_w.dumps(data))
        self.impatient.write_text(tomli_w.dumps({**data, "timeouts": {**data["timeouts"], **IMPATIENT}}))
        accepted = baseline.locate_baseline(LABS_DIR / self.lab / "inventory.toml")
        for file in map(baseline.locate_baseline, (self.inventory, self.impatient)):
            file.unlink(missing_ok=True)
            file.symlink_to(accepted)

    def variant(self, name: str, change: Mapping[str, Any]) -> Path:
        """Write a copy of the impatient inventory with changed sections."""
        data = tomllib.loads(self.impatient.read_text())
        for section, keys in change.items():
            data[section] = {**data.get(section, {}), **keys}
        file = self.folder / f"{name}.toml"
        file.write_text(tomli_w.dumps(data))
        return file

    def specification(
        self,
        *arguments: str,
        faults: Sequence[str] = (),
        only: Iterable[str] | None = None,
        inventory: Path | None = None,
        workers: int = 0,
        out: Path | None = None,
    ) -> Outcome:
        """Run the specification against the lab, with these faults in it for the whole run.

        With faults, the timeouts is short; without, it is the lab's own.
        ``only``: patterns of scenarios, as in ``Fault.must_fail``; other scenarios are not run.
        """
        out = out or (
            REPORTS / faults[0] if faults else Path(tempfile.mkdtemp(dir=self.folder, prefix="run-"))
        )
        out.mkdir(parents=True, exist_ok=True)
        (out / "results.json").unlink(missing_ok=True)
        parallel = (f"--numprocesses={workers}",) if workers > 1 else ()
        words, environment = self._command((*parallel, *arguments), faults, only, inventory, out)
        said = out / "output.txt"
        # Another inventory may have other rows than those that the warm process has collected.
        start = _WARM if faults and inventory is None else _ANEW
        run = start.Process(target=_run, args=(words, environment, said))
        run.start()
        try:
            run.join(_HANGS if faults else None)
        finally:
            # It may have injected a fault, and needs time to mend it.
            run.terminate()
            run.join(2 * MENDED.within)
            run.kill()
            run.join()
        assert run.exitcode is not None
        return outcome(run.exitcode, said.read_text(), out)

    def begin(
        self, *arguments: str, faults: Sequence[str] = (), only: Iterable[str] | None = None
    ) -> subprocess.Popen[str]:
        """Start such a run without waiting for it."""
        out = Path(tempfile.mkdtemp(dir=self.folder, prefix="run-"))
        words, environment = self._command(arguments, faults, only, None, out)
        return subprocess.Popen(
            [sys.executable, "-m", "pytest", *words],
            cwd=ROOT,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def _command(
        self,
        arguments: Sequence[str],
        faults: Sequence[str],
        only: Iterable[str] | None,
        inventory: Path | None,
        out: Path,
    ) -> tuple[list[str], dict[str, str]]:
        """Return pytest's arguments and the environment of a run."""
        environment = {**os.environ}
        if only is not None:
            chosen = out / "only.json"
            chosen.write_text(json.dumps(list(only)))
            environment["CLUSTERSPEC_PROOF_ONLY"] = str(chosen)
        inventory = inventory or (self.impatient if faults else self.inventory)
        where = (f"--inventory={inventory}", f"--run-dir={out}", "--confirm-target=lab")
        return [*PLUGINS, *where, *(f"--fault={fault}" for fault in faults), *arguments], environment


def _run(words: list[str], environment: Mapping[str, str], said: Path) -> None:
    """Run pytest in this new process, with its output in the file ``said``."""
    os.chdir(ROOT)
    os.environ.clear()
    os.environ.update(environment)
    with said.open("w") as file:
        os.dup2(file.fileno(), 1)
        os.dup2(file.fileno(), 2)
    sys.exit(pytest.main(words))


def outcome(code: int, said: str, out: Path) -> Outcome:
    """Read the results from the folder of a run."""
    results = out / "results.json"
    found = json.loads(results.read_text()) if results.exists() else {}
    return Outcome(code, said, found)


@contextmanager
def kept() -> Iterator[Kept]:
    """Provide the lab; the first call builds it if none runs."""
    yield _kept()


@functools.cache
def planned() -> Kept:
    """Return the lab without building it, for a test that does; its inventories are not written yet."""
    folder = Path(tempfile.mkdtemp(prefix="clusterspec-proof-"))
    return Kept(lab_name(), folder / "lab.toml", folder / "impatient.toml", folder, built=not _runs())


@functools.cache
def _kept() -> Kept:
    made = planned()
    try:
        if not _runs():
            up(made.lab)
        made.describe()
        made.be_healthy()
    except BaseException:
        remove()
        raise
    return made


def _runs() -> bool:
    return bool(LabProvider(load(INVENTORY), ProviderOptions()).generation())


def remove() -> None:
    """Remove the files of these tests, and the lab if they have built it."""
    if not planned.cache_info().currsize:
        return
    made = planned()
    planned.cache_clear()
    _kept.cache_clear()
    shutil.rmtree(made.folder, ignore_errors=True)
    if made.built:
        down(made.lab)


def provisioning(lab: str, *words: str) -> subprocess.CompletedProcess[str]:
    """Run a command of `clusterspec lab` on the lab with this name."""
    return subprocess.run(command(lab, *words), **_as(lab), capture_output=True, text=True, check=False)


def start(lab: str, *words: str, said: Path) -> subprocess.Popen[str]:
    """Start such a command without waiting for it. Its output goes to a file: a full pipe would block it."""
    with said.open("w") as file:
        return subprocess.Popen(
            command(lab, *words), **_as(lab), stdout=file, stderr=subprocess.STDOUT, text=True
        )


def command(lab: str, *words: str) -> list[str]:
    # Machines have 16 times the weight of a process. Beside those of two labs, a command would starve without as much.
    weight = () if lab == lab_name() else ("nice", "--adjustment=-12")
    return [*weight, sys.executable, "-m", "clusterspec", "lab", *words]


def _as(lab: str) -> Mapping[str, Any]:
    # With the fault handler, a command that hangs prints its stack on SIGABRT.
    return {"cwd": ROOT, "env": {**os.environ, "CLUSTERSPEC_LAB_NAME": lab, "PYTHONFAULTHANDLER": "1"}}


def up(lab: str) -> None:
    done = provisioning(lab, "up")
    assert done.returncode == 0, done.stdout + done.stderr


def down(lab: str) -> None:
    done = provisioning(lab, "down")
    assert done.returncode == 0, done.stdout + done.stderr
