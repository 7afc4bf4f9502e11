"""Ordinals of nodes."""

import pytest

from clusterspec.target.inventory.ordinals import ordinal, parse_ordinal


def test_ordinals_round_trip() -> None:
    assert [parse_ordinal(ordinal(place)) for place in range(130)] == list(range(130))


def test_ordinals_are_words_up_to_twelfth_and_numerals_after() -> None:
    assert [ordinal(place) for place in (0, 2, 11, 12, 20, 21, 110)] == [
        "first",
        "third",
        "twelfth",
        "13th",
        "21st",
        "22nd",
        "111th",
    ]


@pytest.mark.parametrize("word", ["21th", "1st", "last", "x"])
def test_invalid_ordinal_is_rejected(word: str) -> None:
    with pytest.raises(ValueError, match=r"ordinal|invalid literal"):
        parse_ordinal(word)
