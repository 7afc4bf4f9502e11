"""The two steps that divide a `@canary` scenario into creating steps and checking steps."""

from typing import Any, Protocol

from clusterspec.core.findings.rule import Rule
from clusterspec.journeys.steps.declaration import Effect, library_step

CREATE_STEP = "the canary is created once"
CHECK_STEP = "the canary is checked in every run"

CANARY_CHECK_FAILED = Rule(
    "CanaryCheckFailed",
    summary="An application no longer returns the data that a canary scenario stored earlier.",
    remediation="If the application is available, check whether its volume, data path or database has changed.",
    failing="Gitea's repository root has changed, so existing repositories cannot be read.",
    harmless="Gitea has restarted with the same volume.",
)


class Canary(Protocol):
    """The canary of the running scenario."""

    @property
    def values(self) -> dict[str, Any]:
        """The JSON values that are stored for later runs. A creating step in Python may add to them."""
        ...

    def begin_creation(self) -> None: ...

    def begin_check(self) -> None: ...


@library_step(CREATE_STEP, area="Existing data", effect=Effect.WRITES, examples=[f"Given {CREATE_STEP}"])
def begin_canary_creation(canary: Canary) -> None:
    """Begin the steps that create a [canary](canaries.md). Once it has been created, they are skipped."""
    canary.begin_creation()


@library_step(CHECK_STEP, area="Existing data", effect=Effect.WRITES, examples=[f"When {CHECK_STEP}"])
def begin_canary_check(canary: Canary) -> None:
    """Begin the steps that check the canary. `{unique}` and saved values are those of the run that created it."""
    canary.begin_check()
