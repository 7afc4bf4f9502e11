"""Assertion messages name their subject and contain no Python syntax."""

import pytest

from clusterspec.journeys.messages import describe_mismatch, describe_set_mismatch, format_value


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (None, "none"),
        ([], "none"),
        (0, "0"),
        ({"b", "a"}, "a, b"),
        ({"w0": (True, False), "w1": ["kubelet"]}, "w0: yes, no; w1: kubelet"),
    ],
)
def test_values_are_formatted_as_plain_text(value: object, text: str) -> None:
    assert format_value(value) == text


def test_a_mapping_mismatch_lists_only_the_differences() -> None:
    message = describe_mismatch("MTU", {"w0": 1500, "w1": 1280}, {"w0": 1500, "w1": 1500, "w2": 1500})
    assert message == "MTU: w1: 1280 (expected 1500); w2: no entry (expected 1500)"


def test_a_set_mismatch_separates_missing_and_unexpected_members() -> None:
    assert describe_set_mismatch("pools", {"a", "b"}, {"b", "c"}) == "pools: missing c; unexpected a"
