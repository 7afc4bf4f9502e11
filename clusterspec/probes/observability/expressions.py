"""Evaluate PromQL expressions that users write, which may be invalid or of any result type."""

from __future__ import annotations

from clusterspec.jsonobjects import get_list, get_mapping, parse_json_object
from clusterspec.probes.observability.servers import Sample, Server


def evaluate_expression(server: Server, expression: str) -> list[Sample]:
    """Evaluate a user's PromQL expression. Raises ValueError if it is invalid, or does not yield numbers."""
    path = "/api/v1/query"
    response = server.ask(path, query=expression)
    if (body := parse_json_object(response.body) or {}).get("errorType") == "bad_data":
        raise ValueError(f"the query {expression} is invalid: {body.get('error')}")
    if body.get("status") != "success":
        raise server.unusable(path, response)
    data = get_mapping(body, "data")
    if data.get("resultType") == "scalar":
        return [Sample({}, float(data["result"][1]))]
    if data.get("resultType") != "vector" or any(
        "value" not in series for series in get_list(data, "result")
    ):
        raise ValueError(f"the query {expression} must return a scalar or an instant vector of numbers")
    return [Sample(series["metric"], float(series["value"][1])) for series in get_list(data, "result")]
