"""Reads and rewrites PromQL expressions."""

import pytest

from clusterspec.probes.observability import promql


@pytest.mark.parametrize(
    ("expression", "read"),
    [
        ('sum by (node) (rate(a_total{job="x", path=~"}b>"}[5m] offset 1h)) > 1e3', [("a_total", "x")]),
        ("a * on (b, c) group_left (d) e:f unless ignoring (g) h", [("a", ""), ("e:f", ""), ("h", "")]),
        (
            "a / on (b) group_right c and max_over_time(d[1h:5m]) > bool Inf",
            [("a", ""), ("c", ""), ("d", "")],
        ),
        ('label_replace(a{job!="x",cronjob="y"}, "b", "$1", "c", "(.*)") # d', [("a", "")]),
        ('{__name__=~"a|b"} or vector(1)', []),
    ],
)
def test_metric_selectors_are_extracted_from_a_promql_expression(expression, read):
    assert [(selector.metric, selector.job) for selector in promql.extract_selectors(expression)] == read


def test_threshold_comparisons_are_rewritten_with_the_bool_modifier():
    found = promql.without_thresholds('a{b!="<"} >= 3 and c != bool 0 and d<on (e) f')
    assert found.split() == 'a{b!="<"} >= bool 3 and c != bool 0 and d< bool on (e) f'.split()  # noqa: SIM905
