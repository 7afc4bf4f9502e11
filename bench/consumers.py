"""Runs a command, and prints the CPU time that each program on this machine used meanwhile.

    python -m bench.consumers make run

The kernel's process accounting (acct(5), version 3) also counts the thousands of processes that live for a moment. It
needs root, and replaces any accounting that the machine has.
"""

from __future__ import annotations

import ctypes
import os
import struct
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

SHOWN = 15
_SAMPLE_SECONDS = 3.0
_TICKS = 100
_RECORD = struct.Struct("16xI12x2H12x16s")
"""Of `struct acct_v3`: the PID, the times in user and kernel mode, and the name."""


class Process(NamedTuple):
    """A process, and its CPU time so far."""

    pid: int
    name: str
    seconds: float


def parse_accounting(accounting: bytes) -> Iterator[Process]:
    """Yield the processes in a file of the kernel's accounting."""
    for pid, *times, name in _RECORD.iter_unpack(accounting):
        # comp_t has a 13-bit mantissa, and a 3-bit exponent to base 8.
        ticks = sum((encoded_time & 0x1FFF) << 3 * (encoded_time >> 13) for encoded_time in times)
        yield Process(pid, name.partition(b"\0")[0].decode(errors="replace"), ticks / _TICKS)


def _list_processes() -> Iterator[Process]:
    for pid in _pids():
        with suppress(OSError):
            start, _, rest = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")
            yield Process(pid, start.partition("(")[2], sum(map(int, rest.split()[11:13])) / _TICKS)


def _pids() -> list[int]:
    return [int(entry.name) for entry in Path("/proc").iterdir() if entry.name.isdigit()]


def _read_program_name(pid: int) -> str:
    """Return the executable's name, or "" for a kernel thread. Accounting has only the last thread's name."""
    with suppress(OSError):
        name = Path(f"/proc/{pid}/exe").readlink().name
        if not name.startswith("python"):
            return name
        words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        if "-m" in words[:-1]:
            return f"python -m {words[words.index('-m') + 1]}"
        return "python"
    return ""


@contextmanager
def _enable_accounting(file: str) -> Generator[None]:
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.acct(file.encode()):
        sys.exit(f"error: there is no process accounting: {os.strerror(ctypes.get_errno())}")
    try:
        yield
    finally:
        libc.acct(None)


def measure(command: Sequence[str]) -> tuple[int, Counter[str]]:
    """Return the command's exit status, and the ticks of each program."""
    before = {sample.pid: sample.seconds for sample in _list_processes()}
    latest: dict[int, Process] = {}

    def sample_processes() -> None:
        latest.update(
            {
                sample.pid: sample._replace(name=_read_program_name(sample.pid) or sample.name)
                for sample in _list_processes()
            }
        )

    with tempfile.NamedTemporaryFile() as file:
        with _enable_accounting(file.name), subprocess.Popen(command) as process:
            while process.poll() is None:
                sample_processes()
                with suppress(subprocess.TimeoutExpired):
                    process.wait(_SAMPLE_SECONDS)
        sample_processes()
        accounted = list(parse_accounting(file.read()))
    return process.returncode, by_program(before, latest.values(), accounted)


def by_program(
    before: Mapping[int, float], seen: Iterable[Process], accounted: Iterable[Process]
) -> Counter[str]:
    """Sum each program's ticks from the last /proc samples (`seen`) and from the exited processes (`accounted`).

    `before` has the seconds by PID at the start. The larger of both sources counts, because accounting samples at
    the kernel's ticks, and so misses up to half the time of a program that timers wake.
    """
    unaccounted, ticks_by_program = {sample.pid: sample for sample in seen}, Counter[str]()
    # If a PID was reused, the sample belongs to the process that ran longer.
    for exited in sorted(accounted, key=lambda sample: -sample.seconds):
        last_sample = unaccounted.pop(exited.pid, None)
        seconds = (
            max(last_sample.seconds, exited.seconds) - before.get(exited.pid, 0.0)
            if last_sample
            else exited.seconds
        )
        ticks_by_program[(last_sample or exited).name] += round(seconds * _TICKS)
    for last_sample in unaccounted.values():
        ticks_by_program[last_sample.name] += round(
            (last_sample.seconds - before.get(last_sample.pid, 0.0)) * _TICKS
        )
    return ticks_by_program


def main() -> int:
    """Print the table after the command's own output; return its exit status."""
    if not sys.argv[1:] or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    start_time = time.monotonic()
    status, ticks_by_program = measure(sys.argv[1:])
    rows = [
        (name, ticks / _TICKS)
        for name, ticks in (*ticks_by_program.most_common(SHOWN), ("all programs", ticks_by_program.total()))
    ]
    for name, seconds in (*rows, ("elapsed", time.monotonic() - start_time)):
        sys.stdout.write(f"{seconds:7.0f} s  {name}\n")
    return status


if __name__ == "__main__":
    sys.exit(main())
