"""The only fault of the fake target: it lets the kettle become cold. PYTEST_DONT_REWRITE"""

from collections.abc import Mapping
from pathlib import Path
from typing import Any, cast

import clusterspec.lab.faults.catalogue
from clusterspec.lab.faults.fault import Fault
from clusterspec.target.target import Target

COLD = Path("cold")
"""This file in the checkout is the fault; the specification looks at it."""


class Cold:
    """Makes a file."""

    places: frozenset[str] = frozenset()
    outlives_rebuild = False

    def available(self, _target: Target) -> str | None:
        return None

    def before(self, _target: Target) -> Mapping[str, Any]:
        return {}

    def inject(self, _target: Target, _memo: Mapping[str, Any]) -> None:
        COLD.touch()

    def revert(self, _target: Target, _memo: Mapping[str, Any]) -> None:
        COLD.unlink(missing_ok=True)

    def reverted(self, _target: Target, _memo: Mapping[str, Any]) -> bool:
        return not COLD.exists()


FAULT = Fault(
    slug="kettle_cold",
    kind=cast("Any", Cold()),
    says="the kettle is cold",
    cause="issuer-missing",
    must_fail=("water/kettle",),
    harmless=True,
)
clusterspec.lab.faults.catalogue._iter_faults = lambda: iter((FAULT,))
