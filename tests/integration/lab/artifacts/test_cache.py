"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_cache.py."""

import signal

from clusterspec.target.programs import cache
from tests.unit.lab.artifacts.test_cache import KEY, builder, fill, never, store

__all__ = ["store"]


def test_partial_output_of_a_killed_build_is_discarded(store: cache.Store) -> None:
    with builder(store.root, "time.sleep(60)") as killed:
        assert killed.stdout is not None
        assert killed.stdout.readline() == "begun\n"
        killed.send_signal(signal.SIGKILL)
    assert not store.holds("etcd", KEY)
    entry = store.obtain("etcd", KEY, fill)
    assert not (entry / "half").exists()
    assert not any((store.root / ".unfinished").iterdir())


def test_concurrent_processes_build_a_cache_entry_only_once(store: cache.Store) -> None:
    waited: list[None] = []
    with builder(store.root, "time.sleep(1.5)") as other:
        assert other.stdout is not None
        assert other.stdout.readline() == "begun\n"
        entry = store.obtain("etcd", KEY, never, lambda: waited.append(None))
        assert other.stdout.readline() == "done\n"
    assert (entry / "half").exists()
    assert waited
