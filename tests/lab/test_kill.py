"""A build may be killed at any moment: what it leaves goes in less than half a minute, and a new one succeeds.

The moments are drawn by a seed that is printed; `CLUSTERSPEC_SEED` gives the same ones again.
"""

import json
import os
import random
import secrets
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.lab.lab import LABS_DIR
from clusterspec.probes import kubernetes
from clusterspec.probes.leftovers import find_leftovers
from clusterspec.probes.vantage import NamespaceVantage
from clusterspec.probes.waiting import SYSTEM_CLOCK, Timeouts, eventually
from tests import shared_lab as labs
from tests.shared_lab import Kept

LAB = f"kill-{labs.CHECKOUT}"
STATE = LABS_DIR / LAB
SEED = int(os.environ.get("CLUSTERSPEC_SEED") or secrets.randbelow(10**6))
GONE_WITHIN = 30.0
"""The maximum time in seconds to remove a killed build."""
POLITE = 20.0
"""The maximum time in seconds until an interrupted build ends."""
_SETTLES = Timeouts(within=30.0, every=1.0)
"""How long the nodes may take to become Ready."""
_LAST = 2000
"""How many characters of a failed build's output the test prints."""


@dataclass(frozen=True, slots=True)
class Moment:
    """When a build is killed: a random time between these two, in seconds, after a unit has become ready."""

    after: str
    soonest: float
    latest: float

    def __str__(self) -> str:
        return f"after {self.after}" if self.after else "at once"


MOMENTS = (
    Moment("network_segments", 0.0, 1.5),  # the machines are being powered on
    Moment("machines", 0.0, 6.0),  # certificates, etcd, the API servers
    Moment("kubelet", 0.0, 8.0),  # containers are running
)


@pytest.fixture(scope="module")
def chance() -> random.Random:
    sys.stderr.write(f"\nmoments drawn with CLUSTERSPEC_SEED={SEED}\n")
    return random.Random(SEED)


@dataclass(frozen=True, slots=True)
class Build:
    """A running build, and the file with its output."""

    process: subprocess.Popen[str]
    said: Path

    def kill(self) -> None:
        """Kill the build, which must still be running."""
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        assert self.process.returncode == -signal.SIGKILL, f"it had ended before: {self.last()}"

    def last(self) -> str:
        """Return the end of its output."""
        return self.said.read_text(errors="replace")[-_LAST:]


Start = Callable[[], Build]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    """Start builds on a clean machine. After the test, the build is ended and its remains are removed."""
    labs.down(LAB)
    started: list[Build] = []

    def begin() -> Build:
        said = tmp_path / f"build-{len(started)}.log"
        started.append(Build(labs.start(LAB, "up", said=said), said))
        return started[-1]

    yield begin
    for build in started:
        _end(build)
    labs.down(LAB)


def _end(build: Build) -> None:
    if build.process.poll() is None:
        build.process.kill()
        build.process.wait()
        sys.stderr.write(f"a build that its test did not end had said:\n{build.last()}\n")


@pytest.mark.parametrize("moment", MOMENTS, ids=str)
def test_a_killed_build_can_be_removed_completely(
    moment: Moment, chance: random.Random, start: Start
) -> None:
    _begun(moment, chance, start).kill()
    _gone()


@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGTERM], ids=["SIGINT", "SIGTERM"])
def test_an_interrupted_build_exits_promptly_and_can_be_removed_completely(
    how: signal.Signals, chance: random.Random, start: Start
) -> None:
    build = _begun(MOMENTS[1], chance, start)
    begun = time.monotonic()
    build.process.send_signal(how)
    said = _last_words(build)
    assert build.process.returncode == 130, said
    assert time.monotonic() - begun < POLITE
    assert "Traceback" not in said
    _gone()


def test_two_labs_do_not_disturb_each_other(kept: Kept, start: Start) -> None:
    """A second lab with the same addresses is built beside the first, killed, and removed."""
    before = _nodes_of(kept)
    build = start()
    _until(build, "nodes", within=240.0)
    api = kubernetes.Api(
        STATE / "admin.kubeconfig", NamespaceVantage("the second workstation", f"{LAB}-workstation")
    )
    _settle(api, before)
    first = kept.target().identity
    eventually(
        lambda: kubernetes.identity(api),
        lambda second: second != first,
        expected=f"a cluster of its own, and not {first}",
        timeouts=_SETTLES,
    )
    _settle(_api(kept), before)
    build.kill()
    _gone()
    _settle(_api(kept), before)


def _begun(moment: Moment, chance: random.Random, start: Start) -> Build:
    """Start a build, and return at the time of its kill."""
    build = start()
    if moment.after:
        _until(build, moment.after, within=120.0)
    delay = chance.uniform(moment.soonest, moment.latest)
    sys.stderr.write(f"killed {delay:.2f} s {moment}\n")
    SYSTEM_CLOCK.sleep(delay)
    assert build.process.poll() is None, build.last()
    return build


def _until(build: Build, unit: str, *, within: float) -> None:
    """Wait until a unit of the build is ready."""
    eventually(
        lambda: (build.process.poll(), _ready()),
        lambda seen: unit in seen[1],
        expected=f"{unit} is ready",
        timeouts=Timeouts(within=within, every=0.05),
        abort_if=lambda seen: None if seen[0] is None else f"it has ended with {seen[0]}: {build.last()}",
    )


def _last_words(build: Build) -> str:
    """Return the output when the build has ended; one that hangs prints its threads' stacks and is killed."""
    with suppress(subprocess.TimeoutExpired):
        build.process.wait(POLITE)
    if build.process.poll() is None:
        build.process.send_signal(signal.SIGABRT)
        build.process.wait()
    return build.said.read_text(errors="replace")


def _ready() -> frozenset[str]:
    """Return the units of the build that have become ready."""
    log = STATE / "phases.jsonl"
    complete = log.read_text().rpartition("\n")[0].splitlines() if log.exists() else []
    return frozenset(json.loads(line)["unit"] for line in complete)


def _gone() -> None:
    """Remove what is left, completely and within the time. Layer 00 remains."""
    begun = time.monotonic()
    labs.down(LAB)
    seconds = time.monotonic() - begun
    found = find_leftovers(LAB, STATE)
    assert found.nothing, found
    assert seconds < GONE_WITHIN
    assert (LABS_DIR / "persistent" / LAB).is_dir()


def _nodes_of(kept: Kept) -> dict[str, bool]:
    """Return whether every node of the first lab is Ready."""
    return eventually(
        lambda: _readiness(_api(kept)),
        lambda found: bool(found) and all(found.values()),
        expected="the first lab's nodes are ready",
        timeouts=_SETTLES,
    )


def _settle(api: kubernetes.Api, nodes: dict[str, bool]) -> None:
    eventually(
        lambda: _readiness(api),
        lambda found: found == nodes,
        expected=f"nodes, and whether they are ready: {nodes}",
        timeouts=_SETTLES,
    )


def _readiness(api: kubernetes.Api) -> dict[str, bool]:
    return {node.name: node.ready for node in kubernetes.nodes(api)}


def _api(kept: Kept) -> kubernetes.Api:
    target = kept.target()
    return kubernetes.Api(target.kubeconfig, target.vantages["workstation"])
