"""Show artifact builds on the progress display, and record their durations for future time estimates.

Estimates start from the reference timings. `stretch` is the factor by which this machine is slower than those
timings.
"""

import bisect
import contextlib
import json
import re
import sys
import time
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from clusterspec.lab.artifacts import build, pins, system
from clusterspec.target.programs import cache, progress
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Progress, State, Tick
from clusterspec.target.progress import reference
from clusterspec.target.progress.display import ProgressDisplay
from clusterspec.target.progress.forecast import Stage, TimeEstimator
from clusterspec.target.progress.reference import Artifact
from clusterspec.target.progress.status import format_minutes

_PACKAGES = re.compile(r"(\d+) packages")
_SAMPLE_INTERVALS = 20


def durations_file(root: Path) -> Path:
    """Return the cache file with the durations of the last run that built most of the artifacts."""
    return root / "logs" / "durations.json"


@dataclass(slots=True)
class _BuildProgress:
    seconds: float = 0.0
    """This build's share of the elapsed time, which is divided among concurrent builds."""
    packages: list[tuple[float, int]] = field(default_factory=list[tuple[float, int]])
    """Samples of (seconds into this build, number of Go packages compiled so far)."""

    def count_packages_at(self, seconds: float) -> int:
        return max((number for moment, number in self.packages if moment <= seconds), default=0)

    def estimate_fraction_done(self, timing: Artifact, stretch: float) -> float:
        """Estimate the progress from the elapsed time, within the bounds that the number of compiled packages sets.

        If the reference counts (`timing.packages`) are 0, 100, 400, 500, 600, then 250 packages mean 25% to 50% done.
        """
        lowest, highest = 0.0, 1.0
        if timing.packages:
            compiled = self.packages[-1][1] if self.packages else 0
            intervals = len(timing.packages) - 1
            lowest = max(bisect.bisect_left(timing.packages, compiled) - 1, 0) / intervals
            highest = bisect.bisect_right(timing.packages, compiled) / intervals
        by_time = self.seconds / stretch / timing.seconds if timing.seconds else 1.0
        return min(max(by_time, lowest), highest, 1.0)

    def to_timing(self) -> Artifact:
        moments = [self.seconds * step / _SAMPLE_INTERVALS for step in range(_SAMPLE_INTERVALS + 1)]
        samples = tuple(map(self.count_packages_at, moments)) if self.packages else ()
        return Artifact(round(self.seconds, 1), samples)


class Artifacts:
    """The progress stage that builds artifacts. ``missing`` has the reference timing of each uncached artifact."""

    name = "building the artifacts"
    idle = 0.1

    def __init__(self, missing: Mapping[str, Artifact], clock: Callable[[], float] = time.monotonic) -> None:
        self._missing, self._clock, self._updated_at = dict(missing), clock, clock()
        self._building: dict[str, _BuildProgress] = {}
        self._ended: set[str] = set()
        self._total = 0

    @property
    def expected(self) -> float:
        """The expected total build time, in seconds."""
        return sum(timing.seconds for timing in self._missing.values())

    @property
    def count(self) -> str:
        """The number of ready artifacts, as text."""
        return f"{len(self._ended)} of {self._total} ready"

    @property
    def is_over(self) -> bool:
        """Whether every artifact has ended."""
        return len(self._ended) >= self._total

    def rest(self, elapsed: float, stretch: float) -> float:
        """Estimate the remaining build time, in seconds."""
        del elapsed
        self._share_elapsed_time()
        return sum(
            timing.seconds * (1 - self._estimate_fraction_done(name, stretch))
            for name, timing in self._missing.items()
            if name not in self._ended
        )

    def record_tick(self, tick: Tick) -> Artifact | None:
        """Record a progress update. If it completes a build, return that build's measured timing."""
        self._share_elapsed_time()
        self._total = tick.total
        if not tick.state.final:
            building = self._building.setdefault(tick.name, _BuildProgress())
            if match := _PACKAGES.match(tick.detail):
                building.packages.append((building.seconds, int(match[1])))
            return None
        self._ended.add(tick.name)
        built = self._building.pop(tick.name, None)
        if built is None:  # the artifact was cached, so it leaves the estimate
            self._missing.pop(tick.name, None)
            return None
        return built.to_timing() if tick.state is State.BUILT else None

    def _estimate_fraction_done(self, name: str, stretch: float) -> float:
        building = self._building.get(name)
        return building.estimate_fraction_done(self._missing[name], stretch) if building else 0

    def _share_elapsed_time(self) -> None:
        before, self._updated_at = self._updated_at, self._clock()
        for building in self._building.values():
            building.seconds += (self._updated_at - before) / len(self._building)


