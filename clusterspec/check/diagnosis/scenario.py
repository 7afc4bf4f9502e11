"""Stable scenario names that do not change when a scenario's title is edited.

Fault-injection tests, known issues and the file of expected results refer to scenarios by these names.
"""

import fnmatch
from dataclasses import dataclass


@dataclass(frozen=True, slots=True, order=True)
class Name:
    """The name of one scenario, or of one example row of a scenario outline.

    Attributes:
        feature: The feature file's path below ``features/``, without the extension ("dns/zone_replication").
        id: The value of the scenario's unique ``@id:…`` tag ("axfr-complete").
        row: The values of the example row, joined by ", ".

    """

    feature: str
    id: str
    row: str = ""

    def __str__(self) -> str:
        """Return the ID used in run records, such as "axfr-complete[the VPS]"."""
        return f"{self.id}[{self.row}]" if self.row else self.id

    def matches(self, pattern: str) -> bool:
        """Return whether this name matches a pattern, in which `*` stands for any text.

        "axfr-complete" matches all rows of a scenario, and "axfr-complete[the VPS]" only the given row.
        "dns/zone_replication" and "dns/*" match every scenario in those features.
        "identity/single_sign_on[Gitea]" matches the given row throughout a feature.
        "*" matches every scenario.
        """
        selector, bracket, row = pattern.partition("[")
        is_selected = selector in {"*", self.id} or (
            "/" in selector and _matches_glob(self.feature, selector)
        )
        return is_selected and (not bracket or _matches_glob(self.row, row.removesuffix("]")))


def _matches_glob(text: str, pattern: str) -> bool:
    literal = pattern.replace("[", "[[]").replace("?", "[?]")
    return fnmatch.fnmatchcase(text, literal)
