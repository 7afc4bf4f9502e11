"""cert-manager's condition Ready counts only for the current generation of an object."""

from __future__ import annotations

from typing import Any

import pytest

from clusterspec.provisioning.lab.units import readiness


def _condition(status: str, generation: int) -> dict[str, Any]:
    why = {"reason": "ErrRegister", "message": "no such host"}
    return {"type": "Ready", "status": status, "observedGeneration": generation, **why}


@pytest.mark.parametrize(
    ("conditions", "lacking"),
    [
        ((_condition("True", 2),), ""),
        ((_condition("False", 2),), "ErrRegister: no such host"),
        ((_condition("True", 1),), "not reconciled yet"),
        ((), "not reconciled yet"),
    ],
    ids=["ready", "refused", "of before", "new"],
)
def test_a_certificate(conditions: tuple[dict[str, Any], ...], lacking: str) -> None:
    found = {"metadata": {"generation": 2}, "status": {"conditions": list(conditions)}}
    assert readiness.unready_reason(found) == lacking


def test_a_missing_object() -> None:
    assert readiness.unready_reason(None) == "does not exist"
