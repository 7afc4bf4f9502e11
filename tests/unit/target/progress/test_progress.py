"""The line that says what a wait has observed so far."""

import pytest

from clusterspec.runner.display import progress
from clusterspec.target.progress import units


@pytest.mark.parametrize(
    ("observed", "said"),
    [
        (["authentik: Progressing", "vault: sealed\n"], "authentik: Progressing, vault: sealed"),
        ({"first.example": ["192.0.2.1"]}, "first.example: 192.0.2.1"),
        (True, "true"),
        ({"vault-0": False}, "vault-0: false"),
    ],
)
def test_an_observation_is_formatted_without_brackets_or_quotation_marks(observed, said):
    assert progress.format_wait("A scenario", "all is ready", observed, 7, 60).endswith(f"; now: {said}")


@pytest.mark.parametrize("observed", [{}, [], "", None])
def test_an_empty_observation_is_omitted(observed):
    assert progress.format_wait("A scenario", "all is ready", observed, 7, 60).endswith(": all is ready")
    assert units.describe_wait("all is ready", observed, 60) == "all is ready (at most 60 s)"


@pytest.mark.parametrize(("observed", "said"), [(0, "0"), (False, "false"), ([None], "none")])
def test_falsy_observation_is_shown_in_build_progress(observed, said):
    assert units.describe_wait("all is ready", observed, 60).endswith(f"; now: {said}")