class Watch:
    """A thread-safe progress callback that shows artifact builds on the display.

    Updates about cached artifacts are held back until one has to be built, so a fully cached lab shows no such stage.
    """

    def __init__(self, display: ProgressDisplay, stage: Callable[[], Artifacts], root: Path) -> None:
        self._display, self._create_stage, self._root = display, stage, root
        self._cached: list[Tick] = []
        self._built: dict[str, Artifact] = {}
        self._next_log_at: dict[str, float] = {}
        self._suspended_stage: Stage | None = None
        self.stage: Artifacts | None = None
        """None until something has to be built."""

    def __call__(self, tick: Tick) -> None:
        """Show one tick."""
        with self._display.lock:
            if self.stage is None and tick.state is State.CACHED:
                self._cached.append(tick)
                return
            built = (self.stage or self._start_stage(tick)).record_tick(tick)
            if tick.state.final:
                self._show_finished(tick)
            else:
                self._show_running(tick)
            if built is not None:
                self._built[tick.name] = built
                # Record only mostly cold builds: Go's build cache makes partial rebuilds unrepresentative.
                if len(self._built) > max(tick.total / 2, 1):
                    _save_durations(durations_file(self._root), self._built)

    def _start_stage(self, first: Tick) -> Artifacts:
        self.stage = self._create_stage()
        for tick in (*self._cached, first):
            self.stage.record_tick(tick)
        outlook = self._display.outlook
        if outlook.stage is not None:
            # Suspend the display's lab build stage. The first units keep running, but most units need
            # the last artifact.
            self._suspended_stage = outlook.stage
            outlook.ahead.insert(0, outlook.stage)
        self._display.stage(self.stage)
        return self.stage

    def _show_running(self, tick: Tick) -> None:
        if tick.name not in self._next_log_at:
            self._display.begins(tick.name)
        self._display.waits(tick.name, tick.detail or tick.state.value)
        if tick.elapsed >= self._next_log_at.get(tick.name, 0.0):
            self._next_log_at[tick.name] = tick.elapsed + 15
            self._display.note(progress.line(tick))

    def _show_finished(self, tick: Tick) -> None:
        self._display.ends(tick.name)
        self._display.note(progress.line(tick))
        line = f"  {tick.name:<30} {tick.state.value:<9} {format_minutes(tick.elapsed):>6}"
        if tick.state is State.FAILED:
            self._display.say(f"{line}  {tick.detail}", "red")
        elif tick.state is State.BUILT:
            self._display.say(line)
        if self._suspended_stage and self.stage and self.stage.is_over:
            self._display.stage(self._suspended_stage)


def create_build_stage(cached: Iterable[str], factor: float = 1.0) -> Artifacts:
    """Return the stage for all uncached artifacts, with the reference durations multiplied by ``factor``."""
    timings, cached_names = reference.load().artifacts, set(cached)
    return Artifacts(
        {
            name: Artifact(timing.seconds * factor, timing.packages)
            for name, timing in timings.items()
            if name not in cached_names
        }
    )


def report_to_display(
    display: ProgressDisplay, factor: float = 1.0, variants: Sequence[str] = ()
) -> contextlib.AbstractContextManager[None]:
    """Return a context manager that shows on `display` the artifact builds that a lab build triggers."""
    return progress.redirect_progress(
        Watch(display, lambda: create_build_stage(_artifacts_to_skip(variants), factor), cache.default_root())
    )


def _artifacts_to_skip(variants: Sequence[str] = ()) -> list[str]:
    """Return the artifacts to omit from the estimate, because they are cached or this lab does not use them."""
    missing = {
        build.IMAGES,
        *(status.name for status in build.status(variants=variants) if not status.cached),
    }
    if not system.folder_of(pins.load(variants=variants), CacheLayout(cache.default_root())).exists():
        missing.add(system.NAME)
    return [name for name in reference.load().artifacts if name not in missing]


@contextlib.contextmanager
def show_build_progress(only: str | None = None) -> Generator[Progress]:
    """Show the build of all artifacts, or of one, on the standard error."""
    root, timings = cache.default_root(), reference.load()
    details = create_empty_log("progress.log")
    display = ProgressDisplay(sys.stderr, TimeEstimator([], reference.estimate_slowness()), details=details)
    watch = Watch(
        display,
        lambda: create_build_stage(timings.artifacts.keys() - {only} if only else _artifacts_to_skip()),
        root,
    )
    with display:
        yield watch
    if watch.stage is not None:
        display.say(f"built in {format_minutes(display.outlook.elapsed)}; details: {details}")


def create_empty_log(name: str) -> Path:
    """Create or truncate a detailed progress log in the cache's log folder, and return its path."""
    file = cache.default_root() / "logs" / name
    with contextlib.suppress(OSError):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch(0o600)
        file.write_text("")
    return file


def _save_durations(file: Path, built: Mapping[str, Artifact]) -> None:
    with contextlib.suppress(OSError):  # durations are optional
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps({name: asdict(timing) for name, timing in built.items()}))
