"""A restore test passes only if it has compared an item from before the backup."""

from unittest.mock import Mock

import pytest

from clusterspec.journeys.restores.comparison.result import Comparison
from clusterspec.journeys.shared.restores import _record_comparison
from clusterspec.probes.outcomes import CannotObserve


def compare(earlier, noun, **counts):
    return _record_comparison(Mock(compared=earlier), Mock(), Comparison(noun, "at noon", **counts))


@pytest.mark.parametrize(
    ("earlier", "noun", "counts"),
    [
        (0, "files", {}),
        (0, "files", {"later": 3}),
        (5, "rows", {"later": 3}),
        (0, "repositories", {}),
        (5, "repositories", {"later": 1}),
    ],
)
def test_a_comparison_without_an_item_from_before_the_backup_is_unknown(earlier, noun, counts):
    with pytest.raises(CannotObserve, match="Run the restore test again after"):
        compare(earlier, noun, **counts)


@pytest.mark.parametrize(
    ("earlier", "noun", "counts"), [(0, "files", {"same": 1, "later": 3}), (5, "repositories", {})]
)
def test_one_compared_item_is_enough(earlier, noun, counts):
    assert compare(earlier, noun, **counts) == []
