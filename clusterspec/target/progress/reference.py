"""Durations measured on a reference machine, so that even a first run can estimate its remaining time.

They cover building and testing the lab. ``python -m bench.durations`` regenerates ``reference.json`` from the
newest run and the artifact cache.
"""

import functools
import hashlib
import json
import math
import os
import time
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

FILE = Path(__file__).with_name("reference.json")


@dataclass(frozen=True, slots=True)
class MachineSpeed:
    """The speed of a machine: its CPU count, and the CPU seconds that `benchmark_machine` takes (`probe`)."""

    processors: int
    probe: float

    def slowness(self, other: MachineSpeed) -> float:
        """Return this machine's slowdown relative to another. Work does not scale linearly with the CPU count."""
        return self.probe / other.probe * math.sqrt(other.processors / self.processors)


@dataclass(frozen=True, slots=True)
class Artifact:
    """The measured build of one artifact, such as a binary that the lab needs.

    Attributes:
        seconds: The artifact's share of the build time. Time spent on parallel builds is divided among them.
        packages: The number of compiled Go packages, sampled at even intervals from the start to the end of the
            build. Empty if the artifact is not built with Go.

    """

    seconds: float
    packages: Sequence[int] = ()


@dataclass(frozen=True, slots=True)
class ReferenceTimings:
    """Durations in seconds, measured on ``machine``.

    `build` and `removal` refer to the lab. `commands` has each make target, excluding artifact builds. `units` has
    the time from the start of the lab build until each unit is ready.
    """

    machine: MachineSpeed
    build: float = 0.0
    removal: float = 0.0
    commands: Mapping[str, float] = field(default_factory=dict[str, float])
    artifacts: Mapping[str, Artifact] = field(default_factory=dict[str, Artifact])
    units: Mapping[str, float] = field(default_factory=dict[str, float])
    scenarios: Mapping[str, float] = field(default_factory=dict[str, float])


@functools.cache
def load(file: Path = FILE) -> ReferenceTimings:
    """The shipped durations."""
    durations = json.loads(file.read_bytes())
    artifacts = {name: Artifact(**fields) for name, fields in durations.pop("artifacts").items()}
    return ReferenceTimings(MachineSpeed(**durations.pop("machine")), artifacts=artifacts, **durations)


@functools.cache
def benchmark_machine() -> MachineSpeed:
    """Benchmark this machine in about 50 ms. Uses zlib because Python builds differ in speed by up to 50%."""
    text = hashlib.shake_128(b"").hexdigest(50_000).encode()

    def run_benchmark() -> float:
        begun = time.thread_time()
        zlib.compress(zlib.decompress(zlib.compress(text, 9)), 9)
        return time.thread_time() - begun

    cpu_count = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count()
    # A coarse CPU clock may measure zero.
    return MachineSpeed(
        cpu_count or 1, round(min(run_benchmark() for _ in range(5)), 5) or load().machine.probe
    )


def estimate_slowness() -> float:
    """Return the initial estimate of how many times slower this machine is than the reference machine."""
    return min(max(benchmark_machine().slowness(load().machine), 0.25), 4.0)
