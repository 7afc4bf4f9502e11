"""The durations of the lab on one measured machine, so that a first run has a forecast too.

``python -m bench.durations`` renews the file from the newest run and the cache.
"""

from __future__ import annotations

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
class Machine:
    """A machine's speed. probe: the CPU seconds for a fixed benchmark."""

    processors: int
    probe: float

    def slowness(self, other: Machine) -> float:
        """Return this machine's slowdown relative to another. Work does not scale linearly with the CPU count."""
        return self.probe / other.probe * math.sqrt(other.processors / self.processors)


@dataclass(frozen=True, slots=True)
class Artifact:
    """The build of one artifact.

    seconds: its share of the time; artifacts that are built side by side share each second.
    packages: how many Go had compiled at evenly spaced moments, from the start to the end; empty for others.
    """

    seconds: float
    packages: Sequence[int] = ()


@dataclass(frozen=True, slots=True)
class Reference:
    """Durations in seconds, measured on ``machine``.

    units: the time from the start of the build until each unit is ready.
    commands: the duration of each make target, excluding artifact builds.
    """

    machine: Machine
    build: float = 0.0
    removal: float = 0.0
    commands: Mapping[str, float] = field(default_factory=dict[str, float])
    artifacts: Mapping[str, Artifact] = field(default_factory=dict[str, Artifact])
    units: Mapping[str, float] = field(default_factory=dict[str, float])
    scenarios: Mapping[str, float] = field(default_factory=dict[str, float])


@functools.cache
def load(file: Path = FILE) -> Reference:
    """The shipped durations."""
    durations = json.loads(file.read_bytes())
    artifacts = {name: Artifact(**fields) for name, fields in durations.pop("artifacts").items()}
    return Reference(Machine(**durations.pop("machine")), artifacts=artifacts, **durations)


@functools.cache
def this_machine() -> Machine:
    """Benchmark this machine in about 50 ms. Uses zlib because Python builds differ in speed by up to 50%."""
    text = hashlib.shake_128(b"").hexdigest(50_000).encode()

    def run_benchmark() -> float:
        begun = time.thread_time()
        zlib.compress(zlib.decompress(zlib.compress(text, 9)), 9)
        return time.thread_time() - begun

    cpu_count = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count()
    # A coarse CPU clock may measure zero.
    return Machine(cpu_count or 1, round(min(run_benchmark() for _ in range(5)), 5) or load().machine.probe)


def slowness() -> float:
    """How much longer this machine is expected to compute than the measured one, before anything is observed."""
    return min(max(this_machine().slowness(load().machine), 0.25), 4.0)
