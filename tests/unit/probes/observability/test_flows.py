"""Finds flows of logs that have stopped or surged."""

from types import SimpleNamespace

import pytest

from clusterspec.probes.observability import flows
from clusterspec.probes.observability.history import Flow, HistoryCache
from clusterspec.probes.observability.retention import DAY, HOUR
from tests.unit.probes.observability.samples import NOW


def every_four_hours(*amounts):
    return Flow(
        tuple((4 * HOUR * (len(amounts) - 1 - index), amount) for index, amount in enumerate(amounts))
    )


WORKING_DAY = (0, 0, 5, 9, 7, 1)


@pytest.mark.parametrize(
    ("amounts", "has_ceased"),
    [
        ((3,) * 48 + (0, 0), True),
        ((3,) * 48 + (0,), False),
        ((3,) * 30 + (0,) * 12, False),
        (WORKING_DAY * 8 + (0, 0), False),
        ((0,) * 50, False),
        ((3,) * 48 + (0,) * 20, False),
    ],
    ids=["stopped", "a moment", "first weekend", "quiet night", "never flowed", "the usual state by now"],
)
def test_a_flow_counts_as_stopped_only_if_its_pause_is_the_longest_of_the_week(amounts, has_ceased):
    assert bool(every_four_hours(*amounts).detect_stop()) is has_ceased


@pytest.mark.parametrize(
    ("amounts", "usual"),
    [
        ((1, 2, 1, 90, 80), 2),
        ((0, 0, 0, 60), 0),
        ((1, 70, 1, 90), None),
        ((1, 1, 1, 40), None),
        ((1, 900), None),
    ],
    ids=["flood", "new", "every night", "little", "no past"],
)
def test_a_flow_is_runaway_only_if_it_far_exceeds_its_history(amounts, usual):
    change = every_four_hours(*amounts).detect_surge(10, 50)
    assert (change and change.usual) == usual


def test_history_from_earlier_runs_reveals_a_namespace_that_stopped_logging():
    kept = {}

    def remember(update):
        new = update(dict(kept))
        kept.clear()
        kept.update(new)
        return new

    def counts(_labels, _start, end):
        return {("proxy",): 30, **({("worker",): 9, ("removed",): 9} if end < NOW - 3 * HOUR else {})}

    store, running = SimpleNamespace(counts=counts), [{"metadata": {"namespace": "worker"}}]
    nights = [
        list(flows.check_log_lines(store, "namespace", HistoryCache(remember), running, NOW - ago * DAY))
        for ago in range(12, -1, -1)
    ]
    assert not any(nights[:-1])
    assert [(finding.object, finding.reason) for finding in nights[-1]] == [
        ("Namespace worker", "FlowStopped")
    ]
    assert len(kept) < 80
