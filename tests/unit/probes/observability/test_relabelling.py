"""Applies Prometheus' relabelling rules."""

import pytest

from clusterspec.probes.observability import relabelling


@pytest.mark.parametrize(
    ("step", "result"),
    [
        ({"action": "labelmap", "regex": "a(.)", "replacement": "x$1"}, {"ab": "Up", "c": "d", "xb": "Up"}),
        ({"action": "labelkeep", "regex": "a."}, {"ab": "Up"}),
        ({"action": "lowercase", "source_labels": ["ab"], "target_label": "c"}, {"ab": "Up", "c": "up"}),
        ({"action": "replace", "target_label": "c"}, {"ab": "Up"}),
        ({"source_labels": ["ab"], "target_label": "c", "replacement": "$1x"}, {"ab": "Up"}),
        ({"action": "drop", "source_labels": ["ab"], "regex": None}, {"ab": "Up", "c": "d"}),
        ({"action": "drop", "source_labels": ["absent"], "regex": None}, None),
        ({"action": "keepequal", "source_labels": ["ab"], "target_label": "c"}, None),
    ],
)
def test_each_relabel_action_rewrites_or_drops_the_labels(step, result):
    found = relabelling.relabel({"ab": "Up", "c": "d"}, [step])
    assert (None if isinstance(found, relabelling.Dropped) else found) == result
