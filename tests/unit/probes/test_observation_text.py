"""Observed values appear in messages without Python's syntax."""

import pytest

from clusterspec.probes.describe import describe


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (["worker0", "worker1"], "worker0, worker1"),
        ({"worker1", "worker0"}, "worker0, worker1"),
        (["not ready, 2 restarts", "ready"], "not ready, 2 restarts; ready"),
        ({"git": ["192.0.2.1", "192.0.2.2"], "wiki": []}, "git: (192.0.2.1, 192.0.2.2); wiki: nothing"),
        ({("192.0.2.53", "A"): None}, "(192.0.2.53, A): none"),
        (["\x1b[31mred\n", ""], '\\x1b[31mred\\n, ""'),
        ({}, "nothing"),
        (None, "none"),
        ("Sign in", "'Sign in'"),
    ],
)
def test_observed_values_are_described_without_python_syntax(value, expected):
    assert describe(value) == expected
