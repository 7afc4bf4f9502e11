"""Which scenarios may run at the same time. Locks belong to open files, so one process can test them."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from clusterspec.probes.waiting import NO_PROGRESS, NeverHappened, Timeouts
from clusterspec.runner.scheduling.shared import SharedRunState

AT_ONCE = Timeouts(within=0.0, every=0.01)
NOTHING: frozenset[str] = frozenset()
VAULT, ETCD, BOTH = frozenset({"vault"}), frozenset({"etcd"}), frozenset({"etcd", "vault"})


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    with ExitStack() as made:
        yield made


def may_begin(shared: SharedRunState, touches: frozenset[str] | None) -> bool:
    try:
        with shared.turn(touches, timeouts=AT_ONCE, progress=NO_PROGRESS):
            return True
    except NeverHappened:
        return False


@pytest.mark.parametrize(
    ("runs", "comes", "together"),
    [
        (NOTHING, NOTHING, True),
        (NOTHING, None, False),
        (None, NOTHING, False),
        (None, None, False),
        (None, VAULT, False),
        (VAULT, None, False),
        (VAULT, ETCD, True),
        (VAULT, VAULT, False),
        (VAULT, BOTH, False),
        (BOTH, ETCD, False),
    ],
)
def test_overlapping_scenarios_exclude_each_other(
    tmp_path: Path,
    stack: ExitStack,
    runs: frozenset[str] | None,
    comes: frozenset[str] | None,
    together: bool,  # noqa: FBT001 - a column of the table above
) -> None:
    shared = SharedRunState(tmp_path)
    stack.enter_context(shared.turn(runs, timeouts=AT_ONCE, progress=NO_PROGRESS))
    assert may_begin(shared, comes) is together
    stack.close()
    assert may_begin(shared, comes), "a finished scenario holds no lock"


def test_scenario_that_cannot_get_all_its_locks_holds_none(tmp_path: Path, stack: ExitStack) -> None:
    shared = SharedRunState(tmp_path)
    stack.enter_context(shared.turn(VAULT, timeouts=AT_ONCE, progress=NO_PROGRESS))
    assert not may_begin(shared, BOTH)
    assert may_begin(shared, ETCD)


def test_a_shared_value_is_computed_once_and_cached_until_it_expires(tmp_path: Path) -> None:
    shared, made = SharedRunState(tmp_path), iter("abc")
    with ThreadPoolExecutor(4) as pool:
        texts = pool.map(lambda _: shared.cached("looks", lambda: next(made), seconds=60), range(4))
        assert set(texts) == {"a"}
    assert shared.cached("looks", lambda: next(made), seconds=0) == "b"
    assert shared.cached("looks", lambda: next(made), seconds=60) == "b"
    assert shared.cached("looks", lambda: next(made), seconds=60, after=time.time()) == "c"


@pytest.mark.parametrize("folder_exists", [False, True])
@pytest.mark.parametrize("method", ["select", "break_target", "finish", "cached"])
def test_other_users_cannot_read_shared_files(tmp_path: Path, method: str, *, folder_exists: bool) -> None:
    shared = SharedRunState(tmp_path / "turns")
    if folder_exists:
        shared.folder.mkdir(mode=0o755)
    if method == "cached":
        shared.cached("token", lambda: "secret", seconds=1)
    else:
        getattr(shared, method)("")
    assert [path.stat().st_mode & 0o777 for path in (shared.folder, *shared.folder.iterdir())] == [
        0o700,
        0o600,
    ]
