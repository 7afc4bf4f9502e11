"""The index finds exactly what a search for each needle finds."""

from hypothesis import given
from hypothesis import strategies as st

from clusterspec.core.redaction.needles import MultiStringMatcher


def test_a_string_of_any_length_is_found_at_any_offset() -> None:
    needles, every = MultiStringMatcher(), [bytes(range(length, 2 * length)) for length in range(1, 40)]
    for needle in every:
        needles.add(needle, "a name")
    for needle in every:
        assert all(needle in needles.within(bytes(offset) + needle) for offset in range(17))
        assert needle not in needles.within(needle[:-1] + bytes(9) + needle[1:])


@given(st.lists(st.text("ab", min_size=12, max_size=30), min_size=12, unique=True), st.integers(0, 12))
def test_overlapping_strings_are_found_starting_from_the_given_index(texts: list[str], first: int) -> None:
    needles, content = MultiStringMatcher(), "".join(texts[::3])
    for text in texts:
        needles.add(text.encode(), text)
    found = needles.within(content.encode(), first)
    assert set(found.values()) == {text for text in texts[first:] if text in content}
