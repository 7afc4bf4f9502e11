"""Backward compatibility: converts the record types of saved reports for functions that used to take them.

``former.toml`` applies these decorators to functions that now take `Finding` and `Link` instead of `Cause` and `Hop`.
"""

from collections.abc import Callable
from typing import Any

from clusterspec.reports.causes import cause_to_finding, hop_to_link
from clusterspec.reports.model import Cause, Hop


def _convert_record(value: Any) -> Any:
    if isinstance(value, Cause):
        return cause_to_finding(value)
    if isinstance(value, Hop):
        return hop_to_link(value)
    return value


def in_a_trace(initialise: Callable[..., None]) -> Callable[..., None]:
    """Wrap `Trace.__init__` to accept stored hops and a stored cause."""

    def accept(self: Any, hops: Any, cause: Any = None, *given: Any, **named: Any) -> None:
        initialise(self, tuple(map(_convert_record, hops)), _convert_record(cause), *given, **named)

    return accept


def among_results(of: Callable[..., Any]) -> Any:
    """Wrap `Outcome.of` to accept stored causes among its results."""

    def accept(results: Any) -> Any:
        return of(map(_convert_record, results))

    return staticmethod(accept)
