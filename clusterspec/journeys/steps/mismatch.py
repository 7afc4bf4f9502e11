"""The exception for a check that fails without polling."""

from clusterspec.probes.waiting import NeverHappened, Seen, Timeouts, WaitReport


class Mismatch(NeverHappened):
    """An observed value differs from the expected one. It is reported and traced like a failed wait."""

    def __init__(self, expected: str, observed: object) -> None:
        super().__init__(
            WaitReport(expected, Timeouts(within=0), (Seen(0.0, observed),), looks=1, elapsed=0.0)
        )

    def __str__(self) -> str:
        return f"expected: {self.expected}\nobserved: {self.history[-1].value}"
