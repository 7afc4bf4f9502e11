"""Recognize a partial result of a PromQL or LogQL query.

If a store fails or a limit is reached, Prometheus, Thanos, Mimir and Loki still report success, and add a warning of
no fixed form. VictoriaMetrics sets `isPartial`.
"""

import re

from clusterspec.core.text import take_start
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.core.findings.ref import Ref
lazy from clusterspec.core.jsonobjects import JsonObject

_ABOUT_QUERY = re.compile(r"PromQL (?:warning|info): |Query was executed using ")
"""The prefixes of Prometheus' annotations (util/annotations), and of Loki's notice about its query engine."""
_MAX_LENGTH = 300


def list_query_warnings(body: JsonObject) -> list[str]:
    """Return the warnings about the expression, which do not make a result partial."""
    return [text for text in _list_messages(body, "warnings", "infos") if _ABOUT_QUERY.match(text)]


def find_gap(body: JsonObject, server: Ref, vantage: str) -> CannotObserve | None:
    """Return the error for a partial result, or None if the result is complete."""
    reasons = [text for text in _list_messages(body, "warnings") if not _ABOUT_QUERY.match(text)]
    if body.get("isPartial"):
        reasons.append("some storage nodes did not respond")
    if not reasons or body.get("status") != "success":
        return None
    return CannotObserve(f"all data of {server}", vantage, f"the result is partial: {'; '.join(reasons)}")


def _list_messages(body: JsonObject, *keys: str) -> list[str]:
    """Prometheus returns them in random order, which would make every poll look like a change."""
    return sorted(
        {take_start(" ".join(str(text).split()), _MAX_LENGTH) for key in keys for text in body.get(key) or ()}
    )
