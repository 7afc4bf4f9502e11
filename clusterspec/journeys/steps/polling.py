"""The time limit and the observations that the library steps for infrastructure share."""

from dataclasses import dataclass

from clusterspec.core.redaction.shapes import redact_patterns
from clusterspec.core.text import sanitize_text
from clusterspec.journeys.steps.journey import Journey
from clusterspec.probes.waiting import Timeouts

_EXCERPT_LENGTH, _MAX_SEARCHED_LENGTH = 1000, 50_000


@dataclass(frozen=True, slots=True)
class Evaluation:
    """Whether an observed value meets a condition. Only `description` is kept, because the value may be secret."""

    is_met: bool
    description: str

    def __bool__(self) -> bool:
        return self.is_met

    def __str__(self) -> str:
        return self.description


def get_timeouts(journey: Journey, within: str | None, default: str = "service_answers") -> Timeouts:
    """Return the limit of a step's "within …" clause, or else the inventory's timeout named `default`."""
    limit = journey.sentence.timeouts(within, default)
    return journey.sentence.inventory.timeouts[limit] if isinstance(limit, str) else limit


def format_excerpt(journey: Journey, text: str) -> str:
    """Shorten a text for the report. Secrets are hidden first, because a truncated one cannot be recognized."""
    text = redact_patterns(journey.hide_secrets(sanitize_text(text[:_MAX_SEARCHED_LENGTH])))
    return text if len(text) <= _EXCERPT_LENGTH else f"{text[:_EXCERPT_LENGTH]} …"
