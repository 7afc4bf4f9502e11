"""Evaluate PromQL expressions that users write, which may be invalid or of any result type."""

from typing import NamedTuple

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.probes.observability import query_warnings
from clusterspec.probes.observability.servers import Sample, Server
from clusterspec.probes.outcomes import CannotObserve


class QueryResult(NamedTuple):
    """The samples of a query, the warnings about its expression, and the error if the samples are partial."""

    samples: list[Sample]
    warnings: list[str]
    gap: CannotObserve | None


def evaluate_expression(server: Server, expression: str) -> list[Sample]:
    """Evaluate a user's PromQL expression.

    Raises:
        ValueError: the expression is invalid, or does not yield numbers.
        CannotObserve: the result is partial.

    """
    result = fetch_result(server, expression)
    if result.gap:
        raise result.gap
    return result.samples


def fetch_result(server: Server, expression: str) -> QueryResult:
    """Like `evaluate_expression`, but also return a partial result."""
    path = "/api/v1/query"
    response = server.ask(path, query=expression)
    if (body := parse_json_object(response.body) or {}).get("errorType") == "bad_data":
        raise ValueError(f"the query {expression} is invalid: {body.get('error')}")
    if body.get("status") != "success":
        raise server.unusable(path, response)
    return QueryResult(
        _parse_samples(get_mapping(body, "data"), expression),
        query_warnings.list_query_warnings(body),
        query_warnings.find_gap(body, server.object, server.vantage.name),
    )


def _parse_samples(data: JsonObject, expression: str) -> list[Sample]:
    if data.get("resultType") == "scalar":
        return [Sample({}, float(data["result"][1]))]
    if data.get("resultType") != "vector" or any(
        "value" not in series for series in get_list(data, "result")
    ):
        raise ValueError(f"the query {expression} must return a scalar or an instant vector of numbers")
    return [Sample(series["metric"], float(series["value"][1])) for series in get_list(data, "result")]
