"""A partial result of a metrics or log query is never taken for the whole."""

import json
from unittest import mock

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.steps import metrics
from clusterspec.journeys.steps.comparisons import Comparison
from clusterspec.probes.observability import expressions, logs, notifications, prometheus
from clusterspec.probes.observability.servers import Failed, Server
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web.http import Response

SERVER = Server(Ref("Service", "monitoring", "store"), LocalVantage("here"), "")
STORE_DOWN = {"warnings": ["remote_read: connection refused"]}
BAD_QUANTILE = "PromQL warning: quantile value should be between 0 and 1, got 2 (1:10)"
NO_COUNTER = "PromQL info: metric might not be a counter"
QUERIES = {
    "expression": lambda: expressions.evaluate_expression(SERVER, "up"),
    "instant": lambda: prometheus.query(SERVER, "up"),
    "range": lambda: notifications._find_increases(SERVER, "failures", 0),
    "lines": lambda: logs.Loki(SERVER).lines(logs.Question({"app": "wiki"}, 0, 1)),
    "values": lambda: logs.Loki(SERVER).values("app", 0, 1),
    "counts": lambda: logs.Loki(SERVER).counts(["app"], 0, 1),
}


def respond(extra, *values):
    result = [{"metric": {}, "value": [0, value]} for value in values]
    body = {"status": "success", "data": {"resultType": "vector", "result": result}, **extra}
    response = mock.Mock(status=200, body=json.dumps(body).encode(), text="", json=lambda: body)
    return mock.patch.object(Server, "ask", return_value=response)


def evaluate(query, extra, *values):
    with respond(extra, *values):
        return metrics._evaluate_result(expressions.fetch_result(SERVER, query), query, Comparison("is", "1"))


@pytest.mark.parametrize("query", QUERIES)
@pytest.mark.parametrize(
    "extra",
    [
        STORE_DOWN,
        {
            "warnings": [
                "maximum number of series (500) reached for a single query; returning partial results"
            ]
        },
        {"warnings": [BAD_QUANTILE, "3 more warning annotations omitted"]},
        {"isPartial": True},
    ],
)
def test_a_partial_result_is_unknown(query, extra):
    with respond(extra), pytest.raises(CannotObserve, match=r"monitoring/store.*the result is partial"):
        QUERIES[query]()


@pytest.mark.parametrize("query", QUERIES)
@pytest.mark.parametrize(
    "extra",
    [
        {"warnings": [BAD_QUANTILE, NO_COUNTER], "infos": ["3 more info annotations omitted"]},
        {"warnings": ["Query was executed using the new experimental query engine."]},
        {"warnings": None, "isPartial": False},
    ],
)
def test_other_warnings_leave_a_result_complete(query, extra):
    with respond(extra):
        QUERIES[query]()


@pytest.mark.parametrize(
    ("query", "values"), [("up", ["1"]), ("up", []), ("count(up)", ["0"]), ("up{a='b'} + up{a='c'}", ["0"])]
)
def test_the_step_is_unknown_if_missing_data_could_change_the_verdict(query, values):
    with pytest.raises(CannotObserve, match="remote_read: connection refused"):
        evaluate(query, STORE_DOWN, *values)


@pytest.mark.parametrize("query", ["up", "up{job='a}b'}", '{__name__="up"}'])
def test_a_selected_series_outside_the_bound_fails_despite_missing_data(query):
    evaluation = evaluate(query, STORE_DOWN, "1", "0")
    assert not evaluation.is_met
    assert "remote_read" in evaluation.description


def test_the_step_passes_and_shows_warnings_about_the_expression():
    evaluation = evaluate("up", {"warnings": [BAD_QUANTILE], "infos": [NO_COUNTER]}, "1")
    assert evaluation.is_met
    assert evaluation.description == f"1 of 1 series: 1; {NO_COUNTER}; {BAD_QUANTILE}"


def test_victorialogs_queries_disallow_partial_responses():
    store = logs.VictoriaLogs(SERVER)
    with respond({}) as ask:
        store.lines(logs.Question({"app": "wiki"}, 0, 1))
        store.values("app", 0, 1)
        store.counts(["app"], 0, 1)
    assert [call.kwargs["allow_partial_response"] for call in ask.call_args_list] == ["false"] * 3


@pytest.mark.parametrize(("status", "text"), [(404, "404"), (200, "[]")])
def test_victorialogs_response_that_is_no_json_object_is_unusable(status, text):
    store, response = logs.VictoriaLogs(SERVER), Response(status, body=text.encode())
    with mock.patch.object(Server, "ask", return_value=response):
        with pytest.raises(Failed, match=f"HTTP {status}"):
            store.lines(logs.Question({"app": "wiki"}, 0, 1))
        with pytest.raises(Failed, match=f"HTTP {status}"):
            store.counts(["app"], 0, 1)
