"""Advice that several refusals share."""

THROWAWAY_ADVICE = (
    "to test the bootstrap without touching this cluster, run `pytest -m bootstrap --target=throwaway` "
    "(docs/bootstrap/throwaway.md)"
)
