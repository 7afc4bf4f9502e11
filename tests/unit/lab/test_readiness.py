"""cert-manager's condition Ready counts only for the current generation of an object."""

from typing import Any

import pytest

from clusterspec.lab.units import readiness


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
def test_readiness_follows_the_condition_of_the_current_generation(
    conditions: tuple[dict[str, Any], ...], lacking: str
) -> None:
    found = {"metadata": {"generation": 2}, "status": {"conditions": list(conditions)}}
    assert readiness.unready_reason(found) == lacking


def test_missing_object_is_not_ready() -> None:
    assert readiness.unready_reason(None) == "does not exist"
