"""Backward compatibility: lets callers pass a `Listing` to probes that now take a Kubernetes API client.

The probes fetch the objects themselves, so the wrapper passes them the listing's client, `Listing.api`.
"""

import functools
from collections.abc import Callable
from typing import Any


def by_its_api(probe: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a probe so that it accepts a `Listing` in place of its first parameter, `api`."""

    @functools.wraps(probe)
    def call(*given: Any, **named: Any) -> Any:
        if "listing" in named:
            given = (named.pop("listing"),)
        return probe(*(getattr(first, "api", first) for first in given[:1]), *given[1:], **named)

    vars(call)["former_names"] = {**getattr(probe, "former_names", {}), "listing": "api"}
    return call
