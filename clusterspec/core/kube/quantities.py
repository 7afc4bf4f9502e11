"""Parses Kubernetes resource quantities."""

from functools import lru_cache
from typing import Any, cast

import kubernetes.utils


def parse_quantity(written: object) -> float:
    """Return a quantity such as "500m" or "2Gi" as a number; a missing value is 0."""
    return _parse_quantity(str(written or 0))


@lru_cache(maxsize=4096)
def _parse_quantity(text: str) -> float:
    return float(cast("Any", kubernetes.utils).parse_quantity(text))
